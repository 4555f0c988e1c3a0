import { describe, expect, test } from 'vitest'
import type { Cluster } from '#runtime/cluster/cluster'
import type { Verdict } from '#runtime/testing/engine/verdict'
import type { ScenarioContext } from '#runtime/testing/scenario/context'
import type { ScenarioBody } from '#runtime/testing/scenario/scenario'
import { withFullMessage } from '#test/support/warning-text'
import { configMap, getSeconds, runBody, START_MS } from '../fixtures.ts'

const listGaps = ({ warnings }: Verdict) =>
  warnings.filter(({ id }) => id.startsWith('timing-gap')).map(withFullMessage)
const hasBegun = (c: Cluster): boolean => c.job('migrate').pods.length > 0

/** Starts a Job that runs for `seconds`, waits with `wait`, and then acts. */
const interruptJob =
  (seconds: number, wait: ScenarioBody): ScenarioBody =>
  (s) => {
    s.kubectl(`create job migrate --image=busybox -- sleep ${seconds}`)
    wait(s)
    s.apply(configMap('a'))
  }

describe('a workload that changes while an action waits', () => {
  test('is named, with the delay and the option that avoids it', () => {
    const verdict = runBody(interruptJob(45, (s) => s.eventually('it has begun', hasBegun)))
    expect(listGaps(verdict)).toMatchObject([
      {
        id: 'timing-gap:it has begun',
        object: 'Job/default/migrate',
        message: expect.stringMatching(
          /ran 1m later.*from 0 to 1 succeeded pods.*if the wait is fine.*\{ stableFor: 0 \}.*only at the moment you want/,
        ),
      },
    ])
  })

  test('is found in a list, and is reported once', () => {
    const verdict = runBody((s) => {
      s.kubectl('rollout restart deployment/web')
      s.eventually('the rollout has begun', (c) => c.get('replicasets', { namespace: 'default' }).length === 2)
      s.kubectl('cordon node-1')
    })
    expect(listGaps(verdict)).toMatchObject([{ object: expect.stringMatching(/^ReplicaSet\//) }])
  })

  test('is reported although another condition has a short window of its own', () => {
    const wait: ScenarioBody = (s) => {
      s.eventually('it has begun', hasBegun)
      s.eventually('web is up', (c) => c.deployment('web').available, { stableFor: '5s' })
    }
    expect(listGaps(runBody(interruptJob(45, wait)))).toHaveLength(1)
  })

  test.each<[string, ScenarioBody]>([
    ['an eventually without a window', (s) => s.eventually('it has begun', hasBegun, { stableFor: 0 })],
    ['runUntil', (s) => void s.runUntil(hasBegun)],
  ])('is reported if %s has read it, while an earlier window is open', (_, waitForJob) => {
    const wait: ScenarioBody = (s) => {
      s.eventually('web is up', (c) => c.deployment('web').available)
      waitForJob(s)
    }
    const message = expect.stringMatching(
      /after eventually\("web is up"\) ran .* During the wait, Job\/default\/migrate/,
    )
    expect(listGaps(runBody(interruptJob(45, wait)))).toMatchObject([{ message }])
  })

  test.each(['nginx:2', 'registry.invalid/web:2'])("is not reported for the test's own rollout of %s", (image) => {
    const verdict = runBody((s) => {
      s.kubectl(`set image deployment/web web=${image}`)
      s.eventually('x', (c) => c.deployment('web').pods.some((pod) => pod.image === image))
      s.apply(configMap('a'))
    })
    expect(verdict.failures).toEqual([])
    expect(listGaps(verdict)).toEqual([])
  })

  test('is reported if its time to live has removed it', () => {
    const wait: ScenarioBody = (s) => {
      s.kubectl(['patch', 'job', 'migrate', '-p', '{"spec":{"ttlSecondsAfterFinished":1}}'])
      s.eventually('web is up', (c) => c.deployment('web').available)
      s.runUntil(hasBegun)
    }
    const message = expect.stringContaining('Job/default/migrate was removed')
    expect(listGaps(runBody(interruptJob(20, wait)))).toMatchObject([{ id: 'timing-gap:web is up', message }])
  })

  test('is the pod in a list that has ended the wait', () => {
    const wait: ScenarioBody = (s) => s.eventually('x', (c) => c.get('pods', { namespace: 'default' }).length === 2)
    expect(listGaps(runBody(interruptJob(45, wait)))).toMatchObject([
      { object: expect.stringMatching(/^Pod.*migrate/) },
    ])
  })

  const waitForOtherPod: ScenarioBody = (s) => {
    s.run('10s')
    s.kubectl.scale('deployment/web', 2)
    s.eventually(
      'x',
      (c) => c.get('pods', { namespace: 'default' }).filter(({ metadata }) => metadata.labels?.app).length === 2,
    )
  }
  const outliveJob: ScenarioBody = (s) => {
    s.kubectl(['patch', 'job', 'migrate', '-p', '{"spec":{"ttlSecondsAfterFinished":20}}'])
    s.eventually('web is up', (c) => c.deployment('web').available)
    s.runUntil((c) => c.job('migrate').complete)
  }
  const waitInFork: ScenarioBody = (s) => {
    s.eventually('web is up', (c) => c.deployment('web').available)
    s.fork().runUntil(hasBegun)
  }
  const lapses = (c: Cluster): boolean => hasBegun(c) && Math.floor(getSeconds(c) / 5) !== 1
  test.each<[string, number, ScenarioBody]>([
    ['the Job is still running', 300, (s) => s.eventually('x', hasBegun)],
    ['the window has a given length', 45, (s) => s.eventually('x', hasBegun, { stableFor: '1m' })],
    ['there is no window', 45, (s) => s.eventually('x', hasBegun, { stableFor: 0 })],
    ['it had finished before its removal', 1, outliveJob],
    ['only a fork has waited for it', 45, waitInFork],
    ['the window has begun again', 45, (s) => s.eventually('x', lapses)],
    ['the condition has read another workload', 45, (s) => s.eventually('x', (c) => c.deployment('web').available)],
    [
      'a list of pods was enough at once',
      45,
      (s) => s.eventually('x', (c) => c.get('pods', { namespace: 'default' }).length > 0),
    ],
    ['another pod in a list has ended the wait', 45, waitForOtherPod],
  ])('is not reported if %s', (_, seconds, wait) => {
    const verdict = runBody(interruptJob(seconds, wait))
    expect(verdict.failures).toEqual([])
    expect(listGaps(verdict)).toEqual([])
  })

  test('is not reported after a generated fault', () => {
    const fault = {
      kind: 'delay',
      from: 'workstation',
      to: 'node-1',
      latency: 1,
      start: START_MS + 500,
      duration: 100,
    } as const
    const wait: ScenarioBody = (s) => {
      s.run('1s')
      s.eventually('x', hasBegun)
    }
    expect(listGaps(runBody(interruptJob(45, wait), { faults: [fault] }))).toEqual([])
  })
})

describe('traffic that goes on while a call waits', () => {
  type Act = (s: ScenarioContext, requests: { stop(): void }) => unknown
  const stop: Act = (_, requests) => requests.stop()
  const startAnother: Act = (s) => s.traffic('http://other', { requests: 1 })
  const command: Act = (s) => s.apply(configMap('a'))

  test.each<[string, string, Act, { requests?: number; stableFor?: '10s' }, RegExp | undefined]>([
    ['has failures, and is stopped', 'absent', stop, {}, /went from \d requests, of which \d had failed, to 6\d/],
    ['has failures, and is joined by other traffic', 'absent', startAnother, {}, /had failed/],
    ['has failures, before a command', 'absent', command, {}, undefined],
    ['has failures, in a window of a given length', 'absent', stop, { stableFor: '10s' }, undefined],
    ['runs out before it is stopped', 'web', stop, { requests: 8 }, undefined],
    ['has no failures', 'web', stop, {}, undefined],
    ['runs out before other traffic starts', 'web', startAnother, { requests: 8, stableFor: '10s' }, /last of its 8/],
  ])('and %s', (_, host, act, { requests: limit, stableFor }, expected) => {
    const verdict = runBody((s) => {
      s.kubectl('expose deployment web --port=80')
      s.run('2s')
      const requests = s.traffic(`http://${host}`, { perSecond: 1, ...(limit && { requests: limit }) })
      s.eventually('some are sent', () => requests.sent > 2, stableFor === undefined ? {} : { stableFor })
      act(s, requests)
    })
    const gaps = expected === undefined ? [] : [{ id: `timing-gap:${host}`, message: expect.stringMatching(expected) }]
    expect(listGaps(verdict)).toMatchObject(gaps)
  })
})
