import { describe, expect, test, vi } from 'vitest'
import { assign, createMachine } from 'xstate'
import { showProgress } from '#cli/output/progress'
import { setProgressListener } from '#runtime/actor-system/observation/progress'
import { defineController } from '#runtime/cluster/controller-runtime/define-controller'
import { createCluster } from '#runtime/cluster/create'
import type { Traffic } from '#runtime/cluster/traffic/traffic'
import type { ClusterOptions } from '#runtime/cluster-state/options/options'
import { describeTimer } from '#runtime/cluster-state/queries/pending-timers'
import { formatLookAhead, judge } from '#runtime/testing/engine/verdict'
import {
  executeScenario,
  type RunScenarioOptions,
  type ScenarioBody,
  type ScenarioResult,
  scenario,
} from '#runtime/testing/scenario/scenario'
import { sampleRows, soakRows } from '#test/support/soak'
import { withFullMessage } from '#test/support/warning-text'
import { getSeconds, runBody, webDeployment } from '../fixtures.ts'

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
const cronJob = (schedule: string) =>
  `{apiVersion: batch/v1, kind: CronJob, metadata: {name: report},
    spec: {schedule: '${schedule}', jobTemplate: {spec: ${jobSpec('true')}}}}`
const SERVICE =
  '{apiVersion: v1, kind: Service, metadata: {name: db}, spec: {selector: {app: db}, ports: [{port: 80}]}}'

const runOn = (cluster: ClusterOptions, body: ScenarioBody, options?: RunScenarioOptions) =>
  executeScenario(scenario('test', cluster, body), options)

