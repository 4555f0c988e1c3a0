/**
 * Uses a finalizer to prevent the removal of a PersistentVolumeClaim that a pod uses
 * (pkg/controller/volume/pvcprotection).
 */
import { getPodClaims, PVC_PROTECTION_FINALIZER } from '#api/storage/pod-claims'
import type { ControllerDefinition } from '#client/controller/definition'
import { needsFinalizerSync } from '#client/controller/protection'
import { type ControllerRegistration, defineQueueController } from '#client/controller/registration'
import type { CacheDelta, InformerCaches } from '#protocol/cache'
import type { Pod } from '#protocol/objects'
import { protectedClaimMachine } from './protected-claim.ts'

export const claimProtectionController: ControllerDefinition = {
  name: 'persistentvolumeclaim-protection',
  serviceAccount: 'pvc-protection-controller',
  resource: 'persistentvolumeclaims',
  object: 'protected-claim',
  workers: 1,
  caches: [{ resource: 'persistentvolumeclaims' }, { resource: 'pods', only: 'pods-with-claims' }],
  mapToKeys: (resource, delta, view) => {
    if (resource === 'pods') return mapPodToClaimKeys(delta as CacheDelta<Pod>, view)
    return needsFinalizerSync(delta.current, PVC_PROTECTION_FINALIZER) ? [delta.key] : []
  },
}

/** When a pod stops using its claims, returns the keys of those whose finalizer may need to change. */
function mapPodToClaimKeys({ previous, current }: CacheDelta<Pod>, view: InformerCaches): readonly string[] {
  const pod = previous ?? current
  if (
    pod === undefined ||
    (current !== undefined && !isTerminalOrUnscheduled(current) && current.metadata.uid === pod.metadata.uid)
  )
    return []
  return getPodClaims(pod)
    .map(({ name }) => `${pod.metadata.namespace}/${name}`)
    .filter((key) => needsFinalizerSync(view.persistentvolumeclaims?.objects.get(key), PVC_PROTECTION_FINALIZER))
}
/** The pod filter in upstream's `enqueuePVCs`. */
const isTerminalOrUnscheduled = ({ spec, status }: Pod): boolean =>
  (spec.nodeName ?? '') === '' || status?.phase === 'Succeeded' || status?.phase === 'Failed'

export const pvcProtectionRegistration: ControllerRegistration = defineQueueController(
  claimProtectionController,
  protectedClaimMachine,
)
