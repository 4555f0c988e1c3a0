/** Every filter of a run applies to every view of it. */

import { expect, test } from 'vitest'
import type { PersistentVolumeClaim } from '#protocol/objects'
import { createCluster } from '#runtime/cluster/create'
import { layoutStatechartView } from '#runtime/diagrams/statechart/layout'
import { listNotes } from '#runtime/inspection/changes/notes'
import { createArchitectureView } from '#runtime/inspection/pictures/architecture'
import {
  createStatechartRunOverlay,
  drawArchitecture,
  drawLifecycle,
  drawSequence,
  drawTimeline,
  recordTrace,
} from '#runtime/public-api/diagrams'
import { makePod } from '#test/support/make-pod'

const NOTE = `Another pod ${'follows the first one, and '.repeat(5)}becomes ready.`
const cluster = createCluster({ nodes: 1 })
const trace = recordTrace(cluster, () => {
  cluster.apply(makePod('early'))
  cluster.waitForReady()
  cluster.run('2s')
  cluster.note(NOTE)
  cluster.apply(makePod('late'))
  cluster.waitForReady()
  cluster.kubectl.cordon('node-1')
  cluster.run('1s')
})
const noteMs = listNotes(trace)[0]?.atMs ?? expect.unreachable()
const listPods = (svg: string) => ['early', 'late'].filter((name) => svg.includes(`>${name}<`))

test('a timeline', () => {
  expect(listPods(drawTimeline(trace))).toEqual(['early', 'late'])
  expect(listPods(drawTimeline(trace, { object: 'pod/late' }))).toEqual(['late'])
  expect(listPods(drawTimeline(trace, { object: 'node/node-1' }))).toEqual(['early', 'late'])
  expect(drawTimeline(trace, { actors: ['deployment-controller'] })).toContain('>kube-controller-manager<')
  expect(() => drawTimeline(trace, { object: 'namespace/default' })).toThrow('match no component, node or pod')
  expect(() => drawTimeline(trace, { actors: ['kublet'] })).toThrow('did you mean kubelet?')
})

test('a lifecycle', async () => {
  const draw = (filter = {}) => drawLifecycle(trace, 'pods', { ...filter, format: 'dot' })
  await expect(draw({ actors: ['kublet'] })).rejects.toThrow('did you mean kubelet?')
  expect(await draw()).toContain('kube-scheduler ×2')
  for (const filter of [{ object: 'pod/late' }, { since: noteMs }, { until: noteMs - 1 }])
    expect(await draw(filter), JSON.stringify(filter)).toContain('kube-scheduler ×1')
  expect(await draw({ actors: ['kube-scheduler'] })).toMatch(/^(?!.*kubelet).*first seen here.*kube-scheduler ×2/s)
})

test.each([
  ['pdos', {}, 'the run has no objects of the kind "pdos"; did you mean pods?'],
  ['pods', { since: 1e9 }, 'the filter matches no change in the state of pods'],
  ['leases.v1.coordination.k8s.io', {}, /never changed their state.*the option `state`/],
  ['events', {}, 'the events never changed their state'],
])('an empty lifecycle of %s is explained', async (resource, filter, message) => {
  await expect(drawLifecycle(trace, resource, filter)).rejects.toThrow(message)
})

test('a lifecycle has the states that a function names', async () => {
  expect(await drawLifecycle(trace, 'po', { format: 'dot', state: () => 'Custom' })).toContain('Custom')
})

