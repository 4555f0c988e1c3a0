/** Annotates nodes with how long kubelets may cache Secrets and ConfigMaps (pkg/controller/ttl). */

import type { ControllerDefinition } from '#client/controller/definition'
import { createReconcilerMachine } from '#client/controller/reconciler'
import { type ControllerRegistration, defineQueueController } from '#client/controller/registration'
import { buildPatchRequest } from '#client/requests'
import type { Node } from '#protocol/objects'
import { computeDesiredNodeTtl, NODE_TTL_ANNOTATION } from './desired-ttl.ts'

export const nodeTtlMachine = createReconcilerMachine({
  id: 'node-ttl',
  description: 'Annotates one Node with how long its kubelet may cache Secrets and ConfigMaps.',
  flow: {
    title: 'One sync of the TTL controller',
    trigger: 'a Node changes',
    compare: 'Choose a cache time: longer in a larger cluster',
    difference: 'the annotation differs',
    act: 'Annotate the Node: with how long its kubelet may cache Secrets and ConfigMaps',
  },
  decide: (view, key, { user }) => {
    const node = view.nodes?.objects.get(key)
    if (node === undefined) return { stopsActor: true }
    const ttl = computeDesiredNodeTtl(node, view.nodes?.objects.size ?? 0)
    if (ttl === undefined) return {}
    const body = { metadata: { annotations: { [NODE_TTL_ANNOTATION]: ttl } } }
    return { writes: [{ request: buildPatchRequest(user, { resource: 'nodes', name: key }, 'strategic', body) }] }
  },
})

export const ttlController: ControllerDefinition = {
  name: 'ttl',
  resource: 'nodes',
  object: 'node-ttl',
  workers: 5,
  caches: [{ resource: 'nodes' }],
  // As upstream, a node is updated only when it changes; a change in cluster size does not enqueue other nodes.
  mapToKeys: (_, { key, current }, view) =>
    current === undefined || computeDesiredNodeTtl(current as Node, view.nodes?.objects.size ?? 0) !== undefined
      ? [key]
      : [],
}
export const nodeTtlRegistration: ControllerRegistration = defineQueueController(ttlController, nodeTtlMachine)
