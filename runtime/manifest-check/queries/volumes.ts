/** Queries on the volumes that tie a workload to one node. */

import { matchesNodeSelectorTerms } from '#api/selectors/selector'
import { getPodClaims } from '#api/storage/pod-claims'
import { listUsedVolumes } from '#api/storage/used-volumes'
import { LOCAL_PATH_PROVISIONER_NAME } from '#machines/addons/local-path-provisioner/local-volume'
import { getPlaceholderReason } from '#manifests/placeholders'
import type { ApiObject, core, Node } from '#protocol/objects'
import { getId, getPodSpec } from '#runtime/cluster-state/queries/pod-templates'
import type { Workload } from '#runtime/cluster-state/queries/workloads'
import { type ClusterView, findReferencedObject } from './objects.ts'

export const EXCLUSIVE_ACCESS_MODES = ['ReadWriteOnce', 'ReadWriteOncePod']

/** The mounted volumes of the pod template whose claim all replicas share, although only one node can use it. */
export const listExclusiveVolumes = (cluster: ClusterView, workload: Workload): core.Volume[] =>
  listUsedVolumes(getPodSpec(workload)).filter(({ persistentVolumeClaim: source }) => {
    const claim = findReferencedObject(cluster, 'pvc', source?.claimName, workload.object.metadata.namespace)
    return claim?.spec?.accessModes?.every((mode) => EXCLUSIVE_ACCESS_MODES.includes(mode))
  })

/** Finds a claim of the pod template whose volume has a node affinity that at most one of the nodes satisfies. */
export function findLocalClaim(cluster: ClusterView, workload: Workload, nodes: readonly Node[]): string | undefined {
  const { volumes = [] } = getPodSpec(workload)
  return volumes
    .flatMap(({ persistentVolumeClaim }) => persistentVolumeClaim?.claimName ?? [])
    .find((name) => {
      const claim = findReferencedObject(cluster, 'pvc', name, workload.object.metadata.namespace)
      const volume = findReferencedObject(cluster, 'persistentvolumes', claim?.spec?.volumeName)
      const terms = volume?.spec?.nodeAffinity?.required?.nodeSelectorTerms
      return terms !== undefined && nodes.filter((node) => matchesNodeSelectorTerms(terms, node)).length <= 1
    })
}

/** Finds an exclusive claim of the workload that others mount too, and lists all the workloads that mount it. */
export function findSharedClaim(cluster: ClusterView, workload: Workload, workloads: readonly Workload[]) {
  const listClaims = (each: Workload) =>
    listExclusiveVolumes(cluster, each).flatMap(({ persistentVolumeClaim }) => persistentVolumeClaim?.claimName ?? [])
  const neighbours = workloads.filter(({ object }) => object.metadata.namespace === workload.object.metadata.namespace)
  return listClaims(workload)
    .map((claim) => ({ claim, users: neighbours.filter((each) => listClaims(each).includes(claim)) }))
    .find(({ users }) => users.some(({ id }) => id !== workload.id))
}

/** Whether a claim of the workload names a class, such as k3s's `local-path`, that is known to keep its pods on one node. */
export const namesLocalClass = (cluster: ClusterView, { pods, object }: Workload): boolean =>
  pods.flatMap(getPodClaims).some(({ name }) => {
    const claim = findReferencedObject(cluster, 'pvc', name, object.metadata.namespace)
    const named = cluster.get('storageclasses').find(({ metadata }) => metadata.name === claim?.spec?.storageClassName)
    return getPlaceholderReason(named) !== undefined && named?.provisioner === LOCAL_PATH_PROVISIONER_NAME
  })

/** Whether a volume of the workload is local to its node only because that is the simulator's default storage. */
export function usesDefaultStorage(
  { cluster, objects }: { readonly cluster: ClusterView; readonly objects: readonly ApiObject[] },
  { pods, object }: Workload,
): boolean {
  const input = new Map(objects.map((each) => [getId(each), each]))
  return pods.flatMap(getPodClaims).some(({ name }) => {
    const { namespace } = object.metadata
    const { volumeName = '', storageClassName } = findReferencedObject(cluster, 'pvc', name, namespace)?.spec ?? {}
    const volume = cluster.get('persistentvolumes').find(({ metadata }) => metadata.name === volumeName)
    const isListed = cluster.options.storageClasses?.some((each) => each.name === storageClassName)
    const isChosen =
      isListed || input.has(`PersistentVolume/${volumeName}`) || input.has(`StorageClass/${storageClassName}`)
    return volume !== undefined && volume.spec?.csi === undefined && !isChosen
  })
}