test('the architecture', async () => {
  const listBoxes = async (filter = {}) => (await drawArchitecture(trace, filter)).match(/(?<=heading"[^>]*>)[a-z-]+/g)
  expect((await listBoxes({ actors: ['kube-scheduler'] }))?.sort()).toEqual(['kube-apiserver', 'kube-scheduler'])
  expect(await listBoxes()).toContain('kube-proxy')
  expect(await listBoxes({ object: 'pod/late' })).not.toContain('kube-proxy')
  expect(await drawArchitecture(trace)).toContain('write')
  expect(await drawArchitecture(trace, { until: '1ms' })).not.toContain('write')
})

test('the architecture has the control plane above the nodes, and each pod on its node', async () => {
  const large = createCluster({ nodes: 4 })
  large.apply(makePod('early', { spec: { nodeName: 'node-2' } }))
  large.waitForReady()
  const layout = await layoutStatechartView(createArchitectureView(recordTrace(large, () => undefined)))
  const [controlPlane = expect.unreachable(), ...nodes] = layout.nodes.filter(({ kind }) => kind === 'group')
  expect(nodes.map(({ title }) => title)).toEqual(['Node: node-1', 'Node: node-2', '2 nodes'])
  for (const { y } of nodes) expect(y).toBeGreaterThan(controlPlane.y + controlPlane.height)
  expect(layout.nodes.filter(({ title }) => title === 'Pods')).toMatchObject([
    { parent: nodes[1]?.id, body: ['early'] },
  ])
  expect(listPods(await drawArchitecture(trace, { until: noteMs }))).toEqual(['early'])
})

test('the architecture fits on one slide', async () => {
  expect(await drawArchitecture(trace, { slide: true })).toEqual([expect.stringContaining('>Node: node-1<')])
})

test('the slide of a timeline does not shorten a note', () => {
  expect(drawTimeline(trace, { slide: true })[0]).toContain(`${NOTE}</text>`)
})

test.each(['kube-controller-manager', 'kube-controller-manager/cp-1'])('%s includes its controllers', (actor) => {
  expect(drawSequence(trace, { actors: [actor], format: 'mermaid' })).toContain('node-lifecycle-controller')
  expect(drawTimeline(trace, { actors: [actor] })).toContain('>node-1<')
})

test('an overlay', () => {
  const countActors = (filter = {}) => createStatechartRunOverlay(trace, 'pod-worker', filter).activeStates?.length ?? 0
  expect(countActors({ object: 'pod/late' })).toBeLessThan(countActors())
  expect(countActors({ until: noteMs - 1 })).toBeLessThan(countActors())
  expect(createStatechartRunOverlay(trace, 'pod-worker', { since: 1e9 }).takenTransitions).toEqual([])
})

test('an object comes with the claims and volumes of its pods, and with no others', async () => {
  const stateful = createCluster({ nodes: 1 })
  const run = recordTrace(stateful, () => {
    for (const name of ['db', 'cache'])
      stateful.apply(`
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: ${name} }
spec:
  selector: { matchLabels: { app: ${name} } }
  template: { metadata: { labels: { app: ${name} } }, spec: { containers: [{ name: app, image: redis }] } }
  volumeClaimTemplates:
    - { metadata: { name: data }, spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } } }`)
    stateful.waitForReady()
  })
  const getVolume = (claim: string) =>
    stateful.get<PersistentVolumeClaim>('persistentvolumeclaims', claim)?.spec?.volumeName ?? expect.unreachable()
  for (const object of ['statefulset/db', 'pod/db-0', 'pvc/data-db-0']) {
    const sequence = drawSequence(run, { object, format: 'mermaid' })
    expect(sequence, object).toMatch(/create.*PersistentVolumeClaim data-db-0/)
    expect(sequence, object).toMatch(new RegExp(`create.*PersistentVolume ${getVolume('data-db-0').slice(0, 8)}…`))
    expect(sequence, object).not.toContain('data-cache-0')
    expect(sequence, object).not.toContain(getVolume('data-cache-0').slice(0, 8))
  }
  const object = 'statefulset/db'
  expect(drawSequence(run, { object, messages: true, format: 'mermaid' })).toContain('create persistentvolumes')
  expect(await drawLifecycle(run, 'pvc', { object, format: 'dot' })).toContain('binder-controller ×1')
})

test.each([
  ['the claim names the volume', 'volumeName: disk', ''],
  ['the volume names the claim', '', 'claimRef: { namespace: default, name: data }'],
])('an unbound claim comes with a volume if %s', (_, claimField, volumeField) => {
  const unbound = createCluster({ nodes: 1 })
  const spec = 'accessModes: [ReadWriteOnce], storageClassName: manual'
  // The volume is too small, so the binder never adds the reference in the other direction.
  const run = recordTrace(unbound, () => {
    unbound.apply(`{ apiVersion: v1, kind: PersistentVolume, metadata: { name: disk },
      spec: { ${spec}, capacity: { storage: 1Gi }, hostPath: { path: /data }, ${volumeField} } }`)
    unbound.apply(`{ apiVersion: v1, kind: PersistentVolumeClaim, metadata: { name: data },
      spec: { ${spec}, resources: { requests: { storage: 2Gi } }, ${claimField} } }`)
    unbound.run('1s')
  })
  const sequence = drawSequence(run, { object: 'pvc/data', format: 'mermaid' })
  expect(sequence).toMatch(/create.*PersistentVolume disk/)
  expect(sequence).not.toContain('Bound')
})

test('a default sequence diagram begins at the first note, and has no lane that only listens', () => {
  expect(drawSequence(trace)).not.toContain('>early<')
  expect(drawSequence(trace, { since: 0 })).toContain('>early<')
  const listLanes = (filter = {}) =>
    JSON.parse(drawSequence(trace, { ...filter, messages: true, format: 'json' })).lanes
  expect(listLanes({ since: noteMs })).toContain('replicaset-controller')
  expect(listLanes()).not.toContain('replicaset-controller')
})

test('a default diagram of messages leaves out the end of the boot', () => {
  const booted = createCluster({ nodes: 2 })
  const run = recordTrace(booted, () => booted.apply(makePod('web')))
  expect(drawSequence(run, { messages: true, since: 0 })).toContain('MODIFIED Node')
  expect(drawSequence(run, { messages: true })).toMatch(/^(?!.*MODIFIED Node).*create pods/s)
})

test('the library rejects an option of another view', () => {
  expect(() => drawTimeline(trace, { messages: true } as object)).toThrow(
    'the option messages applies to a sequence diagram, not to a timeline',
  )
})
