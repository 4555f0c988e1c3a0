import { describe, expect, test } from 'vitest'
import { formatSimulatedTime } from '#actor-model/options/duration'
import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster } from '#runtime/cluster/create'
import type { WaitOptions } from '#runtime/cluster/waits/waiting'
import { runTest } from '#runtime/testing/engine/run'
import { judge } from '#runtime/testing/engine/verdict'
import { configMap, deployed, getSeconds, runBody as runWithLookAhead, START_MS, webDeployment } from './fixtures.ts'

/** These tests are about the stability window, so the run ends with it. */
const runBody: typeof runWithLookAhead = (body, options) => runWithLookAhead(body, { lookAhead: 0, ...options })
const isAvailable = (cluster: Cluster): boolean => cluster.deployment('web').available
/** Registers an `eventually` that is true in the given intervals, in seconds. */
const runEventually = (intervals: readonly (readonly [number, number])[], options?: WaitOptions) =>
  runBody((s) =>
    s.eventually('x', (c) => intervals.some(([from, to]) => getSeconds(c) >= from && getSeconds(c) < to), options),
  )

describe('always', () => {
  test.each([
    [false, true, 'failed'],
    [true, false, 'failed'],
    [true, undefined, 'failed'],
    [undefined, false, 'failed'],
    [undefined, undefined, 'inconclusive'],
    [undefined, true, 'passed'],
    [true, true, 'passed'],
  ])('that is %s and then %s has %s', (first, last, status) => {
    let value = first
    const body: Parameters<typeof runBody>[0] = (s) => {
      s.always('x', () => value)
      value = last
    }
    expect(runBody(body, { stableFor: 0 }).status).toBe(status)
  })

  test('names the property, the object, the time and the seed, and ends the script at once', () => {
    const { failures, cluster } = runBody((s) => {
      s.always('no b', (c) => c.node('node-1').ready && !c.exists('cm', 'b'))
      s.apply([configMap('a'), configMap('b'), configMap('c')])
    })
    const message = `always: no b (violated at ${formatSimulatedTime(cluster.now)})`
    expect(failures).toEqual([
      {
        kind: 'always',
        property: 'no b',
        object: 'ConfigMap/default/b',
        atMs: cluster.now,
        seed: cluster.system.seed,
        message,
        details: [
          'It read:     Node node-1: ready = true',
          '             ConfigMap default/b: exists = true (was false)',
        ],
        reads: { objects: [], write: expect.objectContaining({ object: 'ConfigMap/default/b', madeFalse: true }) },
      },
    ])
    expect(cluster.exists('cm', 'c')).toBe(false)
  })

  test('says so when the condition became undefined', () => {
    const { failures } = runBody((s) => s.always('x', (c) => c.now === START_MS || undefined))
    expect(failures[0]?.message).toContain('became undefined')
  })

  test.each([
    [59, undefined, 'failed'],
    [62, undefined, 'passed'],
    [9, '10s', 'failed'],
    [11, '10s', 'passed'],
  ] as const)('that turns false %i s after the script, with the window %s, has %s', (seconds, stableFor, status) => {
    expect(runBody((s) => s.always('x', (c) => getSeconds(c) < seconds), { stableFor }).status).toBe(status)
  })

  test('holds for a window after the last timed fault', () => {
    const { cluster } = runBody(
      (s) => {
        s.faults.inject({ kind: 'pause', process: 'kubelet/node-1', start: { after: '3s' }, duration: '4s' })
        s.always('x', () => true)
      },
      { stableFor: '5s' },
    )
    expect(Math.round(getSeconds(cluster))).toBe(12)
  })

  test.each([
    [4, 'failed'],
    [6, 'passed'],
  ])('that is ended after 5 s and turns false after %i s has %s', (seconds, status) => {
    const verdict = runBody((s) => {
      const handle = s.always('x', (c) => getSeconds(c) < seconds)
      s.run('5s')
      handle.stop()
      handle.stop()
      s.run('5s')
    })
    expect(verdict.status).toBe(status)
    expect(getSeconds(verdict.cluster)).toBeLessThan(11)
  })

  test('is evaluated when it is ended', () => {
    const { status } = runBody((s) => {
      const handle = s.always('x', (c) => c.system.isUp('node-1'))
      s.faults.powerOff('node-1')
      handle.stop()
    })
    expect(status).toBe('failed')
  })

  test('sees a fault that lasts a millisecond', () => {
    const { status } = runBody((s) => {
      s.always('x', (c) => c.system.isUp('node-1'))
      s.faults.inject({ kind: 'power', host: 'node-1', start: { after: '1s' }, duration: 1 })
    })
    expect(status).toBe('failed')
  })

  test('sees each write of a batch that etcd applies in one step', () => {
    const counts = new Set<number>()
    runBody(
      (s) => {
        s.faults.inject({ kind: 'slow-disk', host: 'cp-1', latency: '200ms' })
        s.always('x', (c) => counts.add(c.get('configmaps', { namespace: 'default' }).length).size > 0)
        for (const name of 'abcdef') s.kubectl.runner.start({ command: 'apply', objects: s.read(configMap(name)) })
        s.run('3s')
      },
      { stableFor: 0 },
    )
    expect([...counts]).toEqual([1, 2, 3, 4, 5, 6, 7])
  })

  test.each(['registration', 'wait'])('cannot be hidden by a catch around the %s', (place) => {
    let value = place === 'wait'
    const { failures } = runBody((s) => {
      try {
        s.always('x', () => value)
        value = false
        s.run('5s')
      } catch {
        value = true
      }
    })
    expect(failures).toMatchObject([{ kind: 'always' }])
  })

  test('is evaluated while nothing happens', () => {
    const times: number[] = []
    runBody((s) => {
      s.faults.pause('etcd/cp-1')
      s.always('x', (c) => times.push(c.now) > 0)
    })
    const gapsMs = times.slice(1).map((atMs, index) => atMs - (times[index] as number))
    expect(Math.max(...gapsMs)).toBeLessThanOrEqual(300)
  })

  test('is evaluated while etcd is down', () => {
    const { failures } = runBody((s) => {
      s.apply(
        '{apiVersion: v1, kind: Service, metadata: {name: web}, spec: {selector: {app: web}, ports: [{port: 80}]}}',
      )
      s.run('5s')
      const requests = s.traffic('http://web', { perSecond: 1 })
      s.always('no request fails', () => requests.failed === 0)
      s.faults.powerOff('cp-1')
      s.faults.powerOff('node-1')
    })
    expect(failures).toMatchObject([{ property: 'no request fails', object: null }])
  })

  test('sees the last committed objects while etcd is down and restarts, and warns that they are stale', () => {
    const body =
      (isRestored: boolean): Parameters<typeof runBody>[0] =>
      (s) => {
        s.apply(configMap('a'))
        s.always('a exists', (c) => c.exists('cm', 'a'))
        s.always('reads no object', (c) => c.now > 0)
        s.faults.powerOff('cp-1')
        s.run('5s')
        if (isRestored) s.faults.powerOn('cp-1')
      }
    expect(runBody(body(false))).toMatchObject({
      status: 'passed',
      warnings: [{ property: 'a exists', message: expect.stringContaining('cannot write') }],
    })
    expect(runBody(body(true))).toMatchObject({ status: 'passed', warnings: [] })
  })
})

