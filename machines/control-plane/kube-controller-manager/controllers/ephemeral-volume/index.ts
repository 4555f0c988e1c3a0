/**
 * Creates the PersistentVolumeClaims for generic ephemeral volumes (pkg/controller/volume/ephemeral). The pod owns
 * them, so they are deleted with it.
 */

import { checkEphemeralClaimOwner, getPodClaims } from '#api/storage/pod-claims'
import type { ControllerDefinition } from '#client/controller/definition'
import { getControllerOf, newControllerRef } from '#client/controller/owner-references'
import { createReconcilerMachine, type PlannedApiWrite } from '#client/controller/reconciler'
import { type ControllerRegistration, defineQueueController } from '#client/controller/registration'
import { buildCreateRequest, toObjectRequestTarget } from '#client/requests'
import type { CacheDelta, InformerCaches, RecordEventMessage } from '#protocol/cache'
import {
  type ApiObject,
  type core,
  type ObjectReference,
  type OwnerReference,
  objectKey,
  type Pod,
  toObjectReference,
} from '#protocol/objects'

export const ephemeralVolumesMachine = createReconcilerMachine({
  id: 'ephemeral-volumes',
  description: 'Creates a PersistentVolumeClaim for each generic ephemeral volume of one pod.',
  flow: {
    title: 'One sync of the ephemeral volume controller',
    trigger: 'a pod has ephemeral volumes',
    compare: 'Check the pod: does each ephemeral volume have a claim?',
    difference: 'one is missing',
    act: 'Create the claim: owned by the pod, and deleted with it',
  },
  decide: (view, key, { user }) => {
    const pod = view.pods?.objects.get(key)
    if (pod === undefined || pod.metadata.deletionTimestamp !== undefined) return { stopsActor: true }
    const writes: PlannedApiWrite[] = []
    for (const { volume, claim } of buildClaims(pod)) {
      const existing = view.persistentvolumeclaims?.objects.get(objectKey(claim))
      if (existing === undefined)
        writes.push({
          request: buildCreateRequest(user, toObjectRequestTarget('persistentvolumeclaims', claim), claim),
        })
      const ownershipError = existing && checkEphemeralClaimOwner(pod, existing)
      // The first failure ends the sync; later volumes wait for the retry.
      if (ownershipError !== undefined)
        return {
          writes,
          events: [createFailedBindingEvent(toObjectReference(pod), volume, ownershipError)],
          failed: true,
        }
    }
    return { writes, stopsActor: true }
  },
  failureEvents: ({ request }, { status }) => {
    const { metadata } = request.body as ApiObject
    const { apiVersion, kind, name, uid } = getControllerOf(request.body as ApiObject) as OwnerReference
    const pod = { apiVersion, kind, name, uid, namespace: metadata.namespace ?? '' }
    return [
      createFailedBindingEvent(
        pod,
        metadata.name.slice(name.length + 1),
        `create PVC ${metadata.name}: ${status?.message}`,
      ),
    ]
  },
})

const createFailedBindingEvent = (pod: ObjectReference, volume: string, reason: string): RecordEventMessage => ({
  type: 'event.record',
  involvedObject: pod,
  kind: 'Warning',
  reason: 'FailedBinding',
  message: `ephemeral volume ${volume}: ${reason}`,
})

interface VolumeClaim {
  readonly volume: string
  readonly claim: ApiObject
}
const buildClaims = (pod: Pod): readonly VolumeClaim[] =>
  (pod.spec.volumes ?? []).flatMap(({ name, ephemeral }) =>
    ephemeral?.volumeClaimTemplate === undefined
      ? []
      : [
          {
            volume: name,
            claim: buildClaimFromTemplate(ephemeral.volumeClaimTemplate, `${pod.metadata.name}-${name}`, pod),
          },
        ],
  )

function buildClaimFromTemplate(
  { metadata, spec }: core.PersistentVolumeClaimTemplate,
  name: string,
  pod: Pod,
): ApiObject {
  const { labels, annotations } = metadata ?? {}
  const templateMetadata = {
    ...(labels === undefined ? {} : { labels }),
    ...(annotations === undefined ? {} : { annotations }),
  }
  const { namespace = '' } = pod.metadata
  return {
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: { name, namespace, ...templateMetadata, ownerReferences: [newControllerRef(pod)] },
    spec,
  } as ApiObject
}

export const ephemeralVolumeController: ControllerDefinition = {
  name: 'ephemeral-volume',
  component: 'ephemeral_volume',
  resource: 'pods',
  object: 'ephemeral-volumes',
  workers: 5,
  caches: [{ resource: 'pods', only: 'pods-with-claims' }, { resource: 'persistentvolumeclaims' }],
  mapToKeys: (resource, delta, view) =>
    resource === 'pods'
      ? mapNewPodToKeys(delta as CacheDelta<Pod>)
      : delta.current === undefined
        ? mapDeletedClaimToPodKeys(delta, view)
        : [],
}

/** A pod's volumes are immutable, so only new pods are enqueued. */
const mapNewPodToKeys = ({ key, previous, current }: CacheDelta<Pod>): readonly string[] =>
  current !== undefined &&
  previous?.metadata.uid !== current.metadata.uid &&
  getPodClaims(current).some(({ ephemeral }) => ephemeral)
    ? [key]
    : []

/** Enqueues the pods that need a claim with this name, whoever owned the deleted one (`onPVCDelete`). */
function mapDeletedClaimToPodKeys({ key, previous }: CacheDelta, { pods }: InformerCaches): readonly string[] {
  // A claim is named `<pod>-<volume>`, so its prefixes replace upstream's index.
  const prefixes = [...key.matchAll(/-/g)].map(({ index }) => key.slice(0, index))
  return prefixes.filter((podKey) => {
    const pod = pods?.objects.get(podKey)
    return pod && getPodClaims(pod).some(({ name, ephemeral }) => ephemeral && name === previous?.metadata.name)
  })
}

export const ephemeralVolumeRegistration: ControllerRegistration = defineQueueController(
  ephemeralVolumeController,
  ephemeralVolumesMachine,
)
