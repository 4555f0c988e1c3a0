import { expect, test } from 'vitest'
import { imagePullerMachine } from '#machines/node/kubelet/image-puller'
import { callLostEvent, criFailure, criResponse, NGINX_IMAGE, START_TIME_MS } from '#test/support/fixtures/kubelet'
import { expectFullCoverage, startMachine } from '#test/support/machine-harness'

const startPuller = () =>
  startMachine(
    imagePullerMachine,
    { runtime: 'containerd/node-1', nodeStatus: 'node-status/node-1' },
    'image-puller/node-1',
  )
const pullRequest = (image: string) => ({ type: 'image.pullRequest', image })

test('images are pulled one after another', () => {
  const actor = startPuller()
    .on(pullRequest('a'), { from: 'pod-worker/node-1/x/a', call: 1 })
    .on(pullRequest('b'), { from: 'pod-worker/node-1/x/b', call: 2 })
  expect(actor.state).toBe('pulling')
  const first = actor.on(criResponse({ image: NGINX_IMAGE }), { at: START_TIME_MS + 700 })
  expect(first.effectsOfType('respond')).toMatchObject([{ call: 1, event: { type: 'image.pulled', pullMs: 700 } }])
  expect(first.effectsOfType('send')).toMatchObject([{ to: 'node-status/node-1' }])
  expect(first.effectsOfType('call')).toMatchObject([{ event: { call: 'PullImage', image: 'b' } }])
  expect(first.on(criResponse({ image: NGINX_IMAGE })).state).toBe('idle')
})

test('includes the gRPC code in a pull error unless it is Unknown', () => {
  const actor = startPuller().on(pullRequest('a'), { call: 1 })
  const error = (event: { type: string }) =>
    (actor.on(event).effectsOfType('respond')[0]?.event as unknown as { error: string }).error
  expect(error(criFailure('403 Forbidden'))).toBe('403 Forbidden')
  expect(error(criFailure('not found', 'NotFound'))).toBe('rpc error: code = NotFound desc = not found')
  expect(error(callLostEvent('pull'))).toContain('code = Unavailable')
})

expectFullCoverage(imagePullerMachine)
