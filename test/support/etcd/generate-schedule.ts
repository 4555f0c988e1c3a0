/**
 * Generates random etcd schedules from a seed: client requests combined with crashes, pauses, partitions, disk faults
 * and clock skew.
 */

import { type Address, deriveRandom, getAddressHost } from '#actor-model/contract'
import type { ExternalOperation } from '#runtime/actor-system/actor-system'
import {
  BUG_ACK_BEFORE_SYNC,
  BUG_COMPACTED_DELETION,
  BUG_DEPOSED_LEADER_READS,
  BUG_STALE_READ_INDEX,
  BUG_WATCH_PROGRESS_BEFORE_EVENTS,
  type InjectableEtcdBug,
} from '#test/support/etcd/injectable-bugs'
import { createEtcdMemberInput, type EtcdClusterOptions, listEtcdMemberAddresses } from './etcd-cluster.ts'
import type { EtcdSchedule, ScheduledOperation } from './run-schedule.ts'

const ETCD_FAULT_KINDS = [
  'kill',
  'power',
  'pause',
  'partition',
  'one-way partition',
  'outbound partition',
  'isolated pause',
  'delay',
  'disk loss',
  'slow disk',
  'skew',
] as const
type EtcdFaultKind = (typeof ETCD_FAULT_KINDS)[number]
const ETCD_REQUEST_KINDS = ['put', 'range', 'delete', 'txn', 'compact', 'watch', 'progress'] as const
type EtcdRequestKind = (typeof ETCD_REQUEST_KINDS)[number]

/** The kinds and numbers of requests and faults in a generated etcd schedule. */
export interface EtcdFaultProfile {
  readonly faultKinds: readonly EtcdFaultKind[]
  readonly requestKinds: readonly EtcdRequestKind[]
  readonly requests: number
  readonly faults: number
  /**
   * The length of the phase with requests and faults. Afterwards, faults are reverted and every key is read once more.
   */
  readonly activeMs: number
  /** Faults start within this initial part of the active phase. Default: `activeMs`. */
  readonly faultsMs?: number
}
const DEFAULT_ETCD_FAULT_PROFILE: EtcdFaultProfile = {
  faultKinds: ETCD_FAULT_KINDS,
  requestKinds: ETCD_REQUEST_KINDS,
  requests: 60,
  faults: 8,
  activeMs: 12_000,
}

/** For each known etcd bug, the profile that triggers it most quickly. */
export const FAULT_PROFILES_BY_BUG: Readonly<
  Record<InjectableEtcdBug, EtcdFaultProfile & { readonly members: number; readonly diskMs?: number }>
> = {
  [BUG_STALE_READ_INDEX]: {
    members: 3,
    faultKinds: ['isolated pause'],
    requestKinds: ['put', 'range', 'range', 'range'],
    requests: 200,
    faults: 1,
    faultsMs: 1_500,
    activeMs: 6_500,
  },
  [BUG_DEPOSED_LEADER_READS]: {
    members: 3,
    faultKinds: ['pause', 'partition'],
    requestKinds: ['put', 'range'],
    requests: 120,
    faults: 2,
    activeMs: 6_000,
  },
  [BUG_ACK_BEFORE_SYNC]: {
    members: 1,
    diskMs: 20,
    faultKinds: ['power'],
    requestKinds: ['put', 'range'],
    requests: 80,
    faults: 3,
    activeMs: 4_000,
  },
  [BUG_COMPACTED_DELETION]: {
    members: 1,
    faultKinds: ['kill'],
    requestKinds: ['put', 'delete', 'compact', 'watch'],
    requests: 40,
    faults: 0,
    activeMs: 2_000,
  },
  [BUG_WATCH_PROGRESS_BEFORE_EVENTS]: {
    members: 1,
    faultKinds: ['kill'],
    requestKinds: ['put', 'progress'],
    requests: 30,
    faults: 0,
    activeMs: 2_000,
  },
}

