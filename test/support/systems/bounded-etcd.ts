/**
 * A finite model of a three-member etcd cluster, with arbitrary message interleaving and clock speeds. Its bounds and
 * assumptions:
 *
 * - All members start bootstrapped, in term 1.
 * - No member campaigns or pre-votes for a term beyond `terms`.
 * - At most `room` messages per link are in flight, or waiting for a disk sync. Steps that exceed this are skipped.
 *   Messages are lost only when their receiver loses power.
 * - A client writes one key through any member at any time, `writes` times in total. It ignores responses and never
 *   times out.
 * - An election timer may fire whenever none of the member's vote requests or their responses are in flight,
 *   `elections` times in total. Heartbeats work likewise, `beats` times per term, so a leader never reaches
 *   CheckQuorum.
 * - A follower's leader contact may expire at any time. The initial election tick advance affects only timing and is
 *   disabled.
 * - A disk sync takes any time, or none with `disks: 'at once'`.
 * - A crash is a power loss that preserves any prefix of the unsynced writes. The host restarts immediately.
 * - Obsolete responses and vote requests for past terms are dropped in flight.
 */
import type { AnyStateMachine, EventObject } from 'xstate'
import { SortedMap } from '#actor-model/base/sorted-map'
import { type Address, getAddressHost } from '#actor-model/contract'
import { type EtcdMemberContext, isRaftLeader } from '#machines/control-plane/etcd/context'
import {
  checkLeaderAppendOnly as findAppendOnlyViolations,
  findRaftViolations,
} from '#machines/control-plane/etcd/invariants'
import { etcdMachine } from '#machines/control-plane/etcd/member'
import {
  ELECTION_TIMEOUT_TICKS,
  getElectionDeadline,
  isWithinLeaderLease,
} from '#machines/control-plane/etcd/raft/election'
import { ActorSystem, type EventQueueItem } from '#runtime/actor-system/actor-system'
import { createCompiledLogic, type MachineLogic } from '#runtime/actor-system/engines/logic'
import { isStaleQueueItem } from '#runtime/actor-system/simulation/choices'
import {
  createEtcdMemberInput,
  type EtcdClusterOptions,
  getEtcdMemberContext,
  listEtcdMemberAddresses,
} from '#test/support/etcd/etcd-cluster'
import type {
  CompositionalModel,
  ExplorationBudgets,
  ModelAction,
} from '#test/support/model-checker/compositional-model'

export interface EtcdModelBounds {
  readonly terms: number
  readonly writes: number
  readonly crashes: number
  /** The total number of election timeouts. Unlimited by default. */
  readonly elections?: number
  /** The number of heartbeats per term. */
  readonly beats: number
  /** The maximum number of messages in flight per link. */
  readonly room: number
  readonly disks: 'any time' | 'at once'
}

const CLUSTER_OPTIONS: EtcdClusterOptions = { members: 3 }

/**
 * Builds the model for `checkModel`.
 *
 * @param machine The etcd machine, or a variant with an injected bug.
 */
export function createBoundedEtcdModel(
  bounds: EtcdModelBounds,
  machine: AnyStateMachine = etcdMachine,
): CompositionalModel {
  const { terms, writes, crashes, elections, room, disks } = bounds
  const logics = new Map([['etcd', createCompiledLogic(machine)]])
  return {
    parts: listEtcdMemberAddresses(CLUSTER_OPTIONS).map((address) => ({
      address,
      system: bootstrapMember(logics, address),
    })),
    budgets: { writes, crashes, ...(elections === undefined ? {} : { elections }) },
    linkCapacity: room,
    actions: (system, address) => listActions(system, address, bounds),
    ...(disks === 'at once' ? { settle: syncAll } : {}),
    view: (system, address, remaining) => serializeMember(system, address, remaining, terms),
    renameParts: createRenamer(mapIncarnationIds(logics, crashes)),
    isOutOfBounds: (system, address) =>
      (getEtcdMemberContext(system, address)?.term ?? 0) > terms || exceedsLinkCapacity(system, room),
    isIrrelevant,
    pendingMessages: listPendingMessages,
    checkPair: (first, other) =>
      findRaftViolations([getMemberContext(first), getMemberContext(other)].flatMap((context) => context ?? []))[0],
    checkStep: checkLeaderAppendOnly,
  }
}

