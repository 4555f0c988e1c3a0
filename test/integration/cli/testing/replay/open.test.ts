import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { deflateRawSync } from 'node:zlib'
import { beforeAll, describe, expect, test } from 'vitest'
import { drawCommand } from '#cli/commands/draw'
import { replayCommand } from '#cli/commands/replay'
import { runCommand } from '#cli/commands/run'
import { whyCommand } from '#cli/commands/why'
import { getBuildVersion } from '#cli/common/build-version'
import { recordInput, traceRecordedInput } from '#cli/inspector/run-input'
import { readRecording } from '#cli/testing/runs/recording'
import type { RunRecording } from '#cli/testing/runs/recording-setup'
import { createScenarioSetup, ScenarioRunner } from '#cli/testing/runs/run-scenario'
import { type LoadedScenario, loadScenarios } from '#cli/testing/test-files/load'
import type { Fault } from '#runtime/faults/kinds'
import { createTempDirectory, runCliCommand } from '#test/support/cli'
import { readText } from '#test/support/repository-files'

const directory = createTempDirectory()
let fileCount = 0

function write(extension: string, text: string): string {
  const file = join(directory, `${++fileCount}.${extension}`)
  writeFileSync(file, text)
  return file
}
const save = (recording: object): string => write('json', JSON.stringify(recording))

const writeScenario = (body: string, head = ''): string =>
  write(
    'ts',
    `import { scenario } from 'kube-orrery'\n${head}
export default scenario('settings', { nodes: 0 }, ({ cluster, kubectl, apply, always, assert, run }) => {\n${body}\n})`,
  )

async function record(file: string, ...flags: string[]): Promise<RunRecording> {
  const { out } = await runCliCommand(runCommand(), file, ...flags)
  return JSON.parse(readFileSync(/ replay '?([^\s']+)/.exec(out)?.[1] ?? out, 'utf8'))
}

/** Records on a cluster with slower disks, and leaves that option out, as if an earlier simulator had been slower. */
async function recordOnEarlierBuild(file: string): Promise<RunRecording> {
  const recording = await record(file, '--config', write('yaml', 'diskTime: 200ms'))
  const text = JSON.stringify({ ...recording, build: '0.1.9+0000' }, (key, value) =>
    key === 'diskTime' ? undefined : value,
  )
  return JSON.parse(text)
}

const CREATES_SETTINGS = `always('no settings', (c) => !c.exists('configmap', 'settings'))
kubectl('create configmap settings')`

test('a recording names its build, and one that still fits opens without a notice', async () => {
  const file = writeScenario(CREATES_SETTINGS)
  const recording = await record(file)
  expect(recording.build).toBe(getBuildVersion())
  const token = /"token": "([^"]+)"/.exec((await runCliCommand(runCommand(), file, '--json')).out)?.[1]
  expect(readRecording(token ?? '')).toEqual(recording)
  expect(await runCliCommand(whyCommand(), 'configmap/settings', save(recording), file)).toMatchObject({
    code: 0,
    err: '',
  })
})

