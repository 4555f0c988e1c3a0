/** Failures in which no object is unhealthy, and containers that the kubelet stops by its own decision. */
import { expect, test } from 'vitest'
import { createMachine } from 'xstate'
import type { Pod } from '#protocol/objects'
import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster } from '#runtime/cluster/create'
import type { PodView } from '#runtime/cluster-state/queries/pod-view'
import { listChanges } from '#runtime/inspection/changes/changes'
import { recordTrace } from '#runtime/inspection/recording/recorder'
import { formatDiagnostics } from '#runtime/testing/engine/verdict'
import { runScenario, type ScenarioBody, scenario } from '#runtime/testing/scenario/scenario'

const createContainer = (image: string, fields = ''): string =>
  `containers: [{ ${fields} name: main, image: ${image}, resources: { requests: { cpu: 100m } } }]`
const createPod = (spec: string): string =>
  `{ apiVersion: v1, kind: Pod, metadata: { name: batch, labels: { app: web } }, spec: { ${spec} } }`

const images = [
  { image: 'shop/web', cpu: '5m' },
  { image: 'shop/batch', cpu: '300m' },
]
const base = createCluster({ nodes: 1, metricsServer: true, images })
base.apply(`
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: web }
spec:
  replicas: 3
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec: { ${createContainer('shop/web')} }`)
base.run('20s')
base.kubectl('label pod web-1 old=true')
base.run('1s')

const report = (body: ScenarioBody): string =>
  formatDiagnostics(runScenario(scenario('test', {}, body), { cluster: base.fork() }))
const within = '1s'
const isOld = ({ metadata }: Pick<Pod, 'metadata'>): boolean => metadata.labels?.['old'] === 'true'
const isNew = (pod: Pick<Pod, 'metadata'>): boolean => !isOld(pod)
const hasOldLabel = ({ labels }: PodView): boolean => labels['old'] === 'true'
const lacksOldLabel = (pod: PodView): boolean => !hasOldLabel(pod)
const findExplainedPod = (text: string) => /How did Pod default\/(\S+), .*scheduler/s.exec(text)?.[1]

test.each<[string, (cluster: Cluster) => boolean, string | undefined]>([
  ['every', (c) => c.statefulSet('web').pods.every(lacksOldLabel), 'web-1'],
  ['every of pods()', (c) => c.pods().every(lacksOldLabel), 'web-1'],
  ['the pods of a node', (c) => c.nodes().every((node) => node.pods.every(lacksOldLabel)), 'web-1'],
  ['the object of a summary', (c) => c.pods().every(({ object }) => isNew(object)), 'web-1'],
  ['some', (c) => !c.statefulSet('web').activePods.some(hasOldLabel), 'web-1'],
  ['find', (c) => c.get('pods').find(isOld)?.spec.nodeName === 'node-2', 'web-1'],
  [
    'filter and every',
    (c) =>
      c
        .get('pods')
        .filter(({ spec }) => spec.nodeName)
        .every(isNew),
    'web-1',
  ],
  ['an index', (c) => c.statefulSet('web').pods[1]?.nodeName === 'node-2', 'web-1'],
  ['a name', (c) => c.pod('web-1').restarts === 1, 'web-1'],
  ['a filter that keeps one pod', (c) => c.get('pods').filter(isOld).length === 3, undefined],
  ['a filter that keeps all pods', (c) => c.get('pods').filter(Boolean).length === 4, undefined],
  ['a filter that keeps most pods', (c) => c.statefulSet('web').pods.filter(lacksOldLabel).length === 3, undefined],
  ['a search without a match', (c) => c.get('pods').some(({ metadata }) => metadata.name === 'db'), undefined],
  ['map', (c) => !c.get('pods').map(isOld).includes(true), undefined],
  ['a later query', (c) => c.get('pods').some(isOld) && c.statefulSet('web').replicas === 1, undefined],
])('the pod that is explained for %s', (_, condition, pod) => {
  const text = report(({ eventually }) => eventually('done', condition, { within }))
  expect(text).toContain('FAIL')
  expect(findExplainedPod(text), text).toBe(pod)
})

test.each<[string, ScenarioBody]>([
  ['always', ({ always }) => always('new', (c) => c.get('pods').every(isNew))],
  [
    'a loop of assertions',
    ({ eventually, assert }) =>
      eventually(
        'new',
        (c) => {
          for (const pod of c.get('pods')) assert(isNew(pod))
        },
        { within },
      ),
  ],
  [
    'a wait in which the list grows',
    ({ eventually, kubectl }) => {
      kubectl.scale('statefulset/web', 5)
      eventually('new', (c) => c.get('pods').every(isNew), { within: '10s' })
    },
  ],
  ['runUntil', ({ cluster }) => cluster.runUntil((c) => c.get('pods').every(isNew), { within })],
])('%s explains the deciding pod too', (_, body) => {
  expect(findExplainedPod(report(body))).toBe('web-1')
})

test.each([
  ['a busy pod', createContainer('shop/batch'), /it sees cpu: 78%\/30%.*4 active pods: batch.*TooManyReplicas/s],
  [
    'a finished pod',
    `restartPolicy: Never, ${createContainer('busybox', "command: [sh, -c, 'exit 0'],")}`,
    /it sees cpu: 5%\/30%.*3 active pods.*also counts 1 finished pod: batch/s,
  ],
])('a report on replicas shows an autoscaler that counts %s', (_, spec, expected) => {
  const text = report(({ apply, kubectl, eventually }) => {
    apply(createPod(spec))
    kubectl('autoscale statefulset web --min=1 --max=3 --cpu-percent=30')
    eventually('one is left', (c) => c.statefulSet('web').replicas === 1, { within: '2m' })
  })
  expect(text).toMatch(expected)
})

test.each<[string, (cluster: Cluster) => unknown, string]>([
  [
    'an eviction',
    (c) => c.faults.inject({ kind: 'fill-disk', host: 'node-1' }),
    'Evicted: The node was low on resource',
  ],
  [
    'a new image',
    (c) => c.kubectl('set image pod/web-1 main=missing.invalid/web'),
    'Container main definition changed',
  ],
])('a container that is stopped for %s has the reason', (_, disturb, reason) => {
  const text = report(({ cluster, always, run }) => {
    always('all are ready', (c) => c.statefulSet('web').readyReplicas === 3)
    disturb(cluster)
    run('3m')
  })
  expect(text).toMatch(new RegExp(`began to stop container main of .*: ${reason}`))
})

test('a failure has the address of the actor that threw', () => {
  const jam = () => {
    throw new Error('jammed')
  }
  const door = createMachine({ id: 'door', after: { 100: { actions: jam } } })
  const jamming = scenario('test', {}, ({ cluster, run }) => {
    cluster.spawn(door, { host: 'node-1' })
    run('1s')
  })
  expect(runScenario(jamming, { cluster: base.fork() }).failures[0]?.reads?.actor).toBe('door/node-1')
})

test('a container that is stopped at its deadline has the reason, and that of a deleted pod has none', () => {
  const cluster = base.fork()
  const trace = recordTrace(cluster, () => {
    cluster.kubectl('delete pod web-2')
    cluster.kubectl(`patch pod web-1 -p '{"spec":{"activeDeadlineSeconds":1}}'`)
    cluster.run('5s')
  })
  const kills = listChanges(trace).filter(({ topic }) => topic === 'kill')
  expect(kills.map(({ reason }) => reason?.split(':')[0])).toEqual([undefined, 'DeadlineExceeded'])
})
