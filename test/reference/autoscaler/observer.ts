/** Writes down what the autoscaler of a simulated cluster does, in the terms of a recording. */

import type { EventObject } from 'xstate'
import type { ApiRequest, ApiResponse } from '#protocol/api'
import type { CloudErrorResponse, CloudRequest, CloudResponse } from '#protocol/cloud'
import { DELETION_CANDIDATE_TAINT, TO_BE_DELETED_TAINT } from '#protocol/cluster-autoscaler'
import type { DeleteNodesArgs, IncreaseSizeArgs } from '#protocol/node-pool'
import type { Event } from '#protocol/objects'
import type { TraceRecord } from '#runtime/actor-system/observation/trace'
import type { Cluster } from '#runtime/cluster/cluster'
import { readCloud } from '#runtime/cluster-state/queries/cloud-view'
import { type AutoscalerRun, getApp, getPoolName, type Outcome, type TimelineEntry } from './recording.ts'

const AUTOSCALER_MACHINES = ['cluster-autoscaler', 'node-removal']
const RESPONSE_TYPES = ['api.response', 'cloud.response', 'cloud.error']

export class AutoscalerObserver {
  private readonly cluster: Cluster
  /** The recorded name of each instance, by its name here. */
  private readonly nodeNames = new Map<string, string>()
  /** The recorded name of each pod, by `NAMESPACE/NAME`. */
  private readonly podNames = new Map<string, string>()
  /** The autoscaler's taints on each Node. */
  private readonly taints = new Map<string, readonly string[]>()
  private readonly seen = new Set<string>()
  private readonly openCalls = new Map<string, EventObject>()
  private readonly orders: string[] = []
  private readonly evictions = new Set<string>()
  private readonly eventReasons = new Set<string>()
  private revision = 0
  readonly timeline: TimelineEntry[] = []
  /** The simulated time of the first scan. */
  originMs = 0

  constructor(cluster: Cluster) {
    this.cluster = cluster
    // The recording does not know the instances that the replay has deleted to reach the initial sizes.
    for (const { name, state } of readCloud(cluster.system).instances)
      if (state === 'deleted') this.nodeNames.set(name, name)
    cluster.system.observers.trace.subscribe((record, { delivery }) => {
      if (AUTOSCALER_MACHINES.includes(record.machine)) this.recordCalls(record, delivery?.channel ?? '')
    })
  }

  get t(): number {
    return (this.cluster.now - this.originMs) / 1_000
  }

  add(entry: Omit<TimelineEntry, 't'>): void {
    this.timeline.push({ t: this.t, ...entry })
  }

  /** Returns the names of all instances that a pool has ever had, oldest first. */
  listInstances(pool: string): readonly string[] {
    this.nameInstances()
    const names = [...this.nodeNames.keys()]
    return names.filter((name) => getPoolName(this.getNodeName(name)) === pool)
  }

  /** Notes the changes of objects since the last call. */
  poll(): void {
    const { cluster } = this
    if (cluster.revision === this.revision) return
    this.revision = cluster.revision
    this.recordPods()
    this.recordNodes()
    for (const event of cluster.events()) this.recordEvent(event)
  }

  describeState(): AutoscalerRun['initial'] {
    this.poll()
    const pods = this.cluster.pods()
    const listPodsOn = (node: string | undefined) =>
      pods.filter(({ nodeName }) => nodeName === node).map(({ namespace, name }) => this.getPodName(namespace, name))
    const nodes = this.cluster
      .nodes()
      .map(({ name, zone = '' }) => [this.getNodeName(name), { zone, pods: listPodsOn(name) }] as const)
    return { nodes: Object.fromEntries(nodes), pending: listPodsOn(undefined) }
  }

  describeOutcome(pools: readonly string[]): Outcome {
    const instances = this.cluster.cloud.instances
    const sizes = pools.map((name) => [name, instances.filter(({ pool }) => pool === name).length])
    return {
      pending: this.describeState().pending.map(getApp),
      orders: this.orders,
      poolSizes: Object.fromEntries(sizes),
      deleted: this.timeline.flatMap(({ what, nodes = [] }) => (what === 'deleteInstances' ? nodes : [])),
      evictions: [...this.evictions],
      eventReasons: [...this.eventReasons],
    }
  }

