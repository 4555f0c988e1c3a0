/** Creates the namespaces and nodes of sequences, and the objects that they share. */
import { formatRfc3339 } from '#base/time/time'
import { buildListRequest } from '#client/requests'
import type { Node } from '#protocol/objects'
import { encodeRequest } from '../controllers/recorder/http.ts'
import { ADMIN_USER } from '../controllers/scripted-kubelets.ts'
import { type ControlPlane, createObject } from './control-plane.ts'
import { KINDS } from './kinds.ts'
import { CSI_DRIVER } from './operations.ts'
import type { Sequence } from './types.ts'

const SETUP_TIMEOUT_MS = 180_000
/** Controllers discover a new kind within 30 s. */
const DISCOVERY_MS = 32_000
const WIDGET_DEFINITION = {
  group: 'example.com',
  scope: 'Namespaced',
  names: { kind: 'Widget', plural: 'widgets' },
  versions: [
    {
      name: 'v1',
      served: true,
      storage: true,
      subresources: {
        status: {},
        scale: {
          specReplicasPath: '.spec.replicas',
          statusReplicasPath: '.status.replicas',
          labelSelectorPath: '.status.selector',
        },
      },
      schema: { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } },
    },
  ],
}

export async function setUp(controlPlane: ControlPlane, sequences: readonly Sequence[]): Promise<void> {
  const { resource } = KINDS.widget
  await createObject(controlPlane, 'crd', resource, { spec: WIDGET_DEFINITION })
  const listWidgets = encodeRequest(buildListRequest(ADMIN_USER, { resource }))
  await waitFor(controlPlane, 'Widgets', async () => (await controlPlane.sendHttp(listWidgets)).code === 200)
  await createSharedObjects(controlPlane)
  await controlPlane.forEach(sequences, async ({ id, nodes }) => {
    await createObject(controlPlane, 'ns', id)
    for (let i = 1; i <= nodes; i++) await createNode(controlPlane, `${id}-n${i}`, id, '2')
  })
  await controlPlane.sleep(DISCOVERY_MS)
  await controlPlane.watch?.()
  await waitFor(controlPlane, 'service accounts and untainted nodes', () => {
    const namespaces = new Set(controlPlane.list('sa').map(({ metadata }) => metadata.namespace))
    const hasTaints = controlPlane.list('node').some((node: Node) => node.spec?.taints?.length)
    return !hasTaints && sequences.every(({ id }) => namespaces.has(id))
  })
}

async function createSharedObjects(controlPlane: ControlPlane): Promise<void> {
  await createNode(controlPlane, 'shared', 'shared', '9000')
  await createObject(controlPlane, 'driver', CSI_DRIVER, { spec: { attachRequired: false } })
  await createObject(controlPlane, 'sc', 'now', { provisioner: CSI_DRIVER, allowVolumeExpansion: true })
  await createObject(controlPlane, 'sc', 'late', { provisioner: CSI_DRIVER, volumeBindingMode: 'WaitForFirstConsumer' })
  await createObject(controlPlane, 'priority', 'low', { value: 10 })
  await createObject(controlPlane, 'priority', 'high', { value: 100 })
  await createObject(controlPlane, 'priority', 'polite', { value: 200, preemptionPolicy: 'Never' })
}

function createNode(controlPlane: ControlPlane, name: string, pool: string, cpu: string): Promise<void> {
  const now = formatRfc3339(controlPlane.now())
  const capacity = { cpu, memory: '9000Gi', pods: '5000' }
  const conditions = [{ type: 'Ready', status: 'True', lastHeartbeatTime: now, lastTransitionTime: now }]
  return createObject(controlPlane, 'node', name, {
    metadata: { labels: { 'kubernetes.io/hostname': name, 'topology.kubernetes.io/zone': 'z1', pool } },
    status: { capacity, allocatable: capacity, conditions },
  })
}

async function waitFor(
  controlPlane: ControlPlane,
  subject: string,
  isDone: () => boolean | Promise<boolean>,
): Promise<void> {
  const deadline = controlPlane.now() + SETUP_TIMEOUT_MS
  while (!(await isDone())) {
    if (controlPlane.now() > deadline) throw new Error(`timed out waiting for ${subject}`)
    await controlPlane.sleep(500)
  }
}
