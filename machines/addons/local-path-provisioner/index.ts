/**
 * Rancher's local-path-provisioner as kind configures it: each volume is a directory on the node of the consuming pod.
 * It also serves as an example for custom provisioners.
 */
import type { ControllerDefinition } from '#client/controller/definition'
import { type ControllerRegistration, defineQueueController } from '#client/controller/registration'
import type { PersistentVolume, PersistentVolumeClaim } from '#protocol/objects'
import { localPathVolumeMachine, shouldDeleteLocalVolume } from './deletion.ts'
import { LOCAL_PATH_PROVISIONER_NAME } from './local-volume.ts'
import { localPathClaimMachine, shouldProvisionLocalVolume } from './provisioning.ts'

/** The worker count and retry backoff of sig-storage-lib-external-provisioner. */
const SHARED_CONFIG = {
  component: LOCAL_PATH_PROVISIONER_NAME,
  serviceAccount: 'local-path-provisioner-service-account',
  workers: 4,
  retries: { baseMs: 15_000, maxMs: 1_000_000 },
} as const

const provisioningController: ControllerDefinition = {
  ...SHARED_CONFIG,
  name: 'local-path-provisioning',
  resource: 'persistentvolumeclaims',
  object: localPathClaimMachine.id,
  caches: [
    { resource: 'persistentvolumeclaims' },
    { resource: 'persistentvolumes' },
    { resource: 'storageclasses.storage.k8s.io' },
  ],
  mapToKeys: (resource, { key, current }, view) =>
    resource === 'persistentvolumeclaims' &&
    current !== undefined &&
    shouldProvisionLocalVolume(current as PersistentVolumeClaim, view)
      ? [key]
      : [],
}
const deletionController: ControllerDefinition = {
  ...SHARED_CONFIG,
  name: 'local-path-deletion',
  resource: 'persistentvolumes',
  object: localPathVolumeMachine.id,
  caches: [{ resource: 'persistentvolumes' }],
  mapToKeys: (_, { key, current }) =>
    current !== undefined && shouldDeleteLocalVolume(current as PersistentVolume) ? [key] : [],
}
export const localPathProvisionerRegistrations: readonly ControllerRegistration[] = [
  defineQueueController(provisioningController, localPathClaimMachine),
  defineQueueController(deletionController, localPathVolumeMachine),
]