/** Starts one member in its own actor system and syncs its bootstrap entries. */
function bootstrapMember(logics: ReadonlyMap<string, MachineLogic>, address: Address): ActorSystem {
  const system = new ActorSystem(logics)
  system.addHost(getAddressHost(address), {
    address,
    machine: 'etcd',
    input: { ...createEtcdMemberInput(CLUSTER_OPTIONS, address), initialElectionTickAdvance: false },
  })
  system.boot(getAddressHost(address))
  syncAll(system)
  return system
}

const getMemberContext = (system: ActorSystem): EtcdMemberContext | undefined =>
  getEtcdMemberContext(system, system.addresses[0] as Address)

function checkLeaderAppendOnly(before: ActorSystem, after: ActorSystem): string | undefined {
  const [previous, next] = [getMemberContext(before), getMemberContext(after)]
  if (next === undefined) return `${previous?.self} has ended`
  return previous === undefined ? undefined : findAppendOnlyViolations(previous, next)[0]
}

function listActions(system: ActorSystem, address: Address, bounds: EtcdModelBounds): readonly ModelAction[] {
  const context = getEtcdMemberContext(system, address)
  if (context === undefined) return []
  const { beats, terms } = bounds
  const mayCampaign = context.term < terms
  const actions: ModelAction[] = mayCampaign && !isRaftLeader(context) ? [createElectionAction(address, bounds)] : []
  if (isRaftLeader(context) && context.ticks < beats)
    actions.push({
      label: `${address}: heartbeat.due`,
      until: HEARTBEAT,
      apply: (fork) => fireTimer(fork, 'heartbeat'),
    })
  if (findPendingSync(system) !== undefined) actions.push({ label: `${address}: disk.synced`, apply: syncFirst })
  if (mayCampaign && hasRecentLeaderContact(system, context))
    actions.push({ label: `${address} stops believing in its leader`, apply: expireLeaderContact })
  const value = `${getAddressHost(address)} ${context.nextNumber}`
  const put = { type: 'etcd.Put', key: 'k', value } as const
  actions.push({
    label: `a client asks ${address}`,
    budget: 'writes',
    apply: (fork) => sendClientRequest(fork, address, put),
  })
  const unsyncedCount = system.internals.disks.get(address)?.unsynced.length ?? 0
  for (let survivingWrites = 0; survivingWrites <= unsyncedCount; survivingWrites++)
    actions.push({
      label: `${getAddressHost(address)} loses power, ${survivingWrites} of ${unsyncedCount} writes survive`,
      budget: 'crashes',
      dropsInboundMessages: true,
      apply: (fork) => powerCycle(fork, getAddressHost(address), survivingWrites),
    })
  return actions
}

const ELECTION = { requests: ['MsgPreVote', 'MsgVote'], responses: ['MsgPreVoteResp', 'MsgVoteResp'] }
const HEARTBEAT = { requests: ['MsgHeartbeat'], responses: ['MsgHeartbeatResp'] }
const createElectionAction = (address: Address, { elections }: EtcdModelBounds): ModelAction => ({
  label: `${address}: election.due`,
  until: ELECTION,
  ...(elections === undefined ? {} : { budget: 'elections' }),
  apply: (system) => {
    const serializeState = (): string => JSON.stringify(system.snapshot(address)?.value)
    const before = serializeState()
    // A follower that had leader contact since the timer was set only rearms it, so fire it repeatedly.
    for (let i = 0; i < 3 && (i === 0 || serializeState() === before) && before.includes('follower'); i++)
      fireTimer(system, 'election')
    if (!before.includes('follower')) fireTimer(system, 'election')
  },
})

const exceedsLinkCapacity = (system: ActorSystem, room: number): boolean => {
  const waiting = listPendingMessages(system)
  return waiting.some(({ to }) => waiting.filter((other) => other.to === to).length > room)
}

