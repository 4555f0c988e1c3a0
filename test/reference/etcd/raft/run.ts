/** Replays a recorded scenario against simulated etcd members, with the same signals and requests at the same times. */

import type { EventObject } from 'xstate'
import { deriveRandom } from '#actor-model/contract'
import type { EtcdMemberContext } from '#machines/control-plane/etcd/context'
import { lookupLease } from '#machines/control-plane/etcd/lease/leases'
import { toNumericMemberId } from '#machines/control-plane/etcd/membership/identity'
import type { EtcdErrorResponse, EtcdResponse } from '#protocol/etcd'
import type { AlarmReply, EtcdHealthReply, EtcdStatusReply } from '#protocol/etcd-admin'
import { etcdResponseToJson } from '#test/support/etcd/gateway/server'
import { EtcdTestCluster, type MemberStepRecord } from '#test/support/etcd/test-cluster'
import { deriveRaftLogLines } from './log-lines.ts'
import { parseRecordedOperation, type RaftOperationContext, type UntypedEtcdRequest } from './operations.ts'
import {
  getRequestStartMs,
  includesClusterBootstrap,
  inferInitialFollowers,
  inferInitialLeader,
  isFatalSignal,
  listMemberStarts,
  type RaftLogLine,
  type RaftRecording,
  type RecordedRaftEvent,
} from './recording.ts'

/** A response and its latency, or the simulated counterpart of a recorder's note and its time. */
export interface RaftOperationResult {
  readonly recordedEvent: RecordedRaftEvent
  readonly text: string
  readonly ms: number
}
export interface RaftRunResult {
  readonly logLines: readonly RaftLogLine[]
  readonly results: readonly RaftOperationResult[]
  /** The actor addresses of the recorded members that a signal or request targeted. */
  readonly memberAddresses: ReadonlyMap<string, string>
}

/** Maximum message jitter, ranging from an idle machine to one with more processes than cores. */
const JITTERS_MS = [1, 2, 6]

/** The recorder gave up waiting for the response. */
const CLIENT_TIMEOUT = 'TimeoutError'
const CONNECTION_REFUSED = 'ConnectionRefusedError'

export function replayRaftRecording(recording: RaftRecording, seed: number): RaftRunResult {
  return new RaftReplay(recording, seed).run()
}

class RaftReplay {
  private readonly cluster: EtcdTestCluster
  private readonly recording: RaftRecording
  private readonly seed: number
  private readonly start: number
  private readonly addressesByName = new Map<string, string>()
  private readonly logLines: RaftLogLine[] = []
  private readonly pendingCalls: { recordedEvent: RecordedRaftEvent; call: number; at: number }[] = []
  private readonly results: RaftOperationResult[] = []
  private signalled = ''
  private lastAdded = ''
  private leasedRevision: number | undefined
  private alarms: readonly string[] = []
  private readonly ids = new Map<string, number>()

  constructor(recording: RaftRecording, seed: number) {
    this.recording = recording
    this.seed = seed
    const quota = /quota (\d+) MiB/.exec(recording.description)?.[1]
    const usesNewClusterState = recording.timeline.some(({ ev, msg = '' }) => ev === 'start' && msg.includes('=new'))
    const options = {
      ...(quota === undefined ? {} : { quotaBackendBytes: Number(quota) * 1_048_576 }),
      ...(usesNewClusterState ? { initialClusterState: 'new' as const } : {}),
    }
    this.cluster = new EtcdTestCluster(recording.members, seed, options, !includesClusterBootstrap(recording))
    this.cluster.checks = false
    this.cluster.network.jitterMs = JITTERS_MS[seed % JITTERS_MS.length] as number
    if (includesClusterBootstrap(recording)) for (const name of this.cluster.names) this.cluster.starting.set(name, [])
    this.cluster.network.networkMs = 0
    this.cluster.diskMs = 1
    if (!includesClusterBootstrap(recording)) this.warmUp()
    this.start = this.cluster.now
    this.mapMembers()
  }

  /** Runs until all peer connections count as stable, and stops at a random point between two heartbeats. */
  private warmUp(): void {
    this.cluster.run(8_000 + (deriveRandom(this.seed, 'phase') % 1_000))
    for (let i = 0; i < 20 && this.cluster.leaders.length !== 1; i++) this.cluster.run(1_000)
  }

