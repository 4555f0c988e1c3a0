/** Copies a node's zone and region labels to the pods assigned to it (plugin/pkg/admission/podtopologylabels). */
import { isEnabled } from '#api/versions/features'
import type { core, Pod } from '#protocol/objects'
import { getResourceCache } from '../watch-cache/watch-cache.ts'
import { isCreateRequestFor, type MutatingAdmissionPlugin } from './plugin.ts'

const TOPOLOGY_LABELS = ['topology.kubernetes.io/zone', 'topology.kubernetes.io/region']

export const podTopologyLabelsPlugin: MutatingAdmissionPlugin = (attempt, object) => {
  const { request, cache, profile } = attempt
  const isBinding = request.subresource === 'binding' && (request.body as core.Binding).target.kind === 'Node'
  if (!isBinding && !isCreateRequestFor(attempt, 'pods')) return object
  const nodeName = (object as Pod).spec?.nodeName
  if (nodeName === undefined || !isEnabled(profile.features, 'PodTopologyLabelsAdmission')) return object
  const nodeLabels = getResourceCache(cache, 'nodes').objects.get(nodeName)?.metadata.labels ?? {}
  const copied = Object.entries(nodeLabels).filter(([key]) => TOPOLOGY_LABELS.includes(key))
  if (copied.length === 0) return object
  const labels = { ...object.metadata.labels, ...Object.fromEntries(copied) }
  return { ...object, metadata: { ...object.metadata, labels } }
}
