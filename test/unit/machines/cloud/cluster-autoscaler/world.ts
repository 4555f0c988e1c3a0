/** Runs the autoscaler's statechart against a scripted API server and cloud, in which time is a number. */

import { SortedMap } from '#actor-model/base/sorted-map'
import { type CallEffect, toMilliseconds } from '#actor-model/contract'
import { formatRfc3339 } from '#base/time/time'
import { clusterAutoscalerMachine } from '#machines/cloud/cluster-autoscaler/cluster-autoscaler'
import type { AutoscalerContext } from '#machines/cloud/cluster-autoscaler/context'
import type { NodeRemovalInput } from '#machines/cloud/cluster-autoscaler/node-removal-messages'
import type { ApiRequest } from '#protocol/api'
import type { RecordEventMessage, ReflectorInput } from '#protocol/cache'
import type { CloudRequest } from '#protocol/cloud'
import type { AutoscalerSettings } from '#protocol/cluster-autoscaler'
import type { PoolInstance } from '#protocol/node-pool'
import { type ApiObject, type core, type Node, objectKey, type Pod } from '#protocol/objects'
import { type MachineHarness, startMachine } from '#test/support/machine-harness'

export const START = 86_400_000
const LONG_AGO = formatRfc3339(0)
export const atSecond = (seconds: number): string => formatRfc3339(START + seconds * 1_000)

const RESOURCES: Readonly<Record<string, string>> = {
  Node: 'nodes',
  Pod: 'pods',
  ReplicaSet: 'replicasets.apps',
  DaemonSet: 'daemonsets.apps',
  PodDisruptionBudget: 'poddisruptionbudgets.policy',
}

export interface NodeShape {
  readonly cpu?: string
  readonly memory?: string
  readonly labels?: Readonly<Record<string, string>>
  readonly annotations?: Readonly<Record<string, string>>
  readonly taints?: core.Taint[]
  readonly isReady?: boolean
  /** When the Node was created, and got its Ready condition. */
  readonly since?: string
}
export function makeNode(name: string, shape: NodeShape = {}): Node {
  const { cpu = '4', memory = '16Gi', labels, annotations, taints, isReady = true, since = LONG_AGO } = shape
  const capacity = { cpu, memory, pods: '110' }
  const conditions = [{ type: 'Ready', status: isReady ? 'True' : 'False', lastTransitionTime: since }]
  return {
    apiVersion: 'v1',
    kind: 'Node',
    // A Node with another creation time is another object.
    metadata: {
      name,
      uid: `${name} ${since}`,
      creationTimestamp: since,
      labels: { 'kubernetes.io/hostname': name, ...labels },
      annotations,
    },
    spec: { providerID: name, taints },
    status: { capacity, allocatable: capacity, conditions },
  } as Node
}

export const ownedBy = (kind: string, name = 'owner', apiVersion = 'apps/v1') => ({
  ownerReferences: [{ apiVersion, kind, name, uid: name, controller: true }],
})
export interface PodShape {
  readonly memory?: string
  readonly metadata?: object
  readonly spec?: object
  readonly status?: object
}
/** Without a node, the pod is unschedulable. */
export function makePod(name: string, cpu: string, nodeName?: string, shape: PodShape = {}): Pod {
  const containers = [{ name: 'main', resources: { requests: { cpu, memory: shape.memory ?? '0' } } }]
  const conditions = nodeName ? [] : [{ type: 'PodScheduled', status: 'False', reason: 'Unschedulable' }]
  const metadata = { name, uid: name, namespace: 'default', creationTimestamp: LONG_AGO, labels: { app: 'web' } }
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { ...metadata, ...ownedBy('ReplicaSet'), ...shape.metadata },
    spec: { nodeName, containers, ...shape.spec },
    status: { conditions, ...shape.status },
  } as Pod
}
export const makeOwner = (kind: string, namespace = 'default', spec = {}) =>
  ({ apiVersion: 'apps/v1', kind, metadata: { name: 'owner', namespace }, spec }) as ApiObject
