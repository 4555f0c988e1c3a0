/** Maintains a PersistentVolume's `status.lastPhaseTransitionTime` (pkg/registry/core/persistentvolume/strategy.go). */
import { formatRfc3339 } from '#base/time/time'
import type { ApiObject, PersistentVolume } from '#protocol/objects'
import type { RegistryStrategy } from './registry-strategy.ts'

type VolumeStatus = NonNullable<PersistentVolume['status']> & { readonly lastPhaseTransitionTime?: string }
const getStatus = (object: ApiObject): VolumeStatus => (object as PersistentVolume).status ?? {}

export const withVolumePhaseTransitionTime = ({ prepareForStatus }: RegistryStrategy): Partial<RegistryStrategy> => ({
  prepareForCreate(object) {
    const status = { phase: 'Pending', lastPhaseTransitionTime: object.metadata.creationTimestamp }
    return { ...object, status } as ApiObject
  },
  /** A client can set the time itself. If the phase changes but the time does not, the server sets it. */
  prepareForStatus(next, previous, at) {
    const prepared = prepareForStatus(next, previous, at)
    const [status, previousStatus] = [getStatus(next), getStatus(previous)]
    const hasTime = status.lastPhaseTransitionTime !== undefined
    const phaseChanged = status.phase !== previousStatus.phase
    if (phaseChanged ? hasTime && status.lastPhaseTransitionTime !== previousStatus.lastPhaseTransitionTime : hasTime)
      return prepared
    const lastPhaseTransitionTime = phaseChanged ? formatRfc3339(at) : previousStatus.lastPhaseTransitionTime
    return { ...prepared, status: { ...status, lastPhaseTransitionTime } } as ApiObject
  },
})
