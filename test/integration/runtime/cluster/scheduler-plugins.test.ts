import assert from 'node:assert'
import { expect, test } from 'vitest'
import { type Cluster, type CustomSchedulerPlugin, createCluster, scenario } from '#runtime/public-api/index'
import { runScenario } from '#runtime/testing/scenario/scenario'

/** The forks of one cluster run whichever functions a test has chosen. */
let chosen: Partial<CustomSchedulerPlugin> = {}
const plugin: CustomSchedulerPlugin = {
  name: 'Custom',
  weight: 7,
  filter: (pod, nodeInfo) => chosen.filter?.(pod, nodeInfo),
  score: (pod, nodeInfo) => chosen.score?.(pod, nodeInfo) ?? 0,
  normalizeScore: (scores) => chosen.normalizeScore?.(scores) ?? scores,
}
const profiles = [
  { schedulerName: 'default-scheduler' },
  { schedulerName: 'without', plugins: { multiPoint: { disabled: [{ name: 'Custom' }] } } },
  { schedulerName: 'reweighted', plugins: { score: { enabled: [{ name: 'Custom', weight: 2 }] } } },
]
const schedulerConfiguration = {
  apiVersion: 'kubescheduler.config.k8s.io/v1',
  kind: 'KubeSchedulerConfiguration',
  profiles,
}
const booted = createCluster({ nodes: 2, schedulerPlugins: [plugin], schedulerConfiguration })
booted.apply({ apiVersion: 'scheduling.k8s.io/v1', kind: 'PriorityClass', metadata: { name: 'high' }, value: 10 })
booted.run('5s')

function fork(functions: typeof chosen): Cluster {
  chosen = functions
  return booted.fork()
}
function addPod(cluster: Cluster, name: string, fields: object = {}): string | undefined {
  const spec = { containers: [{ name: 'app', image: 'nginx' }], terminationGracePeriodSeconds: 0, ...fields }
  cluster.apply({ apiVersion: 'v1', kind: 'Pod', metadata: { name }, spec })
  cluster.run('3s')
  return getNode(cluster, name)
}
const getNode = (cluster: Cluster, name: string) => cluster.pod(name).object?.spec.nodeName

test.each([
  [false, 'preempts'],
  [true, 'Preemption is not helpful'],
])('a rejection with unresolvable: %s (%s)', (unresolvable) => {
  const cluster = fork({
    filter: (_, { pods }) => (pods.length > 0 ? { reason: 'occupied', unresolvable } : undefined),
  })
  expect([addPod(cluster, 'a'), addPod(cluster, 'b')].sort()).toEqual(['node-1', 'node-2'])
  const node = addPod(cluster, 'c', { priorityClassName: 'high' })
  const message = cluster.events('pod/c')[0]?.message
  expect(message).toContain('0/2 nodes are available: 2 occupied.')
  expect(message?.includes('2 Preemption is not helpful')).toBe(unresolvable)
  expect([node === undefined, cluster.get('pods').length]).toEqual(unresolvable ? [true, 3] : [false, 2])
})

test.each<[string, (cluster: Cluster) => void]>([
  ['a node label', ({ kubectl }) => kubectl.label('node/node-1', { open: 'yes' })],
  ['a node annotation', ({ kubectl }) => kubectl.annotate('node/node-1', { open: 'yes' })],
  ['its own annotation', ({ kubectl }) => kubectl.annotate('pod/a', { open: 'yes' })],
  ["a bound pod's annotation", ({ kubectl }) => kubectl.annotate('pod/bound', { open: 'yes' })],
  ['a taint', ({ kubectl }) => kubectl('taint node node-1 open=yes:PreferNoSchedule')],
])('%s requeues a rejected pod', (_, change) => {
  const cluster = fork({
    filter: (pod, { node, pods }) =>
      node.spec?.taints?.some(({ key }) => key === 'open') ||
      [pod, node, ...pods].some(({ metadata }) => metadata.labels?.open ?? metadata.annotations?.open)
        ? undefined
        : 'closed',
  })
  addPod(cluster, 'bound', { nodeName: 'node-1' })
  cluster.run('20s')
  expect(addPod(cluster, 'a')).toBeUndefined()
  expect(cluster.explainScheduling('pod/a').nodes[0]?.filter.Custom).toEqual({
    code: 'Unschedulable',
    reasons: ['closed'],
  })
  change(cluster)
  cluster.run('3s')
  expect(getNode(cluster, 'a')).toBeDefined()
})