/** The time allowed for a leader election before the first request, and before the final reads. */
const [WARMUP_MS, RECOVERY_MS] = [2_500, 6_000]
const KEYS = ['a', 'b']
const CLIENTS = 4

/** Generates random requests and faults for `runEtcdSchedule`. The same arguments give the same schedule. */
export function generateEtcdSchedule(
  seed: number,
  options: EtcdClusterOptions,
  profile: EtcdFaultProfile = DEFAULT_ETCD_FAULT_PROFILE,
): EtcdSchedule {
  const scheduleSeed = deriveRandom(seed, 'schedule')
  const { activeMs } = profile
  const operations = [
    ...generateRequests(scheduleSeed, options, profile),
    ...generateFaults(scheduleSeed, options, profile),
    ...createRecoveryOperations(options, activeMs),
  ]
  const sorted = dropRestartsAfterDiskLoss(operations.sort((a, b) => a.at - b.at))
  const durationMs = WARMUP_MS + activeMs + RECOVERY_MS + 1_000
  return { options: { ...options, system: { ...options.system, seed } }, operations: sorted, durationMs }
}

const pick = <T>(options: readonly T[], seed: number, ...labels: readonly (string | number)[]): T =>
  options[deriveRandom(seed, ...labels) % options.length] as T
const randomTime = (seed: number, windowMs: number, ...labels: readonly (string | number)[]): number =>
  WARMUP_MS + (deriveRandom(seed, ...labels) % (windowMs * 10)) / 10

function generateRequests(
  seed: number,
  options: EtcdClusterOptions,
  { requests, requestKinds, activeMs }: EtcdFaultProfile,
): ScheduledOperation[] {
  return Array.from({ length: requests }, (_, i) => {
    const at = randomTime(seed, activeMs, 'asked', i)
    const to = pick(listEtcdMemberAddresses(options), seed, 'member', i)
    return createRequestOperations(seed, i, to, pick(requestKinds, seed, 'wish', i)).map(({ afterMs, operation }) => ({
      at: at + afterMs,
      operation,
    }))
  }).flat()
}

function createRequestOperations(
  seed: number,
  i: number,
  to: Address,
  kind: EtcdRequestKind,
): readonly DelayedOperation[] {
  const key = pick(KEYS, seed, 'key', i)
  const from = `client/c-${(deriveRandom(seed, 'client', i) % CLIENTS) + 1}`
  const revision = 2 + (deriveRandom(seed, 'revision', i) % 12)
  const call = (event: { readonly type: string; readonly [field: string]: unknown }): readonly DelayedOperation[] => [
    { afterMs: 0, operation: { op: 'call', to, event, from } },
  ]
  const watch: ExternalOperation = {
    op: 'stream',
    to,
    event: { type: 'etcd.Watch', key, startRevision: revision } as never,
    from,
  }
  switch (kind) {
    case 'put':
      return call({ type: 'etcd.Put', key, value: `v${i}` })
    case 'range':
      return call({ type: 'etcd.Range', key })
    case 'delete':
      return call({ type: 'etcd.DeleteRange', key })
    case 'txn':
      return call(createCompareAndSwap(seed, i, key))
    case 'compact':
      return call({ type: 'etcd.Compact', revision })
    case 'watch':
      return [{ afterMs: 0, operation: watch }]
    case 'progress':
      return [
        { afterMs: 0, operation: watch },
        {
          afterMs: deriveRandom(seed, 'impatience', i) % 500,
          operation: { op: 'send', to, event: { type: 'etcd.WatchProgress', key } as never, from },
        },
      ]
  }
}

/**
 * Creates a transaction that writes the key if its version equals a random value (0 means absent), and otherwise reads
 * it.
 */
function createCompareAndSwap(seed: number, i: number, key: string) {
  const than = deriveRandom(seed, 'than', i) % 4
  return {
    type: 'etcd.Txn',
    compare: [{ key, target: 'version', result: 'equal', than }],
    success: [{ type: 'etcd.Put', key, value: `v${i}` }],
    failure: [{ type: 'etcd.Range', key }],
  }
}

