/**
 * Implements the queries of a `Cluster`, such as `cluster.get` and `cluster.exists`. Unlike those of the cluster's
 * `reader`, they tell the running test what they have read. The test can then show those values in a failure, and
 * notice a misspelled name that never matches an object.
 */

import type { Observable } from 'rxjs'
import type { ResourceInfo } from '#api/schema/schema'
import { EMPTY_MVCC_STORE, isNewerStore } from '#machines/control-plane/etcd/mvcc/store'
import type { ResolverConfig } from '#protocol/network'
import type { ApiObject, Event } from '#protocol/objects'
import { createSystemObservable, runSubscriber } from '#runtime/actor-system/drivers/rxjs-scheduler'
import { isEvaluatingCondition } from '#runtime/actor-system/handles/reads'
import {
  isEventAbout,
  mayMeanNamespace,
  type ObjectQuery,
  parseEventQuery,
  parseObjectQuery,
} from '#runtime/cluster-state/names/query-arguments'
import { filterBySelector, parseSelection, type Selection } from '#runtime/cluster-state/names/selection'
import { type LogEntry, parseLogQuery, queryLogs } from '#runtime/cluster-state/queries/logs'
import { ReadLog, reportList, reportQuery } from '#runtime/cluster-state/queries/read-log'
import { listWatchEvents, type WatchEvent } from '#runtime/cluster-state/queries/watch'
import type { FaultNameListener } from '#runtime/faults/injector'
import { LEASES } from '../time/idle-time.ts'
import { noteAwaitedAddresses } from './awaited-addresses.ts'
import type { ObservedControlPlane } from './status-freshness.ts'

/** Learns which names a test uses, so that a misspelled one cannot pass. */
export interface QueryListener<Cluster> extends FaultNameListener {
  /** `name` is undefined for a list, and `namespace` for all namespaces. */
  onQuery(resource: ResourceInfo, namespace?: string, name?: string, outcome?: 'found' | 'missing' | 'exempt'): void
  /** Follows the `onQuery` of a list that has a label selector. `hasMatched` is whether the list has an item. */
  onLabelQuery(resource: ResourceInfo, selection: Selection, hasMatched: boolean): void
  /** Follows the `onQuery` of an empty list whose field selector names an object, such as a node. */
  onSelectedName(resource: ResourceInfo, name: string): void
  /** Follows the `onQuery` of an `exists` that has found nothing. */
  onAbsence(query: ObjectQuery): void
  /** The test sends requests to `host` from inside the cluster. `resolver` is that of their sender. */
  onRequestedHost(host: string, resolver: ResolverConfig): void
  onFork(fork: Cluster): void
  /** Returns the function that `runUntil` evaluates in place of `evaluate`, and the log of what that reads. */
  onWait(cluster: Cluster, name: string, evaluate: () => boolean | undefined): [typeof evaluate, ReadLog]
  /** Follows the `onWait` of a `runUntil` whose condition was true at once. */
  onInstantWait(condition: (cluster: Cluster) => unknown): void
}

export class TrackedQueries<Cluster extends ObservedControlPlane> {
  listener: QueryListener<Cluster> | undefined
  private readonly cluster: Cluster

  constructor(cluster: Cluster) {
    this.cluster = cluster
  }

  /**
   * Lists the objects that a user's `ListOptions` select.
   *
   * @param call The call as the user knows it, such as `cluster.pods`. It begins the message of an error.
   * @throws {UsageError} When the options are invalid.
   */
  select(call: string, resource: string, options?: unknown): ApiObject[] {
    const resourceInfo = this.resolveForRead(resource)
    return this.listSelected(resourceInfo, parseSelection(call, resourceInfo, options))
  }

  private listSelected(resource: ResourceInfo, selection: Selection): ApiObject[] {
    const { namespace, selector } = selection
    this.listener?.onQuery(resource, namespace)
    const items = filterBySelector(this.cluster.reader.list(resource, namespace), selector)
    if (selector?.labelSelector) this.listener?.onLabelQuery(resource, selection, items.length > 0)
    if (items.length === 0) this.reportSelectedNames(selection)
    reportList(this.cluster.system, resource, selection, items)
    return items
  }

  private reportSelectedNames({ selector }: Selection): void {
    const { reader } = this.cluster
    // The mirror of a real cluster has only the resources that the test has read.
    if (selector === undefined || reader.mirror !== undefined) return
    for (const { resource, name } of selector.fieldNames) this.listener?.onSelectedName(reader.resolve(resource), name)
  }

  find(resource: string | ResourceInfo, name: string, namespace: string): ApiObject | undefined {
    const resourceInfo = this.resolveForRead(resource)
    const object = this.cluster.reader.find(resourceInfo, name, namespace)
    this.listener?.onQuery(resourceInfo, namespace, name, object === undefined ? 'missing' : 'found')
    reportQuery(this.cluster.system, resourceInfo, namespace, name, object)
    // Which fields a condition reads is unknown, so one that asks for the object by name may need its address.
    if (object !== undefined && isEvaluatingCondition()) noteAwaitedAddresses(this.cluster.system, [object])
    return object
  }

