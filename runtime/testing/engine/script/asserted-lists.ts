/**
 * Warns of an assertion about a list in the wrong namespace. For example, `expect(kubectl('get pods')).not.toContain(
 * 'Pending')` passes on the empty list of `default`, although the pods are in `shop`.
 */

import { findResourceByName, type ResourceInfo } from '#api/schema/schema'
import type { ObjectRead } from '#runtime/cluster-state/queries/reads'
import { describeWrongNamespace } from '../coverage/reads.ts'
import type { RunContext } from '../run-context.ts'

interface EmptyList {
  readonly resource: ResourceInfo
  readonly namespace: string
  /** The number of assertions before the first read of the list. */
  readonly assertionCount: number
}

const SEARCH_METHODS = ['every', 'some', 'filter', 'find'] as const

const POD_OWNERS = ['replicasets', 'statefulsets', 'daemonsets', 'jobs', 'cronjobs']

export class AssertedLists {
  private readonly run: RunContext
  private readonly emptyLists = new Map<string, EmptyList>()
  /** A script that has found objects of a resource knows where they are, and may assert that there are none elsewhere. */
  private readonly foundResources = new Set<string>()
  private modelAssertionCount = 0

  constructor(run: RunContext) {
    this.run = run
  }

  /**
   * Notes a query of the script. An empty list counts only once it is searched, by a selector or by a method such as
   * `every`, because a script that only measures the list may be asserting that the namespace has no such object.
   */
  onQuery(read: ObjectRead): void {
    const { value, selector, namespace } = read
    const isWholeEmptyList =
      read.field === 'items' && Array.isArray(value) && value.length === 0 && selector === undefined
    if (!isWholeEmptyList) return this.onSearch(read)
    if (namespace === undefined) return
    for (const method of SEARCH_METHODS) {
      const search = (...args: unknown[]): unknown => {
        this.onSearch({ ...read, value: [] })
        return Reflect.apply(Array.prototype[method], value, args)
      }
      // Each query returns an array of its own, and comparisons ignore a property that is not enumerable.
      Object.defineProperty(value, method, { value: search, configurable: true })
    }
  }

  /** Notes a list that the script has searched or printed. `exists` and `kubectl get -n` may assert that there is nothing. */
  onSearch({ resource, namespace, field, value, isExistenceTest }: ObjectRead): void {
    if (field !== 'items' || namespace === undefined || !Array.isArray(value)) return
    const key = `${resource}/${namespace}`
    if (value.length > 0) this.foundResources.add(resource)
    if (value.length > 0 || isExistenceTest || this.emptyLists.has(key)) return
    // The resource is looked up now, because its definition may be gone at the end of the run.
    const info = findResourceByName(this.run.cluster.reader.profile, resource)
    if (info !== undefined) this.emptyLists.set(key, { resource: info, namespace, assertionCount: this.assertionCount })
  }

  /** Notes that one of a model's `assertions` has returned. It may use a library whose calls are not counted. */
  onModelAssertion(): void {
    this.modelAssertionCount++
  }

  /** Requires each empty list that an assertion has followed to be in a namespace that has had such objects. */
  finish(): void {
    for (const [key, { resource, namespace, assertionCount }] of this.emptyLists) {
      if (assertionCount === this.assertionCount) continue
      const id = `asserted list of ${key}`
      const problem = this.isDeliberate(resource, namespace)
        ? undefined
        : describeWrongNamespace(resource, namespace, this.run.names.listNamespacesWith(resource))
      this.run.diagnostics.require(
        id,
        problem && {
          id: 'wrong-namespace',
          kind: 'coverage',
          property: id,
          message: `An assertion ${problem.finding}.`,
          why: 'A check such as every(…) is true for an empty list, so the assertion may have checked nothing.',
          fix: `${problem.fix} To assert that there is none, use cluster.exists('${resource.name}', { namespace: '${namespace}' }).`,
        },
      )
    }
  }

  /** A namespace with a workload is the right place to look for pods, even if a policy has refused all of them. */
  private isDeliberate(resource: ResourceInfo, namespace: string): boolean {
    const { names, cluster } = this.run
    if (this.foundResources.has(resource.name)) return true
    const hasHad = (owner: string) => names.listNamespacesWith(cluster.reader.resolve(owner)).includes(namespace)
    return resource.name === 'pods' && POD_OWNERS.some(hasHad)
  }

  /** The assertions so far, including those of a model. */
  get assertionCount(): number {
    return this.run.assertions.count + this.modelAssertionCount
  }
}
