import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join, relative } from 'node:path'
import { SaxesParser } from 'saxes'
import { beforeAll, expect, onTestFinished, test, vi } from 'vitest'
import { formatJunit } from '#cli/check/junit'
import { formatSarif } from '#cli/check/sarif'
import type { ReportedCheck, ReportedFinding } from '#cli/check/types'
import { checkCommand } from '#cli/commands/check'
import { replayCommand } from '#cli/commands/replay'
import { assertSafeOutputs } from '#cli/output/overwrite'
import { ManifestCheck } from '#runtime/manifest-check/check-manifests'
import { checkManifests } from '#runtime/public-api/testing'
import { createDiagnostic } from '#runtime/testing/engine/verdict'
import { createTempDirectory, runCliCommand, WEB_DEPLOYMENT_YAML } from '#test/support/cli'

const directory = createTempDirectory()
const [junit, sarif] = [join(directory, 'out/junit.xml'), join(directory, 'out/findings.json')]
const markdown = join(directory, 'out/comment.md')
const check = (...args: string[]) => runCliCommand(checkCommand() as never, ...args)
function write(name: string, text: string): string {
  writeFileSync(join(directory, name), text)
  return join(directory, name)
}
const HEADLESS =
  '{ apiVersion: v1, kind: Service, metadata: { name: web }, spec: { clusterIP: None, selector: { app: web } } }'
const recreate = write(
  're create.yaml',
  `# Two lines\n---\n${WEB_DEPLOYMENT_YAML}  strategy: { type: Recreate }\n---\n${HEADLESS}`,
)
const UNPULLABLE = WEB_DEPLOYMENT_YAML.replace('nginx', 'registry.invalid/web')

let report: ReportedCheck
let finding: ReportedFinding
beforeAll(async () => {
  const { code, out } = await check(
    '--experiment',
    'deploy',
    'rollout',
    recreate,
    '--json',
    '--junit',
    junit,
    '--sarif',
    sarif,
    '--markdown',
    markdown,
  )
  expect(code).toBe(1)
  report = JSON.parse(out)
  finding = report.findings[0] as ReportedFinding
})

test('a finding has its position, a verified patch and a command that replays it', async () => {
  expect(report).toMatchObject({ ok: false, complete: true, experiments: [{ passed: true }, { passed: false }] })
  expect(finding).toMatchObject({
    object: 'Deployment/default/web',
    file: relative('.', recreate),
    line: 3,
    verified: true,
  })
  const replayed = await runCliCommand(replayCommand(), ...finding.replay.split(' ').slice(2))
  expect(replayed).toMatchObject({ code: 1, out: expect.stringContaining(finding.message) })
  expect(replayed.out).not.toContain('diverged')
})

test('the finding is printed before its patch is tried, and the verdict comes last', async () => {
  const { plan } = ManifestCheck.prototype
  const spy = vi.spyOn(ManifestCheck.prototype, 'plan').mockImplementation(function (this: ManifestCheck, version) {
    if (version?.patches) process.stdout.write('(a patch is tried)\n')
    return plan.call(this, version)
  })
  onTestFinished(() => spy.mockRestore())
  const { code, out } = await check(recreate, '--experiment=rollout')
  const [before, ...after] = out.split('(a patch is tried)\n')
  expect(code).toBe(1)
  expect(before).toMatch(/^ERROR .*\(patch\s+follows\).*^Verifying the patches for 1 finding\./ms)
  expect(after.join('')).toMatch(/^PATCH {2}Deployment\/default\/web .*\(verified\).*^FAIL [^\n]*\n$/ms)
  expect(after.join('')).not.toContain('ERROR')
})

test('a replay runs the experiment again, and passes if the finding is gone', async () => {
  const recording = JSON.parse(readFileSync(finding.replay.split(' ')[2] ?? '', 'utf8'))
  delete recording.test.input.manifests[0].object.spec.strategy
  const replayed = await runCliCommand(replayCommand(), write('fixed.json', JSON.stringify(recording)))
  expect(replayed).toMatchObject({ code: 0, out: expect.stringMatching(/diverged.*^PASS/ms) })
})

test('an experiment from the config file that cannot act is inconclusive in every format, unless allowed', async () => {
  const args = [recreate, '--config', write('drain.yaml', 'nodes: 1\ncheck: { experiments: [drain] }')]
  const [xml, log] = [join(directory, 'out/drain.xml'), join(directory, 'out/drain.sarif')]
  const { code, out } = await check(...args, '--verbose', '--junit', xml, '--sarif', log)
  expect(code).toBe(2)
  expect(out).toMatch(
    /web +ok +\?\n.*drain did not test Deployment\/default\/web: the cluster has only one worker.*^INCONCLUSIVE/ms,
  )
  expect(readFileSync(xml, 'utf8')).toMatch(
    /errors="1" skipped="1".*<skipped message="not tested: .*inconclusive: drain/s,
  )
  expect(JSON.parse(readFileSync(log, 'utf8')).runs[0]).toMatchObject({
    invocations: [
      {
        executionSuccessful: false,
        toolExecutionNotifications: [{ level: 'error' }, { level: 'note' }],
      },
    ],
    properties: { status: 'inconclusive' },
  })
  expect(await check(...args, '--allow-untested')).toMatchObject({
    code: 0,
    out: expect.stringMatching(/^WARN +drain/m),
  })
})