describe('a recording whose steps no longer fit', () => {
  test('runs its test again only if the command names the file', async () => {
    const marker = join(directory, 'loaded')
    const recording = await recordOnEarlierBuild(writeScenario(CREATES_SETTINGS))
    const head = `import { writeFileSync } from 'node:fs'\nwriteFileSync(${JSON.stringify(marker)}, '')`
    const file = writeScenario(CREATES_SETTINGS, head)
    const source = save({ ...recording, test: { ...recording.test, file } })
    const retimed = expect.stringMatching(/0\.1\.9\+0000 wrote the recording.* at its recorded time/)
    const out = expect.stringContaining('settings')

    expect(await runCliCommand(whyCommand(), 'configmap/settings', source)).toEqual({ code: 0, out, err: retimed })
    expect(await runCliCommand(drawCommand(), source, '--object', 'configmap/settings')).toEqual({
      code: 0,
      out,
      err: retimed,
    })
    expect(await runCliCommand(replayCommand(), source)).toMatchObject({
      code: 2,
      out: expect.stringContaining('INCONCLUSIVE'),
      err: retimed,
    })
    expect(existsSync(marker)).toBe(false)

    const err = expect.stringContaining('the test was run again')
    expect(await runCliCommand(whyCommand(), 'configmap/settings', source, file)).toEqual({ code: 0, out, err })
    expect(existsSync(marker)).toBe(true)
  })

  test('opens without its test if that can no longer run', async () => {
    const source = save(await recordOnEarlierBuild(writeScenario(CREATES_SETTINGS)))
    const result = await runCliCommand(
      whyCommand(),
      'configmap/settings',
      source,
      write('ts', 'throw new Error("gone")'),
    )
    expect(result).toMatchObject({ code: 0, err: expect.stringMatching(/cannot run again: .*gone.*recorded time/s) })
  })

  test('opens without its test if this build refuses one of the recorded settings', async () => {
    const stored = JSON.parse(readText('test/releases/files/aa9c7d6c4/manifests.json'))
    stored.setting.diskTime = 30
    stored.test.flags.warnings = { 'late-crash': 'loud' }
    const result = await runCliCommand(whyCommand(), 'deployment/web', save(stored))
    expect(result).toMatchObject({
      code: 0,
      err: expect.stringMatching(/cannot run again: .*late-crash.*unknown value.*recorded time/s),
    })
  })

  test("shows the recorded failure as unconfirmed, and the model's steps in their new places", async () => {
    const stored = JSON.parse(readText('test/releases/files/aa9c7d6c4/model.json'))
    const source = save({ ...stored, setting: { ...stored.setting, diskTime: 30, bootTime: 5_000 } })
    const { markers, modelSteps = [] } = await traceRecordedInput(await recordInput([source], {}))
    expect(markers.at(-1)).toMatchObject({
      kind: 'failure',
      text: expect.stringMatching(/^eventually: absent.*recorded result/s),
    })
    expect(modelSteps.map(({ state }) => state)).toEqual(['absent', 'present', 'absent'])
    expect(modelSteps[2]?.step).toBeGreaterThan(modelSteps[1]?.step ?? Infinity)
  })
})

/** An early build of 0.1.0 had the warning `missing-object`, and wrote its level to these places. */
test.each([
  ['without-nodes.json', 'setup', ['without-nodes.ts']],
  ['searched.json', 'setup.strategy.options', ['searched.ts']],
  ['model.json', 'overrides', ['model.ts']],
  ['manifests.json', 'flags', []],
])('%s replays although its %s has a level for a retired warning', async (name, path, files) => {
  const recording = JSON.parse(readText(`test/releases/files/62b81a953/${name}`))
  const owner = path.split('.').reduce((object, key) => object[key], recording.test)
  owner.warnings = { 'missing-object': 'fail', 'late-crash': 'off' }
  const source = save(recording)
  const code = files.map((file) => join('test/releases/project', file))
  expect(await runCliCommand(replayCommand(), source, ...code)).toMatchObject({
    code: 1,
    err: expect.stringContaining('"missing-object", which no longer exists'),
  })
  expect(JSON.stringify(readRecording(source))).toContain('"warnings":{"late-crash":"off"}')
})

