/**
 * Tells the manifest check what is known about the programs in a workload's containers, and what is only assumed. The
 * simulator runs shell scripts and the user's Node.js programs, but not images. It knows the behaviour of any other
 * program, such as its start-up time or its open ports, from a profile, which is either built in for a common image or
 * declared by the user. A finding that rests on an assumption is at most a warning.
 */

import { describePortAssumption } from '#machines/container/assumptions'
import { FAILED_START_CODE } from '#machines/container/dependencies/calls'
import { isCalledFor } from '#machines/container/dependencies/rules'
import type { ResolvedDependency } from '#machines/container/dependencies/types'
import { findImageFacts, startsBuiltInServer } from '#machines/container/images/lookup'
import type { ApiObject, core, Pod } from '#protocol/objects'
import type { Cluster } from '#runtime/cluster/cluster'
import { readContext } from '#runtime/cluster-state/queries/actor-context'
import { listConfiguration, listPortMentions } from '#runtime/cluster-state/queries/configuration'
import { findDependencies } from '#runtime/cluster-state/queries/dependencies'
import { getArguments, getTemplatePod, listContainers } from '#runtime/cluster-state/queries/pod-templates'
import { toContainerAddress } from '#runtime/cluster-state/queries/programs'
import { getUserProfile } from '#runtime/cluster-state/queries/user-profile'
import { getContainerStatuses, type Workload } from '#runtime/cluster-state/queries/workloads'
import type { ClusterView } from './objects.ts'

/** The kinds of assumption that are recorded when a container's program is not simulated. */
export const PROGRAM_ASSUMPTIONS = ['unknown-image', 'unknown-program', 'skipped-command']

/**
 * Whether the simulator assumes a container's start-up time (`readyAfterMs`) or open ports (`serves`). Checks the
 * container `only` if it is given, and otherwise whether this holds for any container.
 */
export function isAssumed(
  cluster: ClusterView,
  object: ApiObject,
  field: 'readyAfterMs' | 'serves',
  only?: core.Container,
): boolean {
  const pod = getTemplatePod(object)
  return (only ? [only] : pod.spec.containers).some((container) => {
    const builtIn = findImageFacts(container.image ?? '').profile ?? {}
    const isBuiltIn =
      builtIn.toolsOnly || (builtIn[field] !== undefined && startsBuiltInServer(getArguments(container)))
    return !isBuiltIn && getUserProfile(cluster, pod, container)[field] === undefined
  })
}

export const hasUnknownStartupTime = (cluster: ClusterView, object: ApiObject, container: core.Container): boolean =>
  isAssumed(cluster, object, 'readyAfterMs', container)

/** Whether a container's start-up time comes from the built-in profile of a server, and not from the user. */
export const hasBuiltInStartupTime = (cluster: ClusterView, object: ApiObject, container: core.Container): boolean =>
  findImageFacts(container.image ?? '').profile?.readyAfterMs !== undefined &&
  startsBuiltInServer(getArguments(container)) &&
  getUserProfile(cluster, getTemplatePod(object), container).readyAfterMs === undefined

/** The assumptions that can make a simulated script fail. An unknown image cannot, because it is assumed to work. */
const SCRIPT_ASSUMPTIONS = ['unknown-program', 'skipped-command', 'network-client', 'shell-syntax']

/** Describes a port that was assumed to be closed, although the workload's configuration mentions it. */
export function findPortAssumption(cluster: ClusterView, workload: Workload): string | undefined {
  const mentions = listConfiguration(cluster, workload).flatMap(({ text }) => listPortMentions(text))
  const closed = mentions.map(({ port }) => describePortAssumption(port, 'closed'))
  const assumption = cluster.assumptions.find(
    ({ object, feature, detail = '' }) =>
      object === workload.id && feature === 'undeclared-port' && closed.includes(detail),
  )
  return (
    assumption &&
    `The container listens only on the usual ports of its image and on those that it declares: ${assumption.detail}.`
  )
}

/** Finds an assumption about the workload's programs that may explain why they fail. */
export const findProgramAssumption = (cluster: ClusterView, workload: Workload): string | undefined =>
  findPortAssumption(cluster, workload) ??
  cluster.assumptions.find(({ object, feature }) => object === workload.id && SCRIPT_ASSUMPTIONS.includes(feature))
    ?.assumed

/** Lists the `dependsOn` of the workload's running containers, as they have resolved it, with each destination once. */
export function listDeclaredDependencies(
  { system }: Pick<Cluster, 'system'>,
  { pods }: Workload,
): ResolvedDependency[] {
  const declared = pods
    .flatMap(listContainerAddresses)
    .flatMap((each) => readContext(system, each)?.dependencies?.declared ?? [])
  return [...new Map(declared.map((each) => [each.destination, each])).values()]
}

/** Whether each container whose settings name the address has `dependsOn: []`, and so is known not to call it. */
export function isNeverCalled(cluster: ClusterView, object: ApiObject, address: string): boolean {
  const pod = getTemplatePod(object)
  const namers = listContainers(pod.spec).filter((container) => {
    const alone: Pod = { ...pod, spec: { ...pod.spec, initContainers: [], containers: [container] } }
    return findDependencies(cluster, { object: alone }).some((each) => each.address === address)
  })
  return namers.length > 0 && namers.every((each) => getUserProfile(cluster, pod, each).dependsOn?.length === 0)
}

/**
 * Lists paths to request, so that the workloads call each entry of their `dependsOn` that has `paths`.
 *
 * @param covered The paths that are requested anyway.
 */
export function listDependencyPaths(
  { system }: Pick<Cluster, 'system'>,
  workloads: readonly Workload[],
  covered: readonly string[],
): string[] {
  const declared = workloads
    .flatMap(({ pods }) => pods.flatMap(listContainerAddresses))
    .flatMap((each) => readContext(system, each)?.dependencies?.declared ?? [])
  const targets = [...covered]
  for (const dependency of declared) {
    const [pattern] = dependency.paths ?? []
    if (pattern === undefined || targets.some((target) => isCalledFor(dependency, { target }, false))) continue
    targets.push(pattern.replaceAll('*', 'any').replace(/^\/?/, '/'))
  }
  return targets.slice(covered.length)
}

export const listContainerAddresses = (pod: Pod) =>
  getContainerStatuses(pod).flatMap(({ containerID }) => (containerID ? toContainerAddress(pod, containerID) : []))

/** Whether the container's readiness probe may call another service: as a command, in a program, or by `dependsOn`. */
export function mayProbeCallOut(cluster: ClusterView, pod: Pod, container: core.Container): boolean {
  const { exec, httpGet } = container.readinessProbe ?? {}
  const { program, dependsOn = [] } = getUserProfile(cluster, pod, container)
  if (exec !== undefined || program !== undefined) return true
  const request = httpGet && { target: httpGet.path ?? '/', isProbe: true }
  return dependsOn.some((each) => typeof each !== 'string' && isCalledFor({ paths: each.paths }, request, false))
}

/** Whether a container of the pod has restarted after the exit that a failed call of `dependsOn` causes at its start. */
export const hasExitedOnCall = (cluster: ClusterView, pod: Pod): boolean =>
  listContainers(pod.spec).some((container) => {
    const { dependsOn = [], exits } = getUserProfile(cluster, pod, container)
    const status = getContainerStatuses(pod).find(({ name }) => name === container.name)
    const failsAnyway = typeof exits === 'object' && exits.code !== 0
    return dependsOn.length > 0 && !failsAnyway && status?.lastState?.terminated?.exitCode === FAILED_START_CODE
  })
