import { expect, test } from 'vitest'
import { createCluster } from '#runtime/cluster/create'
import { createArchitectureView } from '#runtime/inspection/pictures/architecture'
import { drawTimeline } from '#runtime/inspection/pictures/draw'
import { selectSequence } from '#runtime/inspection/pictures/sequence'
import { selectTimeline } from '#runtime/inspection/pictures/timeline-diagram'
import { listWorkloadLanes } from '#runtime/inspection/pictures/workload-lanes'
import { recordTrace, TraceRecorder } from '#runtime/inspection/recording/recorder'
import { summarizeHosts } from '#runtime/inspection/summaries/hosts'
import { ClusterTrace } from '#runtime/inspection/trace/trace'
import { createDeployment } from '../../../docs/examples/lessons/web.ts'

const deployment = createDeployment(2)
const statefulSet = deployment
  .replace('Deployment', 'StatefulSet')
  .replace('replicas:', 'serviceName: web\n  replicas:')
const daemonSet = deployment.replace('Deployment', 'DaemonSet').replace('replicas: 2', '')
const booted = createCluster({ nodes: 2, images: [{ image: 'broken', exitAfter: '100ms', exitCode: 1 }] })

/** Deploys a workload, and records what the actions do to it. Each action is followed by 30 seconds. */
function record(manifest: string, ...actions: string[]): ClusterTrace {
  const cluster = booted.fork()
  cluster.apply(manifest)
  cluster.waitForReady({ stableFor: '2s' })
  return recordTrace(cluster, () => {
    for (const action of actions) {
      cluster.kubectl(action)
      cluster.run('30s')
    }
  })
}

const listLanes = (trace: ClusterTrace) =>
  selectTimeline(trace)
    .sections.flatMap(({ lanes }) => lanes)
    .filter(({ object }) => object?.startsWith('pods/'))

/** Lists the versions in the order in which the pods were created. */
const listVersions = (trace: ClusterTrace): string =>
  listLanes(trace)
    .map(({ version = '-' }) => version)
    .join(' ')

const listMapPods = (trace: ClusterTrace, step: number) =>
  summarizeHosts(trace, step)
    .flatMap(({ pods }) => pods)
    .filter(({ key }) => key.startsWith('pods/default/'))

/** Lists the versions that the sequence gives the pods in the rows with a label. */
const listRowVersions = (trace: ClusterTrace, label: RegExp): string =>
  selectSequence(trace, { actors: ['kube-controller-manager', 'container'] })
    .messages.flatMap((row) => row.folded ?? row)
    .filter((row) => label.test(row.label))
    .flatMap((row) => /(?:template |web-)([A-Z])/.exec(`${row.label} ${row.sublabel}`)?.[1] ?? [])
    .join(' ')

const setImage = (image: string, kind = 'deployment') => `set image ${kind}/web web=${image}`

test.for([
  ['deployment', deployment],
  ['daemonset', daemonSet],
] as const)('the rollback of a %s brings A back', ([kind, manifest]) => {
  const trace = record(manifest, setImage('nginx:1.28', kind), `rollout undo ${kind}/web`)
  expect(listVersions(trace)).toBe('A A B B A A')
  expect(listRowVersions(trace, /^create Pod/)).toBe('B B A A')
  const architecture = JSON.stringify(createArchitectureView(trace, { until: trace.getTimeMs(0) + 29_000 }))
  expect(architecture.match(/template \w+/g)).toEqual(['template B', 'template B'])
})

test('a drain after a rollout changes no letter', () => {
  const trace = record(deployment, setImage('nginx:1.28'), 'drain node-1 --ignore-daemonsets')
  expect(listVersions(trace)).toMatch(/^A A B B( B)+$/)
  const legend = drawTimeline(trace, { since: trace.getTimeMs(0) + 30_000 })
    .split('\n')
    .find((line) => line.includes('pod template'))
  expect(legend).toMatch(/>B<.*>ready, with a letter for each pod template</)
  expect(legend).not.toContain('>A<')
})

test('the lane of a StatefulSet pod has both letters, even if the images are the same', () => {
  const trace = record(statefulSet, 'rollout restart statefulset/web')
  const ready = listLanes(trace).map(({ segments }) => segments.filter(({ tone }) => tone === 'healthy'))
  expect(ready).toMatchObject(Array(2).fill([{ label: 'A: Running' }, { label: 'B: Running' }]))
})

test('the container of a force-deleted pod keeps its letter after a successor has taken the name', () => {
  const manifest = statefulSet.replace('replicas:', 'updateStrategy: { type: OnDelete }\n  replicas:')
  const trace = record(manifest, setImage('nginx:1.28', 'statefulset'), 'delete pod web-0 --force --grace-period=0')
  expect(listRowVersions(trace, /^create Pod|^stop|: exit/)).toBe('B A A')
})

test('in a trace that begins in a stalled rollout, the earlier template is A, even if its pods are younger', () => {
  const cluster = booted.fork()
  cluster.apply(deployment)
  cluster.run('15s')
  const names = cluster.get('pods', { namespace: 'default' }).map(({ metadata }) => metadata.name)
  cluster.kubectl(setImage('broken'))
  cluster.run('5s')
  cluster.kubectl(`delete pod ${names.join(' ')}`)
  cluster.run('10s')
  const pods = listMapPods(
    recordTrace(cluster, () => cluster.run('1s')),
    0,
  )
  expect(pods.map(({ version, severity }) => `${version} ${severity}`).sort()).toEqual([
    'A healthy',
    'A healthy',
    'B failed',
  ])
})

test('the pods of a growing trace get letters when a second template appears', () => {
  const cluster = booted.fork()
  cluster.apply(deployment)
  cluster.run('15s')
  const recorder = new TraceRecorder(cluster)
  const trace = new ClusterTrace().append(recorder.takeChunk())
  expect(listVersions(trace)).toBe('- -')
  cluster.kubectl(setImage('nginx:1.28'))
  cluster.run('1s')
  expect(listVersions(trace.append(recorder.takeChunk()))).toBe('A A B')
})

test('a workload with one template has no letters', () => {
  const trace = record(deployment, 'drain node-1 --ignore-daemonsets', 'scale deployment/web --replicas=3')
  expect(listVersions(trace)).toBe('- - - -')
  expect(drawTimeline(trace)).not.toContain('template')
})

test('the lane of a workload shows a stalled rollout until it is undone, although all replicas are ready', () => {
  const manifest = deployment.replace('replicas:', 'progressDeadlineSeconds: 20\n  replicas:')
  const trace = record(manifest, setImage('registry.invalid/web'), 'rollout undo deployment/web')
  const states = listWorkloadLanes(trace).flatMap(({ segments }) =>
    segments.map(({ tone, label }) => `${tone}: ${label}`),
  )
  expect(states.slice(0, 3)).toEqual([
    'healthy: 2/2 ready',
    'starting: 2/2 ready, RollingOut',
    'failed: 2/2 ready, RollingOut, 1 pod ErrImagePull',
  ])
  expect(states).toContainEqual(expect.stringContaining('failed: 2/2 ready, ProgressDeadlineExceeded'))
  expect(states.at(-1)).toBe('healthy: 2/2 ready')
})