export const makeBudget = (disruptionsAllowed: number, namespace = 'default') =>
  ({
    apiVersion: 'policy/v1',
    kind: 'PodDisruptionBudget',
    metadata: { name: 'budget', namespace },
    spec: { selector: { matchLabels: { app: 'web' } } },
    status: { disruptionsAllowed },
  }) as ApiObject

export interface PoolShape extends NodeShape {
  readonly name: string
  readonly size?: number
  readonly minSize?: number
  readonly maxSize?: number
}
export interface WorldOptions {
  /** The nodes of a pool are named `POOL-N`. */
  readonly pools: readonly PoolShape[]
  readonly objects?: readonly ApiObject[]
  readonly settings?: AutoscalerSettings
  readonly seed?: number
  /** Wakes the autoscaler before each scan of its grid, so that it scans as often as upstream. */
  readonly neverSleeps?: boolean
}

export class World {
  harness: MachineHarness<AutoscalerContext>
  /** What the autoscaler has done, with the second of each action. */
  readonly log: string[] = []
  readonly events: string[] = []
  readonly removals: NodeRemovalInput[] = []
  readonly timers = new Map<string, { readonly dueMs: number; readonly event: { readonly type: string } }>()
  scans = 0
  /** Returns an answer to replace the usual one, or `null` to give none. */
  intercept: (request: ApiRequest | CloudRequest) => object | null | undefined = () => undefined
  private nowMs = START
  private readonly objects = new Map<string, SortedMap<ApiObject>>()
  private readonly instances = new Map<string, readonly PoolInstance[]>()
  private readonly launched = new Map<string, number>()
  private readonly options: WorldOptions

  constructor(options: WorldOptions) {
    this.options = options
    const pools = options.pools.map(({ name, minSize = 0, maxSize = 10, ...shape }) => ({
      name,
      minSize,
      maxSize,
      template: makeNode('template', shape),
    }))
    const input = { apiserver: 'api', pools, settings: options.settings ?? {} }
    this.harness = startMachine(clusterAutoscalerMachine, input, 'cluster-autoscaler/cloud', {
      seed: options.seed ?? 1,
    })
    for (const { machine, input: spawned } of this.harness.effectsOfType('spawn'))
      if (machine === 'reflector') this.notify((spawned as ReflectorInput).resource, [])
    this.put(makeOwner('ReplicaSet'))
    for (const pool of options.pools) for (const name of this.launch(pool.name, pool.size ?? 0)) this.register(name)
    this.put(...(options.objects ?? []))
  }

  get findings() {
    return this.harness.context.findings
  }
  getNode = (name: string) => this.objects.get('nodes')?.get(name) as Node

  put(...objects: readonly ApiObject[]): this {
    for (const object of objects) this.notify(RESOURCES[object.kind] as string, [[objectKey(object), object]])
    return this
  }
  remove(resource: string, key: string): this {
    this.notify(resource, [[key, undefined]])
    return this
  }
  /** Creates the Node of an instance. */
  register(name: string, shape: NodeShape = {}): this {
    const pool = this.options.pools.find((each) => name.startsWith(`${each.name}-`))
    return this.put(makeNode(name, { ...pool, ...shape }))
  }
  launch(pool: string, count: number): string[] {
    const first = (this.launched.get(pool) ?? 0) + 1
    this.launched.set(pool, first + count - 1)
    const names = Array.from({ length: count }, (_, index) => `${pool}-${first + index}`)
    this.changePool(pool, (instances) => [...instances, ...names.map((name) => ({ name }))])
    return names
  }
  failInstance(pool: string, name: string): this {
    return this.changePool(pool, (instances) =>
      instances.map((each) => (each.name === name ? { name, error: 'sold out' } : each)),
    )
  }
  endRemoval(node: string, kind = 'deleted'): this {
    if (kind === 'deleted') {
      this.deleteInstances(node.replace(/-\d+$/, ''), [node])
      this.remove('nodes', node)
    }
    return this.send({ type: 'removal.ended', node, result: { kind } })
  }