/** Only a minority of members may lose their disks, because raft guarantees nothing otherwise. */
function generateFaults(
  seed: number,
  options: EtcdClusterOptions,
  { faultKinds, faults, activeMs, faultsMs = activeMs }: EtcdFaultProfile,
): ScheduledOperation[] {
  const maxDiskLosses = Math.ceil(options.members / 2) - 1
  let diskLosses = 0
  return Array.from({ length: faults }, (_, i) => i).flatMap((i) => {
    const at = randomTime(seed, faultsMs, 'struck', i)
    const kind = pick(faultKinds, seed, 'trouble', i)
    if (kind === 'disk loss' && diskLosses++ >= maxDiskLosses) return []
    return createFaultOperations(seed, i, options, kind).map(({ afterMs, operation }) => ({
      at: Math.min(at + afterMs, WARMUP_MS + activeMs),
      operation,
    }))
  })
}

interface DelayedOperation {
  readonly afterMs: number
  readonly operation: ExternalOperation
}
function createFaultOperations(
  seed: number,
  i: number,
  options: EtcdClusterOptions,
  kind: EtcdFaultKind,
): readonly DelayedOperation[] {
  const member = pick(listEtcdMemberAddresses(options), seed, 'victim', i)
  const others = listEtcdMemberAddresses(options).filter((peer) => peer !== member)
  const [host, other] = [
    getAddressHost(member),
    getAddressHost(pick(others.length > 0 ? others : [member], seed, 'other', i)),
  ]
  const durationMs = 20 + (deriveRandom(seed, 'lasts', i) % 5_000)
  const injectAndRevert = (first: ExternalOperation, second: ExternalOperation): readonly DelayedOperation[] => [
    { afterMs: 0, operation: first },
    { afterMs: durationMs, operation: second },
  ]
  switch (kind) {
    case 'kill':
      return injectAndRevert({ op: 'crash', process: member }, startMember(options, member))
    case 'power':
      return injectAndRevert({ op: 'powerOff', host }, { op: 'powerOn', host })
    case 'pause':
      return injectAndRevert({ op: 'pause', process: member }, { op: 'resume', process: member })
    case 'partition':
      return others.flatMap((peer) =>
        injectAndRevert(
          { op: 'partition', from: host, to: getAddressHost(peer) },
          { op: 'heal', from: host, to: getAddressHost(peer) },
        ),
      )
    case 'one-way partition':
      return injectAndRevert(
        { op: 'partition', from: host, to: other, oneWay: true },
        { op: 'heal', from: host, to: other },
      )
    case 'isolated pause':
      return createIsolatedPause(seed, i, host, other, others.map(getAddressHost))
    case 'outbound partition':
      return others.flatMap((peer) =>
        injectAndRevert(
          { op: 'partition', from: host, to: getAddressHost(peer), oneWay: true },
          { op: 'heal', from: host, to: getAddressHost(peer) },
        ),
      )
    case 'delay': {
      const ms = 1 + (deriveRandom(seed, 'delay', i) % 2_500)
      return injectAndRevert({ op: 'delay', from: host, to: other, ms }, { op: 'delay', from: host, to: other, ms: 0 })
    }
    case 'slow disk':
      return injectAndRevert(
        { op: 'slowDisk', host, ms: 5 + (deriveRandom(seed, 'slow', i) % 2_500) },
        restoreDiskSpeed(options, host),
      )
    case 'skew':
      return [{ afterMs: 0, operation: { op: 'skew', host, ms: (deriveRandom(seed, 'skew', i) % 20_000) - 10_000 } }]
    case 'disk loss':
      return [
        { afterMs: 0, operation: { op: 'powerOff', host } },
        { afterMs: 0, operation: { op: 'loseDisk', process: member } },
      ]
  }
}

