/** The CSI sidecars. One set serves all drivers. Its `config` is the cloud's `CloudDisks`, if there is a cloud. */
import { CSI_DRIVERS, isAttachManagedNode, VOLUME_ATTACHMENTS } from '#api/storage/attachment'
import type { ControllerDefinition } from '#client/controller/definition'
import { type ControllerRegistration, defineQueueController } from '#client/controller/registration'
import {
  objectKey,
  type PersistentVolume,
  type PersistentVolumeClaim,
  toNamespacedKey,
  type VolumeAttachment,
} from '#protocol/objects'
import { csiAttachmentMachine, getPendingAction } from './attacher.ts'
import { CSI_NODES, csiNodeMachine } from './node-registrar.ts'
import { csiClaimMachine, csiVolumeMachine, getClassToProvision, getReclaimStep } from './provisioner.ts'
import { csiExpansionMachine, needsControllerExpansion } from './resizer.ts'

const CLAIMS = 'persistentvolumeclaims'
const VOLUMES = 'persistentvolumes'
const CLASSES = 'storageclasses.storage.k8s.io'
const NODES = { resource: 'nodes', only: 'placement' } as const
/** The sidecars' `--worker-threads`, `--retry-interval-start` and `--retry-interval-max`. */
const DEFAULTS = { serviceAccount: 'csi-controller', workers: 10, retries: { baseMs: 1_000, maxMs: 300_000 } } as const
const PROVISIONER_DEFAULTS = { ...DEFAULTS, component: 'external-provisioner', workers: 100 }

const provisioner: ControllerDefinition = {
  ...PROVISIONER_DEFAULTS,
  name: 'csi-provisioning',
  resource: CLAIMS,
  object: csiClaimMachine.id,
  caches: [{ resource: CLAIMS }, { resource: VOLUMES }, { resource: CLASSES }, NODES],
  mapToKeys: (resource, { current }, view) => {
    if (current === undefined || (resource !== CLAIMS && resource !== CLASSES)) return []
    const claims = resource === CLAIMS ? [current as PersistentVolumeClaim] : (view[CLAIMS]?.objects.values() ?? [])
    return claims.filter((claim) => getClassToProvision(claim, view)).map(objectKey)
  },
}

const deleter: ControllerDefinition = {
  ...PROVISIONER_DEFAULTS,
  name: 'csi-deletion',
  resource: VOLUMES,
  object: csiVolumeMachine.id,
  caches: [{ resource: VOLUMES }, { resource: VOLUME_ATTACHMENTS }],
  mapToKeys: (resource, { key, current }) =>
    resource === VOLUMES && current && getReclaimStep(current as PersistentVolume) ? [key] : [],
}

// The attacher and the resizer ignore their own status writes, which would otherwise defeat the retry backoff.
const attacher: ControllerDefinition = {
  ...DEFAULTS,
  name: 'csi-attacher',
  resource: VOLUME_ATTACHMENTS,
  object: csiAttachmentMachine.id,
  caches: [{ resource: VOLUME_ATTACHMENTS }, { resource: VOLUMES }, NODES],
  mapToKeys: (resource, { key, previous, current }) => {
    if (resource !== VOLUME_ATTACHMENTS) return []
    const [before, after] = [previous, current].map((object) =>
      getPendingAction(object as VolumeAttachment | undefined),
    )
    return after !== undefined && (after !== before || previous?.metadata.uid !== current?.metadata.uid) ? [key] : []
  },
}

const resizer: ControllerDefinition = {
  ...DEFAULTS,
  name: 'csi-resizer',
  component: 'external-resizer',
  resource: CLAIMS,
  object: csiExpansionMachine.id,
  caches: [{ resource: CLAIMS }, { resource: VOLUMES }],
  mapToKeys: (resource, { key, previous, current }, view) => {
    if (resource === VOLUMES) {
      const { namespace, name = '' } = (current as PersistentVolume | undefined)?.spec.claimRef ?? {}
      const claimKey = toNamespacedKey(namespace, name)
      return previous === undefined && needsControllerExpansion(view[CLAIMS]?.objects.get(claimKey)) ? [claimKey] : []
    }
    const [before, after] = ([previous, current] as (PersistentVolumeClaim | undefined)[]).map((claim) =>
      needsControllerExpansion(claim) ? claim.spec.resources?.requests?.['storage'] : undefined,
    )
    return after !== undefined && after !== before ? [key] : []
  },
}

const registrar: ControllerDefinition = {
  ...DEFAULTS,
  name: 'csi-node-registrar',
  resource: 'nodes',
  object: csiNodeMachine.id,
  caches: [NODES, { resource: CSI_DRIVERS }, { resource: CSI_NODES }],
  mapToKeys: (resource, { key }, view) => {
    if (view[CSI_DRIVERS]?.objects.size === 0) return []
    const nodes = resource === CSI_DRIVERS ? (view.nodes?.objects.values() ?? []) : [view.nodes?.objects.get(key)]
    return nodes.flatMap((node) => (node !== undefined && isAttachManagedNode(node) ? [node.metadata.name] : []))
  },
}

export const csiRegistrations: readonly ControllerRegistration[] = [
  defineQueueController(provisioner, csiClaimMachine),
  defineQueueController(deleter, csiVolumeMachine),
  defineQueueController(attacher, csiAttachmentMachine),
  defineQueueController(resizer, csiExpansionMachine),
  defineQueueController(registrar, csiNodeMachine),
]
