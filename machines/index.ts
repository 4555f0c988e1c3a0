/**
 * The library's entry point: clusters, scenarios and extension APIs. It has no side effects and also runs in browsers.
 *
 * @module kube-orrery
 */

export {
  type CustomExperiment,
  type DeployedApplicationView,
  defineExperiment,
  type ExperimentContext,
  type ExperimentFinding,
  type ExperimentPlan,
  type ExperimentProperty,
  type ExperimentWorkload,
} from '#cluster/options/custom-experiment'
export type { RecentTraffic } from '#cluster/recent-traffic'
export type { ActorHandle } from '#runtime/actor-handle'
export type { NoteTarget } from '#runtime/actor-system'
export type { EntryCounter } from '#runtime/entry-counter'
export type { Duration } from '#runtime/options/duration'
export { UsageError } from '#runtime/options/usage-error'
export type { TraceRecord } from '#runtime/trace'
export type { PendingActor } from '#runtime/xstate/pending'
export type { SpawnOptions } from '#runtime/xstate/spawn-options'
export type { ActorStub } from '#runtime/xstate/stub-types'
export { UnsupportedActorError } from '#runtime/xstate/validate'
export { cloudProviders } from './cloud/provider/providers.ts'
export type { SchedulingExplanation } from './control-plane/kube-scheduler/explain.ts'
export type { CustomSchedulerPlugin, SchedulerNodeInfo } from './control-plane/kube-scheduler/plugins/custom.ts'
export type { HistoryEntry } from './node/workload/network/history.ts'
export type { TrafficLatency } from './node/workload/network/latency.ts'
export type { TrafficOutage } from './node/workload/network/outages.ts'
export type { RequestFailure, RequestResult } from './node/workload/network/types.ts'
export type { SimulatorAssumption } from './shared/api/assumptions/assumption.ts'
export type { CustomResourceOptions } from './shared/api/schema/custom-resource.ts'
export {
  isAlreadyExists,
  isConflict,
  isForbidden,
  isInvalid,
  isNotFound,
  isUnavailable,
} from './shared/client/errors.ts'
export type { Status } from './shared/protocol/api.ts'
export type { CloudInstance, CloudProvider } from './shared/protocol/cloud.ts'
export type * from './shared/protocol/extender.ts'
export type { KubectlFailure } from './shared/protocol/kubectl.ts'
export type * from './shared/protocol/metrics.ts'
export type * from './shared/protocol/objects.ts'
export type { AdmissionRequest, AdmissionResponse, WebhookFunctions } from './shared/protocol/webhook.ts'
export type { ImageBehaviour } from './shared/protocol/workload.ts'
export { WaitTimeoutError } from './simulator/cluster/checked-waits.ts'
export type { Cluster } from './simulator/cluster/cluster.ts'
export { defineController } from './simulator/cluster/controller-runtime/define-controller.ts'
export * from './simulator/cluster/controller-runtime/types.ts'
export { createCluster, listSchedulingAttempts } from './simulator/cluster/create.ts'
export type { EtcdMaintenance, EtcdRestoreOptions, EtcdSnapshot } from './simulator/cluster/etcd.ts'
export type { Helm } from './simulator/cluster/helm/helm.ts'
export type { ApplyOptions } from './simulator/cluster/install.ts'
export type { Kubectl } from './simulator/cluster/kubectl.ts'
export { KubectlError, type KubectlResult } from './simulator/cluster/kubectl-result.ts'
export { defineConfig, type OrreryConfig } from './simulator/cluster/options/config.ts'
export type { ContainerOptions, ExecResult, LogOptions } from './simulator/cluster/pod-commands.ts'
export { InvalidManifestError } from './simulator/cluster/read-manifests.ts'
export { type RunKubectlInput, runKubectl } from './simulator/cluster/run-kubectl.ts'
export type {
  RequestOptions,
  Traffic,
  TrafficOperation,
  TrafficOptions,
} from './simulator/cluster/traffic.ts'
export type { WaitOptions } from './simulator/cluster/waiting.ts'
export { defineExternalSystem } from './simulator/cluster-core/external-systems/define-external-system.ts'
export * from './simulator/cluster-core/external-systems/types.ts'
export type { NodePool } from './simulator/cluster-core/options/node-options.ts'
export {
  type ClusterOptions,
  InvalidOptionsError,
  type ResolvedClusterOptions,
} from './simulator/cluster-core/options/options.ts'
export type { ActorFilter } from './simulator/cluster-core/queries/actors.ts'
export type { WorkloadsView } from './simulator/cluster-core/queries/all-workloads-view.ts'
export { UnmodelledFeatureError } from './simulator/cluster-core/queries/assumptions.ts'
export type { EtcdMemberStatus } from './simulator/cluster-core/queries/etcd-status.ts'
export type { PodSchedulingAttempt } from './simulator/cluster-core/queries/explain-scheduling.ts'
export type { LogEntry, LogQuery } from './simulator/cluster-core/queries/logs.ts'
export { StorageUnavailableError } from './simulator/cluster-core/queries/object-reader.ts'
export type { ProgramActorSnapshot } from './simulator/cluster-core/queries/programs.ts'
export type { ReleaseView } from './simulator/cluster-core/queries/release-view.ts'
export type * from './simulator/cluster-core/queries/resource-types.ts'
export { getObjectCondition, isReady } from './simulator/cluster-core/queries/views.ts'
export type { WatchEvent } from './simulator/cluster-core/queries/watch.ts'
export type {
  CronJobView,
  JobView,
  NodeView,
  PodView,
  ReplicatedView,
} from './simulator/cluster-core/queries/workload-views.ts'
export type { FaultInjector } from './simulator/faults/injector.ts'
export type { Fault, FaultKind } from './simulator/faults/kinds.ts'
export type { FaultHandle } from './simulator/faults/schedule.ts'
export type { Explanation, ExplanationLine } from './simulator/inspection/changes/types.ts'
export { formatExplanation } from './simulator/inspection/explanations/format.ts'
export type { Assert } from './simulator/testing/engine/assertions.ts'
export { passes } from './simulator/testing/engine/passes.ts'
export type { ScenarioContext } from './simulator/testing/scenario/context.ts'
export { type Scenario, type ScenarioBody, scenario } from './simulator/testing/scenario/scenario.ts'