  /**
   * Maps recorded member names to addresses, leader to leader. If the recorded leader is unknown, the seed picks one.
   */
  private mapMembers(): void {
    const memberNames = Array.from({ length: this.recording.members }, (_, i) => `m${i + 1}`)
    if (includesClusterBootstrap(this.recording))
      for (const [i, name] of memberNames.entries()) this.addressesByName.set(name, this.cluster.names[i] as string)
    else {
      const followers = inferInitialFollowers(this.recording)
      const possibleLeaders = memberNames.filter((name) => !followers.includes(name))
      const leader =
        inferInitialLeader(this.recording) ?? (possibleLeaders[this.seed % possibleLeaders.length] as string)
      this.addressesByName.set(leader, this.cluster.leader)
      const others = this.cluster.names.filter((name) => name !== this.cluster.leader)
      for (const name of memberNames) if (name !== leader) this.addressesByName.set(name, others.shift() as string)
    }
    for (let i = memberNames.length + 1; i < 10; i++) this.addressesByName.set(`m${i}`, `etcd/cp-${i}`)
    for (const address of this.cluster.names) this.ids.set(address, toNumericMemberId(address))
  }
  private readonly getAddress = (name = 'm1'): string => this.addressesByName.get(name) as string

  run(): RaftRunResult {
    this.cluster.onStep = (step) => {
      this.detectLeaseExpiry(step)
      for (const line of deriveRaftLogLines(step))
        this.logLines.push({ atMs: step.at - this.start, member: step.name, text: line })
    }
    const { timeline } = this.recording
    for (const event of listActions(this.recording)) {
      this.runUntil(getRequestStartMs(event))
      this.waitForAdminResponses(event)
      this.execute(event)
    }
    const end = Math.max(...timeline.map(({ t, ms = 0 }) => t * 1_000 + ms))
    this.runUntil(end + 300)
    for (let i = 0; i < 80 && this.pendingCalls.length > 0; i++) this.runUntil(this.cluster.now - this.start + 100)
    const targetedMembers = new Set(
      timeline.flatMap(({ ev, member, detail }) => (ev === 'log' ? [] : [member ?? [], detail?.leader ?? []].flat())),
    )
    return {
      logLines: this.logLines.filter(({ atMs }) => atMs <= end),
      results: this.results,
      memberAddresses: new Map([...targetedMembers].map((name) => [name, this.getAddress(name)])),
    }
  }

  /** The recorder waited for each admin request to finish before its next request or note, except in a background loop. */
  private waitForAdminResponses({ ev, t }: RecordedRaftEvent): void {
    if (ev === 'signal' || ev === 'log') return
    for (
      let i = 0;
      i < 8_000 && this.pendingCalls.some(({ recordedEvent }) => recordedEvent.ev === 'admin' && recordedEvent.t <= t);
      i++
    )
      this.runUntil(this.cluster.now - this.start + 1)
  }

  private runUntil(ms: number): void {
    const remainingMs = this.start + ms - this.cluster.now
    if (remainingMs > 0) this.cluster.run(remainingMs)
    this.collectResponses()
  }

  private execute(event: RecordedRaftEvent): void {
    const address = this.getAddress(event.member)
    if (event.ev === 'signal') this.signal(event, address)
    else if (event.ev === 'start') this.startMember(address, event.msg ?? '')
    else if (event.ev === 'log') this.cluster.boot(address)
    else if (event.ev === 'note') this.replayNote(event)
    else this.sendRequest(event, address)
  }

  private signal({ signal, t, member }: RecordedRaftEvent, address: string): void {
    this.signalled = address
    if (isFatalSignal(signal)) this.cluster.kill(address)
    if (signal !== 'SIGSTOP') return
    const resumed = this.recording.timeline.find((later) => later.signal === 'SIGCONT' && later.member === member)
    this.cluster.pause(address, ((resumed?.t ?? 1_000) - t) * 1_000)
  }
  private startMember(address: string, message: string): void {
    const state = message.includes('=existing') || (message === '' && address === this.lastAdded) ? 'existing' : 'new'
    this.cluster.prepare(address)
    this.cluster.boot(address, { initialClusterState: state })
  }

