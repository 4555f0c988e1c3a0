import { describe, expect, test } from 'vitest'
import { defineController } from '#cluster/controller-runtime/define-controller'
import type { Traffic } from '#cluster/traffic'
import type { ClusterOptionsInput } from '#cluster-core/options/options'
import { executeScenario, type RunScenarioOptions, type ScenarioBody, scenario } from '#testing/scenario/scenario'
import { getSeconds, runBody } from './fixtures.ts'

const MINUTE = 60_000
const pod = (behaviour: string, container: object = {}, spec: object = {}) =>
  JSON.stringify({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: 'db', labels: { app: 'db' }, annotations: { 'orrery.dev/behaviour': behaviour } },
    spec: { containers: [{ name: 'db', image: 'app', ...container }], ...spec },
  })
const jobSpec = (command: string, fields = '') =>
  `{${fields} template: {spec: {restartPolicy: Never, containers: [{name: a, image: busybox, command: [sh, -c, '${command}']}]}}}`
const cronJob = (schedule: string, fields = '') =>
  `{apiVersion: batch/v1, kind: CronJob, metadata: {name: report},
    spec: {schedule: '${schedule}', jobTemplate: {spec: ${jobSpec('true', fields)}}}}`
const SERVICE =
  '{apiVersion: v1, kind: Service, metadata: {name: db}, spec: {selector: {app: db}, ports: [{port: 80}]}}'

const runOn = (cluster: ClusterOptionsInput, body: ScenarioBody, options?: RunScenarioOptions) =>
  executeScenario(scenario('test', cluster, body), options)

describe('a node that loses power at the end of the script', () => {
  const losingTheNode: ScenarioBody = ({ apply, waitForReady, always, faults }) => {
    apply(pod('', {}, { nodeName: 'node-1' }))
    waitForReady()
    always('db is never evicted', (c) => c.pod('db').object?.metadata.deletionTimestamp === undefined)
    faults.powerOff('node-1')
  }

  test.each([{}, { stableFor: 0 }])('fails an always at the eviction, with %j', (options) => {
    const [failure] = runOn({ nodes: 2 }, losingTheNode, options).failures
    expect(failure?.atMs).toBeGreaterThan(6 * MINUTE)
    expect(failure?.details[0]).toMatch(
      /^The failure happened after the script had ended, .* into the look-ahead\. .* call end\(\)/,
    )
  })

  test.each([
    [0, 'is turned off'],
    ['2m', 'is limited to 2m'],
  ] as const)('names the pending eviction if lookAhead is %s', (lookAhead, reason) => {
    const { status, warnings, coverage } = runOn({ nodes: 2 }, losingTheNode, { lookAhead })
    expect(status).toBe('passed')
    expect(coverage.pending).toMatchObject([
      { object: 'Pod/default/db', description: 'the eviction after tolerationSeconds' },
    ])
    expect(warnings).toMatchObject([{ property: 'pending timers', message: expect.stringContaining(reason) }])
  })

  test('takes the limit from the scenario, unless an option overrides it', () => {
    const limited = scenario('test', { nodes: 2 }, losingTheNode, { lookAhead: 0 })
    expect([executeScenario(limited).status, executeScenario(limited, { lookAhead: '1h' }).status]).toEqual([
      'passed',
      'failed',
    ])
  })
})

test('a cluster without pending timers is not followed further', () => {
  const { cluster, coverage, warnings } = runBody(
    ({ always }) => void always('up', (c) => c.deployment('web').available),
  )
  expect([getSeconds(cluster), coverage.pending, warnings]).toEqual([60, [], []])
})

test.each([
  ['a crash', 'exitAfter: 180m; exitCode: 1', {}],
  [
    'an exec probe that fails three times',
    'failsAfter: 3h',
    { livenessProbe: { exec: { command: ['healthcheck'] }, periodSeconds: 30 } },
  ],
  [
    'a sleeping probe that fails three times',
    'failsAfter: 3h',
    { livenessProbe: { httpGet: { port: 80 }, periodSeconds: 30 } },
  ],
])('finds %s after three hours', (_, behaviour, container) => {
  const { failures } = runBody(({ apply, always }) => {
    apply(pod(behaviour, container))
    always('db never restarts', (c) => c.pod('db').restarts === 0)
  })
  expect(Math.floor((failures[0]?.atMs ?? 0) / (10 * MINUTE))).toBe(18)
})

