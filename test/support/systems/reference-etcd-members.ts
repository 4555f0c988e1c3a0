/**
 * Three etcd members with their disks, clocks, timers and messages as plain data. They are stepped by the XState
 * interpreter, without an actor system.
 */
import type { AnyMachineSnapshot, EventObject } from 'xstate'
import { SortedMap } from '#actor-model/base/sorted-map'
import { currentEventDeliveryMetadata, deriveRandom, type Effect } from '#actor-model/contract'
import type { EtcdMemberContext } from '#machines/control-plane/etcd/context'
import { etcdMachine } from '#machines/control-plane/etcd/member'
import { startInterpretedMachine, stepInterpretedMachine } from '#runtime/actor-system/engines/interpreter'
import type { EtcdModelBounds } from './bounded-etcd.ts'

export interface ReferenceEtcdMember {
  readonly snapshot: AnyMachineSnapshot
  readonly clock: number
  readonly generation: number
  readonly timers: Readonly<Record<string, number>>
  readonly durable: SortedMap<unknown>
  readonly unsynced: readonly { readonly key: string; readonly value: unknown }[]
  /** For each pending sync, the number of unsynced writes that it covers. */
  readonly syncs: readonly number[]
}
export interface ReferenceEtcdState {
  readonly members: readonly ReferenceEtcdMember[]
  readonly inFlight: Readonly<Record<string, readonly EventObject[]>>
  readonly remaining: { readonly crashes: number; readonly writes: number; readonly elections?: number }
}

export const ETCD_MEMBER_ADDRESSES = ['etcd/m-1', 'etcd/m-2', 'etcd/m-3']
/** Maps each incarnation ID seen so far to its member index and restart count. */
export const INCARNATIONS_BY_ID = new Map<number, readonly [member: number, generation: number]>()
export const getMemberContext = (member: ReferenceEtcdMember | undefined): EtcdMemberContext =>
  member?.snapshot.context as EtcdMemberContext
export const applyDiskWrites = (
  contents: SortedMap<unknown>,
  writes: ReferenceEtcdMember['unsynced'],
): SortedMap<unknown> =>
  writes.reduce((disk, { key, value }) => (value === undefined ? disk.delete(key) : disk.set(key, value)), contents)

export function createInitialEtcdState({ writes, crashes, elections }: EtcdModelBounds): ReferenceEtcdState {
  const blank = { clock: 0, generation: 0, timers: {}, durable: SortedMap.of(), unsynced: [], syncs: [] }
  const unstarted = ETCD_MEMBER_ADDRESSES.map(() => blank as unknown as ReferenceEtcdMember)
  const state: ReferenceEtcdState = {
    members: unstarted,
    inFlight: {},
    remaining: { crashes, writes, ...(elections === undefined ? {} : { elections }) },
  }
  return ETCD_MEMBER_ADDRESSES.reduce(
    (current, _, i) => completeNextDiskSync(startMember(current, i, SortedMap.of()), i),
    state,
  )
}

const withMember = (
  state: ReferenceEtcdState,
  i: number,
  change: Partial<ReferenceEtcdMember>,
): ReferenceEtcdState => ({
  ...state,
  members: state.members.map((member, at) => (at === i ? { ...member, ...change } : member)),
})
const setDelivery = (self: string, { clock, generation }: ReferenceEtcdMember, from = '', disk?: SortedMap<unknown>) =>
  Object.assign(currentEventDeliveryMetadata, {
    self,
    at: clock,
    from,
    seed: deriveRandom(42, self, generation),
    call: 0,
    channel: '',
    disk,
  })

