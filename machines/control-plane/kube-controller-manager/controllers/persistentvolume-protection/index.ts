/** Uses a finalizer to prevent the removal of a bound PersistentVolume (pkg/controller/volume/pvprotection). */

import type { ControllerDefinition } from '#client/controller/definition'
import { isDeletionCandidate, needsFinalizerSync, toggleFinalizer } from '#client/controller/protection'
import { createReconcilerMachine } from '#client/controller/reconciler'
import { type ControllerRegistration, defineQueueController } from '#client/controller/registration'
import { buildUpdateRequest, toObjectRequestTarget } from '#client/requests'

const FINALIZER = 'kubernetes.io/pv-protection'

export const protectedVolumeMachine = createReconcilerMachine({
  id: 'protected-volume',
  description: 'Keeps a finalizer on one PersistentVolume, so that it does not disappear while it is bound.',
  flow: {
    title: 'One sync of the volume protection controller',
    trigger: 'a PersistentVolume changes',
    compare: 'Check the volume: it must not disappear while it is bound',
    difference: 'its finalizer is missing, or no longer needed',
    act: 'Update the finalizer: add it to a new volume, and remove it once a deleted volume is unbound',
  },
  decide: (view, key, { user }) => {
    const volume = view.persistentvolumes?.objects.get(key)
    if (volume === undefined || !needsFinalizerSync(volume, FINALIZER)) return { stopsActor: true }
    if (isDeletionCandidate(volume, FINALIZER) && volume.status?.phase === 'Bound') return { stopsActor: true }
    return {
      writes: [
        {
          request: buildUpdateRequest(
            user,
            toObjectRequestTarget('persistentvolumes', volume),
            toggleFinalizer(volume, FINALIZER),
          ),
        },
      ],
      stopsActor: true,
    }
  },
})

export const volumeProtectionController: ControllerDefinition = {
  name: 'persistentvolume-protection',
  serviceAccount: 'pv-protection-controller',
  resource: 'persistentvolumes',
  object: 'protected-volume',
  workers: 1,
  caches: [{ resource: 'persistentvolumes' }],
  mapToKeys: (_, { key, current }) => (needsFinalizerSync(current, FINALIZER) ? [key] : []),
}
export const pvProtectionRegistration: ControllerRegistration = defineQueueController(
  volumeProtectionController,
  protectedVolumeMachine,
)
