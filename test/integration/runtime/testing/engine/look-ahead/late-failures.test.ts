import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test, vi } from 'vitest'
import { replayCommand } from '#cli/commands/replay'
import { runCommand } from '#cli/commands/run'
import { matchers } from '#cli/public-api/vitest/all-matchers'
import type { Cluster } from '#runtime/cluster/cluster'
import { type CheckManifestsOptions, checkManifests } from '#runtime/manifest-check/check-manifests'
import { createTempDirectory, runCliCommand } from '#test/support/cli'
import { soakRows } from '#test/support/soak'
import { deployed } from '../fixtures.ts'

const HOUR = 3_600_000
const pod = (behaviour: string, container: object = {}, spec: object = {}) =>
  JSON.stringify({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: 'db', annotations: { 'orrery.dev/behaviour': behaviour } },
    spec: { containers: [{ name: 'db', image: 'nginx', ...container }], ...spec },
  })
const script = (command: string) => ({ image: 'busybox', command: ['sh', '-c', command] })
const cronJob = (command: string) => `{apiVersion: batch/v1, kind: CronJob, metadata: {name: report},
  spec: {schedule: '0 3 * * *', jobTemplate: {spec: {backoffLimit: 0, template: {spec: {restartPolicy: Never,
    containers: [${JSON.stringify({ name: 'a', ...script(command) })}]}}}}}}`
const job = (command: string) => `{apiVersion: batch/v1, kind: Job, metadata: {name: late}, spec: {backoffLimit: 0,
  template: {spec: {restartPolicy: Never, containers: [${JSON.stringify({ name: 'a', ...script(command) })}]}}}}`
const CRASHING = pod('exitAfter: 120m; exitCode: 1')
const nightly = (behaviour: string, memory: string, fields = '') => `{apiVersion: batch/v1, kind: CronJob,
  metadata: {name: report}, spec: {schedule: '0 3 * * *', jobTemplate: {spec: {template: {
    metadata: {annotations: {orrery.dev/behaviour: '${behaviour}'}},
    spec: {${fields} restartPolicy: Never, containers: [{name: a, image: app, resources: {requests: {memory: ${memory}}}}]}}}}}}`
/** The evicted pod ends as Succeeded, because nginx exits with 0 on SIGTERM. */
const FILLING = [pod('memory: 4Gi'), nightly('memory: 4050Mi; exitAfter: 5m', '5Gi')].join('\n---\n')
const PREEMPTING = [
  pod('', { resources: { requests: { memory: '4Gi' } } }),
  '{apiVersion: scheduling.k8s.io/v1, kind: PriorityClass, metadata: {name: high}, value: 10}',
  nightly('exitAfter: 5s', '5Gi', 'priorityClassName: high,'),
].join('\n---\n')

describe('orrery run', () => {
  const file = join(createTempDirectory(), 'app.yaml')
  const invoke = (manifest: string, ...flags: string[]) => {
    writeFileSync(file, manifest)
    return runCliCommand(runCommand(), file, '--nodes=1', '--json', ...flags)
  }
  const run = async (manifest: string, ...flags: string[]) => JSON.parse((await invoke(manifest, ...flags)).out)
  const replay = async (token: string) => JSON.parse((await runCliCommand(replayCommand(), token, '--json')).out)

  test.each([
    ['a crash', CRASHING, /container db of Pod db exited with 1/],
    ['an eviction', FILLING, /Pod db was evicted/],
    ['a preemption', PREEMPTING, /Pod db was evicted.*preempt/],
    ['a Job that fails', cronJob('exit 1'), /Job report-\d+ failed \(BackoffLimitExceeded\)/],
    ...soakRows<readonly [string, string, RegExp]>([
      'a crash without a restart',
      pod('exitAfter: 120m; exitCode: 1', {}, { restartPolicy: 'Never' }),
      /exited with 1/,
    ]),
  ] as const)('fails at %s, and moves on to it', async (_, manifest, message) => {
    const { failures, virtualMs, workloads } = await run(manifest)
    expect(failures).toMatchObject([{ details: [expect.stringContaining('This came after the wait')] }])
    expect(failures[0].message).toMatch(message)
    expect(virtualMs).toBeGreaterThan(2 * HOUR)
    expect(workloads[0]).toMatchObject({ object: failures[0].object, ready: false })
  })

  test.each([
    ['a Job that succeeds', cronJob('true'), []],
    [
      'a sidecar that is a stand-in',
      pod('', {}, { initContainers: [{ name: 'side', restartPolicy: 'Always', ...script('sleep 3600') }] }),
      [{ property: 'late exit' }],
    ],
    ...soakRows<readonly [string, string, readonly object[]]>([
      'a stand-in',
      pod('', script('sleep 3600')),
      [{ property: 'late exit' }],
    ]),
  ] as const)('passes %s, and keeps its time', async (_, manifest, expected) => {
    const { status, warnings, virtualMs } = await run(manifest)
    expect([status, warnings, virtualMs < 100_000]).toMatchObject(['passed', expected, true])
  })

  test('records the limit for a replay', async () => {
    const [limited, full] = [await run(CRASHING, '--look-ahead=1h'), await run(CRASHING, '--until=ready')]
    const pending = {
      warnings: [],
      coverage: { pending: [{ object: 'Pod/default/db' }] },
    }
    expect(await replay(limited.token)).toMatchObject({ status: 'passed', ...pending })
    expect(await replay(full.token)).toMatchObject({ status: 'failed', warnings: [] })
  })

  test.each(['--for=2m', '--until=quiet'])('rejects --look-ahead with %s', async (flag) => {
    const { code, err } = await invoke(CRASHING, flag, '--look-ahead=1h')
    expect([code, err]).toEqual([2, expect.stringContaining('--look-ahead applies only when')])
  })
})

