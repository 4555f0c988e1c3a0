/** Puts a unique credential into each input, and searches every output for it. See docs/SECURITY.md. */
import { spawnSync } from 'node:child_process'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { gunzipSync, inflateRawSync } from 'node:zlib'
import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { stringify } from 'yaml'
import { checkCommand } from '#cli/commands/check'
import { drawCommand } from '#cli/commands/draw'
import { replayCommand } from '#cli/commands/replay'
import { runCommand } from '#cli/commands/run'
import { testCommand } from '#cli/commands/test'
import { whyCommand } from '#cli/commands/why'
import { resetFilter } from '#cli/output/filter'
import { createCluster } from '#cli/public-api/index'
import { loadManifests, loadProgram } from '#cli/public-api/node'
import { loadTestFile } from '#cli/testing/test-files/test-file'
import { LiveSession } from '#runtime/cluster/control/live-session'
import { getRedactor } from '#runtime/inspection/redaction/cluster-redactor'
import { SecretRedactor } from '#runtime/inspection/redaction/redact'
import { formatDiagnostics } from '#runtime/testing/engine/verdict'
import { runModel } from '#runtime/testing/model/run-model'
import { runScenario, scenario } from '#runtime/testing/scenario/scenario'
import { createTempDirectory, runCliCommand } from '#test/support/cli'
import { isHelmInstalled } from '#test/support/helm'
import { skipUnlessInstalled } from '#test/support/prerequisites'
import { IS_SOAK } from '#test/support/soak'

const INPUTS = [
  'data',
  'default',
  'env',
  'escaped',
  'file',
  'json',
  'kubectl',
  'literal',
  'log',
  'set',
  'string',
  'subchart',
  'text',
  'url',
  'values',
]
const directory = createTempDirectory()
const toCanary = (input: string): string => `Zq7-${input}-4417`

function write(name: string, content: string): string {
  const file = join(directory, name)
  mkdirSync(dirname(file), { recursive: true })
  writeFileSync(file, content)
  return file
}

/** The probe prints the credentials, so they are in Events, failures and explanations. */
const TEMPLATE = `
apiVersion: v1
kind: Secret
metadata: { name: db }
data: { DATA: ${btoa(toCanary('data'))} }
stringData: { TEXT: ${toCanary('text')}, LOG: ${toCanary('log')}, DB: 'mysql://me:${toCanary('log-url')}@db', JSON: '{"password":"${toCanary('log-json')}"}' }
---
apiVersion: v1
kind: Pod
metadata:
  name: web
  annotations: { orrery.dev/behaviour: 'dependsOn: $(URL)' }
spec:
  containers:
    - name: web
      image: busybox
      command: [sh, -c, 'echo $LOG; sleep 9999']
      envFrom: [{ secretRef: { name: db } }, { secretRef: { name: login, optional: true } }]
      env:
        - { name: URL, value: 'postgres://me:${toCanary('url')}@db' }
        - { name: VALUES, value: '{{ range .Values.a }}{{ .token }} {{ end }}{{ (first .Values.env).value }} {{ .Values.sub.token }}' }
        - name: ESCAPED
          value: {{ with .Values.password }}{{ cat (toJson .) (toYaml .) (urlquery .) (print "bob:" . | b64enc) | quote }}{{ end }}
      readinessProbe: { exec: { command: [sh, -c, 'echo $DATA $TEXT $KUBECTL $URL $VALUES "$ESCAPED"; exit 1'] } }
`
const chart = dirname(
  write('chart/Chart.yaml', 'apiVersion: v2\nname: app\nversion: 1.0.0\ndependencies: [{ name: sub, version: 1.0.0 }]'),
)
write(
  'chart/values.yaml',
  `a: { default: { token: ${toCanary('default')} } }\npassword: "${toCanary('escaped')}: it's <&*~>"`,
)
write('chart/charts/sub/Chart.yaml', 'apiVersion: v2\nname: sub\nversion: 1.0.0\n')
write('chart/charts/sub/values.yaml', `token: ${toCanary('subchart')}`)
write('chart/templates/all.yaml', TEMPLATE)
const create = `create secret generic login --from-literal=KUBECTL=${toCanary('kubectl')}`
const install = [
  ...['install', 'app', chart, '--wait', '--timeout=15s'],
  `--set=a.set.token=${toCanary('set')},env[0].name=DB_PASSWORD,env[0].value=${toCanary('env')}`,
  `--set-string=a.string.token=${toCanary('string')}`,
  `--set-literal=a.literal.token=${toCanary('literal')}`,
  `--set-json=a.json={"token":"${toCanary('json')}"}`,
  `--set-file=a.file.token=${write('token.txt', toCanary('file'))}`,
  `--values=${write('prod.yaml', `a: { values: { token: ${toCanary('values')} } }`)}`,
]
const script = write(
  'install.mjs',
  `export default { name: 'install', options: { nodes: 1 }, body({ kubectl, helm }) {
    kubectl(${JSON.stringify(create)})
    helm.attempt(${JSON.stringify(install)})
    throw new Error(kubectl('logs web') + kubectl('get events'))
  } }`,
)

