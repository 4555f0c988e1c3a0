/**
 * CPU and memory use must depend on the objects that exist, never on a number in a spec. A regression makes these tests
 * time out or run out of memory.
 */

import { beforeAll, describe, expect, test } from 'vitest'
import { UsageError } from '#actor-model/options/usage-error'
import type { ApiObject } from '#protocol/objects'
import { type Cluster, createCluster } from '#runtime/public-api/index'

const MAX = 2 ** 31 - 1
const labels = { app: 'a' }
const template = (restartPolicy: string, image = 'nginx') => ({
  metadata: { labels },
  spec: { restartPolicy, containers: [{ name: 'c', image }] },
})
const object = (apiVersion: string, kind: string, spec: object) =>
  ({ apiVersion, kind, metadata: { name: 'a' }, spec }) as ApiObject
const workload = (kind: string, spec: object) =>
  object('apps/v1', kind, { selector: { matchLabels: labels }, template: template('Always'), ...spec })
const job = (spec: object) => object('batch/v1', 'Job', { template: template('Never'), ...spec })
const autoscaler = object('autoscaling/v2', 'HorizontalPodAutoscaler', {
  scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'a' },
  minReplicas: MAX - 1,
  maxReplicas: MAX,
})
const podManagementPolicy = 'Parallel'

let base: Cluster
beforeAll(() => {
  base = createCluster({ nodes: 1, maxObjects: MAX })
  base.run('15s')
})

const HUGE_WORKLOADS: readonly [string, readonly ApiObject[], number][] = [
  ['StatefulSet replicas', [workload('StatefulSet', { replicas: MAX, revisionHistoryLimit: MAX })], 3],
  ['Parallel StatefulSet replicas', [workload('StatefulSet', { replicas: MAX, podManagementPolicy })], 40],
  ['ordinals.start', [workload('StatefulSet', { replicas: MAX, podManagementPolicy, ordinals: { start: MAX } })], 40],
  ['ReplicaSet replicas', [workload('ReplicaSet', { replicas: MAX, minReadySeconds: MAX })], 40],
  [
    'ReplicationController replicas',
    [object('v1', 'ReplicationController', { replicas: MAX, template: template('Always') })],
    40,
  ],
  [
    'Deployment replicas',
    [
      workload('Deployment', { replicas: MAX }),
      object('policy/v1', 'PodDisruptionBudget', { selector: { matchLabels: labels }, maxUnavailable: '50%' }),
    ],
    40,
  ],
  ['Job parallelism', [job({ parallelism: MAX, completions: MAX, backoffLimit: MAX })], 40],
  [
    'Indexed Job completions',
    [
      job({
        completionMode: 'Indexed',
        parallelism: 100_000,
        completions: MAX,
        successPolicy: { rules: [{ succeededIndexes: `0-${MAX - 1}` }] },
      }),
    ],
    40,
  ],
  ['HorizontalPodAutoscaler bounds', [workload('Deployment', {}), autoscaler], 40],
]

test.each(HUGE_WORKLOADS)('pods are created gradually with huge %s', (_, objects, count) => {
  const cluster = base.fork()
  const countPods = (): number => cluster.get('pods', { namespace: 'default' }).length
  cluster.apply(objects)
  cluster.runUntil(() => countPods() >= count, { within: '1m' })
  cluster.run('1s')
  expect(countPods()).toBeLessThan(100)
})

test.each([
  ['Deployment', { strategy: { rollingUpdate: { maxSurge: 2_000_000_000 } } }],
  ['Deployment', { strategy: { rollingUpdate: { maxSurge: `${MAX}%`, maxUnavailable: MAX } } }],
  ['DaemonSet', { updateStrategy: { rollingUpdate: { maxSurge: MAX, maxUnavailable: 0 } } }],
])('a %s rolls out with %j', (kind, spec) => {
  const cluster = base.fork()
  for (const image of ['nginx:1', 'nginx:2']) {
    cluster.apply(workload(kind, { ...spec, template: template('Always', image) }))
    cluster.run('1m')
    expect(cluster.get('pods', { namespace: 'default' })).toMatchObject([{ spec: { containers: [{ image }] } }])
  }
})

describe('maxObjects', () => {
  const ADVICE = 'raise maxObjects (--max-objects)'
  const configMaps = (count: number) =>
    Array.from({ length: count }, (_, i) => ({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: `c-${i}` } }))
  let limited: Cluster
  beforeAll(() => {
    limited = createCluster({ nodes: 1, maxObjects: 500 })
  })

  test.each(HUGE_WORKLOADS)('huge %s end the run at once', (_, objects) => {
    const apply = () => limited.fork().apply(objects)
    expect(apply).toThrow(UsageError)
    expect(apply).toThrow(/^\w+ default\/a: it asks for \d+ pods, but .* at most 500 objects/)
  })

  test('a workload may ask for the limit, and not be scaled beyond it', () => {
    const cluster = limited.fork()
    cluster.apply([workload('Deployment', { replicas: 500 }), job({ parallelism: MAX, completions: 1 })])
    expect(() => cluster.kubectl.scale('deployment/a', 501)).toThrow(ADVICE)
  })

  test('workloads that are applied together are refused at once if their sum exceeds the limit', () => {
    const pair = (replicas: number) => [
      workload('Deployment', { replicas: 250 }),
      workload('StatefulSet', { replicas }),
    ]
    expect(() => limited.fork().apply(pair(251))).toThrow(/^2 workloads ask for 501 pods, but .* at most 500 objects/)
    expect(() => limited.fork().apply(pair(250))).not.toThrow()
  })

  test('workloads that exceed the limit together end the run when it is reached', () => {
    const cluster = createCluster({ nodes: 0, maxObjects: 500, controllerRate: 'unlimited' })
    const unscheduled = template('Always')
    const spec = { replicas: 300, template: { ...unscheduled, spec: { ...unscheduled.spec, schedulerName: 'none' } } }
    cluster.apply(workload('ReplicaSet', spec))
    cluster.run('5s')
    expect(() => {
      cluster.apply(workload('Deployment', spec))
      cluster.run('5s')
    }).toThrow(/there are already 5\d\d pods/)
  })

  test('a cluster that is not strict refuses the write and goes on', () => {
    const cluster = createCluster({ nodes: 1, strict: false })
    expect(() => cluster.apply(workload('Deployment', { replicas: 50_001 }))).toThrow(/Forbidden.*raise maxObjects/)
    cluster.apply(workload('Deployment', {}))
    cluster.waitForReady({ stableFor: 0 })
  })

  test('without controllers, only stored objects count', () => {
    const cluster = createCluster({ apiOnly: true, strict: false, maxObjects: 500 })
    cluster.apply(workload('Deployment', { replicas: MAX }))
    expect(() => cluster.apply(configMaps(501))).toThrow('there are already 500 configmaps')
    expect(cluster.get('configmaps')).toHaveLength(500)
    cluster.kubectl.delete('configmap/c-0')
    cluster.apply(configMaps(1))
  })

  test('nodes count as several objects', () => {
    expect(() => createCluster({ nodes: 501 })).toThrow(
      '501 workers and 0 fake nodes need as much memory as 50100 objects',
    )
    expect(() => createCluster({ nodes: 0, fakeNodes: 10_001 })).toThrow(ADVICE)
    const cluster = limited.fork()
    expect(() => cluster.scaleNodePool('default', 6)).toThrow(ADVICE)
    expect(cluster.scaleNodePool('default', 5)).toHaveLength(5)
    expect(() => cluster.addNode()).toThrow(ADVICE)
  })
})
