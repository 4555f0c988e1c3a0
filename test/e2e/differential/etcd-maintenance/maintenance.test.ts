/** Compares a full and a restored etcd with the recording of a real one behind kube-apiserver. */
import { readFileSync } from 'node:fs'
import { type Cluster, createCluster } from 'kube-orrery'
import { expect, test } from 'vitest'
import type { EventObject } from 'xstate'
import type { ApiResponse, WatchEvents, WatchFailed } from '#protocol/api'
import { ADMIN_USER } from '#protocol/kubectl'
import { type ControlPlane, QUOTA_BYTES, runMaintenanceConversation } from './conversation.ts'

type Results = Awaited<ReturnType<typeof runMaintenanceConversation>>
const recorded: Results = JSON.parse(readFileSync(new URL('responses.json', import.meta.url), 'utf8'))
const CLIENT = 'client/outside'
const REQUEST = { type: 'api.request', user: ADMIN_USER, resource: 'configmaps', namespace: 'default' }

function describeWatchEvent(event: EventObject): string[] {
  if (event.type === 'stream.ended') return ['closed']
  if (event.type === 'watch.failed') return [`ERROR ${(event as WatchFailed).status.code}`]
  return (event as WatchEvents).changes.map(({ type, object }) => `${type} ${object.metadata.name}`)
}

function connect(cluster: Cluster): ControlPlane {
  const { system, etcd } = cluster
  const listeners = new Map<number, (event: EventObject) => void>()
  system.bindExternal(CLIENT, ({ number, event }) => listeners.get(number)?.(event))
  const open = <E extends EventObject>(op: 'call' | 'stream', event: E, listener: (reply: EventObject) => void) =>
    listeners.set(system.operate({ op, to: 'kube-apiserver/cp-1', event, from: CLIENT }), listener)
  const call = (event: EventObject): unknown => {
    const replies: EventObject[] = []
    open('call', event, (reply) => replies.push(reply))
    cluster.clock.advance(() => replies.length > 0, { withinMs: 60_000, every: 'step' })
    return replies[0]
  }
  return {
    async send(request) {
      const { code, status, object, list } = call({ ...REQUEST, ...request }) as ApiResponse
      const resourceVersion = (list ?? object?.metadata)?.resourceVersion ?? ''
      const names = list?.objects.values().map(({ metadata }) => metadata.name)
      return { code, message: status?.message, resourceVersion, names }
    },
    watch(resourceVersion) {
      const events: string[] = []
      const request = { ...REQUEST, verb: 'watch', options: { resourceVersion } }
      open('stream', request, (event) => events.push(...describeWatchEvent(event)))
      return events
    },
    isReady: async () => (call({ type: 'api.health' }) as { ok: boolean }).ok,
    sleep: async (ms) => cluster.run(ms),
    status: () => etcd.status()[0] ?? expect.unreachable(),
    compact: () => etcd.compact(),
    defragment: () => etcd.defragment(),
    disarm: () => etcd.disarm(),
    snapshot() {
      const snapshot = etcd.snapshot()
      return async (bumpRevision) => etcd.restore(snapshot, { bumpRevision })
    },
  }
}

test.each([1, 3])(
  'clients and watches see what they see on a real control plane (%i members)',
  async (controlPlanes) => {
    const cluster = createCluster({
      apiOnly: true,
      kubernetesVersion: '1.34',
      controlPlanes,
      etcdQuota: String(QUOTA_BYTES),
    })
    const { quota, restore, restoreWithBump } = await runMaintenanceConversation(connect(cluster))
    expect.soft(quota.seen).toEqual(recorded.quota.seen)
    expect.soft(restoreWithBump).toEqual(recorded.restoreWithBump)
    expect.soft(restore).toEqual(recorded.restore)
    for (const name of Object.keys(quota.sizes) as (keyof typeof quota.sizes)[])
      expect.soft(Math.abs(quota.sizes[name] / recorded.quota.sizes[name] - 1), name).toBeLessThan(0.2)
  },
)
