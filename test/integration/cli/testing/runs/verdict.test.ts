import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test, vi } from 'vitest'
import { drawCommand } from '#cli/commands/draw'
import { replayCommand } from '#cli/commands/replay'
import { runCommand } from '#cli/commands/run'
import { scheduleCommand } from '#cli/commands/schedule'
import { testCommand } from '#cli/commands/test'
import { whyCommand } from '#cli/commands/why'
import { encodeReplayToken } from '#cli/testing/runs/token'
import { RECORDING_VERSION } from '#runtime/actor-system/replay/record'
import { Cluster } from '#runtime/cluster/cluster'
import { createTempDirectory, runCliCommand, WEB_DEPLOYMENT_YAML } from '#test/support/cli'

const COMMANDS = {
  test: testCommand,
  draw: drawCommand,
  replay: replayCommand,
  run: runCommand,
  schedule: scheduleCommand,
  why: whyCommand,
}
const orrery = (name: keyof typeof COMMANDS, ...args: string[]) => runCliCommand(COMMANDS[name]() as never, ...args)
const directory = createTempDirectory()
function write(name: string, text: string): string {
  writeFileSync(join(directory, name), text)
  return join(directory, name)
}
const writeScenario = (name: string, body: string, options = '{ nodes: 1 }') =>
  write(
    `${name}.ts`,
    `import assert from 'node:assert'\nimport { scenario } from 'kube-orrery'\nexport default scenario('${name}', ${options}, (s) => { ${body} })`,
  )
const replayPrinted = (output: string) =>
  orrery('replay', ...(/orrery replay (.+)/.exec(output)?.[1]?.split(' ') ?? []))

const web = write('web.yaml', WEB_DEPLOYMENT_YAML)
const crashLoop = write(
  'crash.yaml',
  WEB_DEPLOYMENT_YAML.replace('nginx', 'busybox\n          command: [sh, -c, "sleep 20; exit 1"]'),
)
const idle = writeScenario('idle', '')
const RECORDING = {
  version: RECORDING_VERSION,
  seed: 1,
  setting: { nodes: 0 },
  operations: [],
  end: { at: 0, count: 0, steps: 0 },
}

test.each(['--quiet', '--for=15s', '--until=quiet', '--until=deployment/web=Available'])(
  'run %s fails on a crash loop',
  async (flag) => {
    const { code, out } = await orrery('run', crashLoop, '--nodes=1', '--json', flag)
    expect(code).toBe(1)
    expect(JSON.parse(out)).toMatchObject({
      ok: false,
      workloads: [{ object: 'Deployment/default/web', ready: false, reason: expect.stringContaining('exit code 1') }],
    })
  },
)

test('--until waits for a StatefulSet in a namespace, whatever other workloads do', async () => {
  const set = write(
    'set.yaml',
    WEB_DEPLOYMENT_YAML.replace('Deployment', 'StatefulSet').replace('name: web', 'name: db\n  namespace: kube-public'),
  )
  const { code, out } = await orrery('run', set, crashLoop, '--nodes=1', '--until=kube-public/statefulset/db=Ready')
  expect(out).toMatch(/^PASS .*1 of 2 workloads ready$/m)
  expect(code).toBe(0)
})

test('manifests passed with a scenario are applied', async () => {
  const file = writeScenario('beside', "s.assert(s.cluster.deployment('web').object)")
  expect((await orrery('run', file)).code).toBe(1)
  expect((await orrery('run', web, file)).code).toBe(0)
  expect((await orrery('test', file, web, '--seeds=1')).code).toBe(0)
})

test.each([
  [
    'assertion',
    "s.run('1s'); assert.equal(1, 2, 'wrong count')",
    1,
    /wrong count\n {2}Failed assertion at assertion\.ts:3/,
  ],
  ['always', "s.always('early', (c) => c.now < 10_000); s.run('9s')", 1, /always: early/],
  ['internal', "s.cluster.system.send('etcd/cp-1', { type: 'etcd.Txn' }); s.run('1s')", 3, /bug in kube-orrery/],
])('a failure (%s) has a seed, and its replay reports it again', async (name, body, code, message) => {
  const first = await orrery('test', writeScenario(name, body), '--faults=none')
  expect(first.err).toMatch(/^\w+: found a failure: .*\n.*orrery replay .*\n$/)
  for (const result of [first, await replayPrinted(first.out)]) {
    expect(result).toMatchObject({ code, out: expect.stringMatching(message) })
    expect(result.out).toContain(`FAIL  ${name} (seed 1, at `)
  }
})