test('follows a readiness probe up to its threshold, however slow it is', () => {
  const readinessProbe = { httpGet: { port: 80 }, periodSeconds: 120, failureThreshold: 5 }
  const { failures } = runBody(({ apply, waitForReady, always }) => {
    apply(pod('failsAfter: 1h', { readinessProbe }))
    waitForReady()
    always('db is ready', (c) => c.pod('db').ready)
  })
  expect(failures[0]?.atMs).toBeGreaterThan(68 * MINUTE)
})

test('an always that has ended is not judged', () => {
  const { status } = runBody(({ apply, always, run }) => {
    apply(pod('exitAfter: 180m; exitCode: 1'))
    const handle = always('db never restarts', (c) => c.pod('db').restarts === 0)
    run('1m')
    handle.end()
  })
  expect(status).toBe('passed')
})

test('an eventually that turns false in the look-ahead is a warning', () => {
  const { status, warnings } = runBody(({ apply, eventually }) => {
    apply(pod('exitAfter: 60m; exitCode: 1', {}, { restartPolicy: 'Never' }))
    eventually('db is ready', (c) => c.pod('db').ready)
  })
  expect([status, warnings]).toMatchObject(['passed', [{ property: 'db is ready' }]])
})

describe('a timer that recurs', () => {
  const holding = (manifest: string) =>
    runBody(({ apply, always }) => {
      apply(manifest)
      always('web is up', (c) => c.deployment('web').available)
    })

  test('ends the look-ahead once a crash loop has reached its longest back-off', () => {
    const { cluster, coverage, warnings } = holding(pod('exitAfter: 1s; exitCode: 1'))
    expect(getSeconds(cluster)).toBeLessThan(30 * 60)
    expect([coverage.pending, warnings]).toMatchObject([[{ object: 'Pod/default/db' }], []])
  })

  test.each(['ttlSecondsAfterFinished: 900,', 'activeDeadlineSeconds: 900,'])(
    'ends it after a few runs of a CronJob whose Jobs have %s',
    (field) => {
      const { cluster, coverage, warnings } = holding(cronJob('*/10 * * * *', field))
      expect(getSeconds(cluster)).toBeLessThan(60 * 60)
      expect(coverage.pending).toContainEqual(expect.objectContaining({ description: 'the next scheduled run' }))
      expect(warnings).toEqual([])
    },
  )

  test('ends it after a few runs of a CronJob that never leaves the cluster idle for long', () => {
    const { cluster, warnings } = holding(cronJob('* * * * *'))
    expect([getSeconds(cluster) < 10 * 60, warnings]).toEqual([true, []])
  })

  test('ends it after the second exit of a container that runs for hours', () => {
    const { cluster, warnings } = holding(pod('exitAfter: 2h; exitCode: 1'))
    expect([getSeconds(cluster) < 5 * 3_600, warnings]).toEqual([true, []])
  })

  test('ends it while the control plane stays down, although the retries have jitter', () => {
    const { cluster } = runBody(({ faults, always }) => {
      faults.powerOff('cp-1')
      always('node-1 is up', (c) => c.system.isUp('node-1'))
    })
    expect(getSeconds(cluster)).toBeLessThan(30 * 60)
  })

  test.each([
    ['whose back-off grows', jobSpec('exit 1')],
    ['whose back-off has stopped growing', jobSpec('exit 1', 'backoffLimit: 9,')],
    ['whose pod restarts', jobSpec('exit 1', 'backoffLimit: 12,').replace('Never', 'OnFailure')],
    ['whose script sleeps in a loop', jobSpec('for i in $(seq 20); do sleep 60; done; exit 1', 'backoffLimit: 0,')],
  ])('does not hide the failure of a Job %s', (_, spec) => {
    const { failures } = runBody(({ apply, always }) => {
      apply(`{apiVersion: batch/v1, kind: Job, metadata: {name: a}, spec: ${spec}}`)
      always('the Job has not failed', (c) => c.job('a').finished === false)
    })
    expect(failures[0]?.atMs).toBeGreaterThan(10 * MINUTE)
  })

  test.each([
    [9, 'failed'],
    [12, 'passed'],
  ])("is followed for ten minutes in the user's controller: a bug after %i minutes has %s", (minutes, status) => {
    let reconciles = 0
    const controller = defineController({
      for: { group: 'example.com', kind: 'Poller' },
      reconcile() {
        expect(++reconciles).toBeLessThan(minutes)
        return { requeueAfter: '1m' }
      },
    })
    const body: ScenarioBody = ({ apply, assert }) => {
      apply({ apiVersion: 'example.com/v1', kind: 'Poller', metadata: { name: 'a' } })
      assert(true)
    }
    expect(runOn({ nodes: 0, controllers: [controller] }, body).status).toBe(status)
  })
})

