import { expect, test } from 'vitest'
import { findKubeletViolations, POD_WORKER_INVARIANTS } from '#machines/node/kubelet/invariants'
import type { KubeletContext } from '#machines/node/kubelet/kubelet'
import { createPodWorkerContext } from '#machines/node/kubelet/pod/worker'
import { handlePodDeltas } from '#machines/node/kubelet/pod-manager'
import { EMPTY_POD_MANAGER_STATE } from '#machines/node/kubelet/pod-manager-state'
import type { InformerCacheChanged } from '#protocol/cache'
import type { ApiObject, Node, Pod } from '#protocol/objects'
import { createCluster } from '#runtime/cluster/create'
import { DEFAULT_RANDOM_FAULT_KINDS, generateRandomFaults } from '#runtime/faults/random'
import { createPodWorkerInput, KUBELET_DEPENDENCIES, makePendingPod } from '#test/support/fixtures/kubelet'
import { sampleRows } from '#test/support/soak'
import { watchStepInvariants } from '#test/support/step-invariants'

const createNode = (allocatable: Readonly<Record<string, string>>): Node => ({
  apiVersion: 'v1',
  kind: 'Node',
  metadata: { name: 'node-1' },
  status: { allocatable },
})
const SMALL_NODE = createNode({ cpu: '1', pods: '110' })
const LARGE_NODE = createNode({ cpu: '8', pods: '110' })
const podWithCpuRequest = (name: string, cpu: string, overrides: Partial<Pod> = {}): Pod => ({
  ...makePendingPod({ containers: [{ name: 'c', resources: { requests: { cpu } } }] }, { name, uid: name }),
  ...overrides,
})
const podsAddedEvent = (...pods: readonly Pod[]): InformerCacheChanged =>
  ({
    type: 'cache.changed',
    resource: 'pods',
    deltas: pods.map((now) => ({ key: `default/${now.metadata.name}`, previous: undefined, current: now })),
  }) as unknown as InformerCacheChanged
const createContext = (actualNode: Node): KubeletContext =>
  ({
    node: actualNode,
    pods: EMPTY_POD_MANAGER_STATE,
    parts: KUBELET_DEPENDENCIES,
    input: {},
    problems: [],
    registrationFailures: 0,
    isRegistered: true,
    deferredDeltas: [],
  }) as unknown as KubeletContext
/** Returns the violations caused by admitting pods against `assumedNode` when the kubelet's node is `actualNode`. */
function findViolationsAfter(actualNode: Node, assumedNode: Node, event: InformerCacheChanged): readonly string[] {
  const before = createContext(actualNode)
  const [pods] = handlePodDeltas(before.pods, event.deltas, KUBELET_DEPENDENCIES, assumedNode)
  return findKubeletViolations('kubelet', { before, after: { ...before, pods }, event })
}

