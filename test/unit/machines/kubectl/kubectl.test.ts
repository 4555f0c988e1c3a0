import { expect, test } from 'vitest'
import { kubectlMachine } from '#machines/kubectl/kubectl'
import { NO_OUTPUT, toApiFailure } from '#machines/kubectl/output'
import { createCommandLine } from '#runtime/cluster/commands/kubectl-line'
import { expectFullCoverage, startMachine } from '#test/support/machine-harness'
import {
  apiFailure,
  apiListResponse,
  apiSuccess,
  CALL_LOST_EVENT,
  createKubectlInput,
  getKubectlResult,
  getSentRequest,
} from './fixtures.ts'

const start = (line: string, awaitsRetry = false) =>
  startMachine(kubectlMachine, { ...createKubectlInput(createCommandLine(line)), awaitsRetry }, 'kubectl/workstation/1')
const pod = { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'a', uid: 'u1' } }
const unavailable = apiFailure(503, 'ServiceUnavailable', 'down')
const finished = { type: 'kubectl.finished', exitCode: 0, ...NO_OUTPUT }

test('sends the requests of its verb, and runs its flow as a child', () => {
  const deleting = start('delete pod a')
  expect(getSentRequest(deleting.effects)).toMatchObject({ verb: 'delete', resource: 'pods', name: 'a' })
  const waiting = deleting.on(apiSuccess(pod))
  expect(waiting.effectsOfType('spawn')).toMatchObject([
    { address: 'kubectl/workstation/1/flow', machine: 'kubectl-wait', input: { command: { until: { uid: 'u1' } } } },
  ])
  expect(getKubectlResult(waiting.on(finished).effects)).toEqual({ code: 0, lines: ['pod "a" deleted'] })
})

test('gives each reply to a state of its own, as forks need', () => {
  const second = start('delete pod a b --wait=false').on(apiSuccess(pod))
  expect(getKubectlResult(second.on(apiSuccess(pod)).effects)?.lines).toEqual(['pod "a" deleted', 'pod "b" deleted'])
  expect(getKubectlResult(second.on(apiFailure(403, 'Forbidden', 'no')).effects)).toEqual({
    code: 1,
    lines: ['pod "a" deleted', 'Error from server (Forbidden): no'],
  })
})

test('throws a defect in a verb, instead of reporting it as a failed command', () => {
  const defect = new TypeError('defect')
  const list = {
    objects: {
      values() {
        throw defect
      },
    },
  }
  expect(() => start('get pods').on({ ...apiSuccess(pod), list })).toThrow(defect)
})

test('asks for custom resources only if the type is not built in', () => {
  const discovering = start('delete widget a')
  expect(getSentRequest(discovering.effects)).toEqual({ type: 'api.discover' })
  const customResources = [{ group: 'example.com', version: 'v1', kind: 'Widget', plural: 'widgets', namespaced: true }]
  const deleting = discovering.on({ type: 'api.discovered', view: '', customResources })
  expect(getSentRequest(deleting.effects)?.resource).toBe('widgets.example.com')
})

test('ends without a response, but goes on with the next object after an error', () => {
  for (const failed of [start('delete pod a b').on(CALL_LOST_EVENT), start('delete pod a b').after('request timeout')])
    expect([failed.state, getKubectlResult(failed.effects)?.code]).toEqual(['failed', 1])
  expect(getSentRequest(start('delete pod a b').on(unavailable).effects)?.name).toBe('b')
})

test('a retry repeats only the interrupted step, and forgets its error', () => {
  const interrupted = start('delete pod a --wait=false', true).on(unavailable)
  expect([interrupted.state, getKubectlResult(interrupted.effects)?.code]).toEqual(['interrupted', 1])
  const success = { code: 0, lines: ['pod "a" deleted'] }
  expect(getKubectlResult(interrupted.on({ type: 'kubectl.retry', response: apiSuccess(pod) }).effects)).toEqual(
    success,
  )
  const repeated = interrupted.on({ type: 'kubectl.retry', uid: 'u1' })
  expect(getSentRequest(repeated.effects)?.options?.preconditions).toEqual({ uid: 'u1' })
  expect(getKubectlResult(repeated.on(apiFailure(409, 'Conflict', 'replaced')).effects)).toEqual(success)
})

test('a flow that found the API unavailable is started again', () => {
  const waiting = start('delete pod a', true).on(apiSuccess(pod))
  const interrupted = waiting.on({ ...finished, exitCode: 1, failures: [toApiFailure(unavailable)] })
  expect(interrupted.on({ type: 'kubectl.retry' }).effectsOfType('spawn')).toHaveLength(1)
})

test('a watch goes on from its last event, and ends with an error or a broken connection', () => {
  const changes = [{ type: 'ADDED', key: 'a', object: pod }]
  const watching = start('get pods -w -o name')
    .on(apiListResponse())
    .on({ type: 'watch.events', changes, resourceVersion: '9' })
  const reopened = watching.on({ type: 'stream.ended', channel: 'watch', reason: 'ended' })
  expect(getSentRequest(reopened.effects)).toMatchObject({ verb: 'watch', options: { resourceVersion: '9' } })
  expect(watching.on({ type: 'stream.ended', channel: 'watch', reason: 'reset' }).state).toBe('failed')
  const failed = watching.on({ type: 'watch.failed', status: apiFailure(410, 'Expired', 'old').status })
  expect(getKubectlResult(failed.effects)).toEqual({ code: 1, lines: ['pod/a', 'Error from server (Expired): old'] })
})

test('a followed log prints each line once, although it rotates and its container restarts', () => {
  const toReply = (restartCount: number, ...lines: [number, string][]) => ({
    ...apiSuccess({
      ...pod,
      spec: {},
      status: { containerStatuses: [{ name: 'c', restartCount, state: { running: {} } }] },
    }),
    log: lines.map(([at, text]) => ({ at, text: `${text}\n` })),
  })
  const polling = start('logs -f a -c c')
    .on(toReply(0))
    .on(toReply(0, [1, 'a'], [2, 'b']))
    .after('poll interval')
  const restarted = polling.on(toReply(1, [4, 'next run']))
  expect(getSentRequest(restarted.effects)?.body).toMatchObject({ previous: true })
  const ended = restarted.on(toReply(1, [2, 'b'], [2, 'c'], [3, 'd']))
  expect(getKubectlResult(ended.effects)).toEqual({ code: 0, lines: ['a', 'b', 'c', 'd'] })
  const gone = polling.on(apiFailure(404, 'NotFound', 'gone'))
  expect(getKubectlResult(gone.effects)).toEqual({ code: 0, lines: ['a', 'b', expect.stringContaining('is gone')] })
})

expectFullCoverage(kubectlMachine)
