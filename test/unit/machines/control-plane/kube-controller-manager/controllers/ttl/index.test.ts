import { expect, test } from 'vitest'
import { NODE_TTL_ANNOTATION } from '#machines/control-plane/kube-controller-manager/controllers/ttl/desired-ttl'
import { nodeTtlMachine, ttlController } from '#machines/control-plane/kube-controller-manager/controllers/ttl/index'
import { makeCaches, makeNode, objectInput, syncRequestedEvent } from '#test/support/fixtures/controllers'
import { startMachine } from '#test/support/machine-harness'

const upToDate = makeNode('a', 'True', { metadata: { annotations: { [NODE_TTL_ANNOTATION]: '0' } } })
const start = () => startMachine(nodeTtlMachine, objectInput('a'))

test('patches the annotation only when it is outdated', () => {
  const writing = start().on(syncRequestedEvent(makeCaches({ nodes: [makeNode('a')] })))
  expect(writing.effectsOfType('call')[0]?.event).toMatchObject({
    verb: 'patch',
    name: 'a',
    body: { metadata: { annotations: { [NODE_TTL_ANNOTATION]: '0' } } },
  })
  expect(
    start()
      .on(syncRequestedEvent(makeCaches({ nodes: [upToDate] })))
      .effectsOfType('call'),
  ).toEqual([])
  expect(start().on(syncRequestedEvent(makeCaches({ nodes: [] }))).done).toBe(true)
})

test('enqueues only outdated and deleted nodes', () => {
  const { mapToKeys } = ttlController
  const view = makeCaches({ nodes: [makeNode('a')] })
  expect(mapToKeys('nodes', { key: 'a', previous: undefined, current: makeNode('a') }, view)).toEqual(['a'])
  expect(mapToKeys('nodes', { key: 'a', previous: undefined, current: upToDate }, view)).toEqual([])
  expect(mapToKeys('nodes', { key: 'a', previous: upToDate, current: undefined }, view)).toEqual(['a'])
})
