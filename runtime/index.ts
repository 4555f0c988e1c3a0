/**
 * The entry point of the deterministic actor runtime, which does not depend on Kubernetes.
 *
 * @module kube-orrery/runtime
 */

export {
  ActorSystem,
  type ActorSystemOptions,
  type ExternalOperation,
  MachineCrashedError,
  type RecordedExternalOperation,
} from './actor-system.ts'
export * from './contract.ts'
export { listStateNodes, listTransitions, MachineCoverage } from './coverage.ts'
export {
  computeVirtualTimeLimit,
  parseSimulationPace,
  type SimulationPace,
  type SimulationPacingState,
} from './drivers/pacing.ts'
export { createScriptedDriver, toDriverScript } from './drivers/scripted.ts'
export { createSeededDriver } from './drivers/seeded.ts'
export { type SimulationDriver, timeOrderedDriver } from './drivers/time-ordered.ts'
export {
  applyExplorationChoice,
  type ExplorationChoice,
  type ExplorationTiming,
  forkSystemWithExplorationChoice,
  formatExplorationChoice,
  listEnabledExplorationChoices,
} from './explore/choices.ts'
export type { CompositionalModel, ExplorationBudgets, ModelAction } from './explore/compositional-model.ts'
export { findShortestPaths, toXStateLogic } from './explore/graph.ts'
export {
  findLinearizabilityViolations,
  type LinearizabilityHistoryOperation,
  type LinearizabilityViolation,
  type SequentialModel,
} from './explore/linearizable.ts'
export { checkModel, type ModelCheckResult } from './explore/model-checker.ts'
export { type ExplorationOptions, type ExplorationResult, exploreStateSpace } from './explore/search.ts'
export type { VisitedModelState } from './explore/successors.ts'
export { fingerprintSystem } from './explore/system-fingerprint.ts'
export { StateFingerprinter, type StateFingerprintRules } from './fingerprint.ts'
export { CausalTrace, matchStateChange } from './inspect/causal-trace.ts'
export { formatTraceRecord } from './inspect/log.ts'
export { formatStateValue } from './inspect/state.ts'
export { type SystemCoverage, startSystemCoverage } from './inspect/system-coverage.ts'
export { trace$ } from './inspect/trace.ts'
export { lintMachine } from './lint.ts'
export { createCompiledLogic, createInterpretedLogic, type MachineLogic } from './logic.ts'
export { type Latency, type NetworkLatencies } from './network.ts'
export { createRecording, type Recording, replayRecording } from './record.ts'
export { SimulationRewinder } from './rewind.ts'
export { MemoizedTreeFold, SortedMap } from './sorted-map.ts'
export { ACTOR_START_EVENT, type ActorStepSnapshots, type TraceRecord, type TraceSink } from './trace.ts'
export { createMachineLogic } from './xstate/logic.ts'
