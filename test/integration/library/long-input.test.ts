/** An error does not repeat a long input, such as a manifest that is passed in place of a name. */
import { expect, test } from 'vitest'
import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster } from '#runtime/cluster/create'

const cluster = createCluster({ nodes: 1 })
const TEXT = 'first line\nsecond line\nthird line' as never

test.each<[string, (cluster: Cluster) => unknown]>([
  ['a resource type', (c) => c.get(TEXT)],
  ['a duration', (c) => c.run(TEXT)],
  ['a URL', (c) => c.request(TEXT)],
  ['a component', (c) => c.faults.stop(TEXT)],
  ['the subject of why', (c) => c.why(TEXT)],
  ['a selector', (c) => c.pods({ labelSelector: TEXT })],
  ['an option', () => createCluster({ nodes: TEXT })],
  ['the name for kubectl.delete', (c) => c.kubectl.delete(TEXT)],
  ['a namespace', (c) => c.pods(TEXT)],
  ['an object', (c) => c.load(TEXT)],
  ['an actor', (c) => c.actor(TEXT)],
  ['a machine', (c) => c.actors(TEXT)],
  ['a host', (c) => c.faults.powerOff(TEXT)],
  ['a worker', (c) => c.removeNode(TEXT)],
  ['a node', (c) => c.proxyRules(TEXT)],
  ['a pod', (c) => c.explainScheduling(TEXT)],
  ['a patch', (c) => c.kubectl(['patch', 'ns', 'default', '-p', TEXT])],
])('the error for several lines as %s repeats at most the first', (_, call) => {
  expect(() => call(cluster)).toThrow(/^(?!.*second line).*(<3 lines>|first line …|got a string|this string)/s)
})

test('the error for a very long line gives its length', () => {
  expect(() => cluster.get('x'.repeat(200))).toThrow(`"${'x'.repeat(200)}"`)
  expect(() => cluster.get('x'.repeat(201))).toThrow('unknown resource type "<201 characters>"')
})