/** Adds what the base64 in a text stands for, unzipped, and so on for the base64 in that. */
function decode(text: string, depth = 3): string {
  if (depth === 0) return text
  const parts = [...new Set(text.match(/[A-Za-z\d+/]{16,}/g))].map((encoded) => {
    const bytes = Buffer.from(encoded, 'base64')
    return encoded.startsWith('H4sIA') ? gunzipSync(bytes) : bytes
  })
  return text + decode(parts.join('\n'), depth - 1)
}

function findCanaries(output: string): string[] {
  const inflate = (_: string, data: string) => String(inflateRawSync(Buffer.from(data, 'base64url')))
  const text = decode(output.replaceAll(/orrery1\.([\w-]+)/g, inflate))
  return INPUTS.filter((input) => text.includes(`Zq7-${input}`))
}

async function collectCommandOutputs(): Promise<Record<string, string>> {
  const outputs: Record<string, string> = {}
  const run = async (
    name: string,
    command: Parameters<typeof runCliCommand>[0],
    args: string[],
    files: string[] = [],
  ) => {
    // Each command is as ignorant as a new process.
    resetFilter()
    const toPath = (flag: string) => join(directory, `${name}.${flag}`)
    const { out, err, code } = await runCliCommand(
      command,
      ...args,
      ...files.map((flag) => `--${flag}=${toPath(flag)}`),
    )
    // A replay without its scenario is inconclusive.
    expect(code, err).toBeLessThanOrEqual(name === 'replay' ? 2 : 1)
    outputs[name] = out + err
    for (const flag of files) outputs[`${name} --${flag}`] = readFileSync(toPath(flag), 'utf8')
    return out
  }
  const reports = ['report', 'junit', 'markdown']
  await run('run', runCommand(), [script], reports)
  const json = await run('test', testCommand(), [script, '--seeds=1', '--faults=none', '--json'], reports)
  const recording = JSON.parse(json)[0].token
  await run('replay', replayCommand(), [recording], ['report'])
  await run('why', whyCommand(), ['pod/web', recording])
  await run('draw', drawCommand(), [recording, '--sequence', '--object=pod/web', '--format=svg'])
  const manifests = [chart, '--nodes=1', ...install.filter((arg) => /^--(set|values)=/.test(arg))]
  const rendered = await run('run a chart', runCommand(), [...manifests, '--json'], reports)
  await run('replay a chart', replayCommand(), [JSON.parse(rendered).token], ['report'])
  await run('check', checkCommand(), [...manifests, '--experiment=deploy'], [...reports, 'sarif'])
  return outputs
}

