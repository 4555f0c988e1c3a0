/**
 * Runs an API server, its request handlers and a fake etcd together. Messages are delivered synchronously and in order.
 */

import type { EventObject } from 'xstate'
import type { CallLostEvent, Effect } from '#actor-model/contract'
import type { ApiProfile } from '#api/schema/schema'
import type { Features } from '#api/versions/features'
import { builtInMachines } from '#machines/catalogue'
import { spawnCrdControllers } from '#machines/control-plane/apiextensions/index'
import { kubeApiserverMachine } from '#machines/control-plane/kube-apiserver/apiserver'
import { CRD_PROPAGATION_DELAY_MS } from '#machines/control-plane/kube-apiserver/request/context'
import { getServedResources } from '#machines/control-plane/kube-apiserver/served-resources'
import type { ApiserverContext } from '#machines/control-plane/kube-apiserver/setup'
import type { WatchCache } from '#machines/control-plane/kube-apiserver/watch-cache/watch-cache'
import type { ApiRequest, ApiResponse } from '#protocol/api'
import { type MachineHarness, startMachine } from '../machine-harness.ts'
import { features as recordedFeatures } from '../profile.ts'
import { FakeEtcd } from './fake-etcd.ts'

const MACHINES_BY_ID = new Map(builtInMachines.map((machine) => [machine.id, machine]))
const SERVER = 'kube-apiserver/cp-1'
const ADMIN = { name: 'kubernetes-admin', groups: ['system:masters', 'system:authenticated'] }

/** The state of each release's first harness after bootstrap. Later harnesses copy it instead of bootstrapping again. */
const bootstrapSnapshots = new Map<
  Features,
  { readonly etcd: FakeEtcd; readonly actors: Map<string, MachineHarness<unknown>>; readonly calls: number }
>()

export class ApiserverHarness {
  readonly etcd: FakeEtcd
  readonly pushed = new Map<number, EventObject[]>()
  deliveries = 0
  starts = 0
  at = 1_767_225_600_000
  private readonly actors: Map<string, MachineHarness<unknown>>
  private readonly callRecords = new Map<number, { from: string; channel: string; response?: EventObject }>()
  /** Watches opened by actors, keyed by stream. */
  private readonly actorWatches = new Map<number, { readonly from: string; readonly channel: string }>()
  private calls: number

  private readonly features: Features

  constructor(features = recordedFeatures) {
    const bootstrapSnapshot = bootstrapSnapshots.get(features)
    this.features = features
    this.etcd = new FakeEtcd(bootstrapSnapshot?.etcd)
    this.actors = new Map(bootstrapSnapshot?.actors)
    this.calls = bootstrapSnapshot?.calls ?? 0
    if (bootstrapSnapshot !== undefined) return
    this.commitStep(
      SERVER,
      startMachine(
        kubeApiserverMachine,
        { etcd: ['etcd/cp-1'], customResources: [], ip: '192.0.2.1', extensions: spawnCrdControllers(SERVER) },
        SERVER,
        {
          at: this.at,
          environment: this.features,
        },
      ) as MachineHarness<unknown>,
    )
    bootstrapSnapshots.set(features, { etcd: new FakeEtcd(this.etcd), actors: new Map(this.actors), calls: this.calls })
  }

  /** Sends a request and returns its response. */
  request(request: Omit<ApiRequest, 'type' | 'user'> & Partial<Pick<ApiRequest, 'user'>>): ApiResponse {
    const callId = this.call('test', SERVER, { type: 'api.request', user: ADMIN, ...request } as ApiRequest, 'test')
    if (this.callRecords.get(callId)?.response === undefined) this.fireHandlerTimer(callId)
    return this.callRecords.get(callId)?.response as ApiResponse
  }

  watch(request: Omit<ApiRequest, 'type' | 'user' | 'verb'>): number {
    const callId = ++this.calls
    this.pushed.set(callId, [])
    this.deliver(SERVER, { type: 'api.request', user: ADMIN, verb: 'watch', ...request } as ApiRequest, {
      from: 'test',
      call: callId,
    })
    return callId
  }

  /** Fires the timer of a handler that is waiting for the watch cache or for CRD propagation. */
  private fireHandlerTimer(callId: number): void {
    const address = `request/cp-1/${callId}`
    const actor = this.actors.get(address)
    if (actor?.state === 'reading.waitingForCache')
      this.enqueue(() => this.commitStep(address, actor.after('watch cache catch-up timeout')))
    if (actor?.state === 'handling.loading.waitingForCrdPropagation') {
      this.at += CRD_PROPAGATION_DELAY_MS
      this.enqueue(() => this.commitStep(address, actor.after('CRD propagation delay', { at: this.at })))
    }
  }

