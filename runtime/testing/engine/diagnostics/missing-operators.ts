/** Names, in a failure, a well-known operator, such as KEDA, which the simulator does not run. */

import { SIMULATION_GAPS } from '#api/assumptions/features'
import { findOperatedKind, OPERATED_KINDS } from '#api/assumptions/operated-kinds'
import { findResourceByName } from '#api/schema/schema'
import type { RequestFailure } from '#machines/container/network/types'
import { findMissingObjects } from '#manifests/placeholders'
import type { ApiObject, Pod } from '#protocol/objects'
import type { Cluster } from '#runtime/cluster/cluster'
import type { Blocker, BlockerReason, DiagnosisReader } from '#runtime/cluster-state/diagnosis/blocker'
import { diagnose } from '#runtime/cluster-state/diagnosis/diagnose'
import { createLiveReader } from '#runtime/cluster-state/diagnosis/live-reader'
import { type ContainerStatus, STARTING_REASONS } from '#runtime/cluster-state/diagnosis/pods'
import { hasControllerForCrd } from '#runtime/cluster-state/queries/assumptions'
import { getId } from '#runtime/cluster-state/queries/pod-templates'
import { hasStatus, listUnrunWorkloads } from '#runtime/cluster-state/queries/unrun-workloads'
import { findBlockingExit, listBlockingContainers } from '#runtime/cluster-state/queries/workloads'
import { OPERATOR_ADDRESS } from '#runtime/faults/senders'
import { isNamedAfter } from '#runtime/lint/references/suppliers'
import type { Diagnostic } from '../verdict.ts'

/** What a failure is about. */
export type FailureSubject = Partial<Pick<Diagnostic, 'object' | 'reads'>>

/** Whether a problem has a cause of its own, or is a lack that the operator in question might have made up for. */
type Cause = 'own' | 'operator' | 'unknown'

/** The blockers that no operator removes. Most others only lead to further ones, or say that Kubernetes is still at work. */
const OWN_CAUSES: ReadonlySet<BlockerReason> = new Set([
  'SchedulingGated',
  'Unschedulable',
  'NoMatchingNode',
  'StorageClassMissing',
  'CreationRejected',
  'PodFailed',
  'Paused',
  'Suspended',
  'WrongTargetPort',
])

/**
 * Returns a line for the report of a failure, or none. The cause is a guess, so the verdict does not depend on it. If the
 * failure has a known cause, such as an image that cannot be pulled, only an operator that could remove it is named.
 */
export function describeMissingOperators(cluster: Cluster, failure: FailureSubject): string[] {
  const unoperated = listUnoperatedObjects(cluster)
  if (unoperated.length === 0) return []
  const reader = createLiveReader(cluster)
  const { requests, blockers } = listProblems(reader, failure)
  const suspects = unoperated.filter((resource) => {
    const causes = [
      ...requests.map((request) => classifyRequest(request, resource)),
      ...blockers.map((blocker) => classifyBlocker(reader, blocker, resource)),
    ]
    return causes.includes('operator') || !causes.includes('own')
  })
  if (suspects.length === 0) return []
  const ids = suspects.map(getId)
  return [`This may be because no controller runs ${ids.join(', ')}. ${SIMULATION_GAPS['workload-operator'].override}`]
}

/** Lists the failed requests that the test has read, and what blocks the objects that the failure is about. */
function listProblems(reader: DiagnosisReader, { object, reads }: FailureSubject) {
  const requests = (reads?.requests ?? []).map(({ failure }) => failure)
  const ids = new Set([object, reads?.pod, ...(reads?.objects ?? []), ...requests.map((request) => request.object)])
  const blockers = reader
    .listAll()
    .filter((each) => ids.has(getId(each)))
    .flatMap((each) => diagnose(reader, each))
  return { requests, blockers }
}

/** The operator of a workload creates pods, Services and Secrets. That of a scaler only changes numbers. */
const isWorkload = (resource: ApiObject): boolean => findOperatedKind(resource)?.role === 'workload'

function classifyRequest(failure: RequestFailure, resource: ApiObject): Cause {
  const { hop, error, object, policies, faultId, unrouted } = failure
  if (policies !== undefined || faultId !== undefined || unrouted !== undefined) return 'own'
  if (error === 'unknown-host') return isWorkload(resource) ? 'operator' : 'own'
  // The diagnosis of a Service says why it has no endpoints.
  if (object?.startsWith('Service/')) return 'unknown'
  return object === undefined && (hop === 'ingress' || hop === 'container') ? 'unknown' : 'own'
}

function classifyBlocker(reader: DiagnosisReader, { reason, object, failure }: Blocker, resource: ApiObject): Cause {
  if (failure !== undefined) return classifyRequest(failure, resource)
  switch (reason) {
    case 'ServiceMissing':
    case 'SelectorMismatch':
      return isWorkload(resource) ? 'operator' : 'own'
    case 'ScaledToZero':
      // A Rollout can take its pod template from a Deployment without replicas.
      return !isWorkload(resource) || resource.kind === 'Rollout' ? 'operator' : 'own'
    case 'DisruptionBudget':
      return 'operator'
    case 'ContainerNotReady':
    case 'InitContainerRunning':
      return classifyPod(reader, object as Pod, resource)
    default:
      return OWN_CAUSES.has(reason) ? 'own' : 'unknown'
  }
}

function classifyPod(reader: DiagnosisReader, pod: Pod, resource: ApiObject): Cause {
  const missing = findMissingObjects([{ resource: 'pods', object: pod }])
    .map(({ placeholder }) => placeholder)
    .filter(
      (each) => reader.get(each.resource, each.object.metadata.name, each.object.metadata.namespace) === undefined,
    )
  if (missing.some(({ object }) => mayCreate(resource, object))) return 'operator'
  return missing.length > 0 || listBlockingContainers(pod).some(hasFailedToRun) ? 'own' : 'unknown'
}

/** An operator names a Secret after its custom resource, as in `db-app` or `postgres.db.credentials`. */
const mayCreate = (resource: ApiObject, { metadata }: ApiObject): boolean =>
  isWorkload(resource) && isNamedAfter(metadata.name.replaceAll('.', '-'), resource.metadata.name)

function hasFailedToRun(status: ContainerStatus): boolean {
  const reason = status.state?.waiting?.reason
  return findBlockingExit(status) !== undefined || (reason !== undefined && !STARTING_REASONS.has(reason))
}

/** Lists the custom resources of well-known operators for which no controller runs, and that have no status. */
function listUnoperatedObjects(cluster: Cluster): ApiObject[] {
  const { reader, options, system, real } = cluster
  if (real !== undefined || system.internals.externalHandlers.has(OPERATOR_ADDRESS)) return []
  const scalers = OPERATED_KINDS.filter(({ role }) => role === 'scaler')
    .filter(({ resource }) => findResourceByName(reader.profile, resource) !== undefined)
    .filter(({ resource }) => !hasControllerForCrd(options.controllers, `CustomResourceDefinition/${resource}`))
    .flatMap(({ resource }) => reader.list(resource))
    // An operator that runs as a program shows itself only through what it writes.
    .filter((scaler) => !hasStatus(scaler))
  return [...scalers, ...listUnrunWorkloads(cluster).filter(findOperatedKind)]
}