test('an assertion that fails during the boot is a failure with a replay', async () => {
  const file = write(
    'boot.ts',
    `import assert from 'node:assert'
     import { defineController, scenario } from 'kube-orrery'
     const controller = defineController({ name: 'early', for: 'configmaps', reconcile: () => assert.fail('boom') })
     export default scenario('boot', { nodes: 1, controllers: [controller] }, (s) => s.runUntil(() => true))`,
  )
  const first = await orrery('test', file, '--faults=none', '--seeds=1')
  for (const result of [first, await replayPrinted(first.out)])
    expect(result).toMatchObject({ code: 1, err: '', out: expect.stringContaining('boom') })
})

test('a recording keeps an add-on that was inferred from manifests, and needs no file of theirs', async () => {
  const spec = { defaultBackend: { service: { name: 'web', port: { number: 80 } } } }
  const ingress = { apiVersion: 'networking.k8s.io/v1', kind: 'Ingress', metadata: { name: 'web' }, spec }
  const manifests = write('ingress.json', JSON.stringify(ingress))
  const file = writeScenario('routed', "assert.ok(s.exists('ingress/web'))", JSON.stringify({ nodes: 1, manifests }))
  const { token } = JSON.parse((await orrery('run', file, '--json')).out)
  rmSync(manifests)
  expect(await orrery('why', 'ingress-nginx/deployment/ingress-nginx-controller', token)).toMatchObject({
    code: 0,
    err: '',
  })
})

test('a replay judges the present code', async () => {
  const writeOwner = (owner: string) =>
    write(
      `owner-${owner}.ts`,
      `export default { name: 'owner', options: { nodes: 0 }, body: (s) => {
         s.apply({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'c' }, data: { owner: '${owner}' } })
         s.always('owner is a', (c) => c.get('cm', 'c').data.owner === 'a') } }`,
    )
  const record = async (owner: string) => JSON.parse((await orrery('run', writeOwner(owner), '--json')).out).token
  const [passed, failed] = [await record('a'), await record('b')]
  expect(await orrery('replay', passed, writeOwner('b'))).toMatchObject({ code: 1 })
  expect(await orrery('replay', failed, writeOwner('a'))).toMatchObject({
    code: 0,
    out: expect.stringMatching(/had diverged by [\d.]+s, as seen at command or fault number 1\..*\nPASS/s),
  })
  expect((await orrery('replay', passed, writeOwner('a'))).out).not.toContain('diverged')
  for (const token of [passed, failed])
    expect(await orrery('replay', token)).toMatchObject({ code: 2, out: expect.stringContaining('not evaluated') })
})

test('the replay of a sometimes that no run made true repeats the search', async () => {
  const check = "s.runUntil((c) => c.now > 0); s.sometimes('reached', (c) => c.system.seed === SEED)"
  const writeReached = (seed: number) =>
    write(
      `reached-${seed}.ts`,
      `export default { name: 'reached', options: { nodes: 0 }, body: (s) => { ${check.replace('SEED', String(seed))} } }`,
    )
  const [{ token }] = JSON.parse((await orrery('test', writeReached(3), '--faults=none', '--seeds=2', '--json')).out)
  expect(await orrery('replay', token, writeReached(3))).toMatchObject({ code: 1 })
  expect(await orrery('replay', token, writeReached(2))).toMatchObject({ code: 0 })
})

test('a scenario cannot end the process through an imported exit', async () => {
  const file = write(
    'exit.mjs',
    "import { exit } from 'node:process'\nexport default { name: 'exit', options: { nodes: 0 }, body: () => exit(0) }",
  )
  expect(await orrery('run', file)).toMatchObject({ code: 2, out: expect.stringContaining('called process.exit') })
})

test('a replay of manifests waits for them again', async () => {
  const first = await orrery('run', crashLoop, '--nodes=1', '--for=15s')
  const replayed = await replayPrinted(first.out)
  expect(replayed).toMatchObject({ code: 1, out: expect.stringContaining('Deployment default/web') })
  expect(replayed.out).not.toContain('diverged')
})

test('an unexpected exception exits with 3 and leaves a recording', async () => {
  const spy = vi.spyOn(Cluster.prototype, 'forkUnfrozen').mockImplementation(() => {
    throw new TypeError('a bug')
  })
  const { code, err } = await orrery('run', web, '--nodes=1', '--for=1s').finally(() => spy.mockRestore())
  expect(code).toBe(3)
  const file = /Recording: (.+)/.exec(err)?.[1] ?? ''
  expect(readFileSync(file, 'utf8')).toContain('TypeError: a bug')
  expect(await orrery('replay', file)).toMatchObject({ code: 2, out: expect.stringContaining('apply Deployment/web') })
})

