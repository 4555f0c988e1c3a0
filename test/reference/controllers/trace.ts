/** The format of a recorded controller scenario. See the README of the recordings. */
import type { FeatureGates } from '#api/versions/features'
import type { KubernetesVersion } from '#api/versions/releases'
import type { ApiObject } from '#protocol/objects'

export type JsonObject = Readonly<Record<string, unknown>>
export interface ControllerTrace {
  readonly title?: string
  /** The release that was recorded. Default: that of `RECORDED_RELEASE`. */
  readonly kubernetesVersion?: KubernetesVersion
  /** The gates that were set on all components. */
  readonly featureGates?: FeatureGates
  /** The wall clock at the start of the scenario. */
  readonly clock?: { readonly secondOfMinute: number }
  readonly name: string
  readonly category: string
  readonly namespace: string
  /** The length of the scenario in seconds. */
  readonly duration: number
  readonly steps: readonly TraceStep[]
  readonly objects: readonly RecordedObject[]
  readonly events: readonly RecordedEvent[]
  readonly requests: readonly RecordedApiRequest[]
  /** `Kind/name`, or `Kind/namespace/name` outside the scenario's own namespace. */
  readonly final: readonly string[]
  readonly notes?: readonly string[]
}
export type RecordedApiRequest = readonly [
  t: number,
  component: string,
  verb: string,
  resource: string,
  name: string,
  code: number,
]
export interface RecordedObject {
  readonly kind: string
  readonly name: string
  readonly namespace?: string
  readonly initial?: JsonObject
  readonly history: readonly RecordedObjectChange[]
}
export interface RecordedObjectChange {
  readonly n: number
  readonly t: number
  readonly type: 'ADDED' | 'MODIFIED' | 'DELETED'
  readonly object?: JsonObject
  readonly patch?: JsonObject
}
export interface RecordedEvent {
  readonly n: number
  readonly t: number
  readonly op: 'ADDED' | 'MODIFIED' | 'DELETED'
  readonly type: string
  readonly reason: string
  readonly message: string
  readonly component: string
  readonly object: string
}
export interface TraceStep {
  readonly t: number
  readonly op: string
  readonly kind: string
  readonly name: string
  readonly namespace?: string
  readonly code?: number
  readonly reply?: { readonly message?: string; readonly reason?: string }
  /** The claims of the token in `reply`. */
  readonly claims?: JsonObject
  readonly object?: ApiObject
  readonly patch?: unknown
  readonly type?: string
  readonly subresource?: string
  readonly replicas?: number
  readonly propagationPolicy?: 'Orphan' | 'Background' | 'Foreground'
  readonly gracePeriodSeconds?: number
  readonly ready?: boolean
  readonly exitCode?: number
  readonly status?: string
  /** For `podMetrics` steps: the `app` label of the pods that use `cpuPerPod`. */
  readonly app?: string
  readonly cpuPerPod?: string
}

/** One version of an object, in the form shared by recordings and replays. */
export interface ObjectVersion {
  /** Orders the changes across the whole scenario. */
  readonly n: number
  /** Seconds since the start of the scenario. */
  readonly t: number
  readonly type: 'ADDED' | 'MODIFIED' | 'DELETED'
  readonly object: JsonObject
}
/** All versions of one object, oldest first. */
export type ObjectHistory = readonly ObjectVersion[]
/** The object changes and Events of one run of a scenario. */
export interface ScenarioTimeline {
  readonly histories: readonly ObjectHistory[]
  readonly events: readonly EmittedEvent[]
}
/** One creation or update of an Event. */
export interface EmittedEvent {
  readonly t: number
  readonly type: string
  readonly reason: string
  readonly message: string
  readonly component: string
  /** The involved object, as `Kind/name`. */
  readonly object: string
}

/** Builds the timeline of a trace by applying its recorded merge patches. */
export function buildRecordedTimeline(trace: ControllerTrace): ScenarioTimeline {
  const histories = trace.objects.map(buildObjectHistory)
  return { histories, events: trace.events.filter(({ op }) => op !== 'DELETED') }
}

function buildObjectHistory({ initial, history }: RecordedObject): ObjectHistory {
  const versions: ObjectVersion[] = []
  let state: JsonObject = initial ?? {}
  if (initial !== undefined) versions.push({ n: -1, t: 0, type: 'ADDED', object: initial })
  for (const { n, t, type, object, patch } of history) {
    state = object ?? (applyMergePatch(state, patch ?? {}) as JsonObject)
    versions.push({ n, t, type, object: state })
  }
  return versions
}

function applyMergePatch(base: unknown, patch: unknown): unknown {
  if (typeof patch !== 'object' || patch === null || Array.isArray(patch)) return patch
  const result: Record<string, unknown> =
    typeof base === 'object' && base !== null && !Array.isArray(base) ? { ...base } : {}
  for (const [key, value] of Object.entries(patch)) {
    if (value === null) delete result[key]
    else result[key] = applyMergePatch(result[key], value)
  }
  return result
}