  /** Advances to a time since the start of the autoscaler, and includes the scan of that moment. */
  runTo(time: string): this {
    const endMs = START + toMilliseconds(time)
    const intervalMs = this.harness.context.settings.scanIntervalMs
    while (true) {
      if (this.options.neverSleeps) this.changePool(this.options.pools[0]?.name ?? '', (same) => same)
      const [key, timer] = [...this.timers].sort(([, a], [, b]) => a.dueMs - b.dueMs)[0] ?? []
      if (key === undefined || timer === undefined || timer.dueMs > endMs) break
      this.timers.delete(key)
      this.nowMs = timer.dueMs
      if (timer.event.type === 'scan.due') this.scans++
      this.send(timer.event)
    }
    // What the test does next comes after the scan of this moment, whether or not the autoscaler has slept through it.
    this.nowMs = endMs + ((endMs - START) % intervalMs === 0 ? 0.5 : 0)
    return this
  }

  send(event: object, channel = ''): this {
    return this.apply(this.harness.on(event as { type: string }, { at: this.nowMs, channel }))
  }
  timeOut(): this {
    this.nowMs += 60_000
    return this.apply(this.harness.after('request timeout', { at: this.nowMs }))
  }

  private apply(harness: MachineHarness<AutoscalerContext>): this {
    this.harness = harness
    for (const effect of harness.effects) {
      if (effect.do === 'setTimer' && !effect.key.startsWith('xstate'))
        this.timers.set(effect.key, { dueMs: this.nowMs + effect.afterMs, event: effect.event })
      if (effect.do === 'cancel') this.timers.delete(effect.key)
      if (effect.do === 'send') {
        const { involvedObject, reason, message } = effect.event as RecordEventMessage
        this.events.push(`${involvedObject.name} ${reason}: ${message}`)
      }
      if (effect.do === 'spawn') {
        const removal = effect.input as NodeRemovalInput
        this.removals.push(removal)
        this.note(`${removal.podsToMove.length > 0 ? 'drain' : 'remove'} ${removal.node.metadata.name}`)
      }
    }
    for (const effect of harness.effectsOfType('call')) this.answer(effect)
    return this
  }

  private answer({ event, channel }: CallEffect): void {
    const request = event as ApiRequest | CloudRequest<{ delta: number; names: string[] }>
    const intercepted = this.intercept(request)
    const suffix = intercepted === undefined ? '' : ' (fails)'
    if (request.type === 'cloud.request') {
      const { delta = 0, names = [] } = request.args ?? {}
      this.note((delta > 0 ? `grow ${request.target} by ${delta}` : `delete ${names.join()}`) + suffix)
      if (intercepted === undefined && delta > 0) this.launch(request.target, delta)
      else if (intercepted === undefined) this.deleteInstances(request.target, names)
    } else if (request.resource === 'nodes') {
      const node = request.body as Node
      const isTainted = node.spec?.taints?.some(({ key }) => key.endsWith('ClusterAutoscaler'))
      this.note(`${isTainted ? 'taint' : 'untaint'} ${request.name}${suffix}`)
      if (intercepted === undefined) this.put(node)
    }
    const success = request.type === 'cloud.request' ? { type: 'cloud.response' } : { type: 'api.response', code: 200 }
    if (intercepted !== null) this.send(intercepted ?? success, channel)
  }

  private note(action: string): void {
    this.log.push(`${Math.floor((this.nowMs - START) / 1_000)}s ${action}`)
  }
  private deleteInstances(pool: string, names: readonly string[]): void {
    this.changePool(pool, (instances) => instances.filter(({ name }) => !names.includes(name)))
  }
  private changePool(name: string, change: (instances: readonly PoolInstance[]) => readonly PoolInstance[]): this {
    const instances = change(this.instances.get(name) ?? [])
    this.instances.set(name, instances)
    return this.send({ type: 'pool.changed', pool: { name, targetSize: instances.length, instances } })
  }
  private notify(resource: string, changes: readonly (readonly [string, ApiObject | undefined])[]): void {
    let objects = this.objects.get(resource) ?? SortedMap.of<ApiObject>()
    const deltas = changes.map(([key, current]) => ({ key, previous: objects.get(key), current }))
    for (const { key, current } of deltas) objects = objects.update(key, () => current)
    this.objects.set(resource, objects)
    this.send({ type: 'cache.changed', resource, cache: { objects }, deltas })
  }
}
