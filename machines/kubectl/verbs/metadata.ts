/** `kubectl label`, `annotate` and `taint` (the packages of those names in kubectl/pkg/cmd). */
import { splitTaintChange, type TaintChange } from '#api/meta/taint-text'
import { validateLabelValue } from '#api/validation/common/formats'
import { getOwnProperty } from '#base/collections/own-property'
import type { core } from '#protocol/objects'
import { EDIT_FLAGS, type Edit, editObjects, type Pair, splitPairs, updateField } from '../editing.ts'
import type { LiveTarget } from '../selection.ts'
import { CommandError, type Session, type Steps } from '../session.ts'
import type { Verbs } from '../verb.ts'
import { CHANGE_CAUSE_ANNOTATION } from './rollout.ts'

const METADATA_FLAGS = [...EDIT_FLAGS, 'allNamespaces', 'fieldSelector', 'overwrite'] as const

export const metadataVerbs: Verbs = {
  label: {
    description: 'Sets labels with `KEY=VALUE`, and removes them with `KEY-`.',
    example: 'label node node-1 disk=ssd',
    flags: METADATA_FLAGS,
    run: (session) => changeMetadata(session, 'label'),
  },
  annotate: {
    description: 'Sets annotations with `KEY=VALUE`, and removes them with `KEY-`.',
    example: "annotate deployment/web kubernetes.io/change-cause='new image'",
    flags: METADATA_FLAGS,
    run: (session) => changeMetadata(session, 'annotation'),
  },
  taint: {
    description: 'Adds taints to nodes with `KEY[=VALUE]:EFFECT`, and removes them with `KEY[:EFFECT]-`.',
    example: 'taint nodes node-1 maintenance=yes:NoExecute',
    flags: ['all', 'selector', 'overwrite', 'dryRun', 'output'],
    *run(session) {
      const isTaint = (operand: string): boolean => /[=:]|-$/.test(operand)
      const changes = session.operands.filter(isTaint).map(parseTaintChange)
      if (changes.length === 0) throw new CommandError('at least one taint update is required')
      const resources = session.operands.filter((operand) => !isTaint(operand))
      yield* editObjects(session, { operands: resources }, (target) =>
        changeTaints(target, changes, session.flags.overwrite),
      )
    },
  },
}

function* changeMetadata(session: Session, noun: 'label' | 'annotation'): Steps {
  const { resources, pairs } = splitPairs(session.operands, noun)
  if (pairs.length === 0) throw new CommandError(`at least one ${noun} update is required`)
  for (const { key, value = '' } of noun === 'label' ? pairs : []) {
    const [problem] = validateLabelValue(value)
    if (problem !== undefined) throw new CommandError(`invalid label value: "${key}=${value}": ${problem}`)
  }
  yield* editObjects(session, { operands: resources }, ({ object }) => {
    const current = object.metadata[`${noun}s`] ?? {}
    if (!session.flags.overwrite) rejectOverwrite(current, pairs)
    const updated = { ...current, ...Object.fromEntries(pairs.map(({ key, value }) => [key, value])) }
    const count = Object.values(updated).filter((value) => value !== undefined).length
    const changed = updateField(object, `metadata.${noun}s`, (before) =>
      count === 0 && before === undefined ? before : updated,
    )
    if (noun === 'annotation') return { object: changed, operation: 'annotated' }
    for (const { key, value } of pairs)
      if (value === undefined && !Object.hasOwn(current, key)) session.write(`label "${key}" not found.\n`)
    const isRemoval = count < Object.keys(current).length
    return { object: changed, operation: isRemoval ? 'unlabeled' : 'labeled', unchanged: 'not labeled' }
  })
}

/** The cause of a change is meant to be replaced. */
function rejectOverwrite(current: Readonly<Record<string, string>>, pairs: readonly Pair[]): void {
  for (const { key, value } of pairs) {
    const existing = getOwnProperty(current, key)
    if (value !== undefined && existing !== undefined && existing !== value && key !== CHANGE_CAUSE_ANNOTATION)
      throw new CommandError(`'${key}' already has a value (${existing}), and --overwrite is false`)
  }
}

const TAINT_EFFECTS = ['NoSchedule', 'PreferNoSchedule', 'NoExecute']

function parseTaintChange(text: string): TaintChange {
  const change = splitTaintChange(text)
  if (change === undefined) throw new CommandError(`invalid taint spec: ${text}`)
  const effect: string = change.taint.effect
  if (effect !== '' && !TAINT_EFFECTS.includes(effect))
    throw new CommandError(`invalid taint effect: ${effect}, unsupported taint effect; use ${TAINT_EFFECTS.join(', ')}`)
  return change
}

/** Models `reorganizeTaints`, which puts the new taints first. */
function changeTaints({ object, info }: LiveTarget, changes: readonly TaintChange[], overwrite = false): Edit {
  if (info.name !== 'nodes') throw new CommandError(`invalid resource type ${info.kind}, only node types are supported`)
  const matches = (taint: core.Taint, { key, effect }: core.Taint) =>
    taint.key === key && (!effect || taint.effect === effect)
  const changed = updateField<readonly core.Taint[] | undefined>(object, 'spec.taints', (current = []) => {
    for (const { taint, isRemoval } of changes) {
      const exists = current.some((each) => matches(each, taint))
      if (isRemoval && !exists)
        throw new CommandError(`taint "${[taint.key, taint.effect].filter(Boolean).join(':')}" not found`)
      if (!isRemoval && exists && !overwrite)
        throw new CommandError(
          `node ${object.metadata.name} already has ${taint.key} taint(s) with same effect(s) and --overwrite is false`,
        )
    }
    const added = changes.filter(({ isRemoval }) => !isRemoval).map(({ taint }) => taint)
    return [...added, ...current.filter((each) => !changes.some(({ taint }) => matches(each, taint)))]
  })
  const removals = changes.filter(({ isRemoval }) => isRemoval).length
  const isModified = overwrite || (removals > 0 && removals < changes.length)
  return { object: changed, operation: isModified ? 'modified' : removals > 0 ? 'untainted' : 'tainted' }
}
