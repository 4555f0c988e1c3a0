/** Adds the not-ready taint to new Nodes (plugin/pkg/admission/nodetaint). */
import type { Node } from '#protocol/objects'
import { isCreateRequestFor, type MutatingAdmissionPlugin } from './plugin.ts'

const NOT_READY_TAINT = { key: 'node.kubernetes.io/not-ready', effect: 'NoSchedule' }

export const taintNodesByConditionPlugin: MutatingAdmissionPlugin = (attempt, object) => {
  if (!isCreateRequestFor(attempt, 'nodes')) return object
  const node = object as Node
  const taints = node.spec?.taints ?? []
  if (taints.some(({ key, effect }) => key === NOT_READY_TAINT.key && effect === NOT_READY_TAINT.effect)) return object
  return { ...node, spec: { ...node.spec, taints: [...taints, NOT_READY_TAINT] } }
}
