/** The namespace, label and field filters of a list or watch, as plain data. */
import { toCoreEventFieldPath } from '#api/conversion/events'
import {
  type FieldSelectorTerm,
  type LabelRequirement,
  matchesLabelRequirements,
  parseFieldSelector,
  parseLabelSelector,
} from '#api/selectors/selector'
import type { ApiRequest, Status } from '#protocol/api'
import type { ApiObject } from '#protocol/objects'
import { newBadRequest } from '../statuses.ts'
import {
  EVENTS_API_VERSION,
  getSelectableField,
  type SelectableResource,
  validateFieldLabel,
} from './selectable-fields.ts'

export interface SelectionPredicate {
  readonly namespace: string | undefined
  readonly labels: readonly LabelRequirement[]
  readonly fields: readonly FieldSelectorTerm[]
  /** Exact matches on `spec.nodeName` and `metadata.name`, which allow an index lookup instead of a scan. */
  readonly node: string | undefined
  readonly name: string | undefined
}
export const MATCH_ALL_PREDICATE: SelectionPredicate = {
  namespace: undefined,
  labels: [],
  fields: [],
  node: undefined,
  name: undefined,
}

export const matchesAllObjects = (selection: SelectionPredicate): boolean =>
  selection.namespace === undefined && hasNoSelectors(selection)
/** Whether the predicate has neither a label selector nor a field selector. */
export const hasNoSelectors = ({ labels, fields }: SelectionPredicate): boolean =>
  labels.length === 0 && fields.length === 0

/** Returns the request's predicate, or a BadRequest Status if a selector is invalid. */
export function parseSelectionPredicate(
  { namespace, options, apiVersion }: Partial<ApiRequest>,
  resourceInfo: SelectableResource,
): SelectionPredicate | Status {
  if (options?.labelSelector === undefined && options?.fieldSelector === undefined) {
    return namespace === undefined ? MATCH_ALL_PREDICATE : { ...MATCH_ALL_PREDICATE, namespace }
  }
  const labels = parseLabelSelector(options.labelSelector ?? '')
  if (labels.error !== undefined) return newBadRequest(labels.error)
  const fields = parseFieldSelector(options.fieldSelector ?? '')
  if (fields.error !== undefined) return newBadRequest(fields.error)
  const { terms } = fields.value
  for (const { field } of terms) {
    const message = validateFieldLabel(resourceInfo, field, apiVersion)
    if (message !== undefined) return newBadRequest(message)
  }
  const getExactMatch = (name: string): string | undefined =>
    terms.find(({ field, equal }) => field === name && equal)?.value
  const node = resourceInfo.name === 'pods' ? getExactMatch('spec.nodeName') : undefined
  return {
    namespace,
    labels: labels.value.requirements,
    fields: apiVersion === EVENTS_API_VERSION ? terms.map(toCoreEventTerm) : terms,
    node: node === '' ? undefined : node,
    name: getExactMatch('metadata.name'),
  }
}
/** Translates an events.k8s.io field to the core/v1 field under which it is stored. */
const toCoreEventTerm = (term: FieldSelectorTerm): FieldSelectorTerm => ({
  ...term,
  field: toCoreEventFieldPath(term.field),
})

export const isSelectionPredicate = (selection: SelectionPredicate | Status): selection is SelectionPredicate =>
  !('code' in selection)

export function matchesSelectionPredicate(selection: SelectionPredicate, object: ApiObject): boolean {
  if (selection.namespace !== undefined && selection.namespace !== object.metadata.namespace) return false
  if (selection.labels.length > 0 && !matchesLabelRequirements(selection.labels, object.metadata.labels)) return false
  return selection.fields.every(({ field, value, equal }) => (getSelectableField(object, field) === value) === equal)
}
