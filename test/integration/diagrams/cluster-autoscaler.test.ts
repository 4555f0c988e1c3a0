import { beforeAll, expect, test } from 'vitest'
import { createCluster } from '#runtime/cluster/create'
import { listChanges } from '#runtime/inspection/changes/changes'
import { createArchitectureView } from '#runtime/inspection/pictures/architecture'
import { getChangeFlow } from '#runtime/inspection/pictures/flows'
import { selectSequence } from '#runtime/inspection/pictures/sequence'
import { selectTimeline } from '#runtime/inspection/pictures/timeline-diagram'
import { recordTrace } from '#runtime/inspection/recording/recorder'
import type { ClusterTrace } from '#runtime/inspection/trace/trace'
import { createFullCluster, grow, requesting, shrink } from '#test/support/autoscaled-cluster'
import { findWrongPictures } from '#test/support/picture-oracle/rules'

/** The pool grows to two nodes, and shrinks again. */
let cycle: ClusterTrace
beforeAll(() => {
  const cluster = createFullCluster()
  cycle = recordTrace(cluster, () => {
    grow(cluster)
    shrink(cluster)
  })
})

const listRows = (trace: ClusterTrace): string[] =>
  selectSequence(trace, { actors: ['cluster-autoscaler', 'cloud-api'] })
    .messages.filter(({ kind }) => kind === undefined)
    .map(({ from, to, label }) => `${from} → ${to}: ${label}`)

const findPoolPlots = (trace: ClusterTrace) =>
  selectTimeline(trace).sections.find(({ title }) => title === 'Size of node pools')?.plots ?? []

/** Lists the successive sizes in the first plot. Its last sample only closes it. */
function listSizes(trace: ClusterTrace): number[] {
  const samples = findPoolPlots(trace)[0]?.samples.slice(0, -1) ?? []
  const sizes = samples.map(([, counts]) => counts.reduce((a, b) => a + b))
  return sizes.filter((size, i) => size !== sizes[i - 1])
}

test('a sequence has the order, the taints, the eviction and the deletion', () => {
  expect(listRows(cycle)).toEqual([
    'cluster-autoscaler → cloud-api: add 1 node to pool web',
    'cluster-autoscaler → kube-apiserver: Node node-2: add taint DeletionCandidateOfClusterAutoscaler:PreferNoSchedule',
    'cluster-autoscaler → kube-apiserver: Node node-2: add taint ToBeDeletedByClusterAutoscaler:NoSchedule, cordon',
    'cluster-autoscaler → kube-apiserver: evict Pod hub-A1',
    'kube-apiserver → kube-apiserver: delete Pod hub-A1',
    'cluster-autoscaler → cloud-api: delete node-2 from pool web',
  ])
})

test('a sequence shows the silence of a deleted node as no failure', () => {
  const rows = selectSequence(cycle).messages.filter(({ label }) => label === 'Node node-2: Ready=Unknown')
  expect(rows.map(({ isFailure }) => isFailure)).toEqual([undefined])
})

test("a timeline has the pool's size, and shows a scale-down as no failure", () => {
  const trace = cycle
  expect(findPoolPlots(trace).map(({ label }) => label)).toEqual(['web (1 to 2)'])
  expect(listSizes(trace)).toEqual([1, 2, 1])
  const { sections, marks } = selectTimeline(trace)
  const node = sections.flatMap(({ lanes }) => lanes).find(({ label }) => label === 'node-2')
  expect(node?.segments.slice(-2).map(({ label, tone }) => `${label}: ${tone}`)).toEqual([
    'Cordoned: ending',
    'Host removed: ending',
  ])
  const deletion = trace.objects.get('nodes//node-2')?.at(-1) ?? expect.unreachable()
  expect(node?.segments.at(-1)?.endMs).toBe(trace.getTimeMs(deletion.step))
  expect(marks.map(({ kind }) => kind)).not.toContain('fault')
})

test('a pool of fixed size is plotted only if a command changes it', () => {
  const cluster = createCluster({ nodePools: [{ name: 'web', size: 1 }] })
  expect(findPoolPlots(recordTrace(cluster, () => cluster.run('1s')))).toEqual([])
  const trace = recordTrace(cluster, () => {
    cluster.run('1s')
    cluster.scaleNodePool('web', 2)
    cluster.run('10s')
  })
  expect(listSizes(trace)).toEqual([1, 2])
})

test('the architecture and the Map lead from the autoscaler to the cloud', () => {
  const trace = cycle
  const arrows = createArchitectureView(trace).edges.filter(({ source }) => source === '/cluster-autoscaler')
  expect(arrows.map(({ target }) => target).sort()).toEqual(['/cloud-api', 'Control plane/kube-apiserver'])
  const calls = listChanges(trace).filter(({ cloudCall }) => cloudCall !== undefined)
  const legs = calls.flatMap((call) => getChangeFlow(trace, call).legs).map(({ from, to }) => `${from.id} ${to.id}`)
  expect(legs).toEqual(Array(2).fill('cluster-autoscaler/cloud cloud-api/cloud'))
})

test.each([
  [
    { kind: 'fail-launch', pool: 'web', error: 'sold out' },
    [
      'cloud-api → cloud-api: the cloud could not launch node-2 in pool web',
      'cluster-autoscaler → cloud-api: delete node-2 from pool web',
    ],
  ],
  [{ kind: 'throttle-cloud-api', perSecond: 0 }, ['cloud-api → cluster-autoscaler: error']],
] as const)('a sequence shows what %j does to an order', (fault, rows) => {
  const cluster = createFullCluster()
  const trace = recordTrace(cluster, () => {
    cluster.faults.inject(fault)
    cluster.apply(requesting('hub', '500m'))
    cluster.run('1m')
  })
  expect(listRows(trace)).toEqual(expect.arrayContaining([...rows]))
})

test('the pictures of a pool that grows and shrinks agree with the run', async () => {
  const problems = await findWrongPictures(createFullCluster(), (cluster) => {
    grow(cluster)
    shrink(cluster)
  })
  expect(problems).toEqual([])
})