async function collectProgramOutputs(): Promise<Record<string, string>> {
  const program = await loadProgram(
    write(
      'program.mjs',
      `const { LOG, DB, JSON: json } = process.env
      if (LOG) console.log(LOG, new URL(DB).password, JSON.parse(json).password, btoa('bob:' + LOG))
      setInterval(() => {}, 9999)`,
    ),
  )
  // The chart is rendered before the test begins.
  const manifests = await loadManifests(chart, { set: [`a.set.token=${toCanary('set')},env[0].value=a`] })
  const logs = scenario(
    'logs',
    { nodes: 1, images: [{ image: 'app', program }] },
    ({ apply, kubectl, run, assert }) => {
      apply(manifests)
      kubectl('create deployment app --image=app')
      kubectl('set env deployment/app --from=secret/db')
      run('15s')
      assert(false, kubectl('get events'))
    },
  )
  const [failure] = runScenario(logs).failures
  return { program: String(failure?.programActivity), loadManifests: String(failure?.message) }
}

function collectLibraryOutputs(): Record<string, string> {
  const cluster = createCluster({ nodes: 1 })
  const session = new LiveSession(cluster, () => undefined)
  const installs = scenario('install', {}, ({ kubectl, helm }) => {
    kubectl(create)
    helm(install)
  })
  const result = runScenario(installs, { cluster })
  session.execute({ type: 'kubectl', line: 'logs web' })
  cluster.run('1s')
  // What a test reads stays real.
  expect(findCanaries(cluster.kubectl('logs web') + JSON.stringify(cluster.events()))).toEqual(INPUTS)
  return {
    error: String((result.error as Error).stack),
    verdict: formatDiagnostics(result),
    live: JSON.stringify([session.takeChunk(), session.terminal]),
    'late trace': JSON.stringify(new LiveSession(cluster.fork(), () => undefined).takeChunk()),
  }
}

async function collectOutputs(): Promise<Record<string, string>> {
  return { ...(await collectCommandOutputs()), ...(await collectProgramOutputs()), ...collectLibraryOutputs() }
}

const findLeaks = (outputs: Record<string, string>): Record<string, string[]> =>
  Object.fromEntries(Object.entries(outputs).map(([name, text]) => [name, findCanaries(text)]))

beforeEach((context) => skipUnlessInstalled(context, 'helm', isHelmInstalled()))
afterEach(() => void vi.restoreAllMocks())

test('no output has a credential', async () => {
  const outputs = await collectOutputs()
  expect(Object.entries(findLeaks(outputs)).filter(([, inputs]) => inputs.length > 0)).toEqual([])
  // An output in which nothing was redacted, such as an unexpected error, would prove nothing.
  expect(Object.keys(outputs).filter((name) => !decode(outputs[name] ?? '').includes('redacted'))).toEqual([])
})

// This checks the test above, and not the redactor.
test.runIf(IS_SOAK)('without the redactor, every output has a credential, and every credential is found', async () => {
  vi.spyOn(SecretRedactor.prototype, 'findSecrets').mockReturnValue([])
  const leaks = findLeaks(await collectOutputs())
  expect(Object.entries(leaks).filter(([, inputs]) => inputs.length === 0)).toEqual([])
  for (const output of ['check --report', 'replay a chart --report', 'loadManifests'])
    expect(leaks[output], output).toContain('set')
  for (const output of ['run', 'test', 'replay --report', 'live']) expect(leaks[output], output).toEqual(INPUTS)
})

const model = write(
  'model.mjs',
  `import { createCluster } from 'kube-orrery'
  import { assign, createMachine } from 'xstate'
  const value = '${toCanary('kubectl')}'
  const entry = assign({ name: value, type: value, users: { [value]: 1 }, visible: 'expected-7319' })
  export default {
    machine: createMachine({ initial: 'a', context: { next: value }, states: { a: { on: { store: 'b' } }, b: { entry } } }),
    setup: () => createCluster({ nodes: 0 }),
    events: { store: (c) => c.kubectl(${JSON.stringify(create)}) },
    states: { a: () => true, b: () => false },
    within: '1s', stableFor: 0,
  }`,
)

