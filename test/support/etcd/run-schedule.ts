/** Runs a standalone etcd cluster through a schedule of requests and faults. */

import { findRaftViolations } from '#machines/control-plane/etcd/invariants'
import type { ActorSystem, ExternalOperation } from '#runtime/actor-system/actor-system'
import {
  createEtcdCluster,
  type EtcdClusterOptions,
  getEtcdMemberContext,
  listEtcdMemberAddresses,
} from './etcd-cluster.ts'
import { checkEtcdHistory, type EtcdHistoryResult } from './history/consistency.ts'
import { EtcdHistoryRecorder } from './history/recorder.ts'

/** A request or fault, and its simulated time in milliseconds. */
export interface ScheduledOperation {
  readonly at: number
  readonly operation: ExternalOperation
}
/** A test case for a standalone etcd cluster: its options and the requests and faults to apply. */
export interface EtcdSchedule {
  readonly options: EtcdClusterOptions
  /** The requests and faults, sorted by time. */
  readonly operations: readonly ScheduledOperation[]
  readonly durationMs: number
}
export interface EtcdRunResult extends EtcdHistoryResult {
  readonly system: ActorSystem
  readonly history: EtcdHistoryRecorder
}
export interface EtcdRunOptions {
  /** Called with the actor system before the first operation. */
  readonly before?: (system: ActorSystem) => void
  /** Also checks raft's safety properties after every step, which is slower. Default false. */
  readonly invariants?: boolean
}

/** Runs a schedule on a new etcd cluster and checks the resulting history for consistency violations. */
export function runEtcdSchedule(
  { options, operations, durationMs }: EtcdSchedule,
  { before, invariants = false }: EtcdRunOptions = {},
): EtcdRunResult {
  const system = createEtcdCluster(options)
  const history = new EtcdHistoryRecorder()
  const raftViolations: string[] = []
  system.observers.trace.subscribe(history.sink)
  if (invariants)
    system.observers.trace.subscribe(() => raftViolations.push(...findInvariantViolations(system, options)))
  before?.(system)
  for (const { at, operation } of operations) {
    system.run(at)
    if (isApplicable(system, operation)) system.operate(operation)
    if (raftViolations.length > 0) break
  }
  system.run(durationMs)
  const { violations, unchecked } = checkEtcdHistory(history)
  return { system, history, violations: [...raftViolations, ...violations], unchecked }
}

const findInvariantViolations = (system: ActorSystem, options: EtcdClusterOptions): readonly string[] =>
  findRaftViolations(listEtcdMemberAddresses(options).flatMap((member) => getEtcdMemberContext(system, member) ?? []))

/**
 * Schedules are generated in advance, so an operation may not apply, such as crashing a member that is already down.
 */
function isApplicable({ internals: { actors, hosts } }: ActorSystem, operation: ExternalOperation): boolean {
  switch (operation.op) {
    case 'crash':
    case 'pause':
      return actors.has(operation.process)
    case 'spawn':
      return !actors.has(operation.address) && hosts.get(operation.address.slice('etcd/'.length))?.up === true
    case 'powerOn':
      return hosts.get(operation.host)?.up === false
    default:
      return true
  }
}
