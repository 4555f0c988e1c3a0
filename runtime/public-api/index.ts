/**
 * The library's entry point: clusters, scenarios and extension APIs. It has no side effects and also runs in browsers.
 *
 * @module kube-orrery
 */

export type { Duration } from '#actor-model/options/duration'
export { UnsupportedActorError, UsageError } from '#actor-model/options/usage-error'
export type { SimulatorAssumption } from '#api/assumptions/assumption'
export type { ImageBehaviour } from '#api/meta/image-behaviour'
export type { CustomResourceOptions } from '#api/schema/custom-resource'
export type { ControllerRegistration } from '#client/controller/registration'
export {
  isAlreadyExists,
  isConflict,
  isForbidden,
  isInvalid,
  isNotFound,
  isUnavailable,
} from '#client/errors'
export { cloudProviders } from '#machines/cloud/provider/providers'
export type { HistoryEntry } from '#machines/container/network/history'
export type { TrafficOutage } from '#machines/container/network/outages'
export type { RequestFailure, RequestResult } from '#machines/container/network/types'
export type { SchedulingExplanation } from '#machines/control-plane/kube-scheduler/explain'
export type { CustomSchedulerPlugin, SchedulerNodeInfo } from '#machines/control-plane/kube-scheduler/plugins/custom'
export type { ApiRequest, ApiResponse, Status, UserInfo } from '#protocol/api'
export type { CloudInstance, CloudProvider } from '#protocol/cloud'
export type {
  PermitAllowed,
  PermitPluginInput,
  PermitRejected,
  PermitRequest,
  PermitResponse,
} from '#protocol/extender'
export type { KubectlFailure } from '#protocol/kubectl'
export type {
  ApiObject,
  admission,
  apps,
  autoscaling,
  batch,
  ConfigMap,
  CronJob,
  CsiDriver,
  certificates,
  coordination,
  core,
  DaemonSet,
  Deployment,
  discovery,
  EndpointSlice,
  Endpoints,
  Event,
  flowcontrol,
  HorizontalPodAutoscaler,
  Job,
  Lease,
  meta,
  Namespace,
  Node,
  networking,
  ObjectMeta,
  PersistentVolume,
  PersistentVolumeClaim,
  Pod,
  PodDisruptionBudget,
  policy,
  ReplicaSet,
  ResourceName,
  rbac,
  resource,
  runtimes,
  Secret,
  Service,
  ServiceAccount,
  StatefulSet,
  StorageClass,
  scheduling,
  storage,
  storagemigration,
  VolumeAttachment,
} from '#protocol/objects'
export type { AdmissionRequest, AdmissionResponse, WebhookFunctions } from '#protocol/webhook'
export type { NoteTarget } from '#runtime/actor-system/actor-system'
export type { ActorStub } from '#runtime/actor-system/engines/stub-types'
export type { ActorHandle } from '#runtime/actor-system/handles/actor-handle'
export type { EntryCounter } from '#runtime/actor-system/handles/entry-counter'
export type { PendingActor } from '#runtime/actor-system/handles/pending-stubs'
export type { SpawnOptions } from '#runtime/actor-system/handles/spawn-options'
export type { TraceRecord } from '#runtime/actor-system/observation/trace'
export type { Cluster } from '#runtime/cluster/cluster'
export type { ClientLogic } from '#runtime/cluster/commands/actor-connection'
export type { EtcdMaintenance, EtcdRestoreOptions, EtcdSnapshot } from '#runtime/cluster/commands/etcd'
export type { Kubectl } from '#runtime/cluster/commands/kubectl'
export { KubectlError, type KubectlResult } from '#runtime/cluster/commands/kubectl-result'
export type { ContainerOptions, ExecResult, LogOptions } from '#runtime/cluster/commands/pod-commands'
export { type RunKubectlInput, runKubectl } from '#runtime/cluster/commands/run-kubectl'
export { defineConfig, type OrreryConfig } from '#runtime/cluster/config/config'
export {
  type CustomExperiment,
  type DeployedApplicationView,
  defineExperiment,
  type ExperimentContext,
  type ExperimentFinding,
  type ExperimentPlan,
  type ExperimentProperty,
  type ExperimentWorkload,
} from '#runtime/cluster/config/custom-experiment'
export { defineController } from '#runtime/cluster/controller-runtime/define-controller'
export { fromClient } from '#runtime/cluster/controller-runtime/from-client'
export {
  fromWatch,
  type WatchInput,
  type WatchLogic,
  type WatchSnapshot,
} from '#runtime/cluster/controller-runtime/from-watch'
export * from '#runtime/cluster/controller-runtime/types'
export { createCluster, listSchedulingAttempts } from '#runtime/cluster/create'
export type { Helm } from '#runtime/cluster/helm/helm'
export type { ApplyOptions } from '#runtime/cluster/install/install'
export { InvalidManifestError } from '#runtime/cluster/install/invalid-manifest-error'
export type { RecentTraffic } from '#runtime/cluster/traffic/recent-traffic'
export type {
  RequestOptions,
  Traffic,
  TrafficOperation,
  TrafficOptions,
} from '#runtime/cluster/traffic/traffic'
export { WaitTimeoutError } from '#runtime/cluster/waits/checked-waits'
export type { WaitOptions } from '#runtime/cluster/waits/waiting'
export { defineExternalSystem } from '#runtime/cluster-state/external-systems/define-external-system'
export * from '#runtime/cluster-state/external-systems/types'
export type { ComponentName } from '#runtime/cluster-state/names/component-name'
export type { NamespaceOptions, ObjectReference } from '#runtime/cluster-state/names/object-name'
export type { ListOptions, SelectorOptions } from '#runtime/cluster-state/names/selection'
export type { NodePool } from '#runtime/cluster-state/options/node-options'
export {
  type ClusterOptions,
  InvalidOptionsError,
  type ResolvedClusterOptions,
} from '#runtime/cluster-state/options/options'
export type { ActorFilter } from '#runtime/cluster-state/queries/actors'
export type { WorkloadsView } from '#runtime/cluster-state/queries/all-workloads-view'
export { UnmodelledFeatureError } from '#runtime/cluster-state/queries/assumptions'
export type { EtcdMemberStatus } from '#runtime/cluster-state/queries/etcd-status'
export type { PodSchedulingAttempt } from '#runtime/cluster-state/queries/explain-scheduling'
export type { LogEntry, LogQuery } from '#runtime/cluster-state/queries/logs'
export type { ListedNodeView, NodeView } from '#runtime/cluster-state/queries/node-view'
export type { ListedPodView, PodPhase, PodStatusText, PodView } from '#runtime/cluster-state/queries/pod-view'
export type { ProgramActorSnapshot } from '#runtime/cluster-state/queries/programs'
export type { ReleaseView } from '#runtime/cluster-state/queries/release-view'
export type * from '#runtime/cluster-state/queries/resource-types'
export type { ServiceView } from '#runtime/cluster-state/queries/service-view'
export { getObjectCondition, isReady } from '#runtime/cluster-state/queries/status-conditions'
export type { WatchEvent } from '#runtime/cluster-state/queries/watch'
export type {
  CronJobView,
  JobView,
  ListedJobView,
  ReplicatedView,
} from '#runtime/cluster-state/queries/workload-views'
export type { FaultInjector } from '#runtime/faults/injector'
export type { Fault, FaultKind } from '#runtime/faults/kinds'
export type { FaultInput } from '#runtime/faults/names'
export type { FaultHandle } from '#runtime/faults/schedule'
export type { Explanation } from '#runtime/inspection/changes/types'
export { formatExplanation } from '#runtime/inspection/explanations/format'
export { passes } from '#runtime/testing/engine/evaluation/passes'
export type { Assert } from '#runtime/testing/engine/script/assertions'
export type { ScenarioContext } from '#runtime/testing/scenario/context'
export { type Scenario, type ScenarioBody, scenario } from '#runtime/testing/scenario/scenario'
