/** Reports that a claim waits for an external resizer (pkg/controller/volume/expand). No in-tree plugin expands. */
import { getClaimRequestBytes } from '#api/storage/binding'
import { needsExpansion } from '#api/storage/expansion'
import { createReconcilerMachine } from '#client/controller/reconciler'
import { type ControllerRegistration, defineQueueController } from '#client/controller/registration'
import { buildEvent } from '#client/controller/sync'
import type { CacheDelta } from '#protocol/cache'
import type { PersistentVolumeClaim } from '#protocol/objects'

export const expandingClaimMachine = createReconcilerMachine({
  id: 'expanding-claim',
  description: 'Records an Event that says that one claim is waiting for an external resizer to grow its volume.',
  flow: {
    title: 'One sync of the volume expander',
    trigger: 'a bound claim requests more storage',
    report: 'Record an Event: the claim is waiting for an external resizer, which grows the disk',
  },
  decide: (view, key) => {
    const claim = view.persistentvolumeclaims?.objects.get(key)
    const message = 'waiting for an external controller to expand this PVC'
    return { events: claim ? [buildEvent(claim, 'Normal', 'ExternalExpanding', message)] : [], stopsActor: true }
  },
})

const hasRequestGrown = ({ previous, current }: CacheDelta<PersistentVolumeClaim>): boolean =>
  current !== undefined &&
  needsExpansion(current) &&
  (previous === undefined || getClaimRequestBytes(current) > getClaimRequestBytes(previous))

export const volumeExpanderRegistration: ControllerRegistration = defineQueueController(
  {
    name: 'persistentvolume-expander',
    component: 'volume_expand',
    serviceAccount: 'expand-controller',
    resource: 'persistentvolumeclaims',
    object: expandingClaimMachine.id,
    workers: 10,
    caches: [{ resource: 'persistentvolumeclaims' }],
    mapToKeys: (_, delta) => (hasRequestGrown(delta as CacheDelta<PersistentVolumeClaim>) ? [delta.key] : []),
  },
  expandingClaimMachine,
)
