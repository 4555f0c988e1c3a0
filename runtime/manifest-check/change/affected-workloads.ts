/**
 * Finds the workloads that a change of the manifests cannot affect, so that the manifest check need not disrupt them.
 * The base is the version before the change, and `target` is the version after it. For example, an edited ConfigMap
 * affects the workloads that name it, whereas a ResourceQuota may affect its whole namespace. Start with
 * `listUnaffectedWorkloads`.
 */

import type { CustomResourceDefinition } from '#api/crd/crd'
import { deepEqual } from '#base/collections/equality'
import { listScalars } from '#base/collections/scalars'
import { listGeneratedSecrets } from '#manifests/placeholders'
import type { LocatedManifest } from '#manifests/problems'
import { getManifestId } from '#manifests/source-position'
import type { ApiObject } from '#protocol/objects'
import { findDependencies } from '#runtime/cluster-state/queries/dependencies'
import { getId, getPodSpec, getTemplatePod, listContainers } from '#runtime/cluster-state/queries/pod-templates'
import { isUsedBy } from '#runtime/cluster-state/queries/usage'
import type { Workload } from '#runtime/cluster-state/queries/workloads'
import type { DeployedApplication } from '../deployed-application.ts'
import { WORKLOAD_KINDS } from '../queries/objects.ts'

/** Lists the objects that were added, altered or removed. An altered one is listed in both of its versions. */
export function listChangedObjects(before: readonly LocatedManifest[], after: readonly LocatedManifest[]): ApiObject[] {
  const listDifferent = (manifests: readonly LocatedManifest[], others: readonly LocatedManifest[]) => {
    const byId = new Map(others.map((other) => [getManifestId(other), other.object]))
    return manifests.filter((each) => !deepEqual(each.object, byId.get(getManifestId(each))))
  }
  return [...listDifferent(after, before), ...listDifferent(before, after)].map(({ object }) => object)
}

/** A pod spec can refer to objects of these kinds by name anywhere, as in `imagePullSecrets` or an argument. */
const KINDS_REFERENCED_BY_NAME = ['ConfigMap', 'Secret', 'PersistentVolumeClaim', 'ServiceAccount']
/** Objects of these kinds affect only the pods that use them. Other kinds may affect a namespace or the cluster. */
const KINDS_WITH_LOCAL_EFFECT = [
  ...KINDS_REFERENCED_BY_NAME,
  ...WORKLOAD_KINDS,
  ['Service', 'PodDisruptionBudget', 'HorizontalPodAutoscaler', 'Namespace'],
  ['Ingress', 'IngressClass', 'CustomResourceDefinition'],
].flat()

/** Whether the role or binding gives permissions to the workload's ServiceAccount, or to a group that may include it. */
function grantsPermissionsTo({ cluster }: DeployedApplication, object: ApiObject, workload: Workload): boolean {
  const { serviceAccountName = 'default' } = getPodSpec(workload)
  const isSubject = ({ kind, name }: { kind: string; name: string }) =>
    kind === 'ServiceAccount' ? name === serviceAccountName : name.startsWith('system:')
  return [...cluster.get('rolebindings'), ...cluster.get('clusterrolebindings')]
    .filter((binding) => getId(binding) === getId(object) || binding.roleRef.name === object.metadata.name)
    .some(({ subjects }) => subjects?.some(isSubject))
}

function mayAffectWorkload(deployed: DeployedApplication, object: ApiObject, workload: Workload): boolean {
  const { name, namespace } = object.metadata
  const isInScope = namespace === undefined || namespace === workload.object.metadata.namespace
  if (object.apiVersion.startsWith('rbac.authorization.k8s.io/')) return grantsPermissionsTo(deployed, object, workload)
  if (!isInScope || !KINDS_WITH_LOCAL_EFFECT.includes(object.kind)) return isInScope
  if (KINDS_REFERENCED_BY_NAME.includes(object.kind) && listScalars(getPodSpec(workload)).includes(name)) return true
  const pods = [getTemplatePod(workload.object), ...workload.pods]
  return getId(object) === workload.id || pods.some((pod) => isUsedBy(object, pod))
}

