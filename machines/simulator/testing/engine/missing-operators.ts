/** Keeps a test from failing for the lack of a well-known operator, such as KEDA, which the simulator does not run. */

import { SIMULATION_GAPS } from '#api/assumptions/features'
import { findOperatedKind, OPERATED_KINDS } from '#api/assumptions/operated-kinds'
import { inferWorkload } from '#api/assumptions/origin'
import { findResourceByName } from '#api/schema/schema'
import { WaitTimeoutError } from '#cluster/checked-waits'
import type { Cluster } from '#cluster/cluster'
import { HelmError } from '#cluster/helm/helm'
import { ManifestRejectedError } from '#cluster/install'
import { KubectlError } from '#cluster/kubectl-result'
import { listWorkloads } from '#cluster/readiness'
import { hasControllerForCrd } from '#cluster-core/queries/assumptions'
import { listConfiguration } from '#cluster-core/queries/configuration'
import { findServiceByHost } from '#cluster-core/queries/dependencies'
import { getId, getTemplatePod, listContainers, selectsPod } from '#cluster-core/queries/pod-templates'
import { hasStatus, listUnrunWorkloads } from '#cluster-core/queries/unrun-workloads'
import { getUserProfile } from '#cluster-core/queries/user-profile'
import { getController, WORKLOAD_RESOURCES } from '#cluster-core/queries/workloads'
import { OPERATOR_ADDRESS } from '#faults/senders'
import { resolveDependency } from '#node/workload/dependencies/rules'
import type { ApiObject, Pod, Service } from '#protocol/objects'
import type { RunContext } from './run-context.ts'
import type { DiagnosticInput } from './verdict.ts'

/** Nothing has validated these fields. */
interface OperatedObject extends ApiObject {
  readonly spec?: Partial<Record<'scaleTargetRef' | 'workloadRef', { readonly name?: unknown }>>
}

type Run = Pick<RunContext, 'cluster' | 'names'>

const isScaler = (object: ApiObject): boolean => findOperatedKind(object)?.role === 'scaler'

/**
 * Returns the reason for an inconclusive verdict, which quotes the failure, if a missing operator might have prevented it.
 *
 * @param error The exception that has ended the run.
 */
