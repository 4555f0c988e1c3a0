/** Serializes the states of the reference etcd model and canonicalizes them under permutations of member names. */
import type { EventObject } from 'xstate'
import { SortedMap } from '#actor-model/base/sorted-map'
import type { RaftMessage } from '#protocol/raft'
import type { EtcdModelBounds } from './bounded-etcd.ts'
import {
  getMemberContext,
  getRaftRole,
  hasRecentLeaderContact,
  INCARNATIONS_BY_ID,
  type ReferenceEtcdMember,
  type ReferenceEtcdState,
} from './reference-etcd-members.ts'

/**
 * Fields that cannot affect the model's future: timestamps, bootstrap data, and state for clients, reads and quorum
 * checks. bounded-etcd.ts keeps a separate list, so that a mistake in one shows up as a difference.
 */
const IGNORED_FIELDS =
  /^(input|electionTimer|startedAt|electedAt|since|call|lessor|leadersSeen|recentlyActive|inFlight|watchers|size|progressNotifyIntervalMs|pendingConfIndex|membership|addNode|waiting)$/

/** Returns a state serializer that caches the text of each member. */
export function createEtcdStateSerializer(bounds: EtcdModelBounds): (state: ReferenceEtcdState) => string {
  const caches = new Map<string, WeakMap<ReferenceEtcdMember, string>>()
  const serializeCached = (
    member: ReferenceEtcdMember,
    { crashes, writes }: ReferenceEtcdState['remaining'],
  ): string => {
    const kind = `${crashes > 0} ${writes > 0}`
    const cache = caches.get(kind) ?? new WeakMap<ReferenceEtcdMember, string>()
    caches.set(kind, cache)
    const text = cache.get(member) ?? serializeMember(member, crashes > 0, writes > 0, bounds)
    cache.set(member, text)
    return text
  }
  return ({ members, inFlight, remaining }) =>
    serializeEtcdState(
      members.map((member) => serializeCached(member, remaining)),
      inFlight,
      remaining,
    )
}
/**
 * Includes role-specific fields only in their role, the disk only while crashes remain, and request IDs only while
 * writes remain.
 */
function serializeMember(
  member: ReferenceEtcdMember,
  mayCrash: boolean,
  mayWrite: boolean,
  bounds: EtcdModelBounds,
): string {
  const { votes, ticks, incarnation, nextNumber, ...context } = getMemberContext(member)
  const role = getRaftRole(member)
  const roleFields = { ...(/andidate/.test(role) ? { votes } : {}), ...(role === 'leader' ? { ticks } : {}) }
  const next = mayWrite ? { incarnation, nextNumber } : {}
  const disk = mayCrash ? { synced: member.durable, unsynced: member.unsynced } : {}
  const { value: state } = member.snapshot
  const syncs = member.syncs.length
  return toCanonicalJson({
    state,
    context: { ...context, ...roleFields, ...next },
    hasLeaderContact: hasRecentLeaderContact(member, bounds),
    syncs,
    ...disk,
  })
}

/** Drops obsolete responses and vote requests for past terms. */
export const withoutIrrelevantMessages = (state: ReferenceEtcdState): ReferenceEtcdState => ({
  ...state,
  inFlight: Object.fromEntries(
    Object.entries(state.inFlight).map(([link, messages]) => {
      const member = state.members[Number(link.slice(2))] as ReferenceEtcdMember
      return [link, messages.filter((message) => !isIrrelevant(member, message as RaftMessage))]
    }),
  ),
})
function isIrrelevant(member: ReferenceEtcdMember, message: RaftMessage): boolean {
  const { term } = getMemberContext(member)
  switch (message.type) {
    case 'MsgVote':
      return message.term < term
    case 'MsgPreVoteResp':
      return message.reject ? message.term < term : message.term <= term
    case 'MsgVoteResp':
      return message.term < term || (message.term === term && getRaftRole(member) !== 'candidate')
    case 'MsgAppResp':
    case 'MsgHeartbeatResp':
      return message.term < term || (message.term === term && getRaftRole(member) === 'follower')
    default:
      return false
  }
}

export function serializeEtcdState(
  members: readonly string[],
  inFlight: ReferenceEtcdState['inFlight'],
  remaining: object,
): string {
  const nonEmptyLinks = Object.entries(inFlight).filter(([, { length }]) => length > 0)
  return `${members.join('\n')}\n${toCanonicalJson([Object.fromEntries(nonEmptyLinks), remaining])}`
}

/** Returns the smallest serialization of a state over all permutations of member names. */
export function canonicalizeMemberNames(text: string): string {
  const lines = text.split('\n')
  const [inFlight, remaining] = JSON.parse(lines.at(-1) ?? '') as [ReferenceEtcdState['inFlight'], object]
  const candidates = PERMUTATIONS.map((order) => {
    const members = order.map((_, i) => permuteNames(lines[order.indexOf(i)] as string, order))
    const links = Object.entries(inFlight).map(([link, list]) => {
      const [from, to] = link.split('>').map(Number) as [number, number]
      return [
        `${order[from]}>${order[to]}`,
        JSON.parse(permuteNames(JSON.stringify(list), order)) as EventObject[],
      ] as const
    })
    return serializeEtcdState(members, Object.fromEntries(links), remaining)
  })
  return candidates.sort()[0] as string
}
const PERMUTATIONS: readonly (readonly number[])[] = [
  ...[[0, 1, 2] as const, [0, 2, 1] as const, [1, 0, 2] as const],
  ...[[1, 2, 0] as const, [2, 0, 1] as const, [2, 1, 0] as const],
]
function permuteNames(text: string, order: readonly number[]): string {
  const permuted = text
    .replace(/m-(\d)/g, (_, number: string) => `m-${(order[Number(number) - 1] as number) + 1}`)
    .replace(/"incarnation":(\d+)/g, (_, number: string) => {
      const [member, generation] = INCARNATIONS_BY_ID.get(Number(number)) as readonly [number, number]
      return `"incarnation":"${order[member]} ${generation}"`
    })
  return toCanonicalJson(JSON.parse(permuted))
}

/** Serializes a value with sorted keys and names, and messages sorted by recipient. Other arrays keep their order. */
export function toCanonicalJson(value: unknown): string {
  return JSON.stringify(value, (field, part: unknown) => {
    if (IGNORED_FIELDS.test(field)) return undefined
    if (part instanceof SortedMap) return part.entries()
    if (Array.isArray(part))
      return part.toSorted((a, b) => (getSortKey(a) === getSortKey(b) ? 0 : getSortKey(a) < getSortKey(b) ? -1 : 1))
    if (typeof part !== 'object' || part === null) return part
    return Object.fromEntries(Object.entries(part).sort(([a], [b]) => (a < b ? -1 : 1)))
  })
}
const getSortKey = (item: unknown): string =>
  typeof item === 'string' ? item : ((item as { to?: string } | null)?.to ?? '')