test.each<[string, (cluster: Cluster) => void]>([
  [
    'a node condition',
    ({ kubectl }) =>
      kubectl([
        'patch',
        'node',
        'node-1',
        '--subresource=status',
        '-p',
        '{"status":{"conditions":[{"type":"Open","status":"True"}]}}',
      ]),
  ],
  ['a deleted node', ({ kubectl }) => kubectl.delete('node/node-2')],
  ['an added pod', (cluster) => addPod(cluster, 'new', { nodeName: 'node-1' })],
  ['a deleted pod', ({ kubectl }) => kubectl.delete('pod/bound')],
])('%s makes the scheduler try a rejected pod again', (_, change) => {
  const cluster = fork({ filter: () => 'closed' })
  addPod(cluster, 'bound', { nodeName: 'node-1' })
  addPod(cluster, 'a')
  // The scheduler does not notice that the plugin would now accept the pod.
  chosen = {}
  cluster.run('3s')
  expect(getNode(cluster, 'a')).toBeUndefined()
  change(cluster)
  cluster.run('3s')
  expect(getNode(cluster, 'a')).toBeDefined()
})

test('scores are normalized and weighted, and a profile can change or disable the plugin', () => {
  const cluster = fork({
    score: (_, { node }) => (node.metadata.name === 'node-2' ? 1_000 : 5),
    normalizeScore: (scores) => scores.map((score) => score / 10),
  })
  expect(['a', 'b', 'c'].map((name) => addPod(cluster, name))).toEqual(['node-2', 'node-2', 'node-2'])
  const listScores = (name: string) => cluster.explainScheduling(`pod/${name}`).nodes.map(({ scores }) => scores.Custom)
  expect(listScores('a')).toContainEqual({ raw: 5, normalized: 0, weight: 7, weighted: 0 })
  expect(listScores('a')).toContainEqual({ raw: 1_000, normalized: 100, weight: 7, weighted: 700 })
  addPod(cluster, 'd', { schedulerName: 'reweighted' })
  expect(listScores('d')).toContainEqual({ raw: 1_000, normalized: 100, weight: 2, weighted: 200 })
  expect(addPod(cluster, 'e', { schedulerName: 'without' })).toBe('node-1')
  expect(listScores('e')).toEqual([undefined, undefined])
})

test.each<[string, object]>([
  ['running "Custom" filter plugin: Unexpected end', { filter: () => JSON.parse('') }],
  ['checked in the plugin', { filter: () => assert.fail('checked in the plugin') }],
  ['filter returned false', { filter: () => false }],
  ['filter returned {}', { filter: async () => undefined }],
  ['invalid score 101', { score: () => 101 }],
  ['invalid score -1', { score: () => -1 }],
  ['invalid score NaN', { score: () => Number.NaN }],
  ['one score for each node', { normalizeScore: () => [1] }],
])('fails the run with %s', (message, functions) => {
  const schedule = scenario('schedule', {}, ({ cluster }) => void addPod(cluster, 'a'))
  const { failures } = runScenario(schedule, { cluster: fork(functions) })
  expect(failures).toMatchObject([{ kind: 'invariant', message: expect.stringContaining(message) }])
})

test.each<[object[], string]>([
  [[{ name: 'A' }], 'schedulerPlugins[0]: needs filter or score'],
  [[{ name: 'A', filter() {}, weight: 2 }], 'normalizeScore and weight need score'],
  [[{ name: 'A', preFilter() {} }], 'preFilter'],
  [[{ ...plugin, name: 'NodeName' }], 'already a plugin named "NodeName"'],
  [[plugin, plugin], 'schedulerPlugins[1].name: there is already a plugin named "Custom"'],
])('rejects invalid plugins (%#)', (schedulerPlugins, message) => {
  expect(() => createCluster({ schedulerPlugins: schedulerPlugins as never })).toThrow(message)
})
