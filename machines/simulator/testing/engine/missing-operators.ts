/** Keeps a test from failing for the lack of a well-known operator, such as KEDA, which the simulator does not run. */

import { SIMULATION_GAPS } from '#api/assumptions/features'
import { findOperatedKind, OPERATED_KINDS } from '#api/assumptions/operated-kinds'
import { findResourceByName } from '#api/schema/schema'
import { WaitTimeoutError } from '#cluster/checked-waits'
import type { Cluster } from '#cluster/cluster'
import { HelmError } from '#cluster/helm/helm'
import { ManifestRejectedError } from '#cluster/install'
import { listWorkloads } from '#cluster/readiness'
import { hasControllerForCrd } from '#cluster-core/queries/assumptions'
import { listConfiguration } from '#cluster-core/queries/configuration'
import { getId, getTemplatePod } from '#cluster-core/queries/pod-templates'
import { listUnrunWorkloads } from '#cluster-core/queries/unrun-workloads'
import { getController, WORKLOAD_RESOURCES } from '#cluster-core/queries/workloads'
import { OPERATOR_ADDRESS } from '#faults/senders'
import type { ApiObject } from '#protocol/objects'
import type { DiagnosticInput } from './verdict.ts'

/** Nothing has validated these fields. */
interface OperatedObject extends ApiObject {
  readonly spec?: Partial<Record<'scaleTargetRef' | 'workloadRef', { readonly name?: unknown }>>
}

const isScaler = (object: ApiObject): boolean => findOperatedKind(object)?.role === 'scaler'

/**
 * Returns the reason for an inconclusive verdict, which quotes the failure, if a missing operator might have prevented it.
 *
 * @param error The exception that has ended the run.
 */
export function discountFailure(
  cluster: Cluster,
  failure: DiagnosticInput,
  error: unknown,
): DiagnosticInput | undefined {
  if (failure.kind === 'internal' || failure.kind === 'invariant' || error instanceof ManifestRejectedError)
    return undefined
  const ids = listUnoperatedObjects(cluster)
    .filter((object) => !(isScaler(object) && isAboutReadiness(cluster, failure, error)))
    .filter((object) => !isAboutOtherWorkloads(cluster, failure, object))
    .map(getId)
  const [object] = ids
  if (object === undefined) return undefined
  return {
    kind: 'coverage',
    property: `operator of ${object}`,
    object,
    message: `the test cannot be decided: no controller runs ${ids.join(', ')}`,
    details: [
      `Without one, this failed: ${failure.message}`,
      ...(failure.details ?? []),
      SIMULATION_GAPS['workload-operator'].override,
    ],
  }
}

function listUnoperatedObjects(cluster: Cluster): ApiObject[] {
  const { reader, options, system, real } = cluster
  if (real !== undefined || system.internals.externalHandlers.has(OPERATOR_ADDRESS) || !reader.isReadable) return []
  const scalers = OPERATED_KINDS.filter(({ role }) => role === 'scaler')
    .filter(({ resource }) => findResourceByName(reader.profile, resource) !== undefined)
    .filter(({ resource }) => !hasControllerForCrd(options.controllers, `CustomResourceDefinition/${resource}`))
    .flatMap(({ resource }) => reader.list(resource))
  // The operator of any other kind may be the program under test, whose failure to act must fail the test.
  return [...scalers, ...listUnrunWorkloads(cluster).filter(findOperatedKind)]
}

/** Whether a wait has timed out on a workload that is not ready, which another number of replicas would not change. */
function isAboutReadiness(cluster: Cluster, failure: DiagnosticInput, error: unknown): boolean {
  if (error instanceof HelmError || (error instanceof WaitTimeoutError && !error.reads)) return true
  if (failure.kind !== 'eventually' && failure.kind !== 'wait') return false
  return listWorkloads(cluster).some(({ id, problem }) => problem !== undefined && failure.reads?.objects.includes(id))
}

/** Whether the failed check has read only built-in workloads that are not linked to the custom resource. */
function isAboutOtherWorkloads(cluster: Cluster, failure: DiagnosticInput, operated: ApiObject): boolean {
  const subjects = [failure.object ?? [], failure.reads?.objects ?? []].flat()
  const unlinked = WORKLOAD_RESOURCES.flatMap((resource) => cluster.reader.list(resource))
    .filter((workload) => subjects.includes(getId(workload)) && getController(workload) === undefined)
    .filter((workload) => !isLinked(cluster, workload, operated))
    .map(getId)
  return subjects.length > 0 && subjects.every((id) => unlinked.includes(id))
}

function isLinked(cluster: Cluster, workload: ApiObject, operated: OperatedObject): boolean {
  const { spec, metadata } = operated
  const target = spec?.scaleTargetRef ?? spec?.workloadRef
  if (workload.metadata.name === target?.name && workload.metadata.namespace === metadata.namespace) return true
  if (isScaler(operated)) return false
  // An operator names its Services and Secrets after the custom resource, as in `db-rw` and `db-app`.
  const settings = listConfiguration(cluster, { object: workload }).map(({ text }) => text)
  const dependencies = cluster.options.images.map(({ dependsOn }) => dependsOn)
  return JSON.stringify([getTemplatePod(workload), settings, dependencies]).includes(metadata.name)
}
