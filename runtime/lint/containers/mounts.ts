/** Finds the volumes that a pod seems to need, and does not mount. */

import { listUsedVolumes } from '#api/storage/used-volumes'
import { findDatabaseImage } from '#machines/container/images/databases'
import { listProjections } from '#machines/node/kubelet/pod/references'
import type { ApiObject, core, StatefulSet } from '#protocol/objects'
import { getId, getTemplatePod, listContainers } from '#runtime/cluster-state/queries/pod-templates'
import { isUsedBy } from '#runtime/cluster-state/queries/usage'
import { isNamedAfter } from '../references/suppliers.ts'
import { defineLintRule, type Problem } from '../rule.ts'
import { listStoredWorkloads, type ManifestView } from '../view.ts'

/** Says what an unmounted volume leads to. Returns undefined if it may be harmless, as a chart's spare emptyDir is. */
function describeLostMount(volume: core.Volume, workload: ApiObject, view: ManifestView): string | undefined {
  const { spec } = getTemplatePod(workload)
  if (volume.persistentVolumeClaim) {
    const database = spec.containers.find(({ image = '', volumeMounts = [] }) => {
      const isPersistent = (name: string) =>
        !spec.volumes?.some((each) => each.name === name && !each.persistentVolumeClaim && !each.hostPath)
      return (
        findDatabaseImage(image, () => volumeMounts.map(({ mountPath }) => mountPath)) !== undefined &&
        !volumeMounts.some(({ name }) => isPersistent(name))
      )
    })
    return database && `container ${database.name} loses its data with the pod`
  }
  const readOnly = listContainers(spec).find(({ securityContext }) => securityContext?.readOnlyRootFilesystem)
  if (volume.emptyDir) return readOnly && `container ${readOnly.name}, whose root is read-only, cannot write there`
  const pods = listStoredWorkloads(view).map(getTemplatePod)
  const unread = view.objects
    .filter(({ metadata }) => metadata.namespace === workload.metadata.namespace)
    .filter(({ kind, metadata }) =>
      listProjections(volume).some((each) => each.kind === kind.toLowerCase() && each.name === metadata.name),
    )
    .find((source) => !pods.some((pod) => isUsedBy(source, pod)))
  return unread && `nothing reads ${unread.kind} ${unread.metadata.name}`
}

const DATA_VOLUME = /data|storage/

/** Finds the claims that no workload names, although they are named after an emptyDir of this one. */
function findReplacedClaims(workload: ApiObject, view: ManifestView): Problem[] {
  const { name, namespace } = workload.metadata
  const scratch = listUsedVolumes(getTemplatePod(workload).spec).filter(({ emptyDir }) => emptyDir)
  if (scratch.length === 0) return []
  const pods = listStoredWorkloads(view).map(getTemplatePod)
  return view.objects
    .filter(({ kind, metadata }) => kind === 'PersistentVolumeClaim' && metadata.namespace === namespace)
    .filter((claim) => !pods.some((pod) => isUsedBy(claim, pod)))
    .flatMap(({ metadata: { name: claim } }): Problem | [] => {
      const isOwn = isNamedAfter(claim, name)
      const volume = scratch.find(
        (each) =>
          claim === each.name || (isOwn && DATA_VOLUME.test(each.name)) || (isOwn && isNamedAfter(claim, each.name)),
      )
      if (volume === undefined) return []
      return {
        object: getId(workload),
        detail: claim,
        message: `its volume ${volume.name} is an emptyDir, which is lost with the pod, while nothing mounts the claim ${claim}`,
        evidence: ['No pod template in your manifests names the claim'],
        assumption: 'The claim is meant for this volume.',
        fix: 'Replace the emptyDir with the claim, or remove the claim.',
      }
    })
}

export const unmountedVolume = defineLintRule({
  id: 'unmounted-volume',
  summary:
    'No container mounts a volume that seems to be needed: the claim of a well-known database, a claim that an emptyDir has replaced, a ConfigMap or Secret that nothing else reads, or an emptyDir beside a container with `readOnlyRootFilesystem`.',
  severity: 'warning',
  detect: (view) =>
    listStoredWorkloads(view).flatMap((workload) => {
      const { spec } = getTemplatePod(workload)
      const templates = workload.kind === 'StatefulSet' ? (workload as StatefulSet).spec.volumeClaimTemplates : []
      const claims = (templates ?? [])
        .map(({ metadata }) => metadata?.name ?? '')
        .filter((name) => !spec.volumes?.some((volume) => volume.name === name))
        .map((name) => ({ name, persistentVolumeClaim: { claimName: name } }))
      const volumes = [...(spec.volumes ?? []), ...claims]
      const used = listUsedVolumes({ ...spec, volumes })
      const unmounted = volumes
        .filter((volume) => !used.includes(volume))
        .flatMap((volume): Problem | [] => {
          const effect = describeLostMount(volume, workload, view)
          if (effect === undefined) return []
          return {
            object: getId(workload),
            detail: volume.name,
            message: `no container mounts its volume ${volume.name}, so ${effect}`,
            evidence: ['Kubernetes accepts a volume without a mount'],
            assumption: 'No injected container mounts the volume.',
          }
        })
      return [...unmounted, ...findReplacedClaims(workload, view)]
    }),
  fix: 'Add the volume to the volumeMounts of the container that needs it, or remove the volume.',
})
