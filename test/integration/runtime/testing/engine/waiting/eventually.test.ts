import { describe, expect, test } from 'vitest'
import { createMachine } from 'xstate'
import type { Cluster } from '#runtime/cluster/cluster'
import type { NodeView } from '#runtime/cluster-state/queries/node-view'
import type { Fault } from '#runtime/faults/kinds'
import type { ScenarioContext } from '#runtime/testing/scenario/context'
import type { ScenarioBody } from '#runtime/testing/scenario/scenario'
import { configMap, getSeconds, runBody, START_MS } from '../fixtures.ts'

const isAfter = (seconds: number) => (c: Cluster) => getSeconds(c) >= seconds
const isBefore = (seconds: number) => (c: Cluster) => getSeconds(c) < seconds
const HARMLESS = { kind: 'delay', from: 'workstation', to: 'node-1', latency: 1 } as const
const planFault = (seconds: number, duration = 1_000): Fault => ({
  ...HARMLESS,
  start: START_MS + seconds * 1_000,
  duration,
})

/** Returns the simulated seconds that `body` takes, without the settle period. */
function measure(body: ScenarioBody, faults: readonly Fault[] = []): number {
  let seconds = Number.NaN
  const timed: ScenarioBody = (s) => {
    body(s)
    seconds = Math.round(getSeconds(s.cluster))
  }
  expect(runBody(timed, { faults }).failures).toEqual([])
  return seconds
}

describe('the wait', () => {
  test('ends as soon as the condition is true', () => {
    expect(measure((s) => s.eventually('x', isAfter(3)))).toBe(3)
  })

  test.each([
    ['4s', 'failed'],
    ['6s', 'passed'],
  ] as const)('counts the limit %s from the call, whatever follows', (within, status) => {
    const verdict = runBody((s) => {
      s.run('5s')
      s.eventually('x', isAfter(10), { within, stableFor: 0 })
      s.run('20s')
    })
    expect(verdict.status).toBe(status)
  })

  test('is not prolonged by the window of another', () => {
    const { failures } = runBody((s) => {
      s.eventually('first', () => true)
      s.eventually('second', isAfter(4), { within: '3s' })
    })
    expect(failures).toMatchObject([{ property: 'second', atMs: START_MS + 3_000 }])
  })

  test('is not prolonged by a fault of the script', () => {
    const { failures } = runBody((s) => {
      s.faults.inject(planFault(2, 30_000))
      s.eventually('x', () => false, { within: '5s' })
    })
    expect(failures).toMatchObject([{ atMs: START_MS + 5_000 }])
  })

  test.each(['wait', 'window'])('cannot be hidden by a catch around the %s', (place) => {
    const { failures } = runBody((s) => {
      try {
        s.eventually('x', isBefore(place === 'wait' ? 0 : 2), { within: '1s' })
        s.run('5s')
      } catch {
        s.assert(true)
      }
    })
    expect(failures).toMatchObject([{ kind: 'eventually' }])
  })
})

