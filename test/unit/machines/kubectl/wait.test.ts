import { describe, expect, test } from 'vitest'
import { kubectlWaitMachine } from '#machines/kubectl/wait'
import { evaluateKubectlWait } from '#machines/kubectl/wait-condition'
import { expectFullCoverage, startMachine } from '#test/support/machine-harness'
import {
  apiFailure,
  apiListResponse,
  apiSuccess,
  CALL_LOST_EVENT,
  createDeployment,
  createKubectlInput,
  getKubectlResult,
  getSentRequest,
} from './fixtures.ts'

const web = { resource: 'deployments.apps', namespace: 'default', name: 'web' }
const startDelete = (wait = true) =>
  startMachine(
    kubectlWaitMachine,
    createKubectlInput({ command: 'delete', ...web, wait, gracePeriodSeconds: 5 }),
    'kubectl/workstation/1',
  )
const startRolloutStatus = (timeoutMs?: number) =>
  startMachine(
    kubectlWaitMachine,
    createKubectlInput({ command: 'rollout status', ...web, ...(timeoutMs === undefined ? {} : { timeoutMs }) }),
    'kubectl/workstation/1',
  )
const withStatus = (overrides: object) => ({ ...createDeployment(), status: { observedGeneration: 1, ...overrides } })
const rolledOut = withStatus({ replicas: 3, updatedReplicas: 3, availableReplicas: 3 })
const watchEvent = (type: string, object: unknown) => ({
  type: 'watch.events',
  changes: [{ type, key: 'default/web', object }],
  resourceVersion: '9',
})

describe('kubectl delete', () => {
  test('deletes with background propagation and waits for the object to be removed', () => {
    const requested = startDelete()
    expect(getSentRequest(requested.effects)).toMatchObject({
      verb: 'delete',
      options: { propagationPolicy: 'Background', gracePeriodSeconds: 5 },
    })
    const watching = requested.on(apiSuccess(createDeployment())).on(apiListResponse(createDeployment()))
    expect(watching.state).toBe('working.watching')
    expect(watching.effectsOfType('stream')[0]?.event).toMatchObject({
      verb: 'watch',
      options: { fieldSelector: 'metadata.name=web', resourceVersion: '7' },
    })
    const still = watching.on(watchEvent('MODIFIED', createDeployment()))
    expect(still.state).toBe('working.watching')
    const gone = still
      .on({ type: 'watch.events', changes: [], resourceVersion: '10' })
      .on(watchEvent('DELETED', createDeployment()))
    expect(getKubectlResult(gone.effects)).toEqual({ code: 0, lines: ['deployment.apps "web" deleted'] })
  })

  test('does not wait with --wait=false', () => {
    expect(getKubectlResult(startDelete(false).on(apiSuccess(createDeployment())).effects)?.code).toBe(0)
  })

  test('fails on an API error, lost connection or timeout', () => {
    expect(getKubectlResult(startDelete().on(apiFailure(404, 'NotFound', 'x')).effects)?.code).toBe(1)
    expect(getKubectlResult(startDelete().on(CALL_LOST_EVENT).effects)?.code).toBe(1)
    expect(getKubectlResult(startDelete().after('request timeout').effects)?.code).toBe(1)
  })
})

describe('kubectl rollout status', () => {
  test('prints each progress line once until the rollout completes', () => {
    const actor = startRolloutStatus()
      .on(apiListResponse(withStatus({ replicas: 3, updatedReplicas: 1 })))
      .on(watchEvent('MODIFIED', withStatus({ replicas: 3, updatedReplicas: 1 })))
      .on(watchEvent('MODIFIED', rolledOut))
    expect(getKubectlResult(actor.effects)).toEqual({
      code: 0,
      lines: [
        'Waiting for deployment "web" rollout to finish: 1 out of 3 new replicas have been updated...',
        'deployment "web" successfully rolled out',
      ],
    })
  })

  test('fails when the progress deadline is exceeded or the Deployment is missing', () => {
    const late = withStatus({ conditions: [{ type: 'Progressing', reason: 'ProgressDeadlineExceeded' }] })
    expect(getKubectlResult(startRolloutStatus().on(apiListResponse(late)).effects)).toEqual({
      code: 1,
      lines: ['error: deployment "web" exceeded its progress deadline'],
    })
    expect(getKubectlResult(startRolloutStatus().on(apiListResponse()).effects)?.code).toBe(1)
  })

  test('lists again after a failed request or a closed watch', () => {
    const listing = startRolloutStatus()
    for (const actor of [
      listing.on(CALL_LOST_EVENT),
      listing.on(apiFailure(503, 'ServiceUnavailable', 'x')),
      listing.after('request timeout'),
    ])
      expect(actor.state).toBe('working.waitingToRetry')
    const watching = listing.on(apiListResponse(createDeployment()))
    expect(watching.on({ type: 'watch.failed', status: {} }).state).toBe('working.waitingToRetry')
    const paused = watching.on({ type: 'stream.ended', channel: 'watch', reason: 'reset' })
    expect(paused.after('retry delay').state).toBe('working.listing')
  })

  test('fails after --timeout', () => {
    const actor = startRolloutStatus(5_000)
    expect(actor.effectsOfType('setTimer').map(({ afterMs }) => afterMs)).toContain(5_000)
    expect(getKubectlResult(actor.after('command timeout').effects)).toEqual({
      code: 1,
      lines: ['error: timed out waiting for the condition'],
    })
  })
})

test.each([
  [
    'Waiting for deployment spec update to be observed...',
    { ...withStatus({}), metadata: { ...createDeployment().metadata, generation: 2 } },
  ],
  [
    'Waiting for deployment "web" rollout to finish: 1 old replicas are pending termination...',
    withStatus({ replicas: 4, updatedReplicas: 3 }),
  ],
  [
    'Waiting for deployment "web" rollout to finish: 2 of 3 updated replicas are available...',
    withStatus({ replicas: 3, updatedReplicas: 3, availableReplicas: 2 }),
  ],
])('rollout status prints "%s"', (line, object) => {
  expect(evaluateKubectlWait({ command: 'rollout status', ...web }, object as never, 'web')).toEqual({
    line,
    outcome: undefined,
  })
})

expectFullCoverage(kubectlWaitMachine)
