/**
 * Model-based tests, fault searches and the manifest check. This module runs in browsers too.
 *
 * @module kube-orrery/testing
 */

export { type CheckManifestsOptions, checkManifests } from '#check/check-manifests'
export type { CheckStatus, ExperimentJob, Finding, ManifestCheckReport, SuggestedPatch, Violation } from '#check/types'
export type {
  BuiltInExperimentName,
  CheckSettings,
  ExperimentName,
  ManifestProperty,
  Suppression,
} from '#cluster/options/check-settings'
export type { WarningId, WarningLevel, WarningLevels } from '#cluster/options/warnings'
export type { FaultProfile } from '#faults/random'
export type { StateFunction } from '#inspection/lifecycle/states'
export type { AlwaysHandle, ClusterPredicate } from '#testing/engine/evaluation/condition'
export {
  type Coverage,
  type Diagnostic,
  type DiagnosticKind,
  formatDiagnostics,
  type Harm,
  type Verdict,
  type VerdictStatus,
  type Warning,
} from '#testing/engine/verdict'
export type { ModelCoverage } from '#testing/graph/coverage'
export { type CoverageRecorder, createCoverageRecorder } from '#testing/graph/coverage-recorder'
export {
  createMachineModel,
  type MachineModel,
  type MachineModelOptions,
  type ModelPath,
  type SampleEvent,
} from '#testing/graph/machine-model'
export type { SampleRun } from '#testing/graph/record'
export type { GraphOptions } from '#testing/graph/search'
export type { ModelEvent } from '#testing/graph/step'
export { type Lifecycle, type LifecycleOptions, observeLifecycle } from '#testing/lifecycle/observe'
export type { ModelClock } from '#testing/model/external-run'
export type { PayloadArbitrary } from '#testing/model/payloads'
export { type ModelFailure, type ModelVerdict, runModel } from '#testing/model/run-model'
export { type RegisterTest, type TestModelOptions, testModel } from '#testing/model/test-model'
export type { ModelCondition, ModelTest, TraversalOptions } from '#testing/model/test-options'
export { type RunScenarioOptions, runScenario, type ScenarioResult } from '#testing/scenario/scenario'
export type { Counterexample, SearchJob, SearchVerdict } from '#testing/search/search'
export { type CheckScenarioOptions, checkScenario } from '#testing/search/seeds'
export type { AcceptedFinding } from '#testing/search/systematic/accepted'
export { type FaultCoverage, formatFaultCoverage } from '#testing/search/systematic/coverage'
export { type ExploreFaultsOptions, exploreFaults } from '#testing/search/systematic/explore-faults'
export type { SystematicFaultKind } from '#testing/search/systematic/writes'
export type { OperationResponse, ResponseChecks } from './simulator/testing/history/linearizable.ts'