test('reports no violation for pods that fit', () => {
  expect(
    findViolationsAfter(
      SMALL_NODE,
      SMALL_NODE,
      podsAddedEvent(podWithCpuRequest('a', '500m'), podWithCpuRequest('b', '500m')),
    ),
  ).toEqual([])
})
test('reports no violation when a pod that does not fit is rejected', () => {
  expect(
    findViolationsAfter(
      SMALL_NODE,
      SMALL_NODE,
      podsAddedEvent(podWithCpuRequest('a', '600m'), podWithCpuRequest('b', '600m')),
    ),
  ).toEqual([])
})
test('reports a pod that is admitted although it does not fit', () => {
  const expected = ['a kubelet admits only pods that fit in the remaining capacity of its node']
  expect(findViolationsAfter(SMALL_NODE, LARGE_NODE, podsAddedEvent(podWithCpuRequest('a', '2')))).toEqual(expected)
  expect(
    findViolationsAfter(
      SMALL_NODE,
      LARGE_NODE,
      podsAddedEvent(podWithCpuRequest('a', '600m'), podWithCpuRequest('b', '600m')),
    ),
  ).toEqual(expected)
  const tainted: Node = { ...SMALL_NODE, spec: { taints: [{ key: 'k', effect: 'NoExecute' }] } }
  expect(findViolationsAfter(tainted, SMALL_NODE, podsAddedEvent(podWithCpuRequest('a', '1m')))).toEqual(expected)
})
test('checks a replacement pod when its predecessor of the same name terminates', () => {
  const contextWithReplacement = (actualNode: Node): KubeletContext => {
    const [first] = handlePodDeltas(
      EMPTY_POD_MANAGER_STATE,
      podsAddedEvent(podWithCpuRequest('a', '1')).deltas,
      KUBELET_DEPENDENCIES,
      actualNode,
    )
    const next = podWithCpuRequest('a', '4')
    const work = first.byKey.update('default/a', (tracked) => ({
      ...(tracked as NonNullable<typeof tracked>),
      removed: true,
      replacement: { ...next, metadata: { ...next.metadata, uid: 'a2' } },
    }))
    return { ...createContext(actualNode), pods: { ...first, byKey: work } }
  }
  const before = contextWithReplacement(SMALL_NODE)
  const event = { type: 'pod.terminated', key: 'default/a', uid: 'a' }
  const pods = handlePodDeltas(
    EMPTY_POD_MANAGER_STATE,
    [{ key: 'default/a', previous: undefined, current: before.pods.byKey.get('default/a')?.replacement }],
    KUBELET_DEPENDENCIES,
    LARGE_NODE,
  )[0]
  expect(findKubeletViolations('kubelet', { before, after: { ...before, pods }, event })).toHaveLength(1)
  expect(
    findKubeletViolations('kubelet', {
      before: contextWithReplacement(LARGE_NODE),
      after: { ...contextWithReplacement(LARGE_NODE), pods },
      event,
    }),
  ).toEqual([])
})
test('allows a terminating pod to bypass admission', () => {
  const oversized = podWithCpuRequest('a', '2', { status: { phase: 'Running' } })
  const deleting = { ...oversized, metadata: { ...oversized.metadata, deletionTimestamp: '2026-01-01T00:00:00Z' } }
  expect(findViolationsAfter(SMALL_NODE, SMALL_NODE, podsAddedEvent(deleting))).toEqual([])
})
test('reports tracked usage that differs from the sum over the pods', () => {
  const before = createContext(LARGE_NODE)
  const event = podsAddedEvent(podWithCpuRequest('a', '2'))
  const [pods] = handlePodDeltas(before.pods, event.deltas, KUBELET_DEPENDENCIES, LARGE_NODE)
  const used = { ...pods.used, amounts: { ...pods.used.amounts, cpu: 1 } }
  expect(findKubeletViolations('kubelet', { before, after: { ...before, pods: { ...pods, used } }, event })).toEqual([
    'the resource usage tracked by a kubelet equals the sum over its pods',
  ])
})
test('reports a rejected pod that has a sandbox or container', () => {
  const rejection = { reason: 'OutOfcpu', message: '' } as const
  const after = createPodWorkerContext(createPodWorkerInput(makePendingPod(), { rejection }))
  const event = { type: 'x' }
  const [nothingStarted] = POD_WORKER_INVARIANTS
  expect(nothingStarted?.holds({ before: after, after, event })).toBe(true)
  const withSandbox = { ...after, sandbox: { id: 's', ips: [] } }
  expect(findKubeletViolations('pod-worker', { before: after, after: withSandbox, event })).toHaveLength(1)
  expect(
    findKubeletViolations('pod-worker', { before: after, after: { ...after, containerId: 'c' }, event }),
  ).toHaveLength(1)
})
test('ignores steps of other machines', () => {
  expect(findKubeletViolations('etcd-member', { before: {}, after: {}, event: { type: 'x' } })).toEqual([])
})

/** Creates pods that bypass the scheduler with `nodeName`. Twelve are twice as many as fit. */
const createBoundPods = (count: number): readonly ApiObject[] =>
  Array.from({ length: count }, (_, i): ApiObject & { readonly spec: unknown } => ({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: `p${i}`, namespace: 'default' },
    spec: {
      nodeName: `node-${(i % 2) + 1}`,
      terminationGracePeriodSeconds: 2,
      containers: [
        {
          name: 'c',
          image: 'busybox:1.36',
          command: ['sh', '-c', i % 3 === 0 ? 'sleep 20' : 'sleep 3600'],
          resources: { requests: { cpu: '600m' } },
          ...(i === 5 ? { ports: [{ containerPort: 80, hostPort: 80 }] } : {}),
        },
      ],
    },
  }))
const SEEDS = sampleRows([1, 2, 3], 1)

test.each(SEEDS)('kubelet invariants hold after every step under fault injection: seed %i', (seed) => {
  const cluster = createCluster({ nodes: 2, seed, capacity: { cpu: '2', memory: '4Gi', pods: '110' } })
  const getViolations = watchStepInvariants(cluster.system, findKubeletViolations)
  cluster.run('20s')
  cluster.apply(createBoundPods(12))
  cluster.run('15s')
  expect(cluster.get('pods').map((item) => (item as Pod).status?.phase)).toContain('Failed')
  const profile = { kinds: DEFAULT_RANDOM_FAULT_KINDS, every: '15s', until: '4m' } as const
  const faults = generateRandomFaults(cluster, profile).map((fault) =>
    cluster.faults.inject(fault, { owner: 'generated' }),
  )
  cluster.run('3m')
  expect(getViolations()).toEqual([])
  expect(faults.filter(({ injected }) => injected > 0).length).toBeGreaterThan(3)
})
