/** Builds the steps and objects of the scenarios to record. Times are seconds since the start of the scenario. */
import type { ApiObject } from '#protocol/objects'
import { buildKwokNode } from '../statuses.ts'
import type { ControllerTrace, JsonObject, TraceStep } from '../trace.ts'

/** Its further namespaces and cluster-scoped objects are named `<name>--<suffix>`. */
export type Scenario = Pick<ControllerTrace, 'name' | 'title' | 'category' | 'duration' | 'steps' | 'featureGates'>

export interface PodOptions {
  /** The value of the `app` label. Default `'web'`. */
  readonly app?: string
  /** What the kubelet does with the pod, such as `ready=1;stop=2`. See `scripted-kubelets.ts`. */
  readonly script?: string
  readonly metadata?: JsonObject
  readonly container?: JsonObject
  readonly spec?: JsonObject
}

export const create = (t: number, object: JsonObject): TraceStep => {
  const { kind, metadata } = object as unknown as ApiObject
  const namespace = metadata.namespace === undefined ? {} : { namespace: metadata.namespace }
  return { t, op: 'create', kind, name: metadata.name, ...namespace, object: object as unknown as ApiObject }
}
/** @param target `Kind/name`. */
export const step = (t: number, op: string, target: string, fields: Partial<TraceStep> = {}): TraceStep => {
  const [kind = '', name = ''] = target.split('/')
  return { t, op, kind, name, ...fields }
}
export const patch = (t: number, target: string, body: JsonObject, fields: Partial<TraceStep> = {}): TraceStep =>
  step(t, 'patch', target, { type: 'strategic', patch: body, ...fields })
export const setImage = (t: number, target: string, image = 'img:2'): TraceStep =>
  patch(t, target, { spec: { template: { spec: { containers: [{ name: 'c', image }] } } } })

export const object = (apiVersion: string, kind: string, name: string, fields: JsonObject = {}): JsonObject => ({
  apiVersion,
  kind,
  ...fields,
  metadata: { name, ...(fields['metadata'] as JsonObject | undefined) },
})

const podTemplate = ({ app = 'web', script, metadata, container, spec }: PodOptions): JsonObject => ({
  metadata: { labels: { app }, ...(script ? { annotations: { 'orrery/kubelet': script } } : {}), ...metadata },
  spec: { containers: [{ name: 'c', image: 'img:1', ...container }], ...spec },
})
export const pod = (name: string, options: PodOptions = {}): JsonObject =>
  object('v1', 'Pod', name, podTemplate(options))

/** Builds a workload of `apps/v1` that is named `web`. */
export const workload = (kind: string, spec: JsonObject, options: PodOptions = {}): JsonObject =>
  object('apps/v1', kind, 'web', {
    spec: { selector: { matchLabels: { app: options.app ?? 'web' } }, template: podTemplate(options), ...spec },
  })
export const job = (spec: JsonObject, script: string): JsonObject =>
  object('batch/v1', 'Job', 'j', {
    spec: { template: podTemplate({ script, spec: { restartPolicy: 'Never' } }), ...spec },
  })
export const service = (spec: JsonObject = {}): JsonObject =>
  object('v1', 'Service', 'web', { spec: { selector: { app: 'web' }, ports: [{ port: 80 }], ...spec } })

/** Builds a ready node with 64 CPUs. Its timestamps are placeholders for the time of its creation. */
export function node(name: string, labels: JsonObject, taints: readonly JsonObject[] = []): JsonObject {
  const status = JSON.stringify(buildKwokNode(0, 0).status).replaceAll('1970-01-01T00:00:00Z', '<t+0>')
  return object('v1', 'Node', name, {
    metadata: { labels: { 'kubernetes.io/hostname': name, ...labels } },
    spec: { taints },
    status: JSON.parse(status),
  })
}
