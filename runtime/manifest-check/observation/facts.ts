/** Facts are the raw observations of an experiment, such as a blocked eviction. Rules derive causes from them. */

import type { TrafficOutage } from '#machines/container/network/outages'
import type { RequestFailure } from '#machines/container/network/types'
import type { LocatedManifest } from '#manifests/problems'
import type { ApiObject, CronJob, core, Pod, PodDisruptionBudget, Service } from '#protocol/objects'
import type { ExperimentFinding } from '#runtime/cluster/config/custom-experiment'
import type { RequestOptions } from '#runtime/cluster/traffic/traffic'
import type { MountedFile } from '#runtime/cluster-state/queries/settings'
import type { Workload } from '#runtime/cluster-state/queries/workloads'
import type { MistakenPolicyPort } from '../queries/network-policies.ts'
import type { ClusterView } from '../queries/objects.ts'
import type { Symptoms } from './symptoms.ts'

/** A request that succeeds before any disruption, and that the experiments repeat. */
export interface TestRequest {
  readonly service: string
  readonly port: number
  readonly url: string
  /** Set for a further request to the port, whose path makes the server call one of its `dependsOn`. */
  readonly path?: string
  readonly options: RequestOptions
  readonly targetPort: number | string
  readonly backends: readonly string[]
  /** The backends that do not declare the port, and may be selected by mistake. Their failures are not findings. */
  readonly backendsWithoutPort: readonly string[]
  /** The workload that sends the requests, if NetworkPolicies admit no other client. */
  readonly sender?: string | undefined
  /** Clients of a headless Service cache pod addresses, so its failures in a disruption are not findings. */
  readonly isHeadless: boolean
  /** Whether this is a metrics port. A missed scrape is not an outage, so its failures are not findings. */
  readonly isMetrics: boolean
}

/** Whether failures of the request are only noted in the report, and cannot fail the check. */
export const isInformational = ({ isHeadless, isMetrics }: TestRequest): boolean => isHeadless || isMetrics

export interface FailedRequest {
  readonly url: string
  readonly failure: RequestFailure
}

export const describeFailure = ({ url, failure }: FailedRequest): string =>
  `${url} failed at ${failure.hop}: ${failure.reason}`

/** The stages of an experiment in which a workload can get stuck, each with the violated property and its severity. */
export const STAGES = {
  start: { property: 'ready', severity: 'error' },
  'look-ahead': { property: 'ready', severity: 'error' },
  'control-run': { property: 'ready', severity: 'error' },
  'new-node': { property: 'ready', severity: 'warning' },
  operation: { property: 'completes', severity: 'error' },
  'broken-release': { property: 'completes', severity: 'error' },
  'scale-up': { property: 'completes', severity: 'warning' },
  // This is only a warning, because a change may be irreversible on purpose.
  rollback: { property: 'completes', severity: 'warning' },
  recovery: { property: 'recovers', severity: 'error' },
  reboot: { property: 'recovers', severity: 'error' },
  'expired-job': { property: 'recovers', severity: 'error' },
  'old-pods': { property: 'recovers', severity: 'warning' },
  'node-loss': { property: 'recovers', severity: 'warning' },
} as const
export type Stage = keyof typeof STAGES

/** A workload that does not become ready, stay ready or finish. */
export interface StuckWorkload extends Symptoms {
  readonly type: 'stuck'
  /** The object to report: the CronJob of a Job, and otherwise the workload itself. */
  readonly id: string
  readonly stage: Stage
  readonly message: string
  /** For a delayed failure, the time since the deployment, in simulated milliseconds. */
  readonly lookAheadMs?: number
  /** Whether the workload recovered after a manual remedy, such as deleting a pod. Absent if none was tried. */
  readonly recoversWithRemedy?: boolean
}

/** A row of the table of references, with the ID of the rule that reports it. */
export interface BadReference {
  readonly object: string
  readonly workload?: string | undefined
  readonly message: string
  readonly evidence: readonly string[]
  readonly cause: string
  readonly detail?: string
  readonly assumption?: string | undefined
  readonly fix?: string | undefined
}

