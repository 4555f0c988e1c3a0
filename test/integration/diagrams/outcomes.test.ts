import { expect, test } from 'vitest'
import { createCluster } from '#runtime/cluster/create'
import { createStatechartRunOverlay, drawSequence, drawTimeline } from '#runtime/inspection/pictures/draw'
import { selectSequence } from '#runtime/inspection/pictures/sequence'
import { selectTimeline } from '#runtime/inspection/pictures/timeline-diagram'
import { recordTrace } from '#runtime/inspection/recording/recorder'
import { ClusterTimeline } from '#runtime/inspection/recording/timeline'

const UNDO = 'rollout undo deploy/web'
const FORBIDDEN = 'scale deploy/web --replicas=5 --as=bob'
const ALLOWED = 'scale deploy/web --replicas=1'
const cluster = createCluster({ nodes: 1 })
cluster.kubectl('create deployment web --image=busybox --replicas=0 -- false')
cluster.run('1s')
const timeline = new ClusterTimeline(cluster)
const trace = recordTrace(cluster, () => {
  for (const line of [UNDO, FORBIDDEN, 'get pod missing', ALLOWED]) cluster.kubectl.attempt(line)
  cluster.run('8s')
})
const rows = selectSequence(trace).messages

test('every view tells a refused command from a successful one', () => {
  const failed = [`failed: kubectl ${UNDO}`, `failed: kubectl ${FORBIDDEN}`]
  expect(selectTimeline(trace).marks.map(({ label }) => label)).toEqual([...failed, `kubectl ${ALLOWED}`])
  expect(timeline.entries.map(({ text }) => text).filter((text) => text.startsWith('failed'))).toEqual(failed)
  expect(rows.filter(({ kind }) => kind === 'command')).toMatchObject([
    { label: failed[0], isFailure: true, sublabel: expect.stringContaining('no rollout history') },
    { label: failed[1], isFailure: true, sublabel: expect.stringContaining('Forbidden') },
    { label: `kubectl ${ALLOWED}` },
  ])
})

test('a container that exits at once starts before each exit', () => {
  expect(
    rows.flatMap((row) => row.folded ?? row).flatMap(({ label }) => label.match(/^start|exit(?= \d+$)/) ?? []),
  ).toEqual(['start', 'exit', 'start', 'exit'])
})

test('the views of a run refuse an unknown option', () => {
  const options: object = { fromMs: 0 }
  expect(() => drawSequence(trace, options)).toThrow('did you mean since?')
  expect(() => drawTimeline(trace, options)).toThrow('did you mean since?')
  expect(() => createStatechartRunOverlay(trace, 'container', options)).toThrow('did you mean since?')
})

test.each([
  ['container-lifecycle', '--lifecycle pods'],
  ['claim-lifecycle', '--lifecycle persistentvolumeclaims'],
  ['helm-release-lifecycle', /no actor of machine/],
  ['door', /no actor of machine door$/],
])('an overlay on %s is refused with %s', (id, message) => {
  expect(() => createStatechartRunOverlay(trace, id)).toThrow(message)
})
