/** A model of a node that fails while it runs a pod of a Deployment. */
import { createMachine } from 'xstate'
import type { Cluster } from '#cluster/cluster'
import { createCluster } from '#cluster/create'
import type { ClusterOptions } from '#cluster-core/options/options'
import { isReady } from '#cluster-core/queries/views'
import type { Pod } from '#protocol/objects'
import { buildWorkload } from '../../graph/manifests.ts'
import type { ModelTest } from '../test-options.ts'

const machine = createMachine({
  id: 'node-failure',
  initial: 'healthy',
  states: {
    healthy: { on: { partition: 'unreachable.partitioned', powerOff: 'unreachable.poweredOff' } },
    unreachable: {
      description: 'The pod tolerates the unreachable taint for five minutes.',
      initial: 'partitioned',
      states: {
        partitioned: { on: { heal: '#node-failure.healthy', waitFiveMinutes: '#node-failure.evicted' } },
        poweredOff: { on: { powerOn: '#node-failure.healthy', deleteNode: '#node-failure.replaced' } },
      },
    },
    evicted: {
      description: 'The old pod stays Terminating, because its kubelet cannot confirm.',
      on: { heal: 'replaced' },
    },
    replaced: { type: 'final' },
  },
})

const describePod = (pod: Pod): string =>
  `${pod.spec.nodeName} ${pod.metadata.deletionTimestamp ? 'terminating' : isReady(pod) ? 'ready' : 'unready'}`
const describePods = (cluster: Cluster): string =>
  (cluster.get('pods', 'default') as readonly Pod[]).map(describePod).sort().join(', ')
const hasPods = (expected: string) => (cluster: Cluster) => describePods(cluster) === expected

/** Returns a test for `testModel`: a node is partitioned or powered off, and returns before or after the eviction. */
export const createNodeFailureModel = (options: ClusterOptions = {}): ModelTest<typeof machine, Cluster> => ({
  machine,
  setup: () => {
    const cluster = createCluster({ ...options, nodes: 2 })
    cluster.kubectl.cordon('node-2')
    cluster.apply(buildWorkload('Deployment', 'web'))
    cluster.kubectl.rolloutStatus('deployment/web')
    cluster.kubectl.uncordon('node-2')
    return cluster
  },
  events: {
    partition: (cluster) => cluster.faults.partition('node-1', '*'),
    heal: (cluster) => cluster.faults.heal('node-1', '*'),
    powerOff: (cluster) => cluster.faults.powerOff('node-1'),
    powerOn: (cluster) => cluster.faults.powerOn('node-1'),
    deleteNode: (cluster) => cluster.kubectl.delete('node/node-1'),
    waitFiveMinutes: (cluster) => cluster.run('5m'),
  },
  states: {
    healthy: (cluster) => cluster.node('node-1').ready && describePods(cluster) === 'node-1 ready',
    // This state ends by itself, with the eviction.
    unreachable: {
      condition: (cluster) => !cluster.node('node-1').ready && describePods(cluster) === 'node-1 unready',
      stableFor: '1m',
    },
    evicted: hasPods('node-1 terminating, node-2 ready'),
    replaced: hasPods('node-2 ready'),
  },
  within: '2m',
})
