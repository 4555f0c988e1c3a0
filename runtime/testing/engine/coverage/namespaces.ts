/**
 * Finds lists that were read in the wrong namespace. For example, "no pod is Pending" is true in `default`, whatever
 * happens to the pods in `shop`.
 *
 * A namespace may also be rightly empty. Such a check is therefore void only if it searches the list, as opposed to
 * measuring it, and if nothing has tried to create such an object there.
 */

import type { ResourceInfo } from '#api/schema/schema'
import type { CallRead, ObjectRead } from '#runtime/cluster-state/queries/reads'
import type { WarningAdvice } from '../verdict.ts'

/** What a run knows of its namespaces. `NameTracker` implements it. */
export interface NamespaceHistory {
  listNamespacesWith(resource: ResourceInfo): readonly string[]
  /** Whether a request has tried to create such an object in the namespace, or a workload there may want it. */
  mayHaveTriedToCreate(resource: ResourceInfo, namespace: string): boolean
  /** Is false for a namespace that a request has tried to create. */
  hasNeverExisted(namespace: string): boolean
}

/** `finding` continues a sentence whose subject is the check. */
export type NamespaceProblem = WarningAdvice & { readonly finding: string }

const SEARCH_METHODS = ['every', 'some', 'filter', 'find'] as const

/** Calls `onSearch` if an empty list is the result of a selector, or else when a method such as `every` is called on it. */
export function watchForSearch({ value, selector, isExistenceTest }: ObjectRead, onSearch: () => void): void {
  if (isExistenceTest) return
  if (selector !== undefined) return onSearch()
  for (const method of SEARCH_METHODS) {
    const search = (...args: unknown[]): unknown => {
      onSearch()
      return Reflect.apply(Array.prototype[method], value, args)
    }
    // Each query returns an array of its own, and comparisons ignore a property that is not enumerable.
    Object.defineProperty(value, method, { value: search, configurable: true })
  }
}

/** Lists the namespaces whose lists a command such as `kubectl get` has printed. */
export function listPrintedNamespaces({ showsTargets, targets }: CallRead): string[] {
  if (!showsTargets) return []
  return targets.flatMap(({ namespace, name }) => (namespace && name === undefined ? [namespace] : []))
}

/**
 * Describes an empty list if objects of its kind have existed only in other namespaces.
 *
 * @param expectsItems Whether the check looks for items, as opposed to asserting that there are none.
 */
export function findWrongNamespace(
  history: NamespaceHistory,
  { resource, namespace }: { readonly resource: ResourceInfo; readonly namespace: string },
  expectsItems: boolean,
): NamespaceProblem | undefined {
  const namespaces = history.listNamespacesWith(resource)
  // The cluster's own objects are no sign that the test has put its objects elsewhere.
  const other = namespaces.find((each) => !each.startsWith('kube-'))
  if (other === undefined || namespaces.includes(namespace)) return undefined
  return {
    finding: `read a list that was always empty: the namespace ${namespace} has never had a ${resource.kind}, but ${other} has`,
    why: `The list stays empty whatever happens in ${other}, so no item was checked.`,
    fix: `if you meant the other namespace, pass { namespace: '${other}' } to the query. To assert that ${namespace} has no ${resource.kind}, require that cluster.exists('${resource.name}', { namespace: '${namespace}' }) is false, in place of searching the list.`,
    isVoid: expectsItems && !history.mayHaveTriedToCreate(resource, namespace),
  }
}

/** Describes the output of `kubectl get` for a namespace that has never existed. */
export function findMissingNamespace(history: NamespaceHistory, namespace: string): NamespaceProblem | undefined {
  if (!history.hasNeverExisted(namespace)) return undefined
  return {
    finding: `read the output of kubectl for the namespace ${namespace}, which never existed`,
    why: 'kubectl prints an empty list for such a namespace, so no object was checked.',
    fix: `correct the name of the namespace. To assert that it is absent, use cluster.exists('namespace/${namespace}').`,
    isVoid: true,
  }
}
