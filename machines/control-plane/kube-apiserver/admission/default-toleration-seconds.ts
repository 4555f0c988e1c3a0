/**
 * The DefaultTolerationSeconds admission plugin: by default, Pods tolerate a not-ready or unreachable node for five
 * minutes.
 */
import type { core, Pod } from '#protocol/objects'
import type { MutatingAdmissionPlugin } from './plugin.ts'

const DEFAULT_TOLERATION_SECONDS = 300
const TAINT_KEYS = ['node.kubernetes.io/not-ready', 'node.kubernetes.io/unreachable']

export const defaultTolerationSecondsPlugin: MutatingAdmissionPlugin = ({ request, resourceInfo }, object) => {
  const isWrite = request.verb === 'create' || request.verb === 'update' || request.verb === 'patch'
  return resourceInfo.name === 'pods' &&
    request.subresource === undefined &&
    isWrite &&
    (object as Partial<Pod>).spec !== undefined
    ? withDefaultTolerations(object as Pod)
    : object
}

const createToleration = (key: string): core.Toleration =>
  Object.freeze({ key, operator: 'Exists', effect: 'NoExecute', tolerationSeconds: DEFAULT_TOLERATION_SECONDS })
/** Nearly every Pod gets exactly these tolerations, so they share one array. */
const DEFAULT_TOLERATIONS: readonly core.Toleration[] = Object.freeze(TAINT_KEYS.map(createToleration))

function withDefaultTolerations(pod: Pod): Pod {
  const existing = pod.spec.tolerations ?? []
  const missing = TAINT_KEYS.filter((key) => !existing.some((toleration) => tolerates(toleration, key)))
  if (missing.length === 0) return pod
  const tolerations =
    existing.length === 0 && missing.length === TAINT_KEYS.length
      ? DEFAULT_TOLERATIONS
      : [...existing, ...missing.map(createToleration)]
  return { ...pod, spec: { ...pod.spec, tolerations: tolerations as core.Toleration[] } }
}

const tolerates = ({ key, effect }: core.Toleration, taint: string): boolean =>
  (key === taint || key === undefined || key === '') &&
  (effect === 'NoExecute' || effect === undefined || effect === '')
