/** A minimal simulator for raft tests: etcd members with a network, a clock and disks. */
import type { AnyMachineSnapshot, EventObject } from 'xstate'
import { SortedMap } from '#actor-model/base/sorted-map'
import { currentEventDeliveryMetadata, type Effect, hashString, mixHashes } from '#actor-model/contract'
import type { EtcdMemberContext, EtcdMemberInput } from '#machines/control-plane/etcd/context'
import { findRaftViolations } from '#machines/control-plane/etcd/invariants'
import { etcdMachine } from '#machines/control-plane/etcd/member'
import type { EtcdErrorResponse, EtcdReply, EtcdResponse, EtcdWatchResponse } from '#protocol/etcd'
import { createCompiledLogic } from '#runtime/actor-system/engines/logic'
import { formatStateValue } from '#runtime/actor-system/statechart/state-value'
import { createMemberHost, type MemberHost, writeToHostDisk } from './test-cluster/host.ts'
import { type ScheduledMessage, TestNetwork } from './test-cluster/network.ts'

export interface MemberStepRecord {
  readonly name: string
  readonly at: number
  readonly before: AnyMachineSnapshot | undefined
  readonly after: AnyMachineSnapshot
  readonly event: EventObject
  readonly from: string
}

interface Step {
  readonly snapshot: AnyMachineSnapshot
  readonly effects: readonly Effect[]
}

const MEMBER_LOGIC = createCompiledLogic(etcdMachine)

export class EtcdTestCluster {
  now = 1_000_000
  /** The number of delivered messages, excluding heartbeats. */
  deliveries = 0
  readonly names: string[]
  /** Extra input passed to every member. */
  readonly options: Partial<EtcdMemberInput>
  readonly responses = new Map<number, EtcdResponse | EtcdErrorResponse>()
  readonly respondedAt = new Map<number, number>()
  readonly watchResponses = new Map<number, EtcdWatchResponse[]>()
  readonly partitions = new Set<string>()
  readonly members = new Map<string, MemberHost>()
  diskMs = 2
  checks = true
  /** The in-flight messages and latency settings. */
  readonly network: TestNetwork
  /** Called after every step. `before` is undefined when a member starts. */
  onStep: (step: MemberStepRecord) => void = () => {}
  /** Members that accept connections but have not booted yet, with the messages buffered for them. */
  readonly starting = new Map<string, (() => void)[]>()
  private calls = 0
  private readonly seed: number

  constructor(count: number, seed = 1, options: Partial<EtcdMemberInput> = {}, isStarted = true) {
    this.seed = seed
    this.network = new TestNetwork(seed)
    this.options = options
    this.names = Array.from({ length: count }, (_, i) => `etcd/cp-${i + 1}`)
    for (const name of this.names) this.members.set(name, createMemberHost())
    if (isStarted) for (const name of this.names) this.boot(name)
  }

  boot(name: string, options: Partial<EtcdMemberInput> = {}): void {
    const member = this.at(name)
    member.incarnation++
    member.timers = new Map()
    this.setDelivery(name, '', 0, '', member.disk)
    const input = { name: name.slice(5), members: [...this.names], ...this.options, ...options }
    const startEvent = member.disk.size > 0 ? 'restart' : 'start'
    const { snapshot, effects } = this.startMember(input)
    member.snapshot = snapshot.status === 'done' ? undefined : snapshot
    this.onStep({ name, at: this.now, before: undefined, after: snapshot, event: { type: startEvent }, from: '' })
    this.applyEffects(name, effects)
    const queue = this.starting.get(name) ?? []
    this.starting.delete(name)
    for (const arrive of queue) arrive()
  }
  /** Adds a host for a member without starting the member. */
  prepare(name: string): void {
    if (!this.names.includes(name)) this.names.push(name)
    if (!this.members.has(name)) this.members.set(name, createMemberHost())
  }
  wipe(name: string): void {
    const member = this.at(name)
    member.disk = SortedMap.of()
    member.crashStates = [SortedMap.of()]
  }
  /** Kills a member. With `power`, only a prefix of its unsynced writes survives. */
  kill(name: string, power = false): void {
    const member = this.at(name)
    member.snapshot = undefined
    if (power)
      member.disk = member.crashStates[mixHashes(this.now, this.seed) % member.crashStates.length] as SortedMap<unknown>
    member.crashStates = [member.disk]
    this.network.lose(({ to, from }) => to === name || from === name)
  }
  pause(name: string, ms: number): void {
    this.at(name).pausedUntil = this.now + ms
  }
  partition(from: string, to: string): void {
    this.partitions.add(`${from} ${to}`)
  }
  heal(): void {
    this.partitions.clear()
  }