/** The facts other than `stuck`, by type. */
interface FactFields {
  'failed-hook': {
    readonly object: string
    readonly message: string
    /** A line for each object that the hook needs, and that is created only later. */
    readonly lateObjects: readonly string[]
    /** The state of the hook's pods. Undefined if the hook is not a workload. */
    readonly symptoms: Symptoms | undefined
    readonly isRollback: boolean
  }
  rejection: {
    readonly object: string
    readonly message: string
    /** The paths of the fields for which it was rejected. */
    readonly fields: readonly string[]
    /** Names the setting `check.apply`, if the other method of applying the object is accepted. */
    readonly methodAdvice?: string | undefined
    readonly isRollback: boolean
  }
  /** The cluster just after all manifests were applied over an existing installation. */
  apply: { readonly cluster: ClusterView }
  /** An object that the new version lacks was deleted. `isCertain` says that the user's tool is known to prune it. */
  pruning: { readonly manifest: LocatedManifest; readonly isCertain: boolean }
  /** An object that cannot be updated was deleted and created again, as its annotations allow. */
  replacement: { readonly object: ApiObject; readonly message: string; readonly isRollback: boolean }
  /** The stage of an upgrade in which the old pods still run, but the other objects have already been updated. */
  'mixed-versions': {
    readonly cluster: ClusterView
    /** False if objects were pruned that the user's deployment tool might keep. */
    readonly isCertain: boolean
    readonly requests: readonly (FailedRequest & { readonly request: TestRequest })[]
  }
  'bad-reference': BadReference
  /** The drained node is made schedulable again. `waiting` has the IDs of the workloads that still lack a pod. */
  uncordon: { readonly atMs: number; readonly waiting: readonly string[] }
  'blocked-eviction': {
    readonly pod: Pod
    readonly workload: Workload | undefined
    readonly budgets: readonly PodDisruptionBudget[]
    /** The last lines of `kubectl drain`. */
    readonly output: readonly string[]
  }
  /** An object still exists after its deletion. `error` is set if the delete request failed. */
  'undeleted-object': {
    readonly object: ApiObject
    readonly cluster: ClusterView
    readonly elapsedMs: number
    readonly error: string | undefined
  }
  'unchanged-file': MountedFile & { readonly workload: Workload }
  /** A file that was written to a database's directory is gone. @property claimPaths Where claims are mounted. */
  'lost-file': {
    readonly container: core.Container
    readonly directory: string
    readonly claimPaths: readonly string[]
    /** The `VOLUME` of the image that hides a claim above it, if that is the cause. */
    readonly imageVolume: string | undefined
    /** The volume that holds the directory, if the container mounts no claim. */
    readonly emptyDir: string | undefined
  }
  /** A CronJob has started a run before the previous one had ended. */
  'concurrent-runs': {
    readonly cronJob: CronJob
    /** How long a run takes, and how often one starts. */
    readonly timing: string
    /** Whether the Jobs overlapped only because the experiment made them hang. */
    readonly isWhatIf: boolean
    /** How many Jobs ran at once. The count is 1 if the next Job replaced the previous one. */
    readonly count: number
    /** The pod of an additional Job that could not be scheduled. */
    readonly waitingPod?: Pod | undefined
  }
  'unreachable-port': FailedRequest & {
    readonly service: Service
    readonly port: core.ServicePort
    readonly backend: Workload | undefined
    /** The workloads whose ServiceAccount may change pods. It is listed only if the Service has no backend. */
    readonly podPatchers: readonly Workload[]
    /** Set if a NetworkPolicy denies every client, because it names the wrong port. */
    readonly mistakenPolicy?: MistakenPolicyPort
  }
  /** A Service selects several workloads, and the pods of one of them refuse connections to its port. */
  'refusing-backend': {
    readonly service: Service
    readonly port: core.ServicePort
    readonly workload: Workload
    readonly pod: Pod
    readonly failure: RequestFailure
    readonly servers: readonly Workload[]
  }
  'unreachable-node-port': {
    readonly service: Service
    readonly nodePort: number
    readonly backend: string | undefined
    readonly requests: readonly FailedRequest[]
  }
  /** A request from outside reaches no pod. `route` is an Ingress, an HTTPRoute, or the LoadBalancer Service itself. */
  'failed-route': FailedRequest & {
    readonly route: ApiObject
    readonly service: Service
    readonly port: core.ServicePort | undefined
    /** The route that claims the same requests and gets them, as `Kind/namespace/name`. */
    readonly rival?: string
  }
  /** Requests from outside have failed during a rollout. `entry` is the ID of their route or LoadBalancer Service. */
  'lost-entry-requests': {
    readonly workload: Workload
    readonly entry: string
    readonly sent: number
    readonly failed: number
    readonly first: TrafficOutage
  }
  'failed-lookup': FailedRequest & { readonly workload: Workload }
  /** What a user's experiment has reported. */
  report: Required<ExperimentFinding>
}

export type Fact =
  StuckWorkload | { [Type in keyof FactFields]: { readonly type: Type } & FactFields[Type] }[keyof FactFields]
export type FactOf<Type extends Fact['type']> = Extract<Fact, { readonly type: Type }>

export const listFacts = <Type extends Fact['type']>({ facts }: { readonly facts: readonly Fact[] }, type: Type) =>
  facts.filter((fact): fact is FactOf<Type> => fact.type === type)
