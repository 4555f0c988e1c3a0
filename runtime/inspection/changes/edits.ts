/** Names each field that a write has changed, with kubectl's verb if there is one. */

import { groupBy } from '#actor-model/base/collections'
import { type FieldChange, listFieldChanges } from '#base/collections/field-changes'
import { isRecord } from '#base/collections/records'
import { hasCredentials, isCredentialName } from '#base/credentials'
import { DELETION_CANDIDATE_TAINT, TO_BE_DELETED_TAINT } from '#protocol/cluster-autoscaler'
import { WORKLOAD_LOAD_ANNOTATION } from '#protocol/metrics'
import type { ApiObject, core, Node } from '#protocol/objects'

/** Stands for the object in a predicate. */
export const OBJECT = '{object}'

/** One part of what a write did. */
export interface Edit {
  /** For example `scale from 4 to 1`. A sequence diagram draws edits with the same label in one row. */
  readonly label: string
  /** For example `scaled {object} from 4 to 1`. Edits with the same predicate list their items at its `{items}`. */
  readonly predicate: string
  readonly item?: string
}

const ITEMS = '{items}'
const MAX_LABEL_LENGTH = 64
const MAX_VALUE_LENGTH = 24
const AUTOMATIC_METADATA = { resourceVersion: undefined, generation: undefined, managedFields: undefined }
const HEARTBEAT_FIELD = /^spec\.renewTime$|^status\b.*\.(lastHeartbeatTime|lastUpdateTime|lastProbeTime)$/
const IMAGE_FIELD = /^spec\.(?:.*\.)?(?:containers|initContainers)\[([^\]]+)\]\.image$/
const ANNOTATION_PREFIX = /^metadata\.annotations\./
/** Custom resources also keep variables and headers in maps, such as `spec.extraEnv`. */
const FREE_FORM_VALUE = /\.value$|(annotations|(?<!meta)data|env|environment|headers|variables|vars)\./i
const LABEL_PREFIX = 'metadata.labels.'

/** Lists the fields that a write has changed, without those that change with every write or heartbeat. */
export function listWrittenFields(before: ApiObject, after: ApiObject): FieldChange[] {
  const omitAutomatic = (object: ApiObject) => ({ ...object, metadata: { ...object.metadata, ...AUTOMATIC_METADATA } })
  return listFieldChanges(omitAutomatic(before), omitAutomatic(after))
    .flatMap(expandField)
    .filter(({ path }) => !HEARTBEAT_FIELD.test(path))
}

/** Names the entries of a map or list that has come or gone, such as a first label. An item of a list stays whole. */
function expandField(field: FieldChange): FieldChange[] {
  const { path, before, after } = field
  if ((before !== undefined && after !== undefined) || path.endsWith(']')) return [field]
  const value = before ?? after
  const isList = Array.isArray(value) && value.every(isRecord)
  if (!isList && !isRecord(value)) return [field]
  const empty = isList ? [] : {}
  const entries = listFieldChanges(before ?? empty, after ?? empty, path)
  return entries.length === 0 ? [field] : entries.flatMap(expandField)
}

export const isWithin = ({ path }: FieldChange, parent: string): boolean =>
  path === parent || path.startsWith(`${parent}.`) || path.startsWith(`${parent}[`)

const listAdded = (before: readonly string[], after: readonly string[]): string[] =>
  after.filter((item) => !before.includes(item))

export const listTaints = (object: ApiObject) =>
  (object.kind === 'Node' && object.apiVersion === 'v1' && (object as Node).spec?.taints) || []

/** The value of an autoscaler's taint is only the Unix time of the write. */
function formatTaint({ key, value, effect }: core.Taint): string {
  const isValueOmitted = !value || key === DELETION_CANDIDATE_TAINT || key === TO_BE_DELETED_TAINT
  return isValueOmitted ? `${key}:${effect}` : `${key}=${value}:${effect}`
}

/** The lists whose members are named instead of their fields. */
const SETS: readonly { path: string; noun: string; list: (object: ApiObject) => readonly string[] }[] = [
  {
    path: 'spec.taints',
    noun: 'taint',
    list: (object) => listTaints(object).map(formatTaint),
  },
  { path: 'metadata.finalizers', noun: 'finalizer', list: ({ metadata }) => metadata.finalizers ?? [] },
  {
    path: 'metadata.ownerReferences',
    noun: 'owner',
    list: ({ metadata }) => (metadata.ownerReferences ?? []).map(({ kind, name }) => `${kind}/${name}`),
  },
]

const describeAddition = (noun: string, item: string): Edit => ({
  label: `add ${noun} ${item}`,
  predicate: `added ${ITEMS} to ${OBJECT}`,
  item: `the ${noun} ${item}`,
})

const describeRemoval = (noun: string, item: string): Edit => ({
  label: `remove ${noun} ${item}`,
  predicate: `removed ${ITEMS} from ${OBJECT}`,
  item: `the ${noun} ${item}`,
})