/** Whether the object is a custom resource that no simulated controller or admission policy reads. */
const isUnusedCustomResource = ({ cluster, objects }: DeployedApplication, { apiVersion, kind }: ApiObject): boolean =>
  cluster
    .get<CustomResourceDefinition>('customresourcedefinitions')
    .some(({ spec }) => apiVersion.startsWith(`${spec?.group}/`)) &&
  cluster.options.controllers.length === 0 &&
  !objects.some((each) => each.kind.endsWith('AdmissionPolicy') && listScalars(each).includes(kind))

/** Lists the workloads, and adds each CronJob in the form of the pod that it would create. */
const listWorkloadsAndCronJobs = ({ cluster, workloads }: DeployedApplication): Workload[] => [
  ...workloads,
  ...cluster.get('cronjobs').map((each): Workload => {
    const pod = getTemplatePod(each)
    return { id: getId(each), object: pod, pods: [pod], members: [], topLevel: true, problem: undefined }
  }),
]

/** Whether other pods decide whether the workload's pods can start, through affinity, host ports or quotas. */
function competesForPlacement({ cluster }: DeployedApplication, workload: Workload): boolean {
  const spec = getPodSpec(workload)
  const { podAffinity, podAntiAffinity } = spec.affinity ?? {}
  return (
    [podAffinity, podAntiAffinity].some((each) => each?.requiredDuringSchedulingIgnoredDuringExecution?.length) ||
    listContainers(spec).some(({ ports }) => ports?.some(({ hostPort }) => hostPort)) ||
    cluster.get('resourcequotas', { namespace: workload.object.metadata.namespace }).length > 0
  )
}

/**
 * Lists the IDs of the workloads that the change cannot affect. It leaves out each workload that:
 * - is directly affected, because it has changed or may use a changed object;
 * - shares a Service or PodDisruptionBudget with a directly affected workload;
 * - refers to a Service that has changed or that selects a directly affected workload;
 * - may compete for placement with a directly affected workload.
 */
function listUnaffectedIn(deployed: DeployedApplication, changed: readonly ApiObject[]): string[] {
  const { cluster } = deployed
  const workloads = listWorkloadsAndCronJobs(deployed)
  const direct = workloads.filter((workload) => changed.some((object) => mayAffectWorkload(deployed, object, workload)))
  const shared = [...cluster.get('services'), ...cluster.get('pdb')].filter((object) =>
    direct.some((workload) => mayAffectWorkload(deployed, object, workload)),
  )
  const touched = [...changed, ...shared]
  const isAffected = (workload: Workload): boolean =>
    touched.some((object) => mayAffectWorkload(deployed, object, workload)) ||
    findDependencies(cluster, workload).some(({ service }) => service && touched.map(getId).includes(getId(service))) ||
    (direct.length > 0 && competesForPlacement(deployed, workload))
  return workloads.filter((workload) => !isAffected(workload)).map(({ id }) => id)
}

/** Lists the workloads that are unaffected in both versions. The base is needed to see who used a removed object. */
export function listUnaffectedWorkloads(
  base: DeployedApplication,
  target: DeployedApplication,
  objects: readonly ApiObject[],
): string[] {
  const [before = [], after = []] = [base, target].map(({ manifests }) => listGeneratedSecrets(manifests))
  const changed = [
    ...objects.filter((object) => !isUnusedCustomResource(base, object) && !isUnusedCustomResource(target, object)),
    ...listChangedObjects(before, after),
  ]
  const runsIn = ({ running }: DeployedApplication, id: string) => running.some((each) => each.id === id)
  const inBase = listUnaffectedIn(base, changed)
  return listUnaffectedIn(target, changed).filter(
    (id) => inBase.includes(id) && runsIn(base, id) === runsIn(target, id),
  )
}

/** Whether the change affects no workload of either version, and no changed object has a finalizer. */
export function affectsNoWorkload(target: DeployedApplication): boolean {
  const { base, objects = [], unaffected = [] } = target.change ?? {}
  if (base === undefined || unaffected.length === 0 || objects.some(({ metadata }) => metadata.finalizers)) return false
  return [base, target].flatMap(listWorkloadsAndCronJobs).every(({ id }) => unaffected.includes(id))
}
