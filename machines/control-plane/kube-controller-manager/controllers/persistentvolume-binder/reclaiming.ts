/** Decides how to reclaim a released PersistentVolume (`reclaimVolume`, `findDeletablePlugin`). */
import { PROVISIONED_BY_ANNOTATION } from '#api/storage/binding'
import { toCsiDriverName } from '#api/storage/drivers'
import type { PersistentVolume as Volume } from '#protocol/objects'

export type VolumeReclaimAction =
  /** The volume is retained, or its external provisioner deletes it. */
  | { readonly is: 'none' }
  | { readonly is: 'deleted' }
  | { readonly is: 'recycled' }
  | { readonly is: 'impossible'; readonly reason: string; readonly message: string }

export function getVolumeReclaimAction(volume: Volume): VolumeReclaimAction {
  const { persistentVolumeReclaimPolicy: policy, hostPath, nfs } = volume.spec
  if (policy === 'Delete') return getDeleteAction(volume)
  if (policy !== 'Recycle') return { is: 'none' }
  return hostPath !== undefined || nfs !== undefined
    ? { is: 'recycled' }
    : { is: 'impossible', reason: 'VolumeFailedRecycle', message: 'No recycler plugin found for the volume!' }
}

function getDeleteAction({ metadata, spec: { csi, hostPath, nfs } }: Volume): VolumeReclaimAction {
  const provisioner = toCsiDriverName(metadata.annotations?.[PROVISIONED_BY_ANNOTATION] ?? '')
  if ((provisioner !== '' && !provisioner.startsWith('kubernetes.io/')) || csi !== undefined) return { is: 'none' }
  if (hostPath !== undefined)
    return /\/tmp\/.+/.test(hostPath.path)
      ? { is: 'deleted' }
      : deleteFailure(`host_path deleter only supports /tmp/.+ but received provided ${hostPath.path}`)
  const cause = nfs === undefined ? 'no volume plugin matched' : 'no deletable volume plugin matched'
  return deleteFailure(`error getting deleter volume plugin for volume "${metadata.name}": ${cause}`)
}
const deleteFailure = (message: string): VolumeReclaimAction => ({
  is: 'impossible',
  reason: 'VolumeFailedDelete',
  message,
})