test('checkManifests gives the position in YAML text', () => {
  const { findings } = checkManifests(`\n${UNPULLABLE}`, {
    file: 'web.yaml',
    experiments: ['deploy'],
    timeout: '10s',
    lookAhead: 0,
  })
  expect(findings).toMatchObject([{ file: 'web.yaml', line: 2 }])
})

test('JUnit has a failure only at or above --fail-on, and an error for an incomplete check', () => {
  const count = (xml: string) => {
    const tags: string[] = []
    const parser = new SaxesParser()
    parser.on('opentag', ({ name }) => tags.push(name))
    parser.write(xml).close()
    return ['testcase', 'failure', 'error'].map((name) => tags.filter((tag) => tag === name).length)
  }
  expect(count(readFileSync(junit, 'utf8'))).toEqual([2, 1, 0])
  const findings = [{ ...finding, message: '<a & "b">\u001b' }]
  expect(count(formatJunit({ ...report, findings }, []))).toEqual([2, 1, 0])
  const inconclusive = [createDiagnostic({ kind: 'coverage', property: 'complete', message: 'interrupted' })]
  expect(count(formatJunit({ ...report, findings: [{ ...finding, failsCheck: false }], inconclusive }, []))).toEqual([
    3, 0, 1,
  ])
})

test('the reports say that images are assumed to exist', () => {
  const files = [junit, sarif, markdown].map((file) => readFileSync(file, 'utf8'))
  for (const text of [JSON.stringify(report), ...files])
    expect(text).toContain('The check assumed that your images exist')
})

test('SARIF has the path from the root of the repository, wherever the check runs', () => {
  const root = join(directory, 'repository')
  mkdirSync(join(root, '.git'), { recursive: true })
  const findings = [{ ...finding, file: join(root, 'k8s/web.yaml') }]
  expect(formatSarif({ ...report, findings }, '.', [])).toContain('"uri": "k8s/web.yaml"')
})

test('SARIF locates each finding', () => {
  const physicalLocation = {
    artifactLocation: { uri: expect.stringMatching(/re%20create\.yaml$/) },
    region: { startLine: 3 },
  }
  expect(JSON.parse(readFileSync(sarif, 'utf8')).runs[0].results).toMatchObject([
    { ruleId: finding.cause, level: 'error', locations: [{ physicalLocation }] },
  ])
})

test('the reports for CI give a command that needs no recording', () => {
  expect(finding.rerun).toBe(`orrery check '${relative('.', recreate)}' --experiment rollout --seed 42`)
  for (const file of [junit, sarif, markdown]) {
    expect(readFileSync(file, 'utf8')).toContain('--experiment rollout --seed 42')
    expect(readFileSync(file, 'utf8')).not.toMatch(/orrery (replay|inspect)/)
  }
})

test('no report has an absolute path, although the input and the results folder were given as such', () => {
  for (const text of [JSON.stringify(report), ...[junit, sarif, markdown].map((file) => readFileSync(file, 'utf8'))]) {
    expect(text).toContain(relative('.', directory))
    expect(text.replaceAll(relative('.', directory), '')).not.toContain(directory)
    expect(text).not.toContain(process.cwd())
  }
})