  private sendRequest(event: RecordedRaftEvent, address: string): void {
    const request =
      event.ev === 'health'
        ? buildHealthRequest(event)
        : parseRecordedOperation(event.op ?? '', this.buildOperationContext(event))
    if (!this.isUp(address)) return void this.results.push({ recordedEvent: event, text: CONNECTION_REFUSED, ms: 0 })
    if (request === undefined) return void this.results.push({ recordedEvent: event, text: 'no such endpoint', ms: 0 })
    if (/filled with/.test(this.recording.description) && event.op?.startsWith('put of') === true)
      this.fillQuota(address, request)
    if (request.type === 'etcd.MemberAdd' && event.result === 'ok')
      this.lastAdded = getNewMemberAddress(request) ?? this.lastAdded
    this.pendingCalls.push({ recordedEvent: event, call: this.cluster.request(address, request), at: this.cluster.now })
  }
  /** Repeats a put until the quota is exceeded, as the recorder did. Only the last put was recorded. */
  private fillQuota(address: string, request: UntypedEtcdRequest): void {
    for (let i = 0; i < 10_000; i++) {
      const call = this.cluster.request(address, request as EventObject)
      this.cluster.until(() => this.cluster.responses.has(call))
      if (this.cluster.responses.get(call)?.type === 'etcd.failed') return
    }
  }
  private isUp = (address: string): boolean => this.cluster.members.get(address)?.snapshot !== undefined

  private buildOperationContext({ member, t }: RecordedRaftEvent): RaftOperationContext {
    const target = this.getAddress(member)
    const { leader } = this.cluster
    const refused = this.recording.timeline.find((later) => later.t > t && later.result === CONNECTION_REFUSED)?.member
    const others = this.cluster.names.filter((name) => name !== leader && name !== target && this.isUp(name))
    const preferred = refused === undefined ? undefined : this.getAddress(refused)
    return {
      target,
      leader,
      follower: others.find((name) => name === preferred) ?? others[0] ?? target,
      signalled: this.signalled,
      getAddress: this.getAddress,
      getMemberId: (address) => this.ids.get(address) ?? toNumericMemberId(address),
      lastAdded: this.lastAdded,
      revision: this.cluster.context(target)?.replica.store.revision ?? 0,
    }
  }

  private replayNote({ msg = '', t }: RecordedRaftEvent): void {
    const event = { t, ev: 'note', msg } as const
    if (/^data dir of (m\d+) deleted/.test(msg)) this.cluster.wipe(this.signalled)
    else if (msg.startsWith('granted TTL=')) this.measureLeaseExpiry(event)
    else if (msg.startsWith('lease granted ttl=')) this.attachKeyToLease(Number(/\d+/.exec(msg)))
    else if (msg.startsWith('["'))
      this.results.push({ recordedEvent: event, text: JSON.stringify(this.alarms), ms: t * 1_000 })
    else if (/process exit code/.test(msg))
      this.results.push({
        recordedEvent: event,
        text: this.isUp(this.inferNoteMember(msg)) ? 'running' : 'exited',
        ms: t * 1_000,
      })
  }
  private inferNoteMember(msg: string): string {
    const removed = [...this.ids.keys()].find((address) => !this.isUp(address))
    if (msg.startsWith('removed follower')) return removed ?? this.signalled
    if (/^(removed leader|last member)/.test(msg)) return this.cluster.leader
    return this.signalled === '' ? this.getAddress('m1') : this.signalled
  }

  private attachKeyToLease(ttlSeconds: number): { readonly ttlSeconds: number } {
    const member = this.getAddress('m1')
    const granted = this.reply(member, { type: 'etcd.LeaseGrant', id: 78, ttlSeconds }) as { ttlSeconds: number }
    this.reply(member, { type: 'etcd.Put', key: 'leased', value: 'v', lease: 78 })
    this.leasedRevision = this.cluster.context(member)?.replica.store.revision
    return granted
  }
  /** Measures the expiry while the scenario goes on, for a recording that only notes when the key was gone. */
  private detectLeaseExpiry({ after, at }: MemberStepRecord): void {
    if (this.leasedRevision === undefined) return
    const { store, leases } = (after.context as EtcdMemberContext).replica
    if (store.revision <= this.leasedRevision || lookupLease(leases, 78) !== undefined) return
    this.leasedRevision = undefined
    const note = this.recording.timeline.find(({ msg }) => msg === 'key gone')
    if (note !== undefined) this.results.push({ recordedEvent: note, text: 'key gone', ms: at - this.start })
  }