  private nameInstances(): void {
    const getNumber = (name: string) => Number(name.slice('node-'.length))
    const instances = readCloud(this.cluster.system).instances.filter(({ name }) => !this.nodeNames.has(name))
    for (const { name, pool } of instances.toSorted((a, b) => getNumber(a.name) - getNumber(b.name))) {
      const earlier = [...this.nodeNames.values()].filter((other) => getPoolName(other) === pool)
      this.nodeNames.set(name, `${pool}-${earlier.length + 1}`)
    }
  }

  private getNodeName(name: string): string {
    if (!this.nodeNames.has(name)) this.nameInstances()
    return this.nodeNames.get(name) ?? name
  }

  private getPodName(namespace: string | undefined, name: string | undefined): string {
    return this.podNames.get(`${namespace}/${name}`) ?? `${name}`
  }

  private isNew(key: string): boolean {
    return this.seen.size < this.seen.add(key).size
  }

  private recordPods(): void {
    for (const { namespace, name, labels, nodeName } of this.cluster.pods()) {
      const key = `${namespace}/${name}`
      if (!this.podNames.has(key)) this.podNames.set(key, `${labels['app'] ?? name}#${this.podNames.size + 1}`)
      if (nodeName !== undefined && this.isNew(`${key} on ${nodeName}`))
        this.add({ what: 'podBound', pod: this.getPodName(namespace, name), node: this.getNodeName(nodeName) })
    }
  }

  private recordNodes(): void {
    for (const { name, ready, taints } of this.cluster.nodes()) {
      const node = this.getNodeName(name)
      if (ready && this.isNew(node)) this.add({ what: 'nodeRegistered', node })
      const before = this.taints.get(node) ?? []
      const own = taints.filter(({ key }) => key === DELETION_CANDIDATE_TAINT || key === TO_BE_DELETED_TAINT)
      const after = own.map(({ key, effect }) => `${key}:${effect}`)
      for (const taint of before) if (!after.includes(taint)) this.add({ what: 'taintRemoved', node, taint })
      for (const taint of after) if (!before.includes(taint)) this.add({ what: 'taintAdded', node, taint })
      this.taints.set(node, after)
    }
  }

  private recordEvent({ metadata, source, involvedObject, reason }: Event): void {
    if (source?.component !== 'cluster-autoscaler' || !this.isNew(`Event ${metadata.name}`)) return
    const { kind, namespace, name } = involvedObject
    const subject = kind === 'Pod' ? `Pod/${getApp(this.getPodName(namespace, name))}` : kind
    this.eventReasons.add(`${subject} ${reason}`)
    this.add({ what: 'event', reason })
  }

  private recordCalls({ to, event, effects }: TraceRecord, channel: string): void {
    const request = this.openCalls.get(`${to} ${channel}`)
    if (request !== undefined && RESPONSE_TYPES.includes(event.type)) {
      this.openCalls.delete(`${to} ${channel}`)
      if (request.type === 'api.request') this.recordEviction(request as ApiRequest, event as ApiResponse)
      else this.recordCloudCall(request as CloudRequest, event as CloudResponse | CloudErrorResponse)
    }
    for (const effect of effects) if (effect.do === 'call') this.openCalls.set(`${to} ${effect.channel}`, effect.event)
  }

  private recordEviction({ subresource, namespace, name, body }: ApiRequest, { code }: ApiResponse): void {
    if (subresource !== 'eviction') return
    const pod = this.getPodName(namespace, name)
    this.evictions.add(`${getApp(pod)} ${code}`)
    this.add({ what: 'eviction', pod, ...(body as { deleteOptions?: { gracePeriodSeconds: number } }).deleteOptions })
  }

  private recordCloudCall({ call, target, args }: CloudRequest, response: CloudResponse | CloudErrorResponse): void {
    const isRefused = response.type === 'cloud.error'
    if (call === 'IncreaseSize') {
      this.orders.push(`${target}+${(args as IncreaseSizeArgs).delta}${isRefused ? ' refused' : ''}`)
      this.add({ what: 'grow' })
    } else if (call === 'DeleteNodes' && !isRefused) {
      const nodes = (args as DeleteNodesArgs).names.map((name) => this.getNodeName(name))
      this.add({ what: 'deleteInstances', nodes })
    }
  }
}