test.each([
  ['hidden', []],
  ['shown without the redactor', ['kubectl']],
])("a credential in a model's context is %s", async (_, leaks) => {
  if (leaks.length > 0) vi.spyOn(SecretRedactor.prototype, 'findSecrets').mockReturnValue([])
  const run = async (...flags: string[]) => {
    resetFilter()
    return (await runCliCommand(testCommand(), model, '--workers=0', ...flags)).out
  }
  const { models } = await loadTestFile(model)
  const { failures } = await runModel(models[0] ?? expect.unreachable())
  const outputs = {
    library: JSON.stringify(failures.map(({ details, steps }) => [details, steps])),
    text: await run(`--report=${model}.html`),
    report: readFileSync(`${model}.html`, 'utf8'),
    json: await run('--json'),
  }
  for (const [name, output] of Object.entries(outputs)) {
    expect(decode(output).includes('expected-7319'), name).toBe(true)
    expect(findCanaries(output), name).toEqual(leaks)
  }
})

const valuesInline = { env: [{ name: 'TOKEN', value: toCanary('env') }] }

/** Applies manifests that another process might have rendered, and returns the canaries before and after redaction. */
function findAppliedCanaries(manifests: Awaited<ReturnType<typeof loadManifests>>): string[][] {
  resetFilter()
  const cluster = createCluster({ nodes: 0 })
  cluster.run('10s')
  cluster.apply(manifests)
  const pods = cluster.kubectl('get pods -o json')
  return [pods, getRedactor(cluster).redactText(pods)].map(findCanaries)
}

test('the values of a chart that kustomize inflates are hidden', async (context) => {
  skipUnlessInstalled(context, 'kustomize', spawnSync('kustomize').error === undefined)
  const helmCharts = [{ name: 'chart', releaseName: 'app', valuesInline, additionalValuesFiles: ['prod.yaml'] }]
  write('kustomization.yaml', JSON.stringify({ helmGlobals: { chartHome: '.' }, helmCharts }))
  const manifests = await loadManifests(directory, { enableHelm: true })
  expect(findAppliedCanaries(manifests)).toEqual([['default', 'env', 'escaped', 'subchart', 'url', 'values'], []])
})

test('the values of a packed chart that Argo CD installs are hidden', async () => {
  const chartCache = join(directory, 'cache')
  spawnSync('helm', ['package', chart, '--destination', chartCache])
  const source = {
    repoURL: 'https://charts.invalid',
    chart: 'app',
    targetRevision: '1.0.0',
    helm: { valuesObject: valuesInline },
  }
  const spec = { source, destination: { name: 'in-cluster', namespace: 'default' } }
  const application = { apiVersion: 'argoproj.io/v1alpha1', kind: 'Application', metadata: { name: 'app' }, spec }
  const manifests = await loadManifests(write('argo/app.yaml', stringify(application)), { chartCache })
  expect(findAppliedCanaries(manifests)).toEqual([['default', 'env', 'escaped', 'subchart', 'url'], []])
})

test('a Secret that only helm template has rendered is hidden, also in a later report', async () => {
  const template = write(
    'template.mjs',
    `export default { name: 'template', options: { nodes: 0 }, body({ helm, assert }) {
      assert(false, helm(${JSON.stringify(['template', 'app', chart, '--set=env[0].value=a'])}).match(/TEXT: .*?,/)[0])
    } }`,
  )
  resetFilter()
  const { out } = await runCliCommand(runCommand(), template, '--json')
  resetFilter()
  const replay = await runCliCommand(replayCommand(), JSON.parse(out).token)
  for (const output of [out, replay.out]) expect(output).toContain('TEXT: <redacted>,')
})
