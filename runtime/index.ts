/**
 * The deterministic actor runtime: XState machines on simulated hosts, with faults, search and replay. It loads no
 * Kubernetes code. See docs/guides/two-phase-commit.md.
 *
 * @module kube-orrery/runtime
 */

export {
  type ActorAddress,
  type ActorDefinition,
  type ActorProtocol,
  type CallId,
  defineActor,
  type Exchange,
  type ProtocolEvent,
  type Recipient,
} from './actor/actor-definition.ts'
export {
  type Address,
  type CallLostEvent,
  call,
  choose,
  closeChannel,
  createActionHelpers,
  type DiskSyncedEvent,
  type Effect,
  type Effects,
  type EventDeliveryMetadata,
  endStream,
  housekeeping,
  initialContext,
  type NondeterministicChoiceMadeEvent,
  openStream,
  type PeriodicOptions,
  periodic,
  pushToStream,
  respond,
  type StreamClosedEvent,
  type StreamEndedEvent,
  send,
  syncDisk,
  writeDisk,
} from './actor/contract.ts'
export { MachineCrashedError } from './actor-system/actor-system.ts'
export { ReplayDivergedError } from './actor-system/replay/record.ts'
export type { SortedMap } from './base/sorted-map.ts'
export type { ActorStub } from './engines/stub-types.ts'
export type { ActorHandle } from './handles/actor-handle.ts'
export type { EntryCounter } from './handles/entry-counter.ts'
export type { SpawnOptions, WithHandles } from './handles/spawn-options.ts'
export { exploreStateSpace } from './simulation/explore/search.ts'
export type {
  Counterexample,
  ExplorationOptions,
  ExplorationProperties,
  ExplorationResult,
} from './simulation/explore/types.ts'
export type { SimulationFault } from './simulation/faults.ts'
export { createSimulation, type Simulation, type SimulationStep } from './simulation/simulation.ts'