describe('the window', () => {
  const measureAfterWait = (next: ScenarioBody): number =>
    measure((s) => {
      s.eventually('x', () => true, { stableFor: '10s' })
      next(s)
    })

  test.each<[string, ScenarioBody]>([
    ['apply', (s) => s.apply(configMap('a'))],
    ['scale', (s) => s.kubectl.scale('deployment/web', 2)],
    ['patch', (s) => s.kubectl.label('deployment/web', { a: 'b' })],
    ['exec', (s) => void s.exec('deployment/web', ['true'])],
    ['a fault', (s) => s.faults.crash('kubelet/node-1')],
    ['traffic', (s) => void s.traffic('http://web', { requests: 1 })],
    ['addNode', (s) => void s.addNode()],
    ['spawn', (s) => void s.spawn(createMachine({}))],
  ])('is completed before %s', (_, act) => {
    expect(measureAfterWait(act)).toBe(10)
  })

  test.each<[string, ScenarioBody]>([
    ['rolloutStatus', (s) => s.kubectl.rolloutStatus('deployment/web')],
    ['logs', (s) => void s.logs('deployment/web')],
    ['a command on a fork', (s) => s.fork().apply(configMap('a'))],
  ])('goes on during %s', (_, observe) => {
    expect(measureAfterWait(observe)).toBe(0)
  })

  test('does not use up the requests that are meant to observe the next command', () => {
    const verdict = runBody((s) => {
      s.kubectl('expose deployment web --name=front --port=80')
      s.eventually('web is up', (c) => c.deployment('web').available, { stableFor: '20s' })
      s.run('5s')
      const requests = s.traffic('http://front', { perSecond: 2, requests: 10 })
      s.kubectl('delete service front')
      s.run('15s')
      s.assert.equal(requests.failed, 0)
    })
    expect(verdict.failures).toMatchObject([{ kind: 'assertion' }])
  })

  test.each([
    ['warns if it uses up earlier traffic', 4, ['timing-gap:absent']],
    ['does not warn of traffic that had already ended', 2, []],
    ['does not warn of traffic that outlasts it', 30, []],
  ])('%s', (_, count, ids) => {
    const { warnings } = runBody((s) => {
      const requests = s.traffic('http://absent', { perSecond: 1, requests: count })
      s.eventually('two have failed', () => requests.failed >= 2, { stableFor: '10s' })
      s.apply(configMap('a'))
    })
    expect(warnings.map(({ id }) => id).filter((id) => id.startsWith('timing-gap'))).toEqual(ids)
  })

  test('is completed before traffic stops, so that a condition on its totals can still fail', () => {
    const verdict = runBody((s) => {
      const requests = s.traffic('http://absent', { perSecond: 1 })
      s.eventually('few fail', () => requests.failed < 3, { within: '1s', stableFor: '10s' })
      requests.stop()
    })
    expect(verdict.failures).toMatchObject([{ kind: 'eventually' }])
  })

  test('is followed by the watch for a regression, even after traffic has started and stopped', () => {
    const verdict = runBody((s) => {
      s.eventually('early', isBefore(5), { stableFor: '1s' })
      s.traffic('http://web', { requests: 1 }).stop()
      s.run('5s')
    })
    expect(verdict.warnings.map(({ id }) => id)).toContain('regression:early')
  })

  test('counts the time of other waits', () => {
    expect(measureAfterWait((s) => void [s.run('7s'), s.apply(configMap('a'))])).toBe(10)
  })

  test('is not completed by the fault of an observer', () => {
    const seconds = measureAfterWait((s) => {
      const stop = s.cluster.clock.addObserver(() => void [stop(), s.faults.inject(HARMLESS)])
      s.run('1s')
    })
    expect(seconds).toBe(1)
  })

  test('does not see the effect of the next command', () => {
    const verdict = runBody((s) => {
      s.eventually('a is absent', (c) => !c.exists('cm', 'a'), { stableFor: '10s' })
      s.apply(configMap('a'))
      s.eventually('a exists', (c) => c.exists('cm', 'a'), { stableFor: '10s' })
    })
    expect(verdict).toMatchObject({ status: 'passed', warnings: [] })
  })

  test('fails before the next command is sent', () => {
    const { failures, cluster } = runBody((s) => {
      s.eventually('x', isBefore(5), { within: '1s' })
      s.apply(configMap('a'))
    })
    expect(failures).toMatchObject([{ property: 'x' }])
    expect(cluster.exists('cm', 'a')).toBe(false)
  })

  test.each<[string, Fault['start']]>([
    ['a time', { after: '30s' }],
    ['a request', { request: { verb: 'update', resource: 'leases', namespace: 'kube-node-lease' } }],
  ])('begins again when a fault of the script starts at %s', (_, start) => {
    const { failures } = runBody((s) => {
      const fault = s.faults.inject({ ...HARMLESS, start })
      s.eventually('x', () => true, { within: '1s', stableFor: '20s' })
      s.apply(configMap('a'))
      expect(s.cluster.now - (fault.startedAtMs ?? 0)).toBeCloseTo(20_000, -3)
    })
    expect(failures).toEqual([])
  })

  test('of a condition that advances time is completed at once', () => {
    const seconds = measure((s) => {
      s.eventually('x', () => s.exec('deployment/web', ['true']).stdout === '', { stableFor: '2s' })
      s.logs('deployment/web')
    })
    expect(seconds).toBe(2)
  })
})

describe('generated faults', () => {
  test('end before the wait begins', () => {
    const body: ScenarioBody = (s) => {
      s.run('2s')
      s.eventually('x', () => true, { within: 0 })
    }
    expect(measure(body, [planFault(1, 8_000)])).toBe(9)
  })

  test('start again only when the window is complete', () => {
    const faults = [planFault(2), planFault(13), planFault(15), planFault(25)]
    const body: ScenarioBody = (s) => {
      s.eventually('x', isAfter(4), { stableFor: '10s' })
      s.run('16s')
      s.eventually('y', () => true, { stableFor: '10s' })
    }
    expect(runBody(body, { faults }).result.faults).toEqual([planFault(15)])
  })

  test.each([
    [1, false],
    [6, true],
  ])('that fire after %i s test an eventually whose first command came after 5 s: %s', (seconds, isTested) => {
    const body: ScenarioBody = (s) => {
      s.run('5s')
      s.apply(configMap('a'))
      s.run('5s')
      s.eventually('x', () => true, { stableFor: 0 })
    }
    const { result } = runBody(body, { faults: [planFault(seconds)] })
    expect(result).toMatchObject({ faults: [planFault(seconds)], hasTestedFault: isTested })
  })

  test('leave the script the handle of its own fault', () => {
    const body: ScenarioBody = (s) => {
      s.eventually('x', () => true, { stableFor: '1s' })
      s.assert.equal(s.faults.inject(HARMLESS).owner, 'script')
    }
    expect(runBody(body, { faults: [planFault(30)] }).status).toBe('passed')
  })
})

