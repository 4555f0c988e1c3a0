/** Plays recorded sequences on the simulator. */
import { formatRfc3339Micro } from '#base/time/time'
import { buildPatchRequest } from '#client/requests'
import { QUOTA_RESYNC_PERIOD_MS } from '#machines/control-plane/kube-controller-manager/controllers/resourcequota/resource-quota'
import { createCluster } from '#runtime/public-api/index'
import { Client } from '#test/support/api-server/fuzz-client'
import { ADMIN_USER } from '../controllers/scripted-kubelets.ts'
import { type Divergence, findDivergence } from './compare.ts'
import { buildManifest, CLIENT_QPS, type ControlPlane, KUBERNETES_VERSION, send } from './control-plane.ts'
import { KINDS, toTarget } from './kinds.ts'
import { play } from './play.ts'
import type { Recording, Sequence } from './types.ts'

const BOOT_MS = 30_000
/** Its multiples spread evenly over a second, the volume binder's period of 15 s and the resync of quotas. */
const PHASE_STEP_MS = 110_382
const LEASE_PERIOD_MS = 30_000

/**
 * Returns the sequences that differ from the recording with every seed, each with its latest divergence. A recording
 * is one sample of upstream's random choices and races, so one seed that agrees is enough.
 */
export async function compareWithRecording(
  sequences: readonly Sequence[],
  real: Recording,
  seedCount = 8,
): Promise<readonly Divergence[]> {
  const latest = new Map<Sequence, Divergence>()
  let remaining = sequences
  for (let seed = 1; seed <= seedCount && remaining.length > 0; seed++) {
    const simulated = await replay(remaining, real, seed)
    for (const sequence of remaining) {
      const divergence = findDivergence(sequence, simulated, real)
      if (divergence === undefined) latest.delete(sequence)
      else if (divergence.round > (latest.get(sequence)?.round ?? -1)) latest.set(sequence, divergence)
    }
    remaining = [...latest.keys()]
  }
  return [...latest.values()]
}

/** Ends each round at its recorded time, so that timers and backoffs expire in the same rounds. */
export function replay(
  sequences: readonly Sequence[],
  { times }: Pick<Recording, 'times'>,
  seed: number,
): Promise<Recording> {
  return play(startControlPlane(seed), sequences, times.length, ({ round, totalMs }) => totalMs >= (times[round] ?? 0))
}

function startControlPlane(seed: number): ControlPlane {
  const rate = { perSecond: CLIENT_QPS, burst: CLIENT_QPS }
  const cluster = createCluster({
    kubernetesVersion: KUBERNETES_VERSION,
    nodes: 0,
    ready: false,
    localVolumes: false,
    csi: false,
    controllerRate: rate,
    schedulerRate: rate,
    seed,
  })
  // Each seed meets the periodic loops in another phase.
  cluster.run(BOOT_MS + ((seed * PHASE_STEP_MS) % QUOTA_RESYNC_PERIOD_MS))
  const client = new Client(cluster)
  let leasesRenewedAt = 0
  const controlPlane: ControlPlane = {
    now: () => cluster.system.clock('cp-1'),
    sendHttp: async (request) => client.send(request),
    list: (kind) => cluster.get(KINDS[kind].resource),
    async sleep(durationMs) {
      client.advance(durationMs)
      if (controlPlane.now() - leasesRenewedAt < LEASE_PERIOD_MS) return
      leasesRenewedAt = controlPlane.now()
      await renewNodeLeases(controlPlane)
    },
    async forEach(items, visit) {
      for (const item of items) await visit(item)
    },
  }
  return controlPlane
}

async function renewNodeLeases(controlPlane: ControlPlane): Promise<void> {
  for (const node of controlPlane.list('node')) {
    const { name } = node.metadata
    const lease = buildManifest('lease', name, { spec: { renewTime: formatRfc3339Micro(controlPlane.now()) } })
    const request = buildPatchRequest(
      ADMIN_USER,
      toTarget('lease', { name, namespace: 'kube-node-lease' }),
      'apply',
      lease,
    )
    await send(controlPlane, { ...request, options: { fieldManager: 'kubelet' } })
  }
}