  /** Grants a lease, attaches a key, and polls until the key is deleted. */
  private measureLeaseExpiry(event: RecordedRaftEvent): void {
    const member = this.getAddress('m1')
    const ttlSeconds = Number(/lease TTL (\d+)/.exec(this.recording.description)?.[1] ?? 1)
    const granted = this.attachKeyToLease(ttlSeconds)
    const since = this.cluster.now
    this.results.push({ recordedEvent: event, text: `granted TTL=${granted.ttlSeconds}`, ms: 0 })
    for (let i = 0; i < 10_000; i++) {
      const { count } = this.reply(member, { type: 'etcd.Range', key: 'leased' }) as { count: number }
      if (count === 0) break
      this.cluster.run(20)
    }
    const timeToLive = this.reply(member, { type: 'etcd.LeaseTimeToLive', id: 78 }) as { ttlSeconds: number }
    const expiryNote = this.recording.timeline.find(({ msg = '' }) => msg.startsWith('key gone')) ?? event
    const text = `key gone; timetolive answers {"ID": "78", "TTL": "${timeToLive.ttlSeconds}"}`
    this.results.push({ recordedEvent: expiryNote, text, ms: this.cluster.now - since })
  }
  private reply = (member: string, request: UntypedEtcdRequest): unknown =>
    this.cluster.reply(member, request as EventObject)

  private collectResponses(): void {
    for (const { recordedEvent, call, at } of this.pendingCalls.splice(0)) {
      const response = this.cluster.responses.get(call)
      const { result, ms = 0 } = recordedEvent
      if (response === undefined && result === CLIENT_TIMEOUT && this.cluster.now - at >= ms)
        this.results.push({ recordedEvent, text: CLIENT_TIMEOUT, ms })
      else if (response === undefined) this.pendingCalls.push({ recordedEvent, call, at })
      else this.recordResponse(recordedEvent, response, (this.cluster.respondedAt.get(call) as number) - at)
    }
  }
  private recordResponse(
    recordedEvent: RecordedRaftEvent,
    response: EtcdResponse | EtcdErrorResponse,
    ms: number,
  ): void {
    if (response.type === 'etcd.response' && 'alarms' in response.reply)
      this.alarms = (response.reply as AlarmReply).alarms.map(({ alarm }) => alarm.toUpperCase())
    if (response.type === 'etcd.response' && 'member' in response.reply && response.reply.member !== undefined)
      this.ids.set(this.lastAdded, response.reply.member.id)
    this.results.push({ recordedEvent, text: formatResponse(recordedEvent, response, this.cluster), ms })
  }
}

/** Returns the recorder's actions in order, including the restarts that appear only in the logs. */
function listActions(recording: RaftRecording): readonly RecordedRaftEvent[] {
  const actions = recording.timeline.filter(({ ev }) => ev !== 'log' && ev !== 'restart')
  const ordered = [...listMemberStarts(recording), ...actions].sort((a, b) => a.t - b.t)
  // An admin request is listed at its end, after the background requests that were sent while it was pending.
  for (const admin of ordered.filter(({ ev }) => ev === 'admin')) {
    const first = ordered.findIndex(
      ({ ev, t }) => ev === 'client' && t * 1_000 > getRequestStartMs(admin) && t < admin.t,
    )
    if (first >= 0) ordered.splice(first, 0, ...ordered.splice(ordered.indexOf(admin), 1))
  }
  return ordered
}
const getNewMemberAddress = ({ peerUrls }: UntypedEtcdRequest): string | undefined => {
  const host = /\/\/([^:]+):/.exec(String((peerUrls as readonly string[])[0]))?.[1]
  return host === undefined ? undefined : `etcd/${host}`
}
const buildHealthRequest = ({ query = '' }: RecordedRaftEvent): UntypedEtcdRequest => ({
  type: 'etcd.Health',
  exclude: [...query.matchAll(/exclude=(\w+)/g)].map(([, alarm]) => alarm),
  serializable: query.includes('serializable=true'),
})

function formatResponse(
  recordedEvent: RecordedRaftEvent,
  response: EtcdResponse | EtcdErrorResponse,
  cluster: EtcdTestCluster,
): string {
  if (response.type === 'etcd.failed')
    return `${response.error} ${response.code} ${etcdResponseToJson('', response)['status']}`
  if (recordedEvent.ev === 'health') {
    const { health, reason } = response.reply as EtcdHealthReply
    return `${JSON.stringify({ health, reason })} ${health === 'true' ? 200 : 503}`
  }
  if (recordedEvent.op !== 'status') return 'ok'
  const { errors, leader } = response.reply as EtcdStatusReply
  const leaderAddress = cluster.names.find((name) => toNumericMemberId(name) === leader)
  return `ok ${JSON.stringify(errors.map((error) => error.replace(/memberID:\d+/, 'memberID')))} <${leaderAddress}>`
}