  context(name: string): EtcdMemberContext {
    return this.at(name).snapshot?.context as EtcdMemberContext
  }
  state(name: string): string {
    const { snapshot } = this.at(name)
    return snapshot === undefined ? 'dead' : formatStateValue(snapshot.value)
  }
  role(name: string): string {
    return /role\.([a-zA-Z]+)/.exec(this.state(name))?.[1] ?? this.state(name)
  }
  get leaders(): readonly string[] {
    return this.names.filter((name) => this.role(name) === 'leader')
  }
  get leader(): string {
    return this.leaders.toSorted((a, b) => this.context(b).term - this.context(a).term)[0] ?? ''
  }
  get follower(): string {
    return this.names.find((name) => name !== this.leader && this.at(name).snapshot !== undefined) as string
  }

  /** Sends a client request without latency and returns its key in `responses`. */
  request(name: string, event: EventObject): number {
    const call = ++this.calls
    this.send(0, name, event, `client/${call}`, call, '')
    return call
  }
  watch(name: string, event: EventObject, from = 'client/watch'): number {
    const call = ++this.calls
    this.watchResponses.set(call, [])
    this.send(0, name, event, from, call, '')
    return call
  }
  reply<R extends EtcdReply = EtcdReply>(name: string, event: EventObject): R {
    const call = this.request(name, event)
    this.until(() => this.responses.has(call), 10_000)
    const answer = this.responses.get(call)
    if (answer?.type !== 'etcd.response') throw new Error(`${event.type}: ${JSON.stringify(answer)}`)
    return answer.reply as R
  }

  run(ms: number): void {
    const end = this.now + ms
    while (this.next(end)) this.check()
    this.now = end
  }
  until(condition: () => boolean, withinMs = 20_000): void {
    const end = this.now + withinMs
    while (!condition()) {
      if (!this.next(end))
        throw new Error(`Condition not met within ${withinMs} ms: ${this.names.map((n) => this.state(n)).join(' | ')}`)
      this.check()
    }
  }

  private check(): void {
    if (!this.checks) return
    const contexts = this.names.flatMap((name) => this.context(name) ?? [])
    const errors = findRaftViolations(contexts)
    if (errors.length > 0) throw new Error(errors.join('\n'))
  }

  private next(end: number): boolean {
    const message = this.network.take(end)
    if (message === undefined) return false
    const member = this.members.get(message.to)
    if (member === undefined) return this.deliverToClient(message)
    if (member.pausedUntil > message.at) {
      this.network.insert({ ...message, at: member.pausedUntil + this.network.latenessMs(message, member.pausedUntil) })
      return true
    }
    this.now = Math.max(this.now, message.at)
    if (member.snapshot === undefined || message.incarnation !== member.incarnation) return true
    if (message.timer !== undefined && member.timers.get(message.timer) !== message.order) return true
    if (message.timer !== undefined) member.timers.delete(message.timer)
    if (!/eartbeat/.test(message.event.type)) this.deliveries++
    if (message.event.type === 'disk.synced') member.crashStates = member.crashStates.slice(message.call)
    this.setDelivery(message.to, message.from, message.call, message.channel, undefined)
    const before = member.snapshot
    const { snapshot, effects } = this.stepMember(before, message.event)
    member.snapshot = snapshot.status === 'done' ? undefined : snapshot
    this.onStep({ name: message.to, at: this.now, before, after: snapshot, event: message.event, from: message.from })
    this.applyEffects(message.to, effects)
    return true
  }
  private startMember(input: EtcdMemberInput): Step {
    return MEMBER_LOGIC.start(input) as unknown as Step
  }
  private stepMember(before: AnyMachineSnapshot, event: EventObject): Step {
    return MEMBER_LOGIC.step(before, event) as unknown as Step
  }
  private deliverToClient({ call, event, at, channel }: ScheduledMessage): boolean {
    this.now = Math.max(this.now, at)
    if (channel === 'stream') this.watchResponses.get(call)?.push(event as EtcdWatchResponse)
    else {
      this.deliveries++
      this.responses.set(call, event as EtcdResponse)
      this.respondedAt.set(call, at)
    }
    return true
  }

