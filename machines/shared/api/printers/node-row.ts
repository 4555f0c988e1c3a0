/** Table rows for Nodes. */
import type { Node } from '#protocol/objects'
import { formatAge } from './age.ts'
import type { TableCell } from './table.ts'

export function printNode(node: Node, now: number): readonly TableCell[] {
  const { metadata, status } = node
  const { kubeletVersion = '', osImage, kernelVersion, containerRuntimeVersion } = status?.nodeInfo ?? {}
  return [
    metadata.name,
    formatNodeStatus(node),
    formatNodeRoles(metadata.labels ?? {}),
    formatAge(metadata.creationTimestamp, now),
    kubeletVersion,
    getNodeAddress(node, 'InternalIP'),
    getNodeAddress(node, 'ExternalIP'),
    osImage || '<unknown>',
    kernelVersion || '<unknown>',
    containerRuntimeVersion || '<unknown>',
  ]
}

function formatNodeStatus({ spec, status }: Node): string {
  const ready = status?.conditions?.findLast(({ type }) => type === 'Ready')
  const text = ready === undefined ? 'Unknown' : ready.status === 'True' ? 'Ready' : 'NotReady'
  return spec?.unschedulable === true ? `${text},SchedulingDisabled` : text
}

const ROLE_PREFIX = 'node-role.kubernetes.io/'
function formatNodeRoles(labels: Readonly<Record<string, string>>): string {
  const roles = new Set<string>()
  for (const [key, value] of Object.entries(labels)) {
    if (key.startsWith(ROLE_PREFIX) && key.length > ROLE_PREFIX.length) roles.add(key.slice(ROLE_PREFIX.length))
    else if (key === 'kubernetes.io/role' && value !== '') roles.add(value)
  }
  return roles.size === 0 ? '<none>' : [...roles].sort().join(',')
}

const getNodeAddress = ({ status }: Node, addressType: string): string =>
  status?.addresses?.find(({ type }) => type === addressType)?.address ?? '<none>'
