import { expect, test } from 'vitest'
import { mirrorPodMachine } from '#machines/node/kubelet/static/mirror-pod'
import {
  apiFailure,
  apiSuccess,
  callLostEvent,
  KUBELET_DEPENDENCIES,
  makePendingPod,
} from '#test/support/fixtures/kubelet'
import { expectFullCoverage, startMachine } from '#test/support/machine-harness'

const pod = makePendingPod({}, { uid: 'hash' })
const createMirror = (hash: string, metadata = {}) =>
  makePendingPod({}, { uid: 'm', annotations: { 'kubernetes.io/config.mirror': hash }, ...metadata })
const start = (pair = {}) => startMachine(mirrorPodMachine, { parts: KUBELET_DEPENDENCIES, pod, ...pair })

test('creates a mirror pod that the Node owns', () => {
  const creating = start().on(apiSuccess({ metadata: { name: 'node-1', uid: 'n1' } }))
  const metadata = { annotations: { 'kubernetes.io/config.mirror': 'hash' }, ownerReferences: [{ uid: 'n1' }] }
  expect(creating.effects).toMatchObject([{ event: { verb: 'create', body: { metadata } } }])
  expect(creating.on({ type: 'mirror.changed', pod, mirror: createMirror('hash') }).state).toBe('mirrored')
})

test.each([
  ['outdated', { mirror: createMirror('old') }],
  ['orphaned', { pod: undefined, mirror: createMirror('hash') }],
  ['terminating', { mirror: createMirror('hash', { deletionTimestamp: '2026-01-01T00:00:00Z' }) }],
])('deletes a mirror pod that is %s', (_, pair) => {
  expect(start(pair).effectsOfType('call')).toMatchObject([{ event: { verb: 'delete' } }])
})

test('retries after any failure', () => {
  for (const failed of [
    start().on(apiFailure(404, 'NotFound')),
    start().on(callLostEvent('')),
    start().after('request timeout'),
  ])
    expect(failed.after('retry backoff').state).toBe('requesting.gettingNode')
})

expectFullCoverage(mirrorPodMachine)
