/** Chooses the Deployment or StatefulSet that the example tests roll out. The manifest check covers all the others. */

import type { ApiProfile } from '#api/schema/schema'
import { podHasClaims } from '#api/storage/pod-claims'
import { findImageFacts } from '#machines/container/images/lookup'
import { isHook } from '#manifests/hooks'
import type { ApiObject } from '#protocol/objects'
import { parseObjectName } from '#runtime/cluster-state/names/object-name'
import { InvalidInputError } from '../common/errors.ts'
import { findNoRolloutReason } from './rollouts.ts'
import { listServicesOf, listWorkloads, toFullName, type Workload } from './workloads.ts'

/** A cluster's folder also has the controllers of its platform, such as Flux's own. */
const PLATFORM_NAMESPACES: readonly (string | undefined)[] = ['flux-system', 'argocd', 'kube-system']
const MAX_LISTED_WORKLOADS = 10

/** Lists the Deployments and StatefulSets that have replicas, starting with the one that makes the best example. */
export function listCandidates(objects: readonly ApiObject[]): Workload[] {
  return listWorkloads(objects)
    .filter(({ object }) => ['Deployment', 'StatefulSet'].includes(object.kind) && !isHook({ resource: '', object }))
    .filter(({ fewestReplicas }) => fewestReplicas > 0)
    .map((workload) => ({ workload, rank: getRank(workload, objects) }))
    .sort((a, b) => a.rank - b.rank || b.workload.fewestReplicas - a.workload.fewestReplicas)
    .map(({ workload }) => workload)
}

function getRank(workload: Workload, objects: readonly ApiObject[]): number {
  const { pod } = workload
  if (findNoRolloutReason(workload) !== undefined) return 5
  if (PLATFORM_NAMESPACES.includes(workload.object.metadata.namespace)) return 4
  if (findImageFacts(pod.spec.containers[0]?.image ?? '').isDataStore) return 3
  // A volume can block a rollout. The check reports that as a finding, which a team can accept.
  if (podHasClaims(pod)) return 2
  return listServicesOf(workload, objects).length > 0 ? 0 : 1
}

/**
 * Returns the workload that `--workload` names, or else the first candidate.
 *
 * @throws {InvalidInputError} When the name fits no candidate, or several.
 */
export function chooseWorkload(
  candidates: readonly Workload[],
  name: string | undefined,
  profile: ApiProfile,
): Workload | undefined {
  if (name === undefined) return candidates[0]
  const wanted = name.includes('/') ? parseObjectName(name, { call: '--workload', profile }) : undefined
  const matching = candidates.filter(({ object }) => {
    if (wanted === undefined) return object.metadata.name === name
    const isInNamespace = wanted.namespace === undefined || wanted.namespace === object.metadata.namespace
    return isInNamespace && object.kind === wanted.resource.kind && object.metadata.name === wanted.name
  })
  if (matching.length === 1) return matching[0]
  if (matching.length > 1)
    throw new InvalidInputError(`--workload ${name}: several workloads have this name.${formatChoices(matching)}`)
  throw new InvalidInputError(
    `--workload ${name}: the manifests have no such Deployment or StatefulSet with replicas.${formatChoices(candidates)}`,
  )
}

function formatChoices(candidates: readonly Workload[]): string {
  if (candidates.length === 0) return ''
  const lines = candidates.map(({ object }) => `\n  --workload ${toFullName(object)}`)
  const omitted = lines.length - MAX_LISTED_WORKLOADS
  const rest = omitted > 0 ? `\n  and ${omitted} more` : ''
  return ` Run init again with one of these:${lines.slice(0, MAX_LISTED_WORKLOADS).join('')}${rest}`
}
