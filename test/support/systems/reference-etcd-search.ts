/**
 * A naive reference search over the model in bounded-etcd.ts. It recomputes every step and compares states as JSON,
 * without using runtime/actor-system/simulation/explore or symmetry reduction.
 */
import type { EventObject } from 'xstate'
import type { EtcdModelBounds } from './bounded-etcd.ts'
import {
  applyDiskWrites,
  completeAllDiskSyncs,
  completeNextDiskSync,
  createInitialEtcdState,
  deliverToMember,
  ETCD_MEMBER_ADDRESSES,
  expireLeaderContact,
  fireMemberTimer,
  getMemberContext,
  getRaftRole,
  hasRecentLeaderContact,
  type ReferenceEtcdMember,
  type ReferenceEtcdState,
  startElection,
  startMember,
} from './reference-etcd-members.ts'
import { createEtcdStateSerializer, withoutIrrelevantMessages } from './reference-etcd-state.ts'

/** Maps every reachable state, serialized, to whether it is terminal. */
export function enumerateEtcdStates(bounds: EtcdModelBounds): ReadonlyMap<string, boolean> {
  const serialize = createEtcdStateSerializer(bounds)
  const queue = [createInitialEtcdState(bounds)]
  const visited = new Map(queue.map((state) => [serialize(state), false]))
  for (const state of queue) {
    const successors = listSuccessors(state, bounds)
      .map(withoutIrrelevantMessages)
      .filter((next) => isWithinBounds(next, bounds))
    if (successors.length === 0) visited.set(serialize(state), true)
    for (const next of successors) {
      const text = serialize(next)
      if (!visited.has(text)) queue.push(next)
      visited.set(text, visited.get(text) ?? false)
    }
  }
  return visited
}

function listSuccessors(state: ReferenceEtcdState, bounds: EtcdModelBounds): readonly ReferenceEtcdState[] {
  return state.members.flatMap((member, i) => {
    const local = listLocalSteps(state, member, i, bounds)
    const deliveries = ETCD_MEMBER_ADDRESSES.flatMap((from, j) => {
      const [first, ...rest] = state.inFlight[`${j}>${i}`] ?? []
      return first === undefined
        ? []
        : [deliverToMember({ ...state, inFlight: { ...state.inFlight, [`${j}>${i}`]: rest } }, i, first, from)]
    })
    const steps = [...deliveries, ...local]
    return bounds.disks === 'any time' ? steps : steps.map((next) => completeAllDiskSyncs(next, i))
  })
}
function listLocalSteps(
  state: ReferenceEtcdState,
  member: ReferenceEtcdMember,
  i: number,
  bounds: EtcdModelBounds,
): ReferenceEtcdState[] {
  const { term, ticks, nextNumber } = getMemberContext(member)
  const { remaining } = state
  const steps: ReferenceEtcdState[] = []
  const isLeader = getRaftRole(member) === 'leader'
  if (
    term < bounds.terms &&
    !isLeader &&
    remaining.elections !== 0 &&
    !isExchangeInFlight(state, i, /Vote$/, /VoteResp$/)
  )
    steps.push(startElection(remaining.elections === undefined ? state : spendElection(state, remaining.elections), i))
  if (isLeader && ticks < bounds.beats && !isExchangeInFlight(state, i, /Heartbeat$/, /HeartbeatResp$/))
    steps.push(fireMemberTimer(state, i, 'heartbeat'))
  if (member.syncs.length > 0) steps.push(completeNextDiskSync(state, i))
  if (hasRecentLeaderContact(member, bounds)) steps.push(expireLeaderContact(state, i))
  const put = { type: 'etcd.Put', key: 'k', value: `m-${i + 1} ${nextNumber}` } as EventObject
  if (remaining.writes > 0)
    steps.push(
      deliverToMember(
        { ...state, remaining: { ...remaining, writes: remaining.writes - 1 } },
        i,
        put,
        'client/outside',
      ),
    )
  const inFlight = Object.fromEntries(Object.entries(state.inFlight).filter(([link]) => !link.endsWith(`>${i}`)))
  for (let survivingWrites = 0; survivingWrites <= member.unsynced.length && remaining.crashes > 0; survivingWrites++) {
    const survived = applyDiskWrites(member.durable, member.unsynced.slice(0, survivingWrites))
    steps.push(
      startMember({ ...state, inFlight, remaining: { ...remaining, crashes: remaining.crashes - 1 } }, i, survived),
    )
  }
  return steps
}
const spendElection = (state: ReferenceEtcdState, elections: number): ReferenceEtcdState => ({
  ...state,
  remaining: { ...state.remaining, elections: elections - 1 },
})
/** Returns whether a matching request from member `i`, or response to it, is in flight or waiting for a disk sync. */
const isExchangeInFlight = (
  { members, inFlight }: ReferenceEtcdState,
  i: number,
  requestPattern: RegExp,
  responsePattern: RegExp,
): boolean =>
  members.some((member, j) => {
    if (j === i) return listPendingMessages(member).some(({ message }) => requestPattern.test(message.type))
    return (
      (inFlight[`${i}>${j}`] ?? []).some(({ type }) => requestPattern.test(type)) ||
      (inFlight[`${j}>${i}`] ?? []).some(({ type }) => responsePattern.test(type)) ||
      listPendingMessages(member).some(
        ({ to, message }) => to === ETCD_MEMBER_ADDRESSES[i] && responsePattern.test(message.type),
      )
    )
  })
const listPendingMessages = (member: ReferenceEtcdMember) => {
  const { outbox, writing } = getMemberContext(member)
  return [...outbox, ...(writing?.held ?? [])]
}
const isWithinBounds = ({ members, inFlight }: ReferenceEtcdState, { terms, room }: EtcdModelBounds): boolean =>
  Object.values(inFlight).every(({ length }) => length <= room) &&
  members.every((member) => getMemberContext(member).term <= terms) &&
  members.every((member) =>
    ETCD_MEMBER_ADDRESSES.every((name) => listPendingMessages(member).filter(({ to }) => to === name).length <= room),
  )