describe('eventually', () => {
  test.each<[string, Parameters<typeof runEventually>[0], WaitOptions, string]>([
    ['becomes true before the limit', [[4.9, 99]], { within: '5s', stableFor: '3s' }, 'passed'],
    ['becomes true at the limit', [[5, 99]], { within: '5s', stableFor: 0 }, 'passed'],
    ['becomes true after the limit', [[5.01, 99]], { within: '5s', stableFor: 0 }, 'failed'],
    ['is true at once, without a limit', [[0, 99]], { within: 0, stableFor: '1s' }, 'passed'],
    ['does not last', [[1, 3.9]], { within: '5s', stableFor: '3s' }, 'failed'],
    ['lasts', [[1, 4.5]], { within: '5s', stableFor: '3s' }, 'passed'],
    ['is brief, without a window', [[1, 1.5]], { within: '5s', stableFor: 0 }, 'passed'],
    [
      'lasts the second time',
      [
        [0, 2],
        [4, 8],
      ],
      { within: '5s', stableFor: '3s' },
      'passed',
    ],
    [
      'lasts only in total',
      [
        [0, 2],
        [4, 6],
      ],
      { within: '5s', stableFor: '3s' },
      'failed',
    ],
    [
      'returns only after the limit',
      [
        [4, 6],
        [7, 99],
      ],
      { within: '5s', stableFor: '3s' },
      'failed',
    ],
    ['lasts less than the default window', [[0, 59]], { within: '1s' }, 'failed'],
    ['lasts for the default window', [[0, 62]], { within: '1s' }, 'passed'],
  ])('that %s', (_, intervals, options, status) => {
    expect(runEventually(intervals, options).status).toBe(status)
  })

  test('fails at its limit, which is ten minutes by default', () => {
    expect(runEventually([]).failures).toMatchObject([
      { kind: 'eventually', atMs: START_MS + 600_000, message: 'eventually: x (not within 10m)' },
    ])
    expect(runEventually([[0, 1]], { within: '2s' }).failures[0]?.message).toContain('did not stay true')
  })

  test('takes undefined as false', () => {
    expect(runBody((s) => s.eventually('x', () => undefined, { within: '1s' })).status).toBe('failed')
  })

  test('takes its defaults from the run', () => {
    const never = runBody((s) => s.eventually('x', () => false), { within: '2s' })
    expect(getSeconds(never.cluster)).toBeCloseTo(2)
    const own = runBody((s) => s.eventually('x', () => true, { stableFor: '3s' }), { stableFor: '9s' })
    expect(Math.round(getSeconds(own.cluster))).toBe(3)
  })

  test('begins again when a request starts a fault late in the window', () => {
    const start = { request: { verb: 'update', resource: 'leases', namespace: 'kube-node-lease' }, nth: 5 } as const
    const { status } = runBody((s) => {
      s.faults.inject({ kind: 'power', host: 'node-1', start })
      s.eventually('web recovers', isAvailable, { within: '1s' })
    })
    expect(status).toBe('failed')
  })

  test('on a workload is inconclusive without a controller manager', () => {
    const runWithoutControllers = (condition: (cluster: Cluster) => boolean) =>
      runBody((s) => {
        s.faults.stop('kube-controller-manager/cp-1')
        s.eventually('x', condition)
      })
    expect(runWithoutControllers(isAvailable).inconclusive[0]?.message).toContain('no controller manager')
    expect(runWithoutControllers((c) => c.exists('ns', 'default')).status).toBe('passed')
    const { warnings } = runBody((s) => {
      s.faults.stop('kube-controller-manager/cp-1')
      s.always('x', isAvailable)
    })
    expect(warnings[0]?.message).toContain('no controller manager')
    const waited = runBody((s) => {
      s.faults.stop('kube-controller-manager/cp-1')
      s.waitForReady({ within: '1s' })
    })
    expect(waited.status).toBe('inconclusive')
  })

  test('notices the loss of every node', () => {
    const { failures } = runBody((s) => {
      s.faults.powerOff('node-1')
      s.eventually('web recovers', isAvailable, { within: '2m' })
    })
    expect(failures).toMatchObject([{ property: 'web recovers', object: 'Deployment/default/web' }])
    expect(failures[0]?.details[0]).toContain('Deployment default/web')
  })

  test('notices it even if a restart of the controller manager delays the detection', () => {
    const { status, failures } = runBody((s) => {
      s.faults.powerOff('node-1')
      s.faults.stop('kube-controller-manager/cp-1')
      s.run('1s')
      s.faults.start('kube-controller-manager/cp-1')
      s.eventually('web recovers', isAvailable, { within: '30s' })
    })
    expect(status).toBe('failed')
    expect(getSeconds({ now: failures[0]?.atMs ?? 0 })).toBeGreaterThan(62)
  })

  test('is inconclusive if no controller notices it', () => {
    const { inconclusive, status } = runBody((s) => {
      s.faults.stop('kube-controller-manager/cp-1')
      s.faults.powerOff('node-1')
      s.eventually('web recovers', isAvailable)
    })
    expect(status).toBe('inconclusive')
    expect(inconclusive[0]?.message).toContain('Node node-1 sends no heartbeats')
  })

  test('outlasts a failing liveness probe', () => {
    const { status } = runBody((s) => {
      s.apply(
        webDeployment('livenessProbe: {exec: {command: ["false"]}, initialDelaySeconds: 70}').replace('web}', 'slow}'),
      )
      s.runUntil((c) => c.deployment('slow').available)
      const isUntouched = (c: Cluster) =>
        c.deployment('slow').pods[0]?.object.status?.containerStatuses?.[0]?.restartCount === 0
      s.eventually('x', isUntouched, { within: '1s' })
    })
    expect(status).toBe('failed')
  })

  type Outage = (faults: Cluster['faults']) => void
  describe.each<[string, Outage]>([
    ['is powered off', (faults) => faults.powerOff('cp-1')],
    ['has a paused etcd', (faults) => faults.pause('etcd/cp-1')],
    ['has no API server', (faults) => faults.stop('kube-apiserver/cp-1')],
  ])('when the control plane %s', (_, startOutage) => {
    const runInOutage = (condition: (cluster: Cluster) => boolean, stableFor?: WaitOptions['stableFor']) =>
      runBody((s) => {
        startOutage(s.faults)
        s.eventually('x', condition, { within: '20s', stableFor })
      })

    test.each([true, false])('counts the outage before the wait, if the stored status makes it %s', (isTrue) => {
      const { status } = runBody((s) => {
        startOutage(s.faults)
        s.run('20s')
        s.eventually('x', (c) => isAvailable(c) === isTrue, { within: '2s', stableFor: 0 })
      })
      expect(status).toBe('inconclusive')
    })

    test('counts the outage before the wait, even if the Leases are dated in the future', () => {
      const { status } = runBody((s) => {
        s.faults.inject({ kind: 'skew', host: 'node-1', offset: '1h' })
        s.run('15s')
        startOutage(s.faults)
        s.run('20s')
        s.eventually('x', isAvailable, { within: '2s', stableFor: 0 })
      })
      expect(status).toBe('inconclusive')
    })

    test.each([undefined, '2s'] as const)('is inconclusive on objects with the window %s', (stableFor) => {
      expect(runInOutage(isAvailable, stableFor)).toMatchObject({
        status: 'inconclusive',
        inconclusive: [
          {
            kind: 'eventually',
            message: 'eventually: x (the control plane cannot write, so the status is stale)',
            details: expect.arrayContaining([expect.stringMatching(/^Outages: /)]),
          },
        ],
      })
    })
    test.each([undefined, '2s'] as const)('is inconclusive for waitForReady with the window %s', (stableFor) => {
      const { status } = runBody((s) => {
        startOutage(s.faults)
        s.waitForReady({ within: '20s', stableFor })
      })
      expect(status).toBe('inconclusive')
    })
    test('is inconclusive for settles too', () => {
      expect(runBody((s) => startOutage(s.faults), { settles: true, within: '20s' }).status).toBe('inconclusive')
    })
    test('is not failed by a stale status', () => {
      expect(runInOutage((c) => !isAvailable(c)).status).toBe('inconclusive')
    })
    test.each(['always', 'eventually'] as const)('does not hide a later failure of an %s', (kind) => {
      const verdict = runBody((s) => {
        startOutage(s.faults)
        s.eventually('stale', isAvailable, { within: '20s' })
        const isBrief = (c: Cluster): boolean => getSeconds(c) < 30
        if (kind === 'always') s.always('brief', isBrief)
        else s.eventually('brief', isBrief, { within: '20s' })
      })
      expect(verdict).toMatchObject({ status: 'failed', failures: [{ property: 'brief' }] })
    })
    test.each<[string, Parameters<typeof runBody>[0]]>([
      ['a command', (s) => s.kubectl.scale('deployment/web', 2)],
      ['an assertion', (s) => s.assert(false)],
    ])('is not failed by %s that relies on it', (_, goOn) => {
      const verdict = runBody((s) => {
        startOutage(s.faults)
        s.run('20s')
        s.eventually('stale', isAvailable, { within: '2s' })
        goOn(s)
      })
      expect(verdict).toMatchObject({ status: 'inconclusive', inconclusive: [{ property: 'stale' }] })
    })
    test('is decided if it reads no object', () => {
      expect([runInOutage(() => true, '20s').status, runInOutage(() => false).status]).toEqual(['passed', 'failed'])
    })
  })

  test('notices an outage in a rewound cluster, but not a quiet moment', () => {
    const cluster = deployed.fork()
    cluster.run('10s')
    cluster.faults.pause('etcd/cp-1')
    cluster.run('1m')
    const wait = { within: 0, stableFor: 0 }
    expect(() => cluster.rewind('-10s').waitForReady(wait)).toThrow('the control plane cannot write')
    cluster.rewind('-65s').waitForReady(wait)
  })

  test.each([
    [undefined, 'passed'],
    ['etcd/cp-1', 'inconclusive'],
  ])('in an API-only cluster, where nothing renews a Lease, with %s paused has %s', (process, status) => {
    const { result } = runTest(createCluster({ apiOnly: true }), (run) => {
      run.cluster.apply(configMap('a'))
      if (process !== undefined) run.cluster.faults.pause(process)
      run.conditions.eventually('x', (c) => c.exists('cm', 'a'), { within: '20s' })
    })
    expect(judge([result]).status).toBe(status)
  })

  test.each([
    ['59s', 'passed'],
    ['1m', 'inconclusive'],
  ] as const)('with the window %s while no controller manager leads has %s', (stableFor, status) => {
    const verdict = runBody((s) => {
      s.faults.stop('kube-controller-manager/cp-1')
      s.eventually('x', isAvailable, { stableFor })
    })
    expect(verdict.status).toBe(status)
  })

  test('does not take clocks that are behind for an outage', () => {
    const { status } = runBody((s) => {
      for (const host of ['cp-1', 'node-1']) s.faults.inject({ kind: 'skew', host, offset: '-1h' })
      s.run('15s')
      s.eventually('x', isAvailable, { within: 0, stableFor: 0 })
    })
    expect(status).toBe('passed')
  })

  test('needs a write after a fault that a request has started', () => {
    const { status } = runBody((s) => {
      s.faults.inject({ kind: 'pause', process: 'etcd/cp-1', start: { request: { resource: 'leases' }, nth: 5 } })
      s.eventually('x', isAvailable, { within: '20s', stableFor: '10s' })
    })
    expect(status).toBe('inconclusive')
  })

  test.each(['endpoints', 'replicationcontrollers', 'resourcequotas', 'pvc'])(
    'is inconclusive on %s while no controller manager leads',
    (resource) => {
      const { status } = runBody((s) => {
        s.faults.stop('kube-controller-manager/cp-1')
        s.eventually('x', (c) => c.get(resource).length >= 0)
      })
      expect(status).toBe('inconclusive')
    },
  )

  test('without a window is inconclusive while the control plane is down', () => {
    const verdict = runBody((s) => {
      s.faults.powerOff('cp-1')
      s.eventually('x', isAvailable, { within: '5s', stableFor: 0 })
    })
    expect([verdict.status, getSeconds(verdict.cluster)]).toEqual(['inconclusive', expect.closeTo(5)])
  })

  test('without a window needs no write', () => {
    expect(runBody((s) => s.eventually('x', isAvailable, { stableFor: 0 })).cluster.now).toBe(deployed.now)
  })
})