/**
 * Makes a member receive very stale responses: delays its messages to one peer, blocks all its inbound traffic and
 * pauses it. That peer's responses are let through just before the member resumes.
 */
function createIsolatedPause(
  seed: number,
  i: number,
  host: string,
  other: string,
  others: readonly string[],
): readonly DelayedOperation[] {
  const randomBelow = (label: string, limit: number): number => deriveRandom(seed, label, i) % limit
  const process = `etcd/${host}`
  const [partitionMs, pauseMs, healMs] = [
    100 + randomBelow('deaf', 400),
    650 + randomBelow('freeze', 200),
    3_000 + randomBelow('heard', 2_000),
  ]
  const resumeMs = healMs + 1 + randomBelow('thaw', 300)
  const partitions = others.flatMap((from): DelayedOperation[] => [
    { afterMs: partitionMs, operation: { op: 'partition', from, to: host, oneWay: true } },
    { afterMs: from === other ? healMs : resumeMs + 500, operation: { op: 'heal', from, to: host } },
  ])
  return [
    { afterMs: 0, operation: { op: 'delay', from: host, to: other, ms: 500 + randomBelow('late', 300) } },
    { afterMs: 1_500, operation: { op: 'delay', from: host, to: other, ms: 0 } },
    { afterMs: pauseMs, operation: { op: 'pause', process } },
    { afterMs: resumeMs, operation: { op: 'resume', process } },
    ...partitions,
  ]
}
const restoreDiskSpeed = ({ system = {} }: EtcdClusterOptions, host: string): ExternalOperation => ({
  op: 'slowDisk',
  host,
  ms: system.diskMs ?? 1,
})
const startMember = (options: EtcdClusterOptions, address: Address): ExternalOperation => ({
  op: 'spawn',
  address,
  machine: 'etcd',
  input: createEtcdMemberInput(options, address),
})

/** A member that has lost its disk is not started again under its old name. */
function dropRestartsAfterDiskLoss(operations: readonly ScheduledOperation[]): readonly ScheduledOperation[] {
  const lostMembers = new Set<Address>()
  return operations.filter(({ operation }) => {
    if (operation.op === 'loseDisk') lostMembers.add(operation.process)
    if (operation.op === 'powerOn') return !lostMembers.has(`etcd/${operation.host}`)
    return operation.op !== 'spawn' || !lostMembers.has(operation.address)
  })
}

/** Reverts the faults and restarts stopped members, then reads every key from every member. */
function createRecoveryOperations(options: EtcdClusterOptions, activeMs: number): ScheduledOperation[] {
  const at = WARMUP_MS + activeMs
  const members = listEtcdMemberAddresses(options)
  const repairs = members.flatMap((member): ExternalOperation[] => [
    { op: 'resume', process: member },
    { op: 'powerOn', host: getAddressHost(member) },
    restoreDiskSpeed(options, getAddressHost(member)),
    startMember(options, member),
    ...members
      .filter((other) => other < member)
      .map((other): ExternalOperation => ({ op: 'heal', from: getAddressHost(member), to: getAddressHost(other) })),
  ])
  const reads = members.flatMap((to) =>
    KEYS.map(
      (key): ExternalOperation => ({ op: 'call', to, event: { type: 'etcd.Range', key } as never, from: 'client/c-1' }),
    ),
  )
  return [
    ...repairs.map((operation) => ({ at, operation })),
    ...reads.map((operation) => ({ at: at + RECOVERY_MS, operation })),
  ]
}

/** Generates a schedule that injects a known etcd bug and is likely to trigger it. */
export function generateScheduleForBug(bug: InjectableEtcdBug, seed: number): EtcdSchedule {
  const { members, diskMs = 1, ...profile } = FAULT_PROFILES_BY_BUG[bug]
  return generateEtcdSchedule(seed, { members, bug, system: { diskMs } }, profile)
}