describe('a node that loses power at the end of the script', () => {
  const losingTheNode: ScenarioBody = ({ apply, waitForReady, always, faults }) => {
    apply(pod('', {}, { nodeName: 'node-1' }))
    waitForReady()
    always('db is never evicted', (c) => c.pod('db').object?.metadata.deletionTimestamp === undefined)
    faults.powerOff('node-1')
  }

  test.each(sampleRows([{}, { stableFor: 0 }], 1))('fails an always at the eviction, with %j', (options) => {
    const [failure] = runOn({ nodes: 2 }, losingTheNode, options).failures
    expect(failure?.atMs).toBeGreaterThan(6 * MINUTE)
    expect(failure?.details[0]).toMatch(
      /^The failure happened after your test had ended, .* into the look-ahead, .*\. .* call stop\(\)/,
    )
  })

  test.each([0, '2m'] as const)('names the pending eviction if lookAhead is %s', (lookAhead) => {
    const { status, warnings, coverage, cluster } = runOn({ nodes: 2 }, losingTheNode, { lookAhead })
    expect([status, warnings, coverage.heldUntilMs]).toEqual(['passed', [], Math.round(cluster.now)])
    const description = "Pod/default/db waits for the pod's eviction after its toleration of 5m"
    expect(formatLookAhead(coverage)[0]).toMatch(
      new RegExp(`^checked until \\dm\\S*; next: ${description}, due at 7m\\S*$`),
    )
    expect(coverage.pending).toMatchObject([{ object: 'Pod/default/db', description }])
  })

  test('names the deadline of a loop that polls, and not its next tick', () => {
    const cluster = createCluster({ nodes: 1 })
    cluster.faults.powerOff('node-1')
    cluster.run('20s')
    const descriptions = cluster.system.idle
      .listPendingTimers()
      .map(({ timer }) => describeTimer(cluster, timer).description)
    expect(descriptions).toContainEqual(expect.stringMatching(/ waits for the end of a silent node's grace period$/))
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
    handle.stop()
  })
  expect(status).toBe('passed')
})

test.each([
  [undefined, [{ property: 'late crash' }], null],
  ['2h', [{ property: 'db is ready' }, { property: 'late crash' }], expect.any(Number)],
] as const)('without an always, lookAhead: %s decides whether a late regression shows', (lookAhead, ...expected) => {
  const body: ScenarioBody = ({ apply, eventually }) => {
    apply(pod('exitAfter: 60m; exitCode: 1', {}, { restartPolicy: 'Never' }))
    eventually('db is ready', (c) => c.pod('db').ready)
  }
  const { status, warnings, coverage } = runBody(body, { lookAhead })
  expect([status, warnings, coverage.heldUntilMs]).toMatchObject(['passed', ...expected])
})

/** Gives up after `tries` delays. */
const createUploader = (tries: number, delayMs: number) =>
  createMachine({
    id: 'uploader',
    context: { tries: 1 },
    initial: 'retrying',
    states: {
      retrying: {
        after: {
          [delayMs]: [
            { guard: ({ context }) => context.tries >= tries, target: 'gaveUp' },
            { target: 'retrying', reenter: true, actions: assign({ tries: ({ context }) => context.tries + 1 }) },
          ],
        },
      },
      gaveUp: {},
    },
  })

const uploading =
  (tries: number, delayMs: number): ScenarioBody =>
  ({ cluster, always }) => {
    const actor = cluster.spawn(createUploader(tries, delayMs))
    always('it never gives up', () => !actor.getSnapshot().matches('gaveUp'))
  }

describe('a timer that repeats', () => {
  test('is followed to the fifth retry of a machine', () => {
    const [failure] = runBody(uploading(5, 5 * MINUTE)).failures
    expect(Math.floor((failure?.atMs ?? 0) / MINUTE)).toBe(25)
  })

  test('is followed while an autoscaler removes one replica after another', () => {
    const options = { nodes: 1, metricsServer: true, images: [{ image: 'nginx*', cpu: '10m' }] }
    const { failures } = runOn(options, ({ apply, waitForReady, always }) => {
      apply(webDeployment('resources: {requests: {cpu: 200m}}').replace('replicas: 1', 'replicas: 5'))
      apply(`{apiVersion: autoscaling/v2, kind: HorizontalPodAutoscaler, metadata: {name: web},
        spec: {maxReplicas: 5, scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: web},
          behavior: {scaleDown: {policies: [{type: Pods, value: 1, periodSeconds: 600}]}}}}`)
      waitForReady()
      always('two replicas remain', (c) => c.deployment('web').desiredReplicas >= 2)
    })
    expect(failures[0]?.atMs).toBeGreaterThan(30 * MINUTE)
  })

  test.each([
    ['whose back-off has stopped growing', jobSpec('exit 1', 'backoffLimit: 9,')],
    ['whose script sleeps in a loop', jobSpec('for i in $(seq 20); do sleep 60; done; exit 1', 'backoffLimit: 0,')],
    ...soakRows<[string, string]>([
      'whose pod restarts',
      jobSpec('exit 1', 'backoffLimit: 12,').replace('Never', 'OnFailure'),
    ]),
  ])('does not hide the failure of a Job %s', (_, spec) => {
    const { failures } = runBody(({ apply, always }) => {
      apply(`{apiVersion: batch/v1, kind: Job, metadata: {name: a}, spec: ${spec}}`)
      always('the Job has not failed', (c) => c.job('a').finished === false)
    })
    expect(failures[0]?.atMs).toBeGreaterThan(10 * MINUTE)
  })

  test('is followed for 24 hours, and the verdict says what comes next', () => {
    const controller = defineController({
      for: { group: 'example.com', kind: 'Trial' },
      reconcile: () => ({ requeueAfter: '24h' }),
    })
    const { coverage, warnings } = runOn({ nodes: 0, controllers: [controller] }, ({ apply, always }) => {
      apply({ apiVersion: 'example.com/v1', kind: 'Trial', metadata: { name: 'a' } })
      always('it exists', (c) => c.exists('trials', 'a'))
    })
    expect(warnings).toEqual([])
    expect(formatLookAhead(coverage)[0]).toMatch(
      /^checked until 1d0h1m[\d.]+s; next: Trial\/default\/a waits for the \S+ controller's requeueAfter, due at 2d/,
    )
  })
})

describe('the budget of steps', () => {
  const forEver = uploading(Infinity, MINUTE)
  const countSteps = ({ cluster }: ScenarioResult): number => cluster.system.counts.steps
  const stepsBefore = countSteps(runBody(forEver, { lookAhead: 0 }))

  const besideCronJob =
    (schedule: string): ScenarioBody =>
    (context) => {
      context.apply(cronJob(schedule))
      forEver(context)
    }

  test('ends a default look-ahead, without a warning if only new timers are left', () => {
    const run = runBody(forEver)
    expect(countSteps(run) - stepsBefore).toBe(30_000)
    expect(run).toMatchObject({ warnings: [], coverage: { pending: [{}] } })
  })

  test.each([
    ['0 23 * * *', [{ object: 'CronJob/default/report', category: 'assumed' }]],
    ['*/5 * * * *', []],
  ])(
    'causes no warning for a CronJob with the schedule %s, but an assumption unless it has run',
    (schedule, assumed) => {
      const { warnings, result } = runBody(besideCronJob(schedule))
      expect(warnings).toEqual([])
      expect(result.assumptions.filter(({ feature }) => feature === 'later-schedule')).toMatchObject(assumed)
    },
  )

  test('causes one warning for all runs that stop before a timer which was pending at the start', () => {
    const run = runBody((context) => {
      const spec = { activeDeadlineSeconds: 23 * 3_600, containers: [{ name: 'app', image: 'nginx' }] }
      context.apply({ apiVersion: 'v1', kind: 'Pod', metadata: { name: 'report' }, spec })
      besideCronJob('30 23 * * *')(context)
    })
    const { warnings } = judge([run.result, runBody(forEver, { lookAhead: 0 }).result, { ...run.result, seed: 2 }])
    expect(warnings.map(withFullMessage)).toMatchObject([
      {
        message: expect.stringMatching(
          /Checking stopped at .* in 2 of 3 runs.*Not reached: Pod.*report waits for the pod's activeDeadlineSeconds, due at 23h.*lookAhead/,
        ),
      },
    ])
  })

  test('is smaller with generated faults, but still covers ten minutes', () => {
    const faults = [{ kind: 'crash', process: 'kube-scheduler/cp-1', duration: '1s' }] as const
    const { coverage, warnings } = runBody(forEver, { faults })
    const startMs = runBody(forEver, { faults, lookAhead: 0 }).cluster.now
    expect(Math.round(((coverage.heldUntilMs ?? 0) - startMs) / MINUTE)).toBe(10)
    expect(warnings).toEqual([])
  })

  test('is 100,000 steps in the first ten minutes, and causes a warning then', () => {
    const busy = uploading(Infinity, 2)
    const options = { stableFor: 0 }
    const run = runBody(busy, options)
    expect(countSteps(run) - countSteps(runBody(busy, { ...options, lookAhead: 0 }))).toBe(100_000)
    expect(run.warnings).toMatchObject([{ id: 'short-look-ahead' }])
  })

  test('does not apply to a lookAhead that is set, which reports its progress', () => {
    const lines: string[] = []
    let nowMs = 0
    const clock = vi.spyOn(performance, 'now').mockImplementation(() => (nowMs += 500))
    showProgress((line) => lines.push(line))
    const run = runBody(forEver, { lookAhead: '2h' })
    clock.mockRestore()
    setProgressListener(undefined)
    expect(countSteps(run) - stepsBefore).toBeGreaterThan(30_000)
    expect([Math.round(getSeconds(run.cluster)), run.warnings]).toEqual([60 + 7_200, []])
    expect(lines[0]).toMatch(
      /^Still running: looking for late failures \(lookAhead\); simulated \d+m\S* of at most 2h$/,
    )
  })
})

test('a CronJob that does not run within 24 hours is named as the next timer', () => {
  const { warnings, coverage } = runBody(({ apply, always }) => {
    apply(cronJob('0 0 * * 0'))
    always('web is up', (c) => c.deployment('web').available)
  })
  expect([warnings, formatLookAhead(coverage)[0]]).toEqual([
    [],
    expect.stringContaining("next: CronJob/default/report waits for the CronJob's schedule, due at 3d"),
  ])
})

test.each([
  [['sh', '-c', 'echo migrating; sleep 300; echo done'], true],
  [['sleep', '3600'], true],
  [['sh', '-c', 'sleep 3600; exit 1'], false],
])('the end of %j fails an always, with the hint about sleep infinity: %s', (command, hasHint) => {
  const { failures } = runBody(({ apply, waitForReady, always }) => {
    apply(pod('', { image: 'busybox', command }))
    waitForReady()
    always('db is ready', (c) => c.pod('db').ready)
  })
  expect(failures[0]?.details.some((line) => line.includes('sleep infinity'))).toBe(hasHint)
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

  test('that uses CPU is never skipped', () => {
    const { requests, seconds } = sendTo('cpuPerRequest: 1ms')
    expect(seconds).toBeGreaterThan(600)
    expect(requests.servers).toEqual({ 'default/pod/db': requests.succeeded })
  })

  test('whose servers a condition reads is not skipped', () => {
    const { status } = runOn({ nodes: 1 }, ({ apply, waitForReady, traffic, always }) => {
      apply([pod(''), SERVICE].join('\n---\n'))
      waitForReady()
      const requests = traffic('http://db', { perSecond: 2 })
      always('db serves all', () => (requests.servers['default/pod/db'] ?? 0) === requests.succeeded)
      apply(pod('exitAfter: 12m').replace('"name":"db"', '"name":"timer"').replace('"app":"db"', '"app":"timer"'))
    })
    expect(status).toBe('passed')
  })

  test.each(sampleRows([1, 2, 3], 1))('meets the one bad replica of five, with seed %i', (seed) => {
    const healthy = ['a', 'b', 'c', 'd'].map((name) => pod('').replace('"name":"db"', `"name":"${name}"`))
    const { failures } = runOn({ nodes: 1, seed }, ({ apply, waitForReady, traffic, always }) => {
      apply([...healthy, pod('failsAfter: 20m'), SERVICE].join('\n---\n'))
      waitForReady()
      const requests = traffic('http://db', { perSecond: 0.2 })
      always('at most ten requests fail', () => requests.failed <= 10)
    })
    expect(failures[0]?.atMs).toBeGreaterThan(20 * MINUTE)
  })

  test('meets a short outage that no probe sees', () => {
    expect(sendTo('failsAfter: 5h; recoversAfter: 5h2s').failures).toMatchObject([{ property: 'no request fails' }])
  })
})

test('a verdict does not say that a request has timed out while its timeout is pending', () => {
  const cluster = createCluster({ nodes: 1 })
  cluster.faults.partition('node-1', 'cp-1')
  cluster.run('15s')
  const descriptions = cluster.system.idle
    .listPendingTimers()
    .map(({ timer }) => describeTimer(cluster, timer).description)
  expect(descriptions).toContainEqual(expect.stringMatching(/ waits for a request to time out$/))
})
