import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test, vi } from 'vitest'
import { replayCommand } from '#cli/commands/replay'
import { runCommand } from '#cli/commands/run'
import { testCommand } from '#cli/commands/test'
import { logSimulatorAssumptions } from '#cli/output/assumptions'
import { createCluster } from '#runtime/cluster/create'
import { recordTrace } from '#runtime/public-api/diagrams'
import { createTempDirectory, runCliCommand, WEB_DEPLOYMENT_YAML } from '#test/support/cli'

const POLICY =
  '{apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: {name: deny}, spec: {podSelector: {}}}'
const OBJECT = 'NetworkPolicy/default/deny'
const directory = createTempDirectory()
const [manifests, scenario] = [join(directory, 'web.yaml'), join(directory, 'idle.ts')]
writeFileSync(manifests, `${WEB_DEPLOYMENT_YAML}\n---\n${POLICY}`)
writeFileSync(
  scenario,
  "import { scenario } from 'kube-orrery'\nexport default scenario('idle', { nodes: 1, cni: 'flannel' }, (s) => { s.always('true', (c) => c.now > 0) })",
)

const run = (...flags: string[]) =>
  runCliCommand(runCommand() as never, manifests, '--cni', 'flannel', '--nodes', '1', '--stable-for', '1s', ...flags)
const check = (...flags: string[]) =>
  runCliCommand(testCommand() as never, scenario, manifests, '--seeds', '2', '--faults', 'none', ...flags)
const replay = async (...flags: string[]) =>
  runCliCommand(replayCommand() as never, JSON.parse((await run('--json')).out).token, ...flags)

test.each(Object.entries({ run, check, replay }))(
  '%s reports assumptions, and fails with --strict',
  async (_, command) => {
    expect(await command('--verbose')).toMatchObject({
      code: 0,
      out: expect.stringContaining(`may block connections. [network-policy]\n    ${OBJECT} spec`),
    })
    expect((await command()).out).toContain('may block connections. [network-policy]')
    const { code, out } = await command('--strict', '--json')
    expect(code).toBe(2)
    expect([JSON.parse(out)].flat()).toMatchObject([
      {
        ok: false,
        assumptions: [{ object: OBJECT, field: 'spec', assumed: expect.any(String), override: expect.any(String) }],
      },
    ])
  },
)

test('the server log and the report list each assumption once', async () => {
  const cluster = createCluster({ nodes: 0, cni: 'flannel' })
  const write = vi.spyOn(process.stderr, 'write').mockReturnValue(true)
  vi.useFakeTimers()
  onTestFinished(() => {
    vi.useRealTimers()
    write.mockRestore()
  })
  logSimulatorAssumptions(cluster, {})
  for (const name of ['deny', 'other']) {
    cluster.apply(POLICY.replace('deny', name))
    vi.advanceTimersByTime(1_000)
  }
  expect(write.mock.calls.map((call) => call.slice(0, 1))).toEqual([
    [expect.stringContaining(OBJECT)],
    [expect.stringMatching(/\/other .* \[network-policy]$/m)],
  ])
  expect(
    recordTrace(cluster, () => cluster.run('1s')).markers.filter(({ text }) => text.includes(OBJECT)),
  ).toHaveLength(1)
})

test('a strict server that exits between two polls fails', () => {
  const cluster = createCluster({ nodes: 0, cni: 'flannel' })
  const write = vi.spyOn(process.stderr, 'write').mockReturnValue(true)
  const on = vi.spyOn(process, 'on').mockReturnValue(process)
  vi.useFakeTimers()
  onTestFinished(() => {
    vi.useRealTimers()
    write.mockRestore()
    on.mockRestore()
    process.exitCode = undefined
  })
  logSimulatorAssumptions(cluster, { strict: true })
  cluster.apply(POLICY)
  const listeners = new Map<unknown, () => void>(on.mock.calls as [string, () => void][])
  expect(listeners.has('SIGINT')).toBe(true)
  listeners.get('exit')?.()
  expect(process.exitCode).toBe(2)
})

test('run includes assumptions made during the stability window', async () => {
  const late = join(directory, 'late.yaml')
  writeFileSync(
    late,
    WEB_DEPLOYMENT_YAML.replace('nginx', 'busybox\n          command: [sh, -c, "sleep 20; ping db; sleep 1d"]'),
  )
  const { code, out } = await runCliCommand(runCommand() as never, late, '--nodes', '1', '--for', '10s', '--strict')
  expect(code).toBe(2)
  expect(out).toContain('--strict: unmodelled features: network-client')
  expect(out).not.toContain('PASS')
})

const IN_FULL = 'accepts connections'
const IN_ONE_LINE =
  /^ {2}assumed: .* assumed that shop\/api:1, shop\/db:2 are healthy, apart from any behaviour that you have described\. .* `images` option\. \[unknown-image]$/m
const images = join(directory, 'images.yaml')
const containers = '[{name: a, image: "shop/api:1"}, {name: b, image: "shop/api:1"}, {name: c, image: "shop/db:2"}]'
writeFileSync(
  images,
  `{apiVersion: v1, kind: Pod, metadata: {name: a}, spec: {containers: ${containers}}}\n---\n${POLICY}`,
)

test('a failure reduces unknown-image to one line, except with --verbose or --json', async () => {
  const failing = join(directory, 'failing.ts')
  writeFileSync(
    failing,
    "import { scenario } from 'kube-orrery'\nexport default scenario('late', { nodes: 1, cni: 'flannel' }, (s) => { s.run('30s'); s.always('false', (c) => c.now < 0) })",
  )
  const runTest = (...flags: string[]) =>
    runCliCommand(testCommand() as never, failing, images, '--seeds', '1', '--faults', 'none', ...flags)
  const { code, out } = await runTest()
  expect(code).toBe(1)
  // The heading counts the entries below it, and the three containers share one.
  expect(out).toContain('Assumptions (2)')
  expect(out).toMatch(IN_ONE_LINE)
  expect(out).not.toContain(IN_FULL)
  expect(out).toContain(`${OBJECT} spec\n    To change this: set the \`cni\` option`)
  expect((await runTest('--verbose')).out).toContain(IN_FULL)
  expect((await runTest('--json')).out).toContain(IN_FULL)
})

test('run and replay shorten unknown-image only after a failure', async () => {
  const stuck = join(directory, 'stuck.yaml')
  const spec = '{nodeSelector: {disk: none}, containers: [{name: a, image: nginx}]}'
  writeFileSync(stuck, `{apiVersion: v1, kind: Pod, metadata: {name: stuck}, spec: ${spec}}`)
  const runFiles = (...args: string[]) => runCliCommand(runCommand() as never, '--nodes', '1', images, ...args)
  expect(await runFiles('--stable-for', '1s')).toMatchObject({ code: 0, out: expect.stringContaining(IN_FULL) })
  const failure = { code: 1, out: expect.stringMatching(IN_ONE_LINE) }
  expect(await runFiles(stuck)).toMatchObject(failure)
  const { token } = JSON.parse((await runFiles(stuck, '--json')).out)
  expect(await runCliCommand(replayCommand() as never, token)).toMatchObject(failure)
})