/** Lists the messages that wait for a disk sync before they are sent. */
function listPendingMessages(system: ActorSystem): readonly { readonly to: Address; readonly type: string }[] {
  const { outbox = [], writing } = getMemberContext(system) ?? {}
  return [...outbox, ...(writing?.held ?? [])].map(({ to, message: { type } }) => ({ to, type }))
}

const listLiveItems = (system: ActorSystem): readonly EventQueueItem[] =>
  system.internals.eventQueue.items.filter((item) => !isStaleQueueItem(system, item)).toSorted((a, b) => a.seq - b.seq)

function performAt(system: ActorSystem, item: EventQueueItem | undefined, at: number): void {
  if (item === undefined) return
  system.internals.eventQueue.remove(item)
  system.perform({ ...item, due: at })
}
const findTimer = (system: ActorSystem, key: string): EventQueueItem | undefined =>
  listLiveItems(system).find(({ kind, key: text }) => kind === 'timer' && text === key)
function fireTimer(system: ActorSystem, key: string): void {
  const timer = findTimer(system, key)
  performAt(system, timer, Math.max(timer?.due ?? 0, system.now))
}
const findPendingSync = (system: ActorSystem): EventQueueItem | undefined =>
  listLiveItems(system).find(({ kind }) => kind === 'synced')
const syncFirst = (system: ActorSystem): void => performAt(system, findPendingSync(system), system.now)
function syncAll(system: ActorSystem): void {
  while (findPendingSync(system) !== undefined) syncFirst(system)
}

/** Returns whether the member's leader contact is recent enough for it to reject other candidates. */
const hasRecentLeaderContact = (system: ActorSystem, { lead, id, electionTimer, self }: EtcdMemberContext): boolean =>
  lead !== '' && lead !== id && isWithinLeaderLease(electionTimer, system.clock(getAddressHost(self)))

/** Advances the clock until leader contact expires. Election timers that fire meanwhile only rearm. */
function expireLeaderContact(system: ActorSystem): void {
  const { electionTimer, self } = getMemberContext(system) as EtcdMemberContext
  const until =
    system.now +
    getElectionDeadline({ ...electionTimer, ticks: ELECTION_TIMEOUT_TICKS }) -
    system.clock(getAddressHost(self))
  while ((findTimer(system, 'election')?.due ?? until) < until) fireTimer(system, 'election')
  system.internals.now = until
}

function sendClientRequest(system: ActorSystem, to: Address, event: { readonly type: string }): void {
  system.operate({ op: 'call', to, event, from: 'client/outside' })
  const item = system.internals.eventQueue.items.find(({ link }) => link !== '')
  performAt(system, item, system.now)
}

function powerCycle(system: ActorSystem, host: string, survivingWrites: number): void {
  system.operate({ op: 'powerOff', host, survivingWrites })
  system.internals.eventQueue = system.internals.eventQueue.filter(() => false)
  system.operate({ op: 'powerOn', host })
}

/**
 * Returns whether a message can never affect the member. Terms never decrease, and a member never returns to candidate
 * or leader within a term. A restart does not matter, because it drops inbound messages.
 */
function isIrrelevant(system: ActorSystem, event: EventObject): boolean {
  const {
    type,
    term: messageTerm = 0,
    reject = false,
  } = event as EventObject & { readonly term?: number; readonly reject?: boolean }
  const [address = ''] = system.addresses
  const { term } = getEtcdMemberContext(system, address) as EtcdMemberContext
  const state = JSON.stringify(system.snapshot(address)?.value)
  if (type === 'MsgVote') return messageTerm < term
  if (type === 'MsgPreVoteResp') return reject ? messageTerm < term : messageTerm <= term
  if (type === 'MsgVoteResp') return messageTerm < term || (messageTerm === term && !state.includes('"candidate"'))
  if (type === 'MsgAppResp' || type === 'MsgHeartbeatResp')
    return messageTerm < term || (messageTerm === term && state.includes('follower'))
  return false
}

/**
 * Timestamps and fields used only by reads, leases, watches and quorum checks. reference-etcd-state.ts deliberately
 * keeps its own copy of this list.
 */