  /** The currently served resources, including those defined by CRDs. */
  get profile(): ApiProfile {
    return getServedResources(this.context.servedApi).profile
  }
  get cache(): WatchCache {
    return this.context.cache
  }
  private get context(): ApiserverContext {
    return this.actors.get(SERVER)?.context as ApiserverContext
  }

  /** Fires the poll timer of actors that are waiting for a CRD's instances to be deleted. */
  pollCrdFinalizers(): void {
    for (const [address, actor] of this.actors)
      if (actor.state === 'cleaningUp.waiting')
        this.enqueue(() => this.commitStep(address, actor.after('deletion poll interval')))
  }

  state(address: string): string | undefined {
    return this.actors.get(address)?.state
  }

  private commitStep(address: string, actor: MachineHarness<unknown>): void {
    this.actors.set(address, actor)
    for (const effect of actor.effects) this.applyEffect(address, effect)
    if (actor.done) this.actors.delete(address)
  }

  private readonly queue: (() => void)[] = []
  private busy = false

  /** Queues a task. The outermost call drains the queue before it returns. */
  private enqueue(task: () => void): void {
    this.queue.push(task)
    if (this.busy) return
    this.busy = true
    for (let next = this.queue.shift(); next !== undefined; next = this.queue.shift()) next()
    this.busy = false
  }

  private deliver(
    address: string,
    event: EventObject,
    delivery: { from: string; call?: number; channel?: string },
  ): void {
    this.enqueue(() => {
      this.deliveries++
      const actor = this.actors.get(address)
      if (actor !== undefined) this.commitStep(address, actor.on(event, { at: this.at, ...delivery }))
    })
  }

  private call(from: string, to: string, event: EventObject, channel: string): number {
    const callId = ++this.calls
    this.callRecords.set(callId, { from, channel })
    if (to.startsWith('etcd/')) {
      this.enqueue(() => {
        this.deliver(from, this.etcd.handle(event as never), { from: to, channel })
        this.deliverEtcdEvents()
      })
    } else if (this.actors.has(to)) this.deliver(to, event, { from, call: callId })
    else {
      // There are no nodes, aggregated API servers or gateway to webhooks here.
      const lost: CallLostEvent = { type: 'call.lost', channel, reason: 'refused' }
      this.deliver(from, lost, { from: to, channel })
    }
    return callId
  }

  private deliverEtcdEvents(): void {
    const event = this.etcd.takeWatchEvents()
    if (event !== undefined) this.deliver(SERVER, event, { from: 'etcd/cp-1', channel: 'watch' })
  }

  private push(stream: number, event: EventObject): void {
    const watcher = this.actorWatches.get(stream)
    if (watcher === undefined) this.pushed.get(stream)?.push(event)
    else this.deliver(watcher.from, event, { from: SERVER, channel: watcher.channel })
  }

  private applyEffect(from: string, effect: Effect): void {
    if (effect.do === 'call') this.call(from, effect.to, effect.event, effect.channel)
    else if (effect.do === 'send') this.deliver(effect.to, effect.event, { from })
    else if (effect.do === 'push') this.push(effect.stream, effect.event)
    else if (effect.do === 'end') this.pushed.get(effect.stream)?.push({ type: 'ended' })
    else if (effect.do === 'stream' && effect.to.startsWith('etcd/')) this.etcd.watch()
    else if (effect.do === 'stream') {
      this.actorWatches.set(++this.calls, { from, channel: effect.channel })
      this.deliver(effect.to, effect.event, { from, call: this.calls })
    } else if (effect.do === 'spawn') {
      const machine = MACHINES_BY_ID.get(effect.machine)
      if (machine === undefined) throw new Error(`${from} spawns ${effect.machine}, which is not in the catalogue`)
      this.starts++
      this.commitStep(
        effect.address,
        startMachine(machine, effect.input, effect.address, {
          at: this.at,
          from,
          environment: this.features,
        }) as MachineHarness<unknown>,
      )
    } else if (effect.do === 'respond') {
      const callRecord = this.callRecords.get(effect.call)
      if (callRecord === undefined) return
      this.callRecords.set(effect.call, { ...callRecord, response: effect.event })
      if (callRecord.from !== 'test') this.deliver(callRecord.from, effect.event, { from, channel: callRecord.channel })
    }
  }
}
