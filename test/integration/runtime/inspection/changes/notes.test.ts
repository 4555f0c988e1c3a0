import { expect, test } from 'vitest'
import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster } from '#runtime/cluster/create'
import { runScenario, scenario } from '#runtime/testing/scenario/scenario'

const run = (addNote: (cluster: Cluster) => void): Cluster =>
  runScenario(
    scenario('notes', { nodes: 1 }, ({ cluster, apply, eventually }) => {
      apply({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'settings' } })
      eventually('it exists', (c) => c.exists('configmap', 'settings'))
      addNote(cluster)
      cluster.run('10m')
      addNote(cluster)
      cluster.run('10m')
    }),
  ).cluster

test('a note is part of the trace of a replay, and does not change the run', () => {
  const noted = run((cluster) => cluster.note('Look.', { change: 'created' }))
  expect(noted.recording.end).toEqual(run(() => undefined).recording.end)
  const note = { kind: 'note', text: 'Look.', target: { change: 'created' } }
  expect(noted.history.trace().markers.filter(({ target }) => target !== undefined)).toMatchObject([note, note])
})

test.each<[unknown, unknown, string]>([
  [42, {}, 'text: expected a string'],
  ['Look.', 'bound Pod', 'target: expected'],
  ['Look.', { chnage: 'bound Pod' }, 'did you mean'],
])('the note %j with the target %j is rejected', (text, target, message) => {
  expect(() => createCluster({ nodes: 1 }).note(text as never, target as never)).toThrow(message)
})