test('a CronJob that has not fired within the limit is a warning, and one that has is not', () => {
  const run = (duration: '1m' | '8d') =>
    runBody(({ apply, always, run }) => {
      apply(cronJob('0 0 * * 0'))
      always('web is up', (c) => c.deployment('web').available)
      run(duration)
    })
  expect(run('1m').warnings).toMatchObject([
    { object: 'CronJob/default/report', message: expect.stringContaining('the next scheduled run, at 3d') },
  ])
  expect(run('8d')).toMatchObject({ warnings: [], coverage: { pending: [{ object: 'CronJob/default/report' }] } })
})

test.each([
  ['sleep 3600', 'passed', [{ property: 'look-ahead', object: 'Pod/default/db' }]],
  ['sleep 3600; exit 1', 'failed', []],
])('the script "%s" has %s', (script, status, warnings) => {
  const result = runBody(({ apply, waitForReady, always }) => {
    apply(pod('', { image: 'busybox', command: ['sh', '-c', script] }))
    waitForReady()
    always('db is ready', (c) => c.pod('db').ready)
  })
  expect(result).toMatchObject({ status, warnings })
})

test.each([
  ['echo tick', []],
  ['i=$((i + 1))', ['recurring timer']],
  ['wget -q -T 1 -O /dev/null http://nowhere; i=$((i + 1))', ['recurring timer']],
  ['echo tick >> /tmp/log', ['recurring timer']],
])('a script that repeats "%s" for ever gives the warnings %j', (command, properties) => {
  const { warnings } = runBody(({ apply, always }) => {
    apply(pod('', { image: 'busybox', command: ['sh', '-c', `while true; do ${command}; sleep 120; done`] }))
    always('db never restarts', (c) => c.pod('db').restarts === 0)
  })
  expect(warnings.map(({ property }) => property)).toEqual(properties)
})

test('a cluster that is never idle ends the look-ahead after a fixed number of steps', () => {
  const { status, warnings } = runBody(({ apply, always }) => {
    apply(pod('exitAfter: 600m; exitCode: 1'))
    always('reads the time', (c) => c.now >= 0 && c.pod('db').restarts === 0)
  })
  expect(status).toBe('passed')
  expect(warnings[0]?.message).toMatch(/Pod\/default\/db: the container's exit.*stayed busy for 100000 steps/)
})

describe('traffic', () => {
  const sendTo = (behaviour: string) => {
    let requests!: Traffic
    let startMs = 0
    const result = runBody(({ apply, waitForReady, traffic, always, cluster }) => {
      apply(`${pod(behaviour)}\n---\n${SERVICE}\n---\n${cronJob('0 */12 * * *')}`)
      waitForReady()
      startMs = cluster.now
      requests = traffic('http://db', { perSecond: 2 })
      always('no request fails', () => requests.failed === 0)
    })
    return { ...result, requests, seconds: (result.cluster.now - startMs) / 1_000 }
  }

  test('that succeeds is skipped, and the skipped requests count as successes', () => {
    const { status, requests, seconds, cluster } = sendTo('')
    expect([status, seconds > 11 * 3_600, cluster.system.counts.steps < 30_000]).toEqual(['passed', true, true])
    expect(Math.abs(requests.succeeded - 2 * seconds)).toBeLessThan(2)
  })

  test('meets a short outage that no probe sees', () => {
    expect(sendTo('failsAfter: 5h; recoversAfter: 5h2s').failures).toMatchObject([{ property: 'no request fails' }])
  })
})