/** Describes each of `fields`. Those for which Kubernetes has a verb come first. */
export function listEdits(fields: readonly FieldChange[], before: ApiObject, after: ApiObject): Edit[] {
  const known: Edit[] = []
  let remaining = fields
  for (const { path, noun, list } of SETS) {
    if (!fields.some((field) => isWithin(field, path))) continue
    const members = [
      ...listAdded(list(before), list(after)).map((item) => describeAddition(noun, item)),
      ...listAdded(list(after), list(before)).map((item) => describeRemoval(noun, item)),
    ]
    known.push(...members)
    if (members.length > 0) remaining = remaining.filter((field) => !isWithin(field, path))
  }
  const others: Edit[] = []
  for (const field of remaining) {
    const edit = describeKnownField(field)
    if (edit === undefined) others.push(describeField(field))
    else known.push(edit)
  }
  return [...known, ...others]
}

/** A custom resource can hold anything under a well-known name, so the types are checked. */
function describeKnownField(field: FieldChange): Edit | undefined {
  const { path, before, after } = field
  if (path.startsWith(LABEL_PREFIX)) return describeLabel(field)
  if (path === `metadata.annotations.${WORKLOAD_LOAD_ANNOTATION}`) {
    if (after === undefined) return { label: 'remove load', predicate: `removed the load from ${OBJECT}` }
    return { label: 'set load', predicate: `set the load of ${OBJECT}` }
  }
  const container = IMAGE_FIELD.exec(path)?.[1]
  if (container !== undefined && typeof after === 'string') {
    const item = `${container}=${after}`
    return { label: `set image ${item}`, predicate: `set the image of ${OBJECT} to ${ITEMS}`, item }
  }
  if (path === 'spec.replicas' && typeof before === 'number' && typeof after === 'number')
    return { label: `scale from ${before} to ${after}`, predicate: `scaled ${OBJECT} from ${before} to ${after}` }
  const isSwitched = (before === true && !after) || (!before && after === true)
  if (isSwitched && path === 'spec.unschedulable') {
    const verb = after ? 'cordon' : 'uncordon'
    return { label: verb, predicate: `${verb}ed ${OBJECT}` }
  }
  if (isSwitched && path === 'spec.paused') {
    const verb = after ? 'pause' : 'resume'
    return { label: verb, predicate: `${verb}d ${OBJECT}` }
  }
  return undefined
}

function describeLabel({ path, before, after }: FieldChange): Edit {
  const key = path.slice(LABEL_PREFIX.length)
  if (before === undefined) return describeAddition('label', `${key}=${after}`)
  if (after === undefined) return describeRemoval('label', `${key}=${before}`)
  const predicate = `changed the label ${key} of ${OBJECT} from ${before} to ${after}`
  return { label: `set label ${key}=${after}`, predicate }
}

function describeField(field: FieldChange): Edit {
  const { path, before, after } = field
  const name = path.replace(/^spec\.template\.spec\./, '').replace(ANNOTATION_PREFIX, 'annotation ')
  const item = path.replace(ANNOTATION_PREFIX, 'the annotation ')
  if (after === undefined) return { label: `remove ${name}`, predicate: `removed ${ITEMS} from ${OBJECT}`, item }
  if (isValueShown(field))
    return { label: `${name}=${after}`, predicate: `set ${ITEMS} of ${OBJECT}`, item: `${item}=${after}` }
  if (before === undefined) return { label: `add ${name}`, predicate: `added ${ITEMS} to ${OBJECT}`, item }
  return { label: `update ${name}`, predicate: `changed ${ITEMS} of ${OBJECT}`, item }
}

/** Data, annotations and the values of variables and headers may be credentials that no Secret has. */
function isValueShown({ path, after }: FieldChange): boolean {
  if (typeof after === 'object' || !/^(spec|status)\./.test(path)) return false
  if (typeof after === 'boolean') return true
  const text = String(after)
  const mayBeCredential = FREE_FORM_VALUE.test(path) || path.split('.').some(isCredentialName)
  return text.length <= MAX_VALUE_LENGTH && /^\S+$/.test(text) && !mayBeCredential && !hasCredentials(text)
}

/** Joins as many labels as are short together, and counts the rest, as in `pause, cordon and 2 more`. */
export function joinLabels(labels: readonly string[]): string {
  let count = 1
  while (count < labels.length && labels.slice(0, count + 1).join(', ').length <= MAX_LABEL_LENGTH) count++
  const shown = labels.slice(0, count).join(', ')
  return count < labels.length ? `${shown} and ${labels.length - count} more` : shown
}

/** Joins all edits into one predicate, in which only the first names the object. */
export function joinPredicates(edits: readonly Edit[]): string {
  const clauses = groupBy(edits, ({ predicate }) => predicate).map((group, i) => {
    const [{ predicate }] = group
    const clause = i === 0 ? predicate : predicate.replace(/ (of|to|from) \{object\}/, '').replace(OBJECT, 'it')
    return clause.replace(ITEMS, () => group.map(({ item }) => item).join(', '))
  })
  const last = clauses.pop() ?? ''
  return clauses.length === 0 ? last : `${clauses.join(', ')}, and ${last}`
}
