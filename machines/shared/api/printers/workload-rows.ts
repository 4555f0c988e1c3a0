/** Table rows for the apps API group, ReplicationControllers and PodTemplates. */
import type { apps, core, Deployment, ReplicaSet } from '#protocol/objects'
import { formatLabelSelector } from '../selectors/selector.ts'
import { formatAge } from './age.ts'
import { formatLabelsCell } from './service-row.ts'
import type { TableCell } from './table.ts'

export const formatContainerNames = (containers: readonly core.Container[]): string =>
  containers.map(({ name }) => name).join(',')
export const formatContainerImages = (containers: readonly core.Container[]): string =>
  containers.map(({ image }) => image ?? '').join(',')
const getContainers = (template: core.PodTemplateSpec | undefined): readonly core.Container[] =>
  template?.spec?.containers ?? []

export function printDeployment({ metadata, spec, status }: Deployment, now: number): readonly TableCell[] {
  const containers = getContainers(spec.template)
  return [
    metadata.name,
    `${status?.readyReplicas ?? 0}/${spec.replicas ?? 0}`,
    status?.updatedReplicas ?? 0,
    status?.availableReplicas ?? 0,
    formatAge(metadata.creationTimestamp, now),
    formatContainerNames(containers),
    formatContainerImages(containers),
    formatLabelSelector(spec.selector),
  ]
}

/** Returns the table cells of a ReplicaSet or ReplicationController. */
export function printReplicaSet({ metadata, spec, status }: ReplicaSet, now: number): readonly TableCell[] {
  const containers = getContainers(spec.template)
  return [
    metadata.name,
    spec.replicas ?? 0,
    status?.replicas ?? 0,
    status?.readyReplicas ?? 0,
    formatAge(metadata.creationTimestamp, now),
    formatContainerNames(containers),
    formatContainerImages(containers),
    formatSelectorCell(spec.selector),
  ]
}

/** Formats a LabelSelector, or the plain label map that a ReplicationController uses as its selector. */
export function formatSelectorCell(selector: unknown): string {
  const { matchLabels, matchExpressions } = (selector ?? {}) as { matchLabels?: unknown; matchExpressions?: unknown }
  const isMap = matchLabels === undefined && matchExpressions === undefined
  return isMap
    ? formatLabelsCell(selector as Record<string, string>)
    : formatLabelSelector(selector as never) || '<none>'
}

export function printStatefulSet({ metadata, spec, status }: apps.StatefulSet, now: number): readonly TableCell[] {
  const containers = getContainers(spec?.template)
  return [
    metadata?.name ?? '',
    `${status?.readyReplicas ?? 0}/${spec?.replicas ?? 0}`,
    formatAge(metadata?.creationTimestamp, now),
    formatContainerNames(containers),
    formatContainerImages(containers),
  ]
}

export function printDaemonSet({ metadata, spec, status }: apps.DaemonSet, now: number): readonly TableCell[] {
  const containers = getContainers(spec?.template)
  return [
    metadata?.name ?? '',
    status?.desiredNumberScheduled ?? 0,
    status?.currentNumberScheduled ?? 0,
    status?.numberReady ?? 0,
    status?.updatedNumberScheduled ?? 0,
    status?.numberAvailable ?? 0,
    formatLabelsCell(spec?.template.spec?.nodeSelector),
    formatAge(metadata?.creationTimestamp, now),
    formatContainerNames(containers),
    formatContainerImages(containers),
    formatSelectorCell(spec?.selector),
  ]
}

export function printPodTemplate({ metadata, template }: core.PodTemplate): readonly TableCell[] {
  const containers = getContainers(template)
  return [
    metadata?.name ?? '',
    formatContainerNames(containers),
    formatContainerImages(containers),
    formatLabelsCell(template?.metadata?.labels),
  ]
}

export function printControllerRevision(
  { metadata, revision }: apps.ControllerRevision,
  now: number,
): readonly TableCell[] {
  const owner = metadata?.ownerReferences?.find(({ controller }) => controller === true)
  const group = owner?.apiVersion.includes('/') ? `.${owner.apiVersion.split('/')[0]}` : ''
  const controller = owner === undefined ? '<none>' : `${owner.kind.toLowerCase()}${group}/${owner.name}`
  return [metadata?.name ?? '', controller, revision, formatAge(metadata?.creationTimestamp, now)]
}
