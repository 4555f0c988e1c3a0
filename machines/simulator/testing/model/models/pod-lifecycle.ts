/** A model of the lifecycle of one pod. */
import { createMachine } from 'xstate'
import type { Cluster } from '#cluster/cluster'
import { createCluster } from '#cluster/create'
import type { ClusterOptions } from '#cluster-core/options/options'
import { getObjectCondition } from '#cluster-core/queries/views'
import { buildPod } from '../../graph/manifests.ts'
import type { ModelTest } from '../test-options.ts'

const machine = createMachine({
  id: 'pod-lifecycle',
  initial: 'absent',
  states: {
    absent: { on: { create: 'unschedulable' } },
    unschedulable: { description: 'The only node is cordoned.', on: { uncordon: 'scheduled', delete: 'deleted' } },
    scheduled: {
      initial: 'ready',
      states: {
        ready: { on: { failProbe: 'unready', crash: 'crashLooping', restartKubelet: 'ready' } },
        unready: { on: { repair: 'ready' } },
        crashLooping: { on: { repair: 'ready' } },
      },
      on: { delete: 'deleted' },
    },
    deleted: { type: 'final' },
  },
})

const POD = buildPod('web', {
  image: 'example.com/app:1',
  ports: [{ containerPort: 80 }],
  readinessProbe: { httpGet: { port: 80 }, periodSeconds: 2 },
  resources: { limits: { memory: '64Mi' } },
})
const getPod = (cluster: Cluster) => cluster.pod('web').object
const getContainer = (cluster: Cluster) => getPod(cluster)?.status?.containerStatuses?.[0]

/** Returns a test for `testModel`: a pod is scheduled, fails its probe, crashes, recovers and is deleted. */
export const createPodLifecycleModel = (options: ClusterOptions = {}): ModelTest<typeof machine, Cluster> => ({
  machine,
  setup: () => {
    const cluster = createCluster({ ...options, nodes: 1 })
    cluster.kubectl.cordon('node-1')
    return cluster
  },
  events: {
    create: (cluster) => cluster.apply(POD),
    uncordon: (cluster) => cluster.kubectl.uncordon('node-1'),
    failProbe: ({ faults }) => faults.inject({ kind: 'fail-probe', pods: 'pod/web', probe: 'readiness' }),
    crash: ({ faults }) => faults.inject({ kind: 'consume-memory', pods: 'pod/web', quantity: '128Mi' }),
    repair: ({ faults }) => {
      for (const { owner, end } of faults.list()) if (owner === 'script') end()
    },
    restartKubelet: (cluster) => cluster.faults.crash('kubelet/node-1'),
    delete: (cluster) => cluster.kubectl.delete('pod/web', { wait: false }),
  },
  states: {
    absent: (cluster) => getPod(cluster) === undefined,
    unschedulable: (cluster) => getObjectCondition(getPod(cluster), 'PodScheduled')?.reason === 'Unschedulable',
    // After a crash loop, the kubelet backs off for up to five minutes.
    'scheduled.ready': { condition: (cluster) => cluster.pod('web').ready, within: '6m' },
    'scheduled.unready': (cluster) => getContainer(cluster)?.state?.running !== undefined && !cluster.pod('web').ready,
    // The container runs briefly between back-offs, so only `lastState` shows the crash loop at all times.
    'scheduled.crashLooping': {
      condition: (cluster) => getContainer(cluster)?.lastState?.terminated?.reason === 'OOMKilled',
      stableFor: '1m',
    },
    deleted: (cluster) => getPod(cluster) === undefined,
  },
  assertions: {
    'scheduled.crashLooping': (cluster) =>
      cluster.runUntil(() => getContainer(cluster)?.state?.waiting?.reason === 'CrashLoopBackOff', { within: '1m' }),
  },
  within: '1m',
})
