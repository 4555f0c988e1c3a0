import { expect, test } from 'vitest'
import type { Cluster } from '#cluster/cluster'
import { createCluster } from '#cluster/create'
import { drawSequence } from '#inspection/draw'
import { summarizeHosts } from '#inspection/hosts'
import { recordTrace } from '#inspection/recorder'
import { selectSequence } from '#inspection/sequence'
import { selectTimeline } from '#inspection/timeline-diagram'
import type { ClusterTrace } from '#inspection/trace'
import { createDeployment } from '../../../docs/examples/lessons/web.ts'

const deployment = createDeployment(2)
const statefulSet = deployment
  .replace('Deployment', 'StatefulSet')
  .replace('replicas:', 'serviceName: web\n  replicas:')
const daemonSet = deployment.replace('Deployment', 'DaemonSet').replace('replicas: 2', '')
const booted = createCluster({ nodes: 2, images: [{ image: 'broken', exits: { afterMs: 100, code: 1 } }] })

/** Deploys a workload, and records what the actions do to it. Each action is followed by 30 seconds. */
function record(manifest: string, ...actions: (string | ((cluster: Cluster) => string))[]): ClusterTrace {
  const cluster = booted.fork()
  cluster.apply(manifest)
  cluster.waitForReady({ stableFor: '2s' })
  const trace = recordTrace(cluster, () => {
    for (const action of actions) {
      cluster.kubectl(typeof action === 'string' ? action : action(cluster))
      cluster.run('30s')
    }
  })
  expectAgreement(trace)
  return trace
}

const listLanes = (trace: ClusterTrace, toMs?: number) =>
  selectTimeline(trace, { toMs })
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

/** Wherever the Map marks a pod, a row of the sequence and a timeline that ends there must mark it alike. */
function expectAgreement(trace: ClusterTrace): void {
  for (const { step, atMs, kind, sublabel = '' } of selectSequence(trace).messages) {
    const [, version, name] = /^(?:(old|new) )?Pod ([\w-]+)(?::|$)/.exec(sublabel) ?? []
    if (name === undefined || kind === 'watch') continue
    const key = `pods/default/${name}`
    const findOnMap = (at: number) => listMapPods(trace, at).find((pod) => pod.key === key)?.version
    const atRow = findOnMap(step)
    if (atRow !== undefined) expect(version, sublabel).toBe(atRow)
    const atEnd = findOnMap(trace.findStepAt(atMs))
    const lane = listLanes(trace, atMs).find(({ object }) => object === key)
    if (atEnd !== undefined) expect(lane?.version ?? lane?.segments.at(-1)?.label.slice(0, 3), sublabel).toBe(atEnd)
  }
}

/** Lists the versions that the sequence gives the pods in the rows with a label. */
const listRowVersions = (trace: ClusterTrace, label: RegExp): string =>
  selectSequence(trace)
    .messages.filter((row) => label.test(row.label))
    .flatMap(({ sublabel = '' }) => /^(old|new|) ?Pod /.exec(sublabel)?.slice(1) ?? [])
    .map((version) => version || '-')
    .join(' ')

const setImage = (image: string, kind = 'deployment') => `set image ${kind}/web web=${image}`

test.for([
  ['a rolling update', deployment, 'deployment'],
  ['a Recreate rollout', deployment.replace('replicas:', 'strategy: { type: Recreate }\n  replicas:'), 'deployment'],
  ['the rollout of a DaemonSet', daemonSet, 'daemonset'],
] as const)('%s deletes old pods and creates new ones', ([, manifest, kind]) => {
  const trace = record(manifest, setImage('nginx:1.28', kind))
  expect(listVersions(trace)).toBe('old old new new')
  expect(listRowVersions(trace, /^delete/)).toMatch(/^old( old)*$/)
  expect(listRowVersions(trace, /^create/)).toMatch(/^new( new)*$/)
  expect(listMapPods(trace, trace.steps.length - 1).map(({ version }) => version)).toEqual([undefined, undefined])
})

test('the lane of a StatefulSet pod has an old and a new pod, even if their images are the same', () => {
  const trace = record(statefulSet, 'rollout restart statefulset/web')
  const ready = listLanes(trace).map(({ segments }) =>
    segments.filter(({ label }) => label.endsWith('Ready')).map(({ label, tone }) => `${label}/${tone}`),
  )
  expect(ready).toEqual(Array(2).fill(['old: Ready/superseded', 'new: Ready/healthy']))
  expect(listRowVersions(trace, /^create/)).toBe('new new')
})

test('after a rollback, the pods that were deleted stay old although their revision is current', () => {
  const trace = record(deployment, setImage('nginx:1.28'), 'rollout undo deployment/web')
  expect(listVersions(trace)).toBe('old old old old new new')
  expect(listRowVersions(trace, /^create/)).toBe('new new new new')
})

test('the rollback of a DaemonSet makes its first revision current again', () => {
  const trace = record(daemonSet, setImage('nginx:1.28', 'daemonset'), 'rollout undo daemonset/web')
  expect(listVersions(trace)).toBe('old old old old new new')
})

test('the rollback of a stalled rollout makes the newest pod old', () => {
  const trace = record(deployment, setImage('broken'), 'rollout undo deployment/web')
  expect(listVersions(trace)).toBe('new new old')
  expect(listLanes(trace)[0]?.segments).toMatchObject([{ label: 'Ready, nginx:1.27', tone: 'healthy' }])
})

test('in a stalled rollout, a pod that the old ReplicaSet recreates is old', () => {
  const deleteOldPod = (cluster: Cluster) => {
    const pod = cluster.get('pods').find((each) => JSON.stringify(each).includes('nginx:1.27'))
    return `delete pod ${pod?.metadata.name}`
  }
  const trace = record(deployment, setImage('broken'), deleteOldPod)
  expect(listVersions(trace)).toBe('old old new old')
  expect(listRowVersions(trace, /^create/)).toBe('new old')
})

test('a drain makes the evicted pod old and its replacement new, and leaves the other pod alone', () => {
  const trace = record(deployment, 'drain node-1 --ignore-daemonsets')
  const lanes = listLanes(trace).map(({ detail, version = '-' }) => `${detail} ${version}`)
  expect(lanes.sort()).toEqual(['node-1 old', 'node-2 -', 'node-2 new'])
  expect(drawSequence(trace)).toMatch(/>old Pod [\w-]+: Eviction API/)
  const createdStep = listLanes(trace).at(-1)?.segments[0]?.step ?? 0
  expect(
    listMapPods(trace, createdStep)
      .flatMap(({ version }) => version ?? [])
      .sort(),
  ).toEqual(['new', 'old'])
})

test.for([
  ['deployment', deployment],
  ['statefulset', statefulSet],
] as const)('scaling a %s down and up makes no pod old or new', ([kind, manifest]) => {
  const trace = record(manifest, `scale ${kind}/web --replicas=1`, `scale ${kind}/web --replicas=2`)
  expect(JSON.stringify([selectTimeline(trace), selectSequence(trace)])).not.toMatch(/"(old|new)\b/)
})