const IGNORED_FIELDS = new Set([
  ...[
    'input',
    'electionTimer',
    'startedAt',
    'electedAt',
    'since',
    'call',
    'lessor',
    'leadersSeen',
    'recentlyActive',
    'inFlight',
  ],
  ...['watchers', 'size', 'progressNotifyIntervalMs', 'pendingConfIndex'],
  // Bootstrap membership order and the routing of client responses.
  ...['membership', 'addNode', 'waiting'],
])

function serializeMember(
  system: ActorSystem,
  address: Address,
  { crashes = 0, writes = 0 }: ExplorationBudgets,
  terms: number,
): string {
  const actor = system.internals.actors.get(address)
  const context = getEtcdMemberContext(system, address)
  if (actor === undefined || context === undefined) return 'ended'
  const { synced, unsynced } = system.internals.disks.get(address) ?? {}
  const syncs = listLiveItems(system).filter(({ kind }) => kind === 'synced')
  return toCanonicalJson({
    state: actor.snapshot.value,
    context: pickRelevantContext(context, JSON.stringify(actor.snapshot.value), writes > 0),
    hasLeaderContact: context.term < terms && hasRecentLeaderContact(system, context),
    syncs: syncs.length,
    ...(crashes > 0 ? { synced, unsynced } : {}),
  })
}

/** Keeps role-specific fields only in their role, and request ID fields only while writes remain. */
function pickRelevantContext(context: EtcdMemberContext, state: string, mayWrite: boolean): Partial<EtcdMemberContext> {
  const { votes, ticks, incarnation, nextNumber, ...rest } = context
  return {
    ...rest,
    ...(/andidate/.test(state) ? { votes } : {}),
    ...(isRaftLeader(context) ? { ticks } : {}),
    ...(mayWrite ? { incarnation, nextNumber } : {}),
  }
}

/** Maps every possible incarnation ID to its member and restart count. */
function mapIncarnationIds(
  logics: ReadonlyMap<string, MachineLogic>,
  crashes: number,
): ReadonlyMap<number, readonly [Address, number]> {
  const incarnations = new Map<number, readonly [Address, number]>()
  for (const address of listEtcdMemberAddresses(CLUSTER_OPTIONS)) {
    const system = bootstrapMember(logics, address)
    for (let generation = 0; generation <= crashes; generation++) {
      incarnations.set((getEtcdMemberContext(system, address) as EtcdMemberContext).incarnation, [address, generation])
      powerCycle(system, getAddressHost(address), 0)
    }
  }
  return incarnations
}

/** Permutes member names and their incarnation IDs in a JSON text, then restores canonical order. */
const createRenamer =
  (incarnations: ReadonlyMap<number, readonly [Address, number]>): NonNullable<CompositionalModel['renameParts']> =>
  (text, name) => {
    const numbers = new Map(
      [...incarnations].map(([number, [address, generation]]) => [`${address} ${generation}`, number]),
    )
    const renamed = text
      .replace(/m-\d/g, (host) => getAddressHost(name(`etcd/${host}`)))
      .replace(/"incarnation":(\d+)/g, (_, number: string) => {
        const [address, generation] = incarnations.get(Number(number)) as readonly [Address, number]
        return `"incarnation":${numbers.get(`${name(address)} ${generation}`)}`
      })
    return toCanonicalJson(JSON.parse(renamed))
  }
/** Sorts names alphabetically and messages by recipient. */
function sortByName(list: readonly unknown[]): readonly unknown[] {
  const getSortKey = (item: unknown): string =>
    typeof item === 'string' ? item : ((item as { to?: string } | null)?.to ?? '')
  return list.toSorted((a, b) => (getSortKey(a) < getSortKey(b) ? -1 : getSortKey(a) > getSortKey(b) ? 1 : 0))
}

/** Serializes a value with sorted keys, names and messages, omitting `IGNORED_FIELDS`. */
function toCanonicalJson(value: unknown): string {
  return JSON.stringify(value, (key, part: unknown) => {
    if (IGNORED_FIELDS.has(key)) return undefined
    if (part instanceof SortedMap) return part.entries()
    if (Array.isArray(part)) return sortByName(part)
    if (typeof part !== 'object' || part === null) return part
    return Object.fromEntries(Object.entries(part).sort(([a], [b]) => (a < b ? -1 : 1)))
  })
}
