/** Traces pods back to the manifest that the user wrote, so that a thousand replicas yield one assumption. */

import type { SortedMap } from '#actor-model/base/sorted-map'
import { parseTime } from '#base/time/time'
import type { ContainerManifestSource } from '#protocol/cri'
import type { ApiObject, core, OwnerReference, Pod, Service } from '#protocol/objects'
import { formatObjectId } from './assumption.ts'

/** The path of the pod spec in each built-in workload kind. */
export const POD_SPEC_PATHS: ReadonlyMap<string, string> = new Map([
  ...['Deployment', 'ReplicaSet', 'ReplicationController', 'StatefulSet', 'DaemonSet', 'Job'].map(
    (kind) => [kind, 'spec.template.spec'] as const,
  ),
  ['CronJob', 'spec.jobTemplate.spec.template.spec'],
])
const WORKLOAD_API_VERSIONS: ReadonlySet<string> = new Set(['v1', 'apps/v1', 'batch/v1'])
const DAY_MS = 86_400_000

/** The built-in workload that controls the object, if any. */
export const findWorkloadOwner = ({ metadata }: ApiObject): OwnerReference | undefined =>
  metadata.ownerReferences?.find(
    ({ controller, kind, apiVersion }) =>
      controller === true && POD_SPEC_PATHS.has(kind) && WORKLOAD_API_VERSIONS.has(apiVersion),
  )

/** Whether the object's pod spec is a copy of the template of the workload that controls it. */
export function isCreatedFromTemplate(object: ApiObject): boolean {
  const hasPodSpec = object.kind === 'Pod' || POD_SPEC_PATHS.has(object.kind)
  return hasPodSpec && findWorkloadOwner(object) !== undefined
}

/** A kubelet sees only the pod, so the owner's owner is inferred from the name that its controller generated. */
export function inferWorkload(pod: Pod): { readonly kind: string; readonly name: string } {
  const { kind, name } = findWorkloadOwner(pod) ?? { kind: 'Pod', name: pod.metadata.name }
  const { labels, creationTimestamp = '' } = pod.metadata
  const dash = name.lastIndexOf('-')
  const [prefix, suffix] = [name.slice(0, dash), name.slice(dash + 1)]
  if (kind === 'ReplicaSet' && suffix === labels?.['pod-template-hash']) return { kind: 'Deployment', name: prefix }
  // A CronJob appends the scheduled time in minutes since 1970.
  if (kind === 'Job' && Math.abs(parseTime(creationTimestamp) - Number(suffix) * 60_000) < DAY_MS)
    return { kind: 'CronJob', name: prefix }
  return { kind, name }
}

export function getContainerManifestSource(
  pod: Pod,
  container: core.Container,
  services?: SortedMap<ApiObject>,
): ContainerManifestSource {
  const { spec, metadata } = pod
  const indexIn = (list: readonly { name: string }[] | undefined): number =>
    list?.findIndex(({ name }) => name === container.name) ?? -1
  const { runAsNonRoot, runAsUser } = { ...spec.securityContext, ...container.securityContext }
  const needsNonRootImage = runAsNonRoot === true && runAsUser === undefined
  const ephemeral = indexIn(spec.ephemeralContainers)
  if (ephemeral >= 0) {
    const field = `spec.ephemeralContainers[${ephemeral}]`
    return { object: formatObjectId('Pod', metadata), field, needsNonRootImage, runsToCompletion: true }
  }
  const { kind, name } = inferWorkload(pod)
  const init = indexIn(spec.initContainers)
  const item = init < 0 ? `containers[${indexIn(spec.containers)}]` : `initContainers[${init}]`
  const hasSidecar = spec.containers.length > 1 || spec.initContainers?.some((each) => each.restartPolicy === 'Always')
  const hasCompanion = hasSidecar || container.lifecycle?.postStart !== undefined
  return {
    object: `${kind}/${metadata.namespace}/${name}`,
    field: `${POD_SPEC_PATHS.get(kind) ?? 'spec'}.${item}`,
    needsNonRootImage,
    ...(hasCompanion && { hasCompanion }),
    undeclaredServicePorts: indexIn(spec.containers) === 0 ? listUndeclaredServicePorts(pod, services) : [],
    runsToCompletion:
      container.restartPolicy !== 'Always' && (init >= 0 || (spec.restartPolicy ?? 'Always') !== 'Always'),
  }
}

function listUndeclaredServicePorts({ metadata, spec }: Pod, services: SortedMap<ApiObject> | undefined): number[] {
  const prefix = `${metadata.namespace}/`
  const targets = new Set<number>()
  services?.range(prefix, undefined, (service, key) => {
    if (!key.startsWith(prefix)) return false
    const { selector = {}, ports = [] } = (service as Service).spec ?? {}
    const labels = Object.entries(selector)
    if (labels.length > 0 && labels.every(([name, value]) => metadata.labels?.[name] === value))
      for (const { targetPort } of ports) if (typeof targetPort === 'number') targets.add(targetPort)
    return true
  })
  for (const { ports = [] } of [...spec.containers, ...(spec.initContainers ?? [])])
    for (const { containerPort } of ports) targets.delete(containerPort)
  return [...targets]
}
