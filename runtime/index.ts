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
} from './actor-definition.ts'
export type { ActorHandle } from './actor-handle.ts'
export { MachineCrashedError } from './actor-system.ts'
export {
  type Address,
  type CallLostEvent,
  call,
  cancelTimer,
  choose,
  closeChannel,
  createActionHelpers,
  type DiskSyncedEvent,
  deriveRandom,
  type Effect,
  type Effects,
  type EventDeliveryMetadata,
  endStream,
  housekeeping,
  initialContext,
  monitor,
  type NondeterministicChoiceMadeEvent,
  openStream,
  type PeerLostEvent,
  type PeriodicOptions,
  periodic,
  pushToStream,
  type RuntimeEvent,
  respond,
  type SendRefusedEvent,
  type StreamClosedEvent,
  type StreamEndedEvent,
  send,
  setTimer,
  syncDisk,
  writeDisk,
} from './contract.ts'
export type { EntryCounter } from './entry-counter.ts'
export type { ExplorationTiming } from './explore/choices.ts'
export { exploreStateSpace } from './explore/search.ts'
export type {
  Counterexample,
  ExplorationCoverage,
  ExplorationOptions,
  ExplorationProperties,
  ExplorationResult,
} from './explore/types.ts'
export { ReplayDivergedError } from './record.ts'
export type { SimulationFault } from './simulation/faults.ts'
export { createSimulation, type Simulation, type SimulationStep } from './simulation/simulation.ts'
export type { SortedMap } from './sorted-map.ts'
export type { SpawnOptions, WithHandles } from './xstate/spawn-options.ts'
export type { ActorStub } from './xstate/stub-types.ts'
