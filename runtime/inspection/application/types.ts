/** The user's application at one step of a trace, as the inspector's map shows it. */

type Health = 'ready' | 'unready' | 'failed'

export interface WorkloadWarning {
  /** For example `RollingOut` or `1 pod ImagePullBackOff`. */
  readonly text: string
  readonly health: Health
}

/** A workload with its own Services, a route, a Service that has no single workload, or another host. */
export interface ApplicationNode {
  /** The object's key in the trace or, for a host that is no Service, its `host:port`. */
  readonly key: string
  /** The object's kind, or `Host`. */
  readonly kind: string
  readonly name: string
  /** Empty for a host. */
  readonly namespace: string
  /** For example `2/3 ready`, `Complete` or `not found`. May be empty. */
  readonly status: string
  readonly health?: Health
  /** What the status does not show: an unfinished rollout, and the pods that fail or cannot be scheduled. */
  readonly warnings: readonly WorkloadWarning[]
  /** The keys of the Services that select this workload and no other. */
  readonly services: readonly string[]
}

/** An arrow between the nodes with these keys. */
export interface ApplicationEdge {
  readonly from: string
  readonly to: string
  /** A `call` is declared in `dependsOn`. A `route` leads from an Ingress, HTTPRoute or Service to its backend. */
  readonly kind: 'call' | 'route'
  /** Whether a recent request has failed after it took this arrow. */
  readonly isFailing: boolean
}

/** The recent failed requests that ended at one place. */
export interface FailedRequests {
  /** The key of a node of the application or of a Kubernetes Node. Undefined if the place is unknown. */
  readonly key: string | undefined
  readonly count: number
  /** The step that counted the latest of them, and why that one failed. */
  readonly step: number
  readonly reason: string
}

export interface Application {
  readonly nodes: readonly ApplicationNode[]
  readonly edges: readonly ApplicationEdge[]
  readonly failures: readonly FailedRequests[]
}
