import { expect, test } from 'vitest'
import { kwokPlayerMachine } from '#machines/addons/kwok/stage-worker'
import { expectFullCoverage, startMachine } from '#test/support/machine-harness'
import { KWOK_CLIENT, makeCallLost, makeErrorResponse, makeKwokPod, makeOkResponse } from './fixtures.ts'

const due = (stage: string, status: object | undefined, finalizers: readonly string[] = []) => ({
  type: 'stage.due',
  key: 'default/web-0',
  pod: makeKwokPod('web-0', { metadata: { finalizers } }),
  stage,
  status,
})
const start = () => startMachine(kwokPlayerMachine, { ...KWOK_CLIENT, parent: 'kwok-pods/kwok' }, 'kwok-player/kwok/1')
const startPatching = () => start().on(due('pod-ready', { phase: 'Running' }))
const getOutcome = (actor: ReturnType<typeof start>) =>
  (actor.effectsOfType('send')[0]?.event as unknown as { outcome: string }).outcome

test('patches the pod status and reports success', () => {
  expect(startPatching().effectsOfType('call')).toMatchObject([
    { event: { verb: 'patch', subresource: 'status', patchType: 'strategic', body: { status: { phase: 'Running' } } } },
  ])
  const done = startPatching().on(makeOkResponse())
  expect(done.state).toBe('idle')
  expect(done.effectsOfType('send')).toMatchObject([
    { to: 'kwok-pods/kwok', event: { key: 'default/web-0', outcome: 'done' } },
  ])
  expect(done.context.due).toBeUndefined()
})

test('deletes a pod without a grace period', () => {
  const deleting = start().on(due('pod-delete', undefined))
  expect(deleting.effectsOfType('call')).toMatchObject([
    { event: { verb: 'delete', options: { gracePeriodSeconds: 0 } } },
  ])
  expect(getOutcome(deleting.on(makeOkResponse()))).toBe('done')
})

test('removes finalizers before deleting the pod', () => {
  const removingFinalizers = start().on(due('pod-delete', undefined, ['example.com/hold']))
  expect(removingFinalizers.effectsOfType('call')).toMatchObject([
    { event: { verb: 'patch', patchType: 'json', body: [{ op: 'remove', path: '/metadata/finalizers' }] } },
  ])
  expect(removingFinalizers.on(makeOkResponse()).effectsOfType('call')).toMatchObject([{ event: { verb: 'delete' } }])
  expect(getOutcome(removingFinalizers.on(makeErrorResponse(403, 'Forbidden')))).toBe('failed')
})

test('requests a retry only for transient errors', () => {
  expect(getOutcome(startPatching().on(makeErrorResponse(429, 'TooManyRequests')))).toBe('retry')
  expect(getOutcome(startPatching().on(makeCallLost('refused')))).toBe('retry')
  expect(getOutcome(startPatching().after('request timeout'))).toBe('retry')
  expect(getOutcome(startPatching().on(makeErrorResponse(404, 'NotFound')))).toBe('failed')
  expect(getOutcome(startPatching().on(makeCallLost('reset')))).toBe('failed')
})

expectFullCoverage(kwokPlayerMachine)