export function blameMissingOperator(run: Run, failure: DiagnosticInput, error: unknown): DiagnosticInput | undefined {
  const { cluster } = run
  if (failure.kind === 'internal' || failure.kind === 'invariant' || isRejection(error)) return undefined
  const ids = listUnoperatedObjects(cluster)
    .filter((object) => !(isScaler(object) && isAboutReadiness(cluster, failure, error)))
    .filter((object) => !isAboutOtherWorkloads(run, failure, object))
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

/** Whether a command has failed because of its input, and not because something was missing or not ready. */
function isRejection(error: unknown): boolean {
  if (error instanceof ManifestRejectedError) return true
  if (error instanceof HelmError) return error.blocker === undefined
  return error instanceof KubectlError && ['Invalid', 'Forbidden'].includes(error.cause?.status?.reason ?? '')
}

function listUnoperatedObjects(cluster: Cluster): ApiObject[] {
  const { reader, options, system, real } = cluster
  if (real !== undefined || system.internals.externalHandlers.has(OPERATOR_ADDRESS) || !reader.isReadable) return []
  const scalers = OPERATED_KINDS.filter(({ role }) => role === 'scaler')
    .filter(({ resource }) => findResourceByName(reader.profile, resource) !== undefined)
    .filter(({ resource }) => !hasControllerForCrd(options.controllers, `CustomResourceDefinition/${resource}`))
    .flatMap(({ resource }) => reader.list(resource))
    // An operator that runs as a program shows itself only through what it writes.
    .filter((scaler) => !hasStatus(scaler))
  // The operator of any other kind may be the program under test, whose failure to act must fail the test.
  return [...scalers, ...listUnrunWorkloads(cluster).filter(findOperatedKind)]
}

/** Whether a wait has timed out on a workload that is not ready, which another number of replicas would not change. */
function isAboutReadiness(cluster: Cluster, failure: DiagnosticInput, error: unknown): boolean {
  if (error instanceof HelmError || (error instanceof WaitTimeoutError && !error.reads)) return true
  if (failure.kind !== 'eventually' && failure.kind !== 'wait') return false
  return listWorkloads(cluster).some(({ id, problem }) => problem !== undefined && failure.reads?.objects.includes(id))
}

/** Whether the failed check is only about built-in workloads that are not linked to the custom resource. */
function isAboutOtherWorkloads(run: Run, { object, reads }: DiagnosticInput, operated: ApiObject): boolean {
  const requestEnds = reads?.requests?.map(({ failure }) => failure.object ?? '')
  const subjects = requestEnds ?? [object ?? [], reads?.objects ?? []].flat()
  const isUnlinked = (id: string): boolean => {
    const workloads = listWorkloadsBehind(run, id)
    return (
      workloads.length > 0 &&
      !includeProviders(run, workloads).some((workload) => isLinked(run.cluster, workload, operated))
    )
  }
  return subjects.length > 0 && subjects.every(isUnlinked)
}

/** Lists the workload with that ID, or those of a pod or Service, which may have been deleted. */
function listWorkloadsBehind({ cluster: { reader }, names }: Run, id: string): ApiObject[] {
  const findLastVersion = (resource: string) =>
    names.listVersions(reader.resolve(resource)).findLast((each) => getId(each) === id)
  const workloads = WORKLOAD_RESOURCES.flatMap((resource) => reader.list(resource)).filter(
    (workload) => getController(workload) === undefined,
  )
  const service = findLastVersion('services') as Service | undefined
  if (service !== undefined) return workloads.filter((workload) => selectsPod(service, getTemplatePod(workload)))
  const pod = findLastVersion('pods') as Pod | undefined
  if (pod === undefined) return workloads.filter((workload) => getId(workload) === id)
  const { kind, name } = inferWorkload(pod)
  return workloads.filter((workload) => getId(workload) === `${kind}/${pod.metadata.namespace}/${name}`)
}

function listDependsOn(cluster: Cluster, workload: ApiObject) {
  const pod = getTemplatePod(workload)
  return listContainers(pod.spec).flatMap((container) => getUserProfile(cluster, pod, container).dependsOn ?? [])
}

/** Returns the workloads, and all that they call through `dependsOn`, directly or not. */
function includeProviders(run: Run, workloads: readonly ApiObject[]): ApiObject[] {
  const { cluster } = run
  const found = new Map(workloads.map((workload) => [getId(workload), workload]))
  for (const object of found.values()) {
    const settings = listConfiguration(cluster, { object }).filter(({ kind }) => kind === 'variable')
    const variables = Object.fromEntries(settings.map(({ name, text }) => [name, text]))
    const providers = listDependsOn(cluster, object).flatMap((entry) => {
      const { target } = resolveDependency(entry, variables, false)
      if ('problem' in target) return []
      const service = findServiceByHost(target.host, object.metadata.namespace, cluster.reader.list('services'))
      return service === undefined ? [] : listWorkloadsBehind(run, getId(service))
    })
    for (const provider of providers) found.set(getId(provider), provider)
  }
  return [...found.values()]
}

function isLinked(cluster: Cluster, workload: ApiObject, operated: OperatedObject): boolean {
  const { spec, metadata } = operated
  const target = spec?.scaleTargetRef ?? spec?.workloadRef
  if (workload.metadata.name === target?.name && workload.metadata.namespace === metadata.namespace) return true
  if (isScaler(operated)) return false
  // An operator names its Services and Secrets after the custom resource, as in `db-rw` and `db-app`.
  const settings = listConfiguration(cluster, { object: workload }).map(({ text }) => text)
  const dependencies = listDependsOn(cluster, workload)
  const word = new RegExp(`\\b${metadata.name.replaceAll('.', '\\.')}\\b`)
  return [JSON.stringify([getTemplatePod(workload), dependencies]), ...settings].some((text) => word.test(text))
}
