import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { drawCommand } from '#cli/commands/draw'
import { inspectCommand } from '#cli/commands/inspect'
import { replayCommand } from '#cli/commands/replay'
import { runCommand } from '#cli/commands/run'
import { testCommand } from '#cli/commands/test'
import { createTempDirectory, runCliCommand, WEB_DEPLOYMENT_YAML } from '#test/support/cli'
import { createSymbolicLink } from '#test/support/prerequisites'

const directory = createTempDirectory()
function write(name: string, text: string): string {
  writeFileSync(join(directory, name), text)
  return join(directory, name)
}
const run = (items: readonly object[], ...flags: string[]) =>
  runCliCommand(
    runCommand(),
    write('list.json', JSON.stringify({ apiVersion: 'v1', kind: 'List', items })),
    '--nodes=1',
    '--quiet',
    '--stable-for=1s',
    ...flags,
  )
const writeScenario = (name: string, body: string) =>
  write(
    `${name}.ts`,
    `import { ok } from 'node:assert'\nexport default { name: 's', options: { nodes: 0 }, body: (s) => { ${body} } }`,
  )
const check = (...args: string[]) => runCliCommand(testCommand(), ...args, '--seeds=1', '--faults=none')
const podSpec = (script: string, container = {}) => ({
  restartPolicy: 'Never',
  containers: [{ name: 'c', image: 'busybox', command: ['sh', '-c', script], ...container }],
})
const pod = (name: string, spec: object) => ({ apiVersion: 'v1', kind: 'Pod', metadata: { name }, spec })
const job = (name: string, script: string) => ({
  apiVersion: 'batch/v1',
  kind: 'Job',
  metadata: { name },
  spec: { backoffLimit: 0, ttlSecondsAfterFinished: 0, template: { spec: podSpec(script) } },
})
const cronJob = (schedule: string) => ({
  apiVersion: 'batch/v1',
  kind: 'CronJob',
  metadata: { name: 'cron' },
  spec: {
    schedule,
    failedJobsHistoryLimit: 0,
    jobTemplate: { spec: { backoffLimit: 0, template: { spec: podSpec('exit 1') } } },
  },
})

test('output flags refuse inputs, manifests and source files', async () => {
  const [web, source, token] = [write('web.yaml', WEB_DEPLOYMENT_YAML), write('a.ts', '1'), write('token.txt', 'x')]
  const [link, fresh] = [join(directory, 'link.html'), join(directory, 'fresh')]
  createSymbolicLink(source, link)
  write('deployment.json', '{"kind":"Deployment"}')
  for (const [command, ...args] of [
    [runCommand, web, '--log', web],
    [runCommand, web, '--report', link],
    [runCommand, web, '--report', fresh, '--log', fresh],
    [testCommand, source, '--report', web],
    [replayCommand, token, '--log', token],
    [inspectCommand, '--playground', source],
    [drawCommand, 'unit', '--format=dot', '--out', web],
    [drawCommand, '--all', '--format=json', '--out', directory],
  ] as const)
    expect(await runCliCommand(command(), ...args)).toMatchObject({
      code: 2,
      err: expect.stringContaining('refusing to overwrite'),
    })
  expect(readFileSync(web, 'utf8')).toBe(WEB_DEPLOYMENT_YAML)
})

test('output flags replace earlier output', async () => {
  for (let i = 0; i < 2; i++) {
    expect((await runCliCommand(drawCommand(), 'unit', '--out', join(directory, 'chart.json'))).err).toBe('')
    expect((await run([cronJob('@yearly')], '--log', join(directory, 'log.json'))).err).toBe('')
  }
})

test('workloads keep their outcome after garbage collection', async () => {
  const ghost = pod('ghost', { ...podSpec('true'), nodeName: 'missing' })
  const { code, out } = await run([job('bad', 'exit 1'), job('good', 'true'), ghost, cronJob('* * * * *')], '--for=90s')
  expect(code).toBe(1)
  expect(out).toContain('1 of 4 workloads ready')
  expect(out).toContain('Job default/bad: Failed: BackoffLimitExceeded')
  expect(out).toMatch(/Job default\/cron-\d+: Failed/)
  expect(out).toContain('Pod default/ghost: Failed: deleted (PodGC: node no longer exists)')
})

test('run names the workloads that it did not check', async () => {
  const paused = job('paused', 'exit 1')
  const { out } = await run([cronJob('@yearly'), { ...paused, spec: { ...paused.spec, suspend: true } }])
  expect(out).toContain('assumed: CronJob/default/cron: The test ended before')
  expect(out).toContain('Job/default/paused was not checked')
  expect(out).toContain('DONE  nothing was checked')
})

test('the JSON of a run without a workload says that nothing was checked', async () => {
  const { out } = await run([{ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'a' } }], '--json')
  expect(JSON.parse(out)).toMatchObject({ checked: false, workloads: [] })
})

