/**
 * Finds a mistake in a field selector that the API server accepts, such as `status.phase=pending`. Its list is always
 * empty, so "no pod is Pending" would pass.
 */

import { findSimilarName } from '#actor-model/base/nearest'
import { type FieldSelectorTerm, parseFieldSelector } from '#api/selectors/selector'
import { getOwnProperty } from '#base/collections/own-property'

const BOOLEANS = ['true', 'false']

/** All values of the selectable fields that have only a few, by resource and field. */
const FIELD_VALUES: Readonly<Record<string, readonly string[]>> = {
  'pods status.phase': ['Pending', 'Running', 'Succeeded', 'Failed', 'Unknown'],
  'pods spec.restartPolicy': ['Always', 'OnFailure', 'Never'],
  'pods spec.hostNetwork': BOOLEANS,
  'nodes spec.unschedulable': BOOLEANS,
  'namespaces status.phase': ['Active', 'Terminating'],
  'services spec.type': ['ClusterIP', 'NodePort', 'LoadBalancer', 'ExternalName'],
  'events type': ['Normal', 'Warning'],
}

/** Returns why a term of the selector holds for no object, or for every one. A malformed selector gives undefined. */
export function findImpossibleField(resource: string, fieldSelector: string): string | undefined {
  const terms = parseFieldSelector(fieldSelector).value?.terms ?? []
  for (const term of terms) {
    const problem = findImpossibleValue(resource, term)
    if (problem !== undefined) return problem
    const rival = terms.find(({ field, value, equal }) => equal && field === term.field && value !== term.value)
    if (term.equal && rival !== undefined)
      return `a comma means "and", but ${term.field} cannot be both "${term.value}" and "${rival.value}". Select each value separately`
  }
  return undefined
}

/** Returns the node that a selector requires with `spec.nodeName=…`, if any. */
export function findSelectedNode(fieldSelector: string | undefined): string | undefined {
  if (!fieldSelector) return undefined
  const terms = parseFieldSelector(fieldSelector).value?.terms ?? []
  return terms.find(({ field, equal }) => equal && field === 'spec.nodeName')?.value || undefined
}

function findImpossibleValue(resource: string, { field, value }: FieldSelectorTerm): string | undefined {
  if (resource === 'events' && field === 'involvedObject.kind' && /^[a-z]/.test(value))
    return `${field} is never "${value}". Write the kind as in a manifest, such as Pod`
  const values = getOwnProperty(FIELD_VALUES, `${resource} ${field}`)
  if (values === undefined || value === '' || values.includes(value)) return undefined
  const similar = findSimilarName(value, values)
  return `${field} is never "${value}". Write ${similar ?? `one of ${values.join(', ')}`}`
}