export function startMember(state: ReferenceEtcdState, i: number, disk: SortedMap<unknown>): ReferenceEtcdState {
  const [self, member] = [ETCD_MEMBER_ADDRESSES[i] as string, state.members[i] as ReferenceEtcdMember]
  setDelivery(self, { ...member, generation: member.generation + 1 }, '', disk)
  const { snapshot, effects } = startInterpretedMachine(etcdMachine, {
    name: `m-${i + 1}`,
    members: ETCD_MEMBER_ADDRESSES,
    initialElectionTickAdvance: false,
  })
  INCARNATIONS_BY_ID.set((snapshot.context as EtcdMemberContext).incarnation, [i, member.generation])
  const restarted = { snapshot, generation: member.generation + 1, timers: {}, durable: disk, unsynced: [], syncs: [] }
  return applyEffects(withMember(state, i, restarted), i, effects)
}
export function deliverToMember(
  state: ReferenceEtcdState,
  i: number,
  event: EventObject,
  from: string,
): ReferenceEtcdState {
  const member = state.members[i] as ReferenceEtcdMember
  setDelivery(ETCD_MEMBER_ADDRESSES[i] as string, member, from)
  const { snapshot, effects } = stepInterpretedMachine(etcdMachine, member.snapshot, event)
  if (snapshot.status !== 'active') throw new Error(`${ETCD_MEMBER_ADDRESSES[i]} has ended`)
  return applyEffects(withMember(state, i, { snapshot }), i, effects)
}
function applyEffects(state: ReferenceEtcdState, i: number, effects: readonly Effect[]): ReferenceEtcdState {
  let { inFlight } = state
  let { timers, unsynced, syncs } = state.members[i] as ReferenceEtcdMember
  const { clock } = state.members[i] as ReferenceEtcdMember
  for (const effect of effects) {
    if (effect.do === 'send') {
      const link = `${i}>${ETCD_MEMBER_ADDRESSES.indexOf(effect.to)}`
      inFlight = { ...inFlight, [link]: [...(inFlight[link] ?? []), effect.event] }
    } else if (effect.do === 'setTimer') timers = { ...timers, [effect.key]: clock + effect.afterMs }
    else if (effect.do === 'write') unsynced = [...unsynced, { key: effect.key, value: effect.value }]
    else if (effect.do === 'sync') syncs = [...syncs, unsynced.length]
    else if (effect.do !== 'respond') throw new Error(`The reference model does not support the effect ${effect.do}`)
  }
  return { ...withMember(state, i, { timers, unsynced, syncs }), inFlight }
}

export function completeNextDiskSync(state: ReferenceEtcdState, i: number): ReferenceEtcdState {
  const { durable, unsynced, syncs } = state.members[i] as ReferenceEtcdMember
  const [upTo, ...later] = syncs
  if (upTo === undefined) return state
  const change = {
    durable: applyDiskWrites(durable, unsynced.slice(0, upTo)),
    unsynced: unsynced.slice(upTo),
    syncs: later.map((n) => n - upTo),
  }
  return deliverToMember(
    withMember(state, i, change),
    i,
    { type: 'disk.synced', key: 'raft' } as EventObject,
    ETCD_MEMBER_ADDRESSES[i] as string,
  )
}
export const completeAllDiskSyncs = (state: ReferenceEtcdState, i: number): ReferenceEtcdState =>
  (state.members[i] as ReferenceEtcdMember).syncs.length === 0
    ? state
    : completeAllDiskSyncs(completeNextDiskSync(state, i), i)
/** Advances a member's clock to a timer's due time and fires it. */
export function fireMemberTimer(state: ReferenceEtcdState, i: number, key: string): ReferenceEtcdState {
  const { timers, clock } = state.members[i] as ReferenceEtcdMember
  const { [key]: due = 0, ...others } = timers
  return deliverToMember(
    withMember(state, i, { timers: others, clock: Math.max(clock, due) }),
    i,
    { type: `${key}.due` },
    ETCD_MEMBER_ADDRESSES[i] as string,
  )
}
/** Fires the election timer until the member is no longer a follower. */
export function startElection(state: ReferenceEtcdState, i: number): ReferenceEtcdState {
  const current = fireMemberTimer(state, i, 'election')
  return getRaftRole(current.members[i]) === 'follower' ? startElection(current, i) : current
}
export const getRaftRole = (member: ReferenceEtcdMember | undefined): string => {
  const { serving } = member?.snapshot.value as { serving: { role: string | Record<string, string> } }
  return typeof serving.role === 'string' ? serving.role : (Object.keys(serving.role)[0] as string)
}

/** Returns the time of the tenth tick after the last message from the leader. */
const getLeaderContactExpiry = ({ tickedAt, resetAt }: EtcdMemberContext['electionTimer']): number =>
  tickedAt + (Math.floor((resetAt - tickedAt) / 100) + 10) * 100
export function hasRecentLeaderContact(member: ReferenceEtcdMember, { terms }: EtcdModelBounds): boolean {
  const { lead, id, electionTimer, term } = getMemberContext(member)
  return term < terms && lead !== '' && lead !== id && member.clock < getLeaderContactExpiry(electionTimer)
}
export function expireLeaderContact(state: ReferenceEtcdState, i: number): ReferenceEtcdState {
  const until = getLeaderContactExpiry(getMemberContext(state.members[i]).electionTimer)
  let current = state
  while (((current.members[i] as ReferenceEtcdMember).timers['election'] ?? until) < until)
    current = fireMemberTimer(current, i, 'election')
  return withMember(current, i, { clock: until })
}
