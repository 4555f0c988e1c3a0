/** The observations of one experiment run. They are the only input of the rules, and are read-only. */

import type { DeployedApplication } from '../deployed-application.ts'
import type { ClusterView } from '../queries/objects.ts'
import type { Fact, TestRequest } from './facts.ts'
import type { RequestSummary, WorkloadHistory } from './monitor.ts'
import type { ExperimentJob } from './types.ts'

export type Disruption = 'voluntary' | 'involuntary'

/** The kinds of harm that an experiment may tolerate. Stuck workloads and blocked operations are never tolerated. */
export type TolerableHarm = 'disturbance' | 'downtime' | 'outage' | 'failed-requests'

export interface Observation {
  readonly job: ExperimentJob
  /** Names the run in messages, as a noun phrase such as "a rollout of web". */
  readonly description: string
  /** Voluntary as in a drain, or involuntary as in a node failure. Undefined if the experiment sent no requests. */
  readonly disruption: Disruption | undefined
  readonly tolerated: readonly TolerableHarm[]
  /** The workloads that the experiment acted on, as `Kind/namespace/name`. */
  readonly affected: readonly string[]
  /** The workloads that the experiment stopped on purpose. Their downtime and restarts are not reported. */
  readonly stopped: ReadonlySet<string>
  /** The deployment from which the experiment started. */
  readonly before: DeployedApplication<ClusterView>
  /** The cluster at the end of the observation. */
  readonly after: ClusterView
  /** The pod history of each workload that was running at the start. */
  readonly histories: readonly WorkloadHistory[]
  /** The request statistics of each Service port that received test requests. */
  readonly requests: readonly RequestSummary[]
  readonly facts: readonly Fact[]
}

/** Returns the deployed version under test. In an upgrade, this is the new version, and `before` is the old one. */
export const getInput = ({ before }: Observation): DeployedApplication<ClusterView> => before.upgradesTo ?? before

/** Lists the requests that the workload serves, apart from scrapes of its metrics. */
export const listRequestsTo = ({ before }: Observation, { id }: { readonly id: string }): TestRequest[] =>
  before.connectivity.requests.filter(({ backends, isMetrics }) => !isMetrics && backends.includes(id))

/** Whether the observation is of the input as it was deployed, before any disruption. */
export const isInitialDeployment = ({ job }: Observation): boolean =>
  job.experiment === 'deploy' && job.variant === undefined
