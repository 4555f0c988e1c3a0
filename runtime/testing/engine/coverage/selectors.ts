/** Detects a misspelled label selector. Its list is always empty, so `every` is true and `some` is false. */

import { findSimilarName } from '#actor-model/base/nearest'
import type { ResourceInfo } from '#api/schema/schema'
import type { MvccStore } from '#machines/control-plane/etcd/mvcc/store'
import { forEachKeyVersion, isLiveKeyVersion } from '#machines/control-plane/etcd/mvcc/versions'
import { toEtcdKey } from '#machines/control-plane/kube-apiserver/storage/etcd-keys'
import type { ApiObject } from '#protocol/objects'
import { parseSelector, type Selection } from '#runtime/cluster-state/names/selection'

/** A label selector whose lists were always empty in one run, as plain data. */
export interface UnmatchedSelector {
  readonly resource: ResourceInfo
  readonly namespace: string | undefined
  readonly labelSelector: string
}

export const toUnmatchedSelector = (resource: ResourceInfo, { namespace, selector }: Selection): UnmatchedSelector => ({
  resource,
  namespace,
  labelSelector: selector?.labelSelector ?? '',
})

/** Labels that at least one object has had. */
export interface StoredLabels {
  /** The object's etcd key without its name. */
  readonly keyPrefix: string
  readonly namespace: string | undefined
  readonly labels: Readonly<Record<string, string>>
}

/** Lists the distinct labels of each resource and namespace, in all versions of their objects. */
export function listStoredLabels(stores: readonly MvccStore[]): StoredLabels[] {
  const distinct = new Map<string, StoredLabels>()
  for (const history of stores.flatMap(({ keys }) => keys.values()))
    forEachKeyVersion(history, (version) => {
      // A client of etcd can store anything under the key of an object.
      const metadata = (version.value as Partial<ApiObject> | undefined)?.metadata
      if (!isLiveKeyVersion(version) || metadata === undefined) return
      const keyPrefix = version.key.slice(0, version.key.lastIndexOf('/') + 1)
      const { namespace, labels = {} } = metadata
      distinct.set(keyPrefix + JSON.stringify(labels), { keyPrefix, namespace, labels })
    })
  return [...distinct.values()]
}

/** Returns the arguments of `describeUnmatchedSelector` for a selector of one run, and the labels of several runs. */
export function toSelectorQuery(
  { resource, namespace, labelSelector }: UnmatchedSelector,
  stored: readonly StoredLabels[],
): { readonly selection: Selection; readonly versions: readonly ApiObject[] } {
  const prefix = toEtcdKey(resource, '')
  const versions = stored
    .filter(({ keyPrefix }) => keyPrefix.startsWith(prefix))
    .map((each) => ({ metadata: { namespace: each.namespace, labels: each.labels } }) as ApiObject)
  return { selection: { namespace, selector: parseSelector('cluster.get', resource, { labelSelector }) }, versions }
}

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
    `Correct the selector${namespace === undefined ? '' : ' or the namespace'}. If nothing is meant to match, use cluster.exists('${resource.name}', { ${namespaceOption}labelSelector: '${labelSelector}' }).`,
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