  private setDelivery(
    self: string,
    from: string,
    call: number,
    channel: string,
    disk: SortedMap<unknown> | undefined,
  ): void {
    const seed = mixHashes(mixHashes(this.seed, hashString(self)), this.at(self).incarnation)
    Object.assign(currentEventDeliveryMetadata, { self, at: this.now, from, seed, call, channel, disk })
  }

  private applyEffects(self: string, effects: readonly Effect[]): void {
    const member = this.at(self)
    for (const effect of effects) {
      if (effect.do === 'send') this.sendToPeer(self, effect.to, effect.event)
      else if (effect.do === 'call')
        this.sendToPeer(self, effect.to, effect.event, 900_000 + ++this.calls, effect.channel)
      else if (effect.do === 'respond') this.sendResponse(self, effect.to, effect.call, effect.event)
      else if (effect.do === 'push')
        this.send(this.network.networkMs, 'client', effect.event, self, effect.stream, 'stream')
      else if (effect.do === 'write') member.crashStates.push(writeToHostDisk(member, effect.key, effect.value))
      else if (effect.do === 'sync')
        this.send(
          this.diskMs,
          self,
          { type: 'disk.synced', key: effect.key } as EventObject,
          self,
          member.crashStates.length - 1,
        )
      else if (effect.do === 'setTimer') this.setTimer(self, effect.key, effect.afterMs, effect.event)
      else if (effect.do === 'cancel') member.timers.delete(effect.key)
    }
  }
  private readonly openCalls = new Map<number, readonly [string, string]>()
  private sendToPeer(from: string, to: string, event: EventObject, call = 0, channel = ''): void {
    if (this.partitions.has(`${from} ${to}`)) return
    const queue = this.starting.get(to)
    if (queue !== undefined && call === 0) return void queue.push(() => this.sendToPeer(from, to, event))
    if (this.members.get(to)?.snapshot === undefined) {
      const lost = { type: 'call.lost', channel, reason: 'refused' } as EventObject
      if (call > 0) this.send(this.network.networkMs, from, lost, '')
      return
    }
    if (call > 0) this.openCalls.set(call, [from, channel])
    this.send(this.network.travelMs(this.now, from, to, event), to, event, from, call)
  }
  private sendResponse(from: string, to: string, call: number, event: EventObject): void {
    const caller = this.openCalls.get(call)
    if (caller !== undefined && this.partitions.has(`${from} ${to}`)) return
    if (caller === undefined) this.send(this.network.networkMs, to, event, from, call)
    else this.send(this.network.networkMs, caller[0], event, from, 0, caller[1])
  }
  private setTimer(self: string, key: string, afterMs: number, event: EventObject): void {
    this.at(self).timers.set(key, this.network.nextOrder)
    this.send(afterMs, self, event, self, 0, '', key)
  }
  private send(
    afterMs: number,
    to: string,
    event: EventObject,
    from: string,
    call = 0,
    channel = '',
    timer?: string,
  ): void {
    const incarnation = this.members.get(to)?.incarnation ?? 0
    const message = { at: this.now + afterMs, to, event, from, call, channel, incarnation }
    this.network.send(timer === undefined ? message : { ...message, timer })
  }
  private at(name: string): MemberHost {
    return this.members.get(name) as MemberHost
  }
}

export const putRequest = (key: string, value: unknown = 'v', rest: object = {}): EventObject =>
  ({ type: 'etcd.Put', key, value, ...rest }) as EventObject
export const rangeRequest = (key: string, rest: object = {}): EventObject =>
  ({ type: 'etcd.Range', key, ...rest }) as EventObject