describe('the deploy experiment', () => {
  const check = (manifest: string, options?: CheckManifestsOptions) =>
    checkManifests(manifest, { experiments: ['deploy'], cluster: { nodes: 1 }, ...options })

  test.each([
    ['crash', 'Pod/default/db', CRASHING],
    ['liveness-probe', 'Pod/default/db', pod('failsAfter: 2h', { livenessProbe: { httpGet: { port: 80 } } })],
    ['crash', 'CronJob/default/report', cronJob('sleep 7200; exit 1')],
    ...soakRows<[string, string, string]>(
      ['evicted', 'Pod/default/db', FILLING],
      ['crash', 'Job/default/late', job('sleep 7200; exit 1')],
    ),
  ])('finds a late %s of %s', (cause, object, manifest) => {
    const { status, findings } = check(manifest)
    expect([status, findings]).toMatchObject(['failed', [{ cause, object }]])
    expect(findings[0]?.lookAheadMs).toBeGreaterThan(HOUR)
  })

  test('follows a long Job that has no CronJob, but not one that never ends', () => {
    expect(check(job('sleep 7200'))).toMatchObject({ status: 'passed', findings: [], measurements: [] })
    expect(check(job('sleep 7200'), { lookAhead: '1h' }).measurements).toMatchObject([
      { message: expect.stringContaining('not checked: how it ends') },
    ])
    expect(check(job('sleep infinity')).findings).toMatchObject([{ cause: 'unfinished' }])
  })

  test('warns about a late exit with 0, and still finds a crash after it', () => {
    const standIn = pod('', script('sleep 3600')).replace('"name":"db"', '"name":"stand-in"')
    expect(check(standIn, { lookAhead: '90m' })).toMatchObject({
      status: 'passed',
      warnings: [{ property: 'late exit' }],
    })
    expect(check(`${standIn}\n---\n${CRASHING}`, { lookAhead: '150m' }).findings).toMatchObject([
      { cause: 'crash', object: 'Pod/default/db' },
    ])
  })

  test('lists a look-ahead that has used up its steps as not checked', () => {
    const { status, measurements } = check(cronJob('true').replace('0 3 * * *', '* * * * *'))
    expect([status, measurements]).toMatchObject([
      'passed',
      [{ message: expect.stringContaining('not checked: what') }],
    ])
  })

  test('warns about a late preemption, which rests on the size of the cluster', () => {
    expect(check(PREEMPTING).findings).toMatchObject([{ cause: 'preemptions', severity: 'warning' }])
  })

  test('reports a CronJob whose trial Job has failed only once', () => {
    const { findings } = check(cronJob('exit 1'))
    expect(findings.map(({ message }) => message)).toEqual([expect.stringContaining('its Job does not finish')])
  })

  test('names the timer that lookAhead leaves out', () => {
    expect(check(CRASHING, { lookAhead: '1h' })).toMatchObject({
      status: 'passed',
      warnings: [],
      coverage: { pending: [{ object: 'Pod/default/db' }] },
    })
  })

  test('counts a workload as tested although its late crash is suppressed', () => {
    expect(check(CRASHING, { suppress: [{ cause: 'crash' }], lookAhead: '150m' }).status).toBe('passed')
  })
})

test.each([
  [{}, false, 0],
  [{ lookAhead: '1h' }, true, 0],
  [{ lookAhead: 0 }, true, 0],
  [{ stableFor: '1m' }, true, 0],
  [{ stableFor: '1m', lookAhead: '3h' }, false, 0],
] as const)('toAlwaysSatisfy with %j passes before a late crash: %s', (options, pass, warnings) => {
  const warn = vi.spyOn(process.stderr, 'write').mockReturnValue(true)
  const cluster = deployed.fork()
  cluster.apply(CRASHING)
  const hasNoRestart = (c: Cluster) => c.pod('db').restarts === 0
  const result = matchers.toAlwaysSatisfy.call({} as never, cluster, hasNoRestart, options)
  expect([result.pass, warn.mock.calls.length, cluster.now < 100_000]).toEqual([pass, warnings, true])
  warn.mockRestore()
})
