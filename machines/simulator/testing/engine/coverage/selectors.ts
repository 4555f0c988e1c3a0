/** Detects a misspelled label selector. Its list is always empty, so `every` is true and `some` is false. */

import type { ResourceInfo } from '#api/schema/schema'
import type { Selection } from '#cluster-core/names/selection'
import type { ApiObject } from '#protocol/objects'
import { findSimilarName } from '#runtime/base/nearest'

/** The field selector is left out: a test may well require that `status.phase=Failed` never matches. */
export const formatSelectorId = (resource: ResourceInfo, { namespace, selector }: Selection): string =>
  `selector ${resource.name}/${namespace ?? ''}/${selector?.labelSelector}`

/**
 * Returns undefined if the label selector has matched an object at some time.
 *
 * @param versions Each version of each object of the resource, in all namespaces.
 */
export function describeUnmatchedSelector(
  resource: ResourceInfo,
  { namespace, selector }: Selection,
  versions: readonly ApiObject[],
): { readonly message: string; readonly mayBeUnreached: boolean } | undefined {
  if (selector === undefined) return undefined
  const isInNamespace = ({ metadata }: ApiObject): boolean =>
    namespace === undefined || metadata.namespace === namespace
  const matches = versions.filter(selector.matchesLabels)
  if (matches.some(isInNamespace)) return undefined

  const { labelSelector } = selector
  const otherNamespace = matches[0]?.metadata.namespace
  const suggestion =
    otherNamespace === undefined
      ? suggestLabels(labelSelector, versions.filter(isInNamespace))
      : `It has matched in the namespace ${otherNamespace}.`
  const scope = namespace === undefined ? '' : ` in the namespace ${namespace}`
  const namespaceOption = namespace === undefined ? '' : `namespace: '${namespace}', `
  const sentences = [
    `the label selector "${labelSelector}" never matched any ${resource.kind}${scope}, so nothing was checked.`,
    suggestion,
    `To assert that nothing matches, use cluster.exists('${resource.name}', { ${namespaceOption}labelSelector: '${labelSelector}' }).`,
  ]
  return { message: sentences.filter(Boolean).join(' '), mayBeUnreached: suggestion === undefined }
}

/** Corrects each term of the selector that is no label of any object, but is similar to one. */
function suggestLabels(labelSelector: string, objects: readonly ApiObject[]): string | undefined {
  const entries = objects.flatMap(({ metadata }) => Object.entries(metadata.labels ?? {}))
  const labels = [...new Set(entries.flatMap(([key, value]) => [`${key}=${value}`, key]))]
  const correct = (term: string): string => {
    if (labels.includes(term) || /[!()<>\s]/.test(term)) return term
    const candidates = labels.filter((label) => label.includes('=') === term.includes('='))
    return findSimilarName(term, candidates) ?? term
  }
  const corrected = labelSelector.split(',').map(correct).join(',')
  return corrected === labelSelector ? undefined : `Did you mean "${corrected}"?`
}
