/** Notes which workloads scale on CPU, because the assumption `request-cpu` matters only for those. */

import type { RecordDiagnosticNoteEffect } from '#actor-model/contract'
import type { ApiObject, HorizontalPodAutoscaler } from '#protocol/objects'
import { formatObjectId } from './assumption.ts'

/** The keys of these notes are workload IDs, such as `Deployment/default/web`. */
export const CPU_AUTOSCALER_TOPIC = 'scales on CPU'

export function recordCpuAutoscaler(object: ApiObject): readonly RecordDiagnosticNoteEffect[] {
  if (object.kind !== 'HorizontalPodAutoscaler') return []
  const { metadata, spec } = object as HorizontalPodAutoscaler
  if (!spec.metrics?.some(({ resource, containerResource }) => (resource ?? containerResource)?.name === 'cpu'))
    return []
  const key = formatObjectId(spec.scaleTargetRef.kind, { ...metadata, name: spec.scaleTargetRef.name })
  return [{ do: 'note', topic: CPU_AUTOSCALER_TOPIC, key, value: {} }]
}
