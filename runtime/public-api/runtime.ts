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
} from '#actor-model/actor-definition'
export type { SortedMap } from '#actor-model/base/sorted-map'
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
} from '#actor-model/contract'
export { MachineCrashedError } from '#runtime/actor-system/actor-system'
export type { ActorStub } from '#runtime/actor-system/engines/stub-types'
export type { ActorHandle } from '#runtime/actor-system/handles/actor-handle'
export type { EntryCounter } from '#runtime/actor-system/handles/entry-counter'
export type { SpawnOptions, WithHandles } from '#runtime/actor-system/handles/spawn-options'
export { ReplayDivergedError } from '#runtime/actor-system/replay/record'
export { exploreStateSpace } from '#runtime/actor-system/simulation/explore/search'
export type {
  Counterexample,
  ExplorationOptions,
  ExplorationProperties,
  ExplorationResult,
} from '#runtime/actor-system/simulation/explore/types'
export type { SimulationFault } from '#runtime/actor-system/simulation/faults'
export { createSimulation, type Simulation, type SimulationStep } from '#runtime/actor-system/simulation/simulation'