  /** Leases change with every heartbeat, so a condition that reads them depends on the time. */
  private resolveForRead(resource: string | ResourceInfo): ResourceInfo {
    const resourceInfo = this.cluster.reader.resolve(resource)
    if (resourceInfo.name === LEASES) this.cluster.system.idle.noteTimeRead()
    return resourceInfo
  }

  /** @param args The arguments of `cluster.get`. */
  get(args: readonly unknown[]): ApiObject | ApiObject[] | undefined {
    return this.read(parseObjectQuery('cluster.get', args, this.cluster))
  }

  private read(query: ObjectQuery): ApiObject | ApiObject[] | undefined {
    const { resource, namespace = 'default', name } = query
    if (name !== undefined) return this.find(resource.name, name, namespace)
    return this.listSelected(this.resolveForRead(resource), query)
  }

  reportRequestedHost(host: string, resolver: ResolverConfig): void {
    this.listener?.onRequestedHost(host, resolver)
  }

  /** @param args The arguments of `cluster.exists`. Its name or label selector need never match, but its namespace must. */
  exists(args: readonly unknown[]): boolean {
    const { reader, system } = this.cluster
    const query = parseObjectQuery('cluster.exists', args, this.cluster)
    const { resource, namespace, name, selector } = query
    this.listener?.onQuery(resource, namespace, name, 'exempt')
    if (name === undefined) {
      const items = filterBySelector(reader.list(resource, namespace), selector)
      if (items.length === 0) {
        this.reportSelectedNames(query)
        this.listener?.onAbsence(query)
      }
      reportList(system, resource, query, items, true)
      return items.length > 0
    }
    const object = reader.find(resource, name, namespace)
    if (object === undefined) this.listener?.onAbsence(query)
    if (object === undefined && namespace !== 'default') this.listener?.onQuery(resource, namespace)
    const isKindAndName = args.length === 2 && args[1] === name
    if (object === undefined && isKindAndName && mayMeanNamespace(reader, args[0], { resource, namespace, name }))
      this.listener?.onQuery(resource, namespace, name, 'missing')
    reportQuery(system, resource, namespace, name, object, true)
    return object !== undefined
  }

  /** @param args The arguments of `cluster.events`. */
  listEvents(args: readonly unknown[]): readonly Event[] {
    const { reader } = this.cluster
    const query = parseEventQuery('cluster.events', args, this.cluster)
    const { subject } = query
    let events = this.listSelected(reader.resolve('events'), query) as Event[]
    if (subject !== undefined) {
      events = events.filter((event) => isEventAbout(subject, event))
      this.listener?.onQuery(
        subject.resource,
        subject.namespace,
        subject.name,
        events.length === 0 ? 'missing' : 'found',
      )
    }
    return events.sort((a, b) => Number(a.metadata.resourceVersion) - Number(b.metadata.resourceVersion))
  }

  /** A name without wildcards must belong to a pod, node or namespace that exists at some time of the test. */
  searchLogs(args: readonly unknown[]): readonly LogEntry[] {
    const { reader, system } = this.cluster
    const query = parseLogQuery(args, reader)
    const entries = queryLogs(system, query)
    const toExactName = (pattern: string | undefined) => (/[*?]/.test(pattern ?? '') ? undefined : pattern)
    const outcome = entries.length === 0 ? 'missing' : 'found'
    const node = toExactName(query.node)
    this.listener?.onQuery(reader.resolve('pods'), toExactName(query.namespace), toExactName(query.pod), outcome)
    if (node !== undefined) this.listener?.onQuery(reader.resolve('nodes'), undefined, node, outcome)
    return entries
  }

  /** @param args The arguments of `cluster.watch$`. */
  watch(args: readonly unknown[]): Observable<WatchEvent> {
    const { cluster } = this
    const query = parseObjectQuery('cluster.watch$', args, cluster)
    const { resource: resourceInfo, namespace } = query
    return createSystemObservable(cluster.system, (subscriber) => {
      if (resourceInfo.name === LEASES) subscriber.add(cluster.clock.requireEveryTick())
      const { mirror } = cluster.reader
      mirror?.prepareRead(resourceInfo, namespace)
      const startMs = cluster.clock.now
      let seen = cluster.reader.store ?? EMPTY_MVCC_STORE
      for (const object of [this.read(query) ?? []].flat()) subscriber.next({ type: 'ADDED', object })
      return cluster.clock.addObserver(() => {
        mirror?.requireEveryWrite('watch$', startMs, [resourceInfo.name])
        const { store } = cluster.reader
        if (store === undefined || !isNewerStore(store, seen)) return
        const events = listWatchEvents(seen, store, query)
        seen = store
        for (const event of events) runSubscriber(cluster.system, () => subscriber.next(event))
      })
    })
  }
}