describe('a failure that does not recur', () => {
  /** Fails only on the slow disks of the earlier build. */
  const RACE = `const startMs = cluster.now
apply({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'first' } })
kubectl('create configmap node-' + (cluster.now > startMs + 100 ? 1 : 2))
assert.ok(cluster.now - startMs < 100)`
  let recording: RunRecording
  beforeAll(async () => {
    recording = await recordOnEarlierBuild(writeScenario(RACE))
  })
  const UNNAMED = { build: undefined, codeDigest: undefined }

  test.each([
    ['another build wrote it', {}, RACE, 2],
    ['it names no build', UNNAMED, RACE, 2],
    ['this build wrote it', { build: getBuildVersion() }, RACE, 0],
    ['the test has changed', {}, RACE.replace('< 100', '< 99'), 0],
    ['it names no build, and a command has changed', UNNAMED, RACE.replace('create configmap', 'create sa'), 0],
    ['it names no build, and a manifest has changed', UNNAMED, RACE.replace('first', 'second'), 0],
  ])('if %s', async (_, origin, body, code) => {
    const result = await runCliCommand(replayCommand(), save({ ...recording, ...origin }), writeScenario(body))
    const out = expect.stringMatching(code === 0 ? /^PASS/m : /did not recur.*^INCONCLUSIVE/ms)
    expect(result).toMatchObject({ code, out })
  })

  test('passes if it names no build, its steps still fit, and only a check has changed', async () => {
    const source = save({ ...(await record(writeScenario(CREATES_SETTINGS))), ...UNNAMED })
    const fixed = writeScenario(
      CREATES_SETTINGS.replace("!c.exists('configmap', 'settings')", "c.exists('namespace', 'default')"),
    )
    expect((await runCliCommand(replayCommand(), source, fixed)).code).toBe(0)
  })

  test('is mentioned by why', async () => {
    const { err } = await runCliCommand(whyCommand(), 'configmap/first', save(recording), writeScenario(RACE))
    expect(err).toContain('The recorded failure did not recur')
  })
})

describe('a generated fault that never fired', () => {
  const crash = { kind: 'crash', process: 'kube-scheduler/cp-1' } as const
  const body = `always('default exists', (c) => c.exists('namespace', 'default'))
kubectl('create configmap first')
run('90s')
kubectl('create configmap second')`

  test.each<[string, Fault]>([
    ['its trigger never came', { ...crash, start: { request: { verb: 'create', resource: 'secrets' } } }],
    ['the next command came first', { ...crash, anchor: { action: 1, offset: 900_000 } }],
  ])('is no change of the replay if %s', async (_, fault) => {
    const file = writeScenario(body)
    const [scenario] = (await loadScenarios(file)) as [LoadedScenario]
    const setup = createScenarioSetup(scenario, {}, { kind: 'seeds', options: { faults: ['crash'] } })
    const runner = new ScenarioRunner(scenario, setup)
    const recording = runner.recordSearchRun(runner.run({ seed: 1, faults: [fault] }))
    expect(recording.test).toMatchObject({ job: { faults: [] } })
    const replay = async (code: string) => (await runCliCommand(replayCommand(), save(recording), code)).out
    expect(await replay(file)).toMatch(/^(?!.*changed-replay).*^PASS/ms)
    expect(await replay(writeScenario(body.replace('second', 'third')))).toContain('changed-replay')
  })
})

test('an inconclusive recording can be drawn', async () => {
  const recording = await record(writeScenario("kubectl('create configmap settings')"), '--nodes', '1')
  expect(recording.failure?.isInconclusive).toBe(true)
  for (const view of [[], ['--timeline'], ['--sequence'], ['--architecture']])
    expect(await runCliCommand(drawCommand(), save(recording), ...view)).toMatchObject({
      code: 0,
      out: expect.stringContaining('<svg'),
    })
})

test.each([
  ['a recording', () => save({ version: 5, build: '0.9.0+1234' }), /A newer kube-orrery \(0\.9\.0\+1234\) wrote it/],
  ['a token', () => `orrery1.${deflateRawSync('{"version":5}').toString('base64url')}`, /A newer kube-orrery wrote it/],
  ['a token with another encoding', () => 'orrery2.abc', /a newer kube-orrery wrote this token/],
])('%s of a newer format asks for an upgrade', async (_, create, message) => {
  const refusal = { code: 2, out: '', err: expect.stringMatching(message) }
  expect(await runCliCommand(replayCommand(), create())).toEqual(refusal)
  expect(await runCliCommand(whyCommand(), 'pod/web', create())).toEqual(refusal)
})
