/**
 * Registers the installed drivers on a node: in its CSINode, and with a zone label. In a real cluster, the
 * node-driver-registrar makes the kubelet do this (pkg/volume/csi/nodeinfomanager).
 */
import { CSI_DRIVERS } from '#api/storage/attachment'
import { createReconcilerMachine, type PlannedApiWrite } from '#client/controller/reconciler'
import { buildCreateRequest, buildPatchRequest, buildUpdateRequest, toObjectRequestTarget } from '#client/requests'
import type { InformerCaches, ObjectReconcilerInput } from '#protocol/cache'
import type { Node, storage } from '#protocol/objects'
import type { CloudDisks } from '#protocol/storage'
import { findCloudDisks, ZONE_LABEL } from './drivers.ts'

export const CSI_NODES = 'csinodes.storage.k8s.io'

function planZoneLabel(node: Node, { user, config }: ObjectReconcilerInput): readonly PlannedApiWrite[] {
  const { labels = {} } = node.metadata
  const label = (config as CloudDisks | undefined)?.zoneLabel
  if (label === undefined || labels[label] !== undefined || labels[ZONE_LABEL] === undefined) return []
  const patch = { metadata: { labels: { [label]: labels[ZONE_LABEL] } } }
  return [{ request: buildPatchRequest(user, toObjectRequestTarget('nodes', node), 'merge', patch) }]
}

function planCsiNode(
  { metadata: { name, uid } }: Node,
  view: InformerCaches,
  input: ObjectReconcilerInput,
): readonly PlannedApiWrite[] {
  const existing = view[CSI_NODES]?.objects.get(name)
  const registered = (existing as storage.CSINode | undefined)?.spec?.drivers ?? []
  const missing = (view[CSI_DRIVERS]?.objects.keys() ?? [])
    .filter((driver) => !registered.some((entry) => entry.name === driver))
    .map((driver) => {
      const disks = findCloudDisks(input, driver)
      return {
        name: driver,
        nodeID: name,
        ...(disks && { topologyKeys: [disks.zoneLabel], allocatable: { count: disks.attachLimit } }),
      }
    })
  if (missing.length === 0) return []
  const metadata = existing?.metadata ?? { name, ownerReferences: [{ apiVersion: 'v1', kind: 'Node', name, uid }] }
  const body = {
    apiVersion: 'storage.k8s.io/v1',
    kind: 'CSINode',
    metadata,
    spec: { drivers: [...registered, ...missing] },
  }
  return [
    { request: (existing ? buildUpdateRequest : buildCreateRequest)(input.user, { resource: CSI_NODES, name }, body) },
  ]
}

export const csiNodeMachine = createReconcilerMachine({
  id: 'csi-node',
  description: 'Registers the installed CSI drivers on one node, in its CSINode and with a zone label.',
  flow: {
    title: 'How a CSI driver is registered on a node',
    trigger: 'a node or a CSIDriver changes',
    compare: "Compare: the installed CSI drivers with those in the node's CSINode",
    difference: 'a driver or its zone label is missing',
    act: 'Register the driver: in the CSINode and with a zone label, as a real kubelet does when the registrar asks',
  },
  decide: (view, key, input) => {
    const node = view.nodes?.objects.get(key)
    return { writes: node ? [...planZoneLabel(node, input), ...planCsiNode(node, view, input)] : [], stopsActor: true }
  },
})