describe('the condition', () => {
  const wait = { within: '3s', stableFor: 0 } as const
  const runCondition = (condition: (s: ScenarioContext) => unknown) =>
    runBody((s) => s.eventually('x', () => condition(s) as undefined, wait))

  test.each([TypeError, SyntaxError, Error])('is retried after %o', (type) => {
    const verdict = runCondition(({ cluster }) => {
      if (getSeconds(cluster) < 2) throw new type('not yet')
      return true
    })
    expect(verdict.status).toBe('passed')
  })

  test('that advances time is not evaluated for past writes, which would outlast the limit', () => {
    const attemptsAtSeconds: number[] = []
    const condition = (c: Cluster): boolean => {
      attemptsAtSeconds.push(getSeconds(c))
      c.clock.run(5_000)
      return c.deployment('web').available && getSeconds(c) > 20
    }
    const { failures } = runBody((s) => s.eventually('x', condition, { within: '8s', stableFor: 0 }))
    expect(failures).toMatchObject([{ property: 'x' }])
    expect(attemptsAtSeconds).toHaveLength(2)
  })

  test('shows its last exception at the limit', () => {
    const { failures } = runCondition((s) => s.assert.equal(Math.round(getSeconds(s.cluster)), -1))
    expect(failures).toMatchObject([
      {
        kind: 'eventually',
        details: ['The last attempt threw: expected 3 to be -1', expect.stringMatching(/^It read:/)],
        atMs: START_MS + 3_000,
      },
    ])
  })

  test.each<[string, (s: ScenarioContext) => unknown]>([
    ['unknown resource type', (s) => s.get('pdos')],
    ['is not defined', () => new Function('return typo')()],
    ['cannot be async', async (s) => s.assert(true)],
    ['must return a boolean, got object', (s) => [s.assert(true)]],
  ])('is not retried after "%s"', (message, condition) => {
    let attempts = 0
    expect(() => runCondition((s) => ++attempts && condition(s))).toThrow(message)
    expect(attempts).toBe(1)
  })
})

describe('at the end of the run', () => {
  const listWarnings = (body: ScenarioBody): string[] =>
    runBody(body, { stableFor: '2s' }).warnings.map(({ message }) => message)

  test('an eventually that has turned false warns, and names the write', () => {
    const warnings = listWarnings((s) => {
      s.faults.powerOff('node-1')
      s.eventually('x', (c) => c.node('node-1').ready)
      s.run('90s')
    })
    expect(warnings).toEqual([expect.stringMatching(/false at the end .* since 1m.*, when Node\/node-1 was updated/)])
  })

  test.each<[string, ScenarioBody, number]>([
    ['nothing', () => undefined, 1],
    ['a command', (s) => void [s.apply(configMap('a')), s.assert(true)], 0],
  ])('an eventually that is false, with %s after it', (_, act, count) => {
    const warnings = listWarnings((s) => {
      s.eventually('x', isBefore(5))
      act(s)
      s.run('9s')
    })
    expect(warnings).toEqual(Array(count).fill(expect.stringContaining('no write to an object explains why')))
  })

  test.each<[string, (cluster: Cluster, earlier: NodeView) => boolean]>([
    ['reads an earlier view', (_, earlier) => earlier.ready],
    ['names a missing object', (c) => c.node('node-1').ready || c.node('spare').ready],
    ['runs a command', (c) => c.node('node-1').ready || c.kubectl('create configmap late').includes('created')],
  ])('watching a passed eventually that then %s changes neither the run nor its verdict', (_, condition) => {
    const { status, cluster } = runBody(
      (s) => {
        const earlier = s.cluster.node('node-1')
        s.faults.powerOff('node-1')
        s.eventually('x', (c) => condition(c, earlier))
        s.run('90s')
      },
      { stableFor: '2s', lookAhead: 0 },
    )
    expect([status, cluster.exists('configmap', 'late')]).toEqual(['passed', false])
  })

  const scale: ScenarioBody = (s) => s.kubectl.scale('deployment/web', 2)
  test.each<[string, ScenarioBody, boolean]>([
    ['a command', scale, true],
    ['a fault and time', (s) => void [s.faults.crash('kubelet/node-1'), s.run('5s')], true],
    ['a command after an always has ended', (s) => void [s.always('x', isBefore(999)).stop(), scale(s)], true],
    ['a command under an always', (s) => void [s.always('x', isBefore(999)), scale(s)], false],
    [
      'a command under an always that ends',
      (s) => ([s.always('x', isBefore(999)), scale(s)] as const)[0].stop(),
      false,
    ],
    ['a command under a sometimes', (s) => void [s.sometimes('x', isAfter(1)), scale(s)], false],
    ['a command and an eventually', (s) => void [scale(s), s.eventually('x', isBefore(999))], false],
    ['a command and a wait', (s) => void [scale(s), s.kubectl.rolloutStatus('deployment/web')], false],
    ['a command and an assertion', (s) => void [scale(s), s.assert(true)], false],
    ['a rejected command', (s) => expect(() => s.kubectl.delete('cm/a')).toThrow('not found'), false],
    ['a drain, which is a wait', (s) => s.kubectl.drain('node-1'), false],
  ])('a script that ends with %s', (_, end, warns) => {
    const warnings = listWarnings((s) => {
      s.assert(true)
      end(s)
    })
    expect(warnings).toEqual(warns ? [expect.stringContaining('nothing checks its effect')] : [])
  })
})