test('a recording loads a file only when the command line names it', async () => {
  const marker = join(directory, 'marker')
  const file = write('marker.cjs', `require('node:fs').writeFileSync(${JSON.stringify(marker)}, '')`)
  const recording = { ...RECORDING, setting: { scenario: { file, name: 'x' } } }
  for (const source of [encodeReplayToken(recording), write('marker.json', JSON.stringify(recording))]) {
    expect((await orrery('replay', source)).err).toContain('If you trust that file')
    expect((await orrery('why', 'pod/a', source)).err).toContain('If you trust that file')
    expect((await orrery('replay', source, idle)).err).toContain('has no scenario "x"')
  }
  expect(existsSync(marker)).toBe(false)
  await orrery('replay', encodeReplayToken(recording), file)
  expect(existsSync(marker)).toBe(true)
})

const CONFIG_MAP_YAML = 'apiVersion: v1\nkind: ConfigMap\nmetadata: {name: a}\n'
const ALIAS_BOMB_YAML = Array.from({ length: 9 }, (_, i) => `k${i + 1}: &k${i + 1} [${`*k${i},`.repeat(9)}]`).join('\n')

test.each<[string, Parameters<typeof orrery>]>([
  ['alias.yaml:4:7: the alias has no anchor', ['run', write('alias.yaml', `${CONFIG_MAP_YAML}data: *missing`)]],
  ['contains itself', ['run', write('cycle.yaml', `${CONFIG_MAP_YAML}data: &a {b: *a}`)]],
  [
    'Use fewer aliases. See docs/reference/limits.md',
    ['run', write('bomb.yaml', `k0: &k0 [CustomResourceDefinition]\n${ALIAS_BOMB_YAML}`)],
  ],
  ['levels of nesting', ['run', write('deep.yaml', `${CONFIG_MAP_YAML}data: ${'['.repeat(300)}${']'.repeat(300)}`)]],
  ['exceeds the limit on the number of seeds', ['test', idle, '--seeds=10000001']],
  ['no Kubernetes objects', ['run', write('empty.yaml', '---\n# nothing\n')]],
  ['crd.yaml:1:1', ['run', write('crd.yaml', 'kind: CustomResourceDefinition\nspec: {names: {}, versions: [null]}')]],
  ['--nodes: expected a whole number', ['run', web, '--nodes=1e10']],
  ['no/such/log', ['run', web, '--nodes=0', '--log=no/such/log']],
  ['is a folder', ['run', web, '--scheduler-config', directory]],
  ['--until applies to manifests', ['run', idle, '--until=quiet']],
  ['syntax.ts', ['run', writeScenario('syntax', '(((')]],
  ['machines', ['run', writeScenario('options', '', '{ machines: 1 }')]],
  ['--seeds must be at least 1', ['test', idle, '--seeds=0']],
  ['greater than zero', ['test', idle, '--until=0s']],
  ['cannot be combined', ['test', idle, '--faults', 'none', 'crash']],
  ['is a folder', ['replay', directory]],
  ['not a complete recording', ['replay', encodeReplayToken(null as never)]],
  ['not a complete recording', ['replay', JSON.stringify({ version: RECORDING_VERSION })]],
  ['invalid options', ['replay', encodeReplayToken({ ...RECORDING, setting: null })]],
  ['list.log:1:1: must be an object', ['draw', '--sequence', write('list.log', '[1,2]')]],
  [web, ['draw', 'unit', `--out=${web}/out`]],
  ['config.yaml: ', ['schedule', '--cluster', web, '--pod', web, '--config', write('config.yaml', 'a: *b')]],
])('invalid input exits with 2 and no stack trace: %s', async (message, args) => {
  const { code, err } = await orrery(...args)
  expect(err).toContain(message)
  expect(err).not.toMatch(/^\s+at /m)
  expect(code).toBe(2)
})

test('a scenario without options exits with 2, and names its line in place of a stack trace', async () => {
  const { code, err } = await orrery('run', writeScenario('arguments', '', '() => {}'))
  expect(err).toContain('scenario takes a name')
  expect(err.match(/^\s+at .*/gm)).toEqual([expect.stringMatching(/arguments\.ts:3$/)])
  expect(code).toBe(2)
})
