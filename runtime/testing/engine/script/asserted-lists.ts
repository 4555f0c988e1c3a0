/**
 * Warns of an assertion about an empty list. For example, `expect(kubectl('get pods')).not.toContain('Pending')` passes
 * on the empty list of `default`, although the pods are in `shop`. And "every pod of web is ready" passes while a quota
 * refuses them all.
 */

import { findResourceByName, type ResourceInfo } from '#api/schema/schema'
import { getListKey } from '#runtime/cluster-state/queries/empty-lists'
import {
  type CallRead,
  type EmptyEvery,
  type ExpectedList,
  type ObjectRead,
  POD_LIST_FIELDS,
} from '#runtime/cluster-state/queries/reads'
import { demandsAbsence, EMPTY_LIST_ADVICE } from '../coverage/empty-every.ts'
import {
  findMissingNamespace,
  findWrongNamespace,
  listPrintedNamespaces,
  type NamespaceProblem,
  watchForSearch,
} from '../coverage/namespaces.ts'
import type { RunContext } from '../run-context.ts'
import type { AssertionMark, AssertionMarks } from './assertion-marks.ts'

interface EmptyList {
  readonly resource: ResourceInfo
  readonly namespace: string
  readonly searches: AssertionMark[]
}

const formatProperty = (listKey: string): string => `asserted items of ${listKey}`

export class AssertedLists {
  /** A script that has found objects of a resource knows where they are, and may assert that there are none elsewhere. */
  readonly foundResources = new Set<string>()
  private readonly run: RunContext
  private readonly marks: AssertionMarks
  private readonly emptyLists = new Map<string, EmptyList>()
  /** For each namespace, the commands that have printed one of its lists. */
  private readonly printedNamespaces = new Map<string, AssertionMark[]>()
  /** The last call of `every` on each empty list that should have items, and whether the script has seen items since. */
  private readonly emptyEveries = new Map<string, { readonly call: EmptyEvery; hasFilled: boolean }>()
  /** The keys of such lists whose length the script has read. */
  private readonly measuredLists = new Set<string>()

  constructor(run: RunContext, marks: AssertionMarks) {
    this.run = run
    this.marks = marks
  }

  /**
   * Notes a query of the script. An empty list counts only once it is searched, by a selector or by a method such as
   * `every`, because a script that only measures the list may be asserting that the namespace has no such object.
   */
  onQuery(read: ObjectRead): void {
    const { value, field, namespace } = read
    if (!Array.isArray(value)) return
    if (value.length > 0) this.noteItems(read)
    else if (field === 'items' && namespace !== undefined) watchForSearch(read, () => this.noteSearch(read))
  }

  /** Notes a command whose result the script has seen, and the lists that the result came from. */
  onCall(call: CallRead, sources: readonly (ObjectRead | undefined)[]): void {
    for (const namespace of new Set(listPrintedNamespaces(call))) {
      const prints = this.printedNamespaces.get(namespace) ?? []
      prints.push(this.marks.mark())
      this.printedNamespaces.set(namespace, prints)
    }
    // A command such as `kubectl describe` also makes lists that the script has not asked for.
    const [only] = sources
    if (!call.showsTargets || sources.length !== 1 || !Array.isArray(only?.value)) return
    if (only.value.length > 0) this.noteItems(only)
    // `kubectl get -n` may assert that there is nothing.
    else if (!call.coversNamedNamespace) this.noteSearch(only)
  }

  onEmptyEvery(call: EmptyEvery): void {
    this.emptyEveries.set(call.list.key, { call, hasFilled: false })
  }

  onEmptyListMeasured({ key }: ExpectedList): void {
    this.measuredLists.add(key)
  }

  /** Reports the lists that should have had items. */
  finish(): void {
    const { names } = this.run
    const missing = new Set<string>()
    for (const [namespace, prints] of this.printedNamespaces) {
      if (!prints.some((mark) => this.marks.isAssertedLater(mark))) continue
      const problem = findMissingNamespace(names, namespace)
      if (problem !== undefined) missing.add(namespace)
      this.requireNamespace(`asserted namespace ${namespace}`, problem, prints)
    }
    for (const [key, list] of this.emptyLists) {
      if (missing.has(list.namespace) || !list.searches.some((mark) => this.marks.isAssertedLater(mark))) continue
      const problem = this.isDeliberate(list) ? undefined : findWrongNamespace(names, list, true)
      this.requireNamespace(`asserted list of ${key}`, problem, list.searches)
    }
    this.warnOfEmptyEveries()
  }

  private noteItems(read: ObjectRead): void {
    if (read.field === 'items' && read.namespace !== undefined) this.foundResources.add(read.resource)
    if (read.resource !== 'nodes' && !POD_LIST_FIELDS.includes(read.field)) return
    const key = getListKey(read)
    const emptyEvery = this.emptyEveries.get(key)
    if (emptyEvery !== undefined) emptyEvery.hasFilled = true
    // A run in which the list has items keeps the check from being void.
    this.run.diagnostics.noteCheck(formatProperty(key))
  }

  private noteSearch({ resource, namespace }: ObjectRead): void {
    // The resource is looked up now, because its definition may be gone at the end of the run.
    const info = findResourceByName(this.run.cluster.reader.profile, resource)
    if (info === undefined || namespace === undefined) return
    const key = `${resource}/${namespace}`
    const list = this.emptyLists.get(key) ?? { resource: info, namespace, searches: [] }
    list.searches.push(this.marks.mark())
    this.emptyLists.set(key, list)
  }

  private requireNamespace(id: string, problem: NamespaceProblem | undefined, reads: readonly AssertionMark[]): void {
    if (problem === undefined) return this.run.diagnostics.require(id)
    const { finding, ...advice } = problem
    this.run.diagnostics.require(id, {
      id: 'wrong-namespace',
      kind: 'coverage',
      property: id,
      message: `An assertion ${finding}.`,
      ...advice,
      isVoid: advice.isVoid === true && reads.some((mark) => this.marks.isAssertedNext(mark)),
    })
  }

  /** No assertion need be counted: the result of `every` serves a check, even if `node:assert` or a loop makes it. */
  private warnOfEmptyEveries(): void {
    for (const [key, { call, hasFilled }] of this.emptyEveries) {
      const property = formatProperty(key)
      this.run.diagnostics.noteCheck(property)
      if (this.measuredLists.has(key)) continue
      this.run.warn({
        id: 'empty-list',
        kind: 'coverage',
        property,
        message: `An assertion called every(…) while ${call.list.describe()} was empty.`,
        ...EMPTY_LIST_ADVICE,
        // A loop that checks the pods again and again may rightly meet a moment without any.
        isVoid: !hasFilled && !demandsAbsence(call),
      })
    }
  }

  private isDeliberate({ resource, namespace }: EmptyList): boolean {
    if (this.foundResources.has(resource.name)) return true
    return resource.name === 'pods' && this.run.names.hasHadWorkload(namespace)
  }
}