test('run names a standalone pod that was preempted', async () => {
  const onPort = (name: string, spec = {}) =>
    pod(name, { ...podSpec('sleep infinity', { ports: [{ containerPort: 80, hostPort: 80 }] }), ...spec })
  const first = onPort('first', { nodeName: 'node-1', terminationGracePeriodSeconds: 1 })
  const { out } = await run([first, onPort('urgent', { priorityClassName: 'system-node-critical' })], '--for=30s')
  expect(out).toMatch(/Pod\/default\/first was not checked: it was .*preempt/i)
})

test('a scenario passes only if it checks something', async () => {
  const idle = writeScenario('idle', 's.run(1); ok(1)')
  for (const result of [await check(idle), await runCliCommand(runCommand(), idle)])
    expect(result).toMatchObject({
      code: 2,
      out: expect.stringMatching(/checks nothing.*but not node:assert.*\nINCONCLUSIVE/),
    })
  expect((await check(writeScenario('inline', 's.runUntil((c) => c.now > 0); s.assert(1)'))).out).toMatch(
    /PASS .*assertions, waits/,
  )
})

test.each([
  ['body', 'process.exit(0)'],
  ['caught', 'try { process.exit(0) } catch {} ok(1)'],
  ['condition', "s.eventually('x', () => process.exit(0))"],
])('a scenario that exits the process is inconclusive: %s', async (name, body) => {
  expect(await check(writeScenario(name, body))).toMatchObject({
    code: 2,
    out: expect.stringContaining('process.exit'),
  })
})

test('a scenario file that exits while it is loaded is invalid', async () => {
  expect(await check(write('exit.ts', 'process.exit(0)'))).toMatchObject({
    code: 2,
    err: expect.stringContaining('exit'),
  })
})

test('draw, which checks nothing, only says that such a file exits', async () => {
  const { err } = await runCliCommand(drawCommand(), write('exit-draw.ts', 'process.exit(0)'), '--timeline')
  expect(err).toMatch(/calls process\.exit while it is loaded(?!.*checked)/s)
})

test('a failure outranks an inconclusive verdict of another scenario', async () => {
  const files = [writeScenario('unchecked', ''), writeScenario('wrong', 'ok(false)')]
  expect([(await check(...files)).code, (await runCliCommand(runCommand(), ...files)).code]).toEqual([1, 1])
})

test.each([
  ['callback', '[1].forEach(async () => {})'],
  ['timer', 'setTimeout(() => {})'],
])('deferred work in a scenario is invalid input: %s', async (name, body) => {
  expect(await check(writeScenario(name, body))).toMatchObject({
    code: 2,
    out: '',
    err: expect.stringContaining('.ts:2: a scenario cannot start async'),
  })
})

test('containers fail or report an assumption where a real node may differ', async () => {
  const readOnly = { securityContext: { readOnlyRootFilesystem: true } }
  const env = Array.from({ length: 34 }, (_, i) => ({ name: `A${i}`, value: `$(A${i - 1})$(A${i - 1})` }))
  const { out } = await run(
    [
      pod('denied', podSpec('touch /x || mkdir /y', readOnly)),
      pod('allowed', podSpec('mkdir -p /tmp && rm -f /x && echo done > /dev/termination-log', readOnly)),
      pod('env', podSpec('true', { env })),
      pod('nfs', {
        ...podSpec('cd /missing', { volumeMounts: [{ name: 'v', mountPath: '/v' }] }),
        volumes: [{ name: 'v', nfs: { server: 'missing', path: '/' } }],
      }),
    ],
    '--for=20s',
    '--json',
  )
  expect(JSON.parse(out)).toMatchObject({
    workloads: [
      { ready: true },
      { reason: expect.stringContaining('exit code 1') },
      { reason: expect.stringContaining('argument list too long') },
      { ready: true },
    ],
    assumptions: [{ feature: 'remote-volume' }, { feature: 'image-directory' }],
  })
})

test.each([
  [255, 0],
  [256, 2],
  [5_000, 2],
])('a field nested %i levels deep exits with %i', async (depth, code) => {
  const head = 'apiVersion: apps/v1\nkind: ControllerRevision\nmetadata: { name: a }\nrevision: 1\ndata:'
  for (const data of [` ${'{a: '.repeat(depth)}1${'}'.repeat(depth)}`, `\n a:\n  ${'- '.repeat(depth - 1)}1\n b: 1`])
    expect(
      await runCliCommand(runCommand(), write('deep.yaml', head + data), '--nodes=0', '--stable-for=1s'),
    ).toMatchObject({ code, err: code === 0 ? '' : expect.stringContaining('levels of nesting, which is 256') })
})

test('a workload that nothing runs makes the run inconclusive, unless it waits for another by name', async () => {
  const spec = { workloadRef: { kind: 'Deployment', name: 'web' } }
  const objects = [
    job('task', 'true'),
    { apiVersion: 'argoproj.io/v1alpha1', kind: 'Rollout', metadata: { name: 'web' }, spec },
  ]
  expect((await run(objects)).out).toMatch(/no controller runs Rollout\/default\/web[^]*^INCONCLUSIVE/m)
  expect((await run(objects, '--until=job/task')).code).toBe(0)
})