test('a wait on a fork is a check', () => {
  expect(runBody((s) => s.fork().runUntil(() => true))).toMatchObject({
    status: 'passed',
    coverage: { checks: ['waits'] },
  })
})

test('conditions that share a name must each be true', () => {
  const body: Parameters<typeof runBody>[0] = (s) => {
    for (const value of [true, undefined]) s.always('x', () => value)
  }
  expect(runBody(body, { stableFor: 0 }).status).toBe('inconclusive')
})

test('sometimes warns in a single run if it was never true', () => {
  const { status, warnings, coverage } = runBody((s) => {
    s.sometimes('brief', (c) => c.exists('cm', 'a'))
    s.sometimes('never', (c) => c.exists('cm', 'b'))
    s.apply(configMap('a'))
    s.kubectl.delete('cm/a')
  })
  expect({ status, warnings, coverage }).toMatchObject({
    status: 'passed',
    warnings: [{ message: 'The `sometimes` condition "never" was never true in this run.' }],
    coverage: { conditions: 2 },
  })
})

test.each([
  [59, 'passed', 59],
  [62, 'inconclusive', 60],
])('a sometimes that is true %i s after the script has %s after %i s', (seconds, status, endSeconds) => {
  const verdict = runBody((s) => s.sometimes('x', (c) => getSeconds(c) >= seconds))
  expect([verdict.status, Math.round(getSeconds(verdict.cluster))]).toEqual([status, endSeconds])
})

test('a single run whose only condition is a sometimes that was never true has checked nothing', () => {
  const getStatus = (result: boolean) => runBody((s) => s.sometimes('x', () => result)).status
  expect([getStatus(true), getStatus(false)]).toEqual(['passed', 'inconclusive'])
})

test.each<[string, (c: Cluster) => boolean, object]>([
  [
    'a workload is inconclusive, and says how to read its pods',
    (c) => c.deployment('web').pods.length > 0,
    {
      status: 'inconclusive',
      inconclusive: [
        { message: expect.stringMatching(/no controller manager is leading.*with pods\(\{ labelSelector \}\)/) },
      ],
    },
  ],
  ['pods() is decided', (c) => c.pods({ labelSelector: 'app=web' }).length > 0, { status: 'passed' }],
  ['pods is decided', (c) => c.get('pods', { namespace: 'default' }).length > 0, { status: 'passed' }],
])('without a controller manager, a condition on %s', (_, condition, verdict) => {
  const actual = runBody((s) => {
    s.faults.stop('kube-controller-manager/cp-1')
    s.eventually('the pods remain', condition)
  })
  expect(actual).toMatchObject(verdict)
})