test('a pass without new findings takes at most ten lines, none with an absolute path', async () => {
  const base = write('base.yaml', WEB_DEPLOYMENT_YAML.replace('nginx', 'nginx:1'))
  const flags = ['--base', base, '--experiment=deploy', '--nodes=1', '--diff', '--report', join(directory, 'pass.html')]
  const { code, out } = await check(write('next.yaml', WEB_DEPLOYMENT_YAML), ...flags)
  expect(code).toBe(0)
  expect(out.trim().split('\n').length).toBeLessThanOrEqual(10)
  expect(out).toMatch(/^1 object changed, 1 tested\n.*image changes from nginx:1 to nginx\n/)
  expect(out).not.toMatch(/\s\//)
})

test('a later check may overwrite the reports', () => {
  expect(() => assertSafeOutputs({ junit, sarif, markdown })).not.toThrow()
})

test('flags override the settings in the config file', async () => {
  const config = write('config.yaml', 'check: { failOn: never, experiments: [deploy], timeout: 10s }')
  const args = [write('unpullable.yaml', UNPULLABLE), '--config', config, '--look-ahead=0']
  expect(await check(...args)).toMatchObject({ code: 0, out: expect.stringMatching(/^PASS .*1 error/m) })
  expect(await check(...args, '--fail-on=error')).toMatchObject({ code: 1 })
})

test.each([
  ['experiments[1]: unknown value "drian"', ['--experiment=rollout,drian']],
  ['refusing to overwrite an input', ['--junit', recreate]],
  ['must be a Redis URL', ['--queue=localhost']],
  ['cannot connect to Redis at redis://127.0.0.1:1 ', ['--queue=redis://:password@127.0.0.1:1']],
  ['invalid.yaml:6:', [write('invalid.yaml', WEB_DEPLOYMENT_YAML.replace('2', '-2').replaceAll('web', 'api'))]],
])('rejects invalid input: %s', async (message, args) => {
  expect(await check(recreate, ...args)).toMatchObject({ code: 2, err: expect.stringContaining(message) })
})

test.each([
  ['a missing input', 'missing.yaml', () => [join(directory, 'missing.yaml')]],
  [
    'no experiments',
    'at least one experiment',
    () => [recreate, '--config', write('none.yaml', 'check: { experiments: [] }')],
  ],
  ['an API-only cluster', 'needs nodes with kubelets', () => [recreate, '--api-only']],
])('%s is invalid input, and leaves no stale report', async (_name, message, getArgs) => {
  const stale = {
    junit: write('old.xml', '<?xml?><testsuites/>'),
    sarif: write('old.sarif', '{}'),
    report: write('old.html', 'PASS'),
    markdown: write('old.md', '<!-- orrery check -->'),
  }
  const flags = Object.entries(stale).map(([flag, file]) => `--${flag}=${file}`)
  expect(await check(...getArgs(), ...flags)).toMatchObject({ code: 2, err: expect.stringContaining(message) })
  expect(Object.values(stale).filter((file) => existsSync(file))).toEqual([])
})

test('the output of kubectl get for objects that exist is rejected with advice, which is given once', async () => {
  const exported = (name: string) =>
    `{ apiVersion: v1, kind: Namespace, metadata: { name: ${name}, resourceVersion: '7777' } }`
  const { code, err } = await check(write('exported.yaml', ['default', 'kube-system'].map(exported).join('\n---\n')))
  expect(code).toBe(2)
  expect(err.match(/--from/g)).toHaveLength(1)
})

test('a pass says that images are assumed to exist, which --strict accepts', async () => {
  const file = write('tag.yaml', WEB_DEPLOYMENT_YAML)
  const result = await check(file, '--strict', '--experiment', 'deploy')
  expect(result).toMatchObject({ code: 0, out: expect.stringContaining('The check assumed that your images exist') })
})

test.each([
  ['warn', 0, /^WARN .*matches no finding.*^PASS/ms],
  ['off', 0, /^(?!.*matches no finding).*PASS/s],
  ['fail', 1, /matches no finding.*makes unused-entry fail.*1 warning set to fail/s],
])('the level %s of a warning in the config file gives the exit code %i', async (level, code, output) => {
  const settings = '{ experiments: [deploy], suppress: [{ object: Deployment/default/old, reason: gone }] }'
  const config = write(`${level}.yaml`, `nodes: 1\nwarnings: { unused-entry: ${level} }\ncheck: ${settings}`)
  const xml = join(directory, `out/${level}.xml`)
  const result = await check(recreate, '--config', config, '--junit', xml)
  expect(result).toMatchObject({ code, out: expect.stringMatching(output) })
  expect(/<(error|failure)/.test(readFileSync(xml, 'utf8'))).toBe(level === 'fail')
})

const IDLE_DEPLOYMENT = WEB_DEPLOYMENT_YAML.replaceAll('web', 'idle').replace('replicas: 2', 'replicas: 0')

test.each([
  ['untested-object', `${WEB_DEPLOYMENT_YAML}\n---\n${IDLE_DEPLOYMENT}`, ''],
  ['unused-profile', WEB_DEPLOYMENT_YAML, 'images: [{ image: redis, readyAfter: 1s }]'],
])('the warning %s fails the check only if the config file says so', async (id, manifests, options) => {
  const run = (level: string) => {
    const config = write('levels.yaml', `nodes: 1\nwarnings: { ${id}: ${level} }\n${options}`)
    return check(write(`${id}.yaml`, manifests), '--config', config, '--experiment', 'deploy')
  }
  expect(await run('fail')).toMatchObject({ code: 1, out: expect.stringContaining(`makes ${id}`) })
  expect(await run('warn')).toMatchObject({ code: 0 })
})

test.each([
  ['', 1],
  ['check: { failOn: error }', 0],
])(
  'if every warning is to fail, a finding that is a warning does too, unless failOn differs (%j)',
  async (more, code) => {
    const pod = `{ containers: [{ name: web, image: nginx, resources: { requests: { memory: 256m } } }] }`
    const template = `{ metadata: { labels: { app: web } }, spec: ${pod} }`
    const manifest = `{ apiVersion: apps/v1, kind: Deployment, metadata: { name: web }, spec: { selector: { matchLabels: { app: web } }, template: ${template} } }`
    const config = write('all-fail.yaml', `nodes: 1\nwarnings: { '*': fail }\n${more}`)
    const result = await check(write('millibytes.yaml', manifest), '--config', config, '--experiment', 'deploy')
    expect(result).toMatchObject({ code, out: expect.stringContaining('[api-warning]') })
  },
)
