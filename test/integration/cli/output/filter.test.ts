import assert from 'node:assert'
import { chmodSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { inspect } from 'node:util'
import { gunzipSync } from 'node:zlib'
import { beforeEach, expect, onTestFinished, test, vi } from 'vitest'
import { checkCommand } from '#cli/commands/check'
import { runCommand } from '#cli/commands/run'
import {
  filterDocument,
  filterText,
  registerManifestWithFilter,
  resetFilter,
  toSanitizedJson,
  withRedactor,
} from '#cli/output/filter'
import { filterError } from '#cli/output/filter-error'
import { getResultPath, saveResultFile } from '#cli/output/results'
import { filterRemainingErrors } from '#cli/public-api/vitest/filter'
import type { ApiObject } from '#protocol/objects'
import { LiveSession } from '#runtime/cluster/control/live-session'
import { createCluster } from '#runtime/cluster/create'
import { WaitTimeoutError } from '#runtime/cluster/waits/checked-waits'
import { SecretRedactor } from '#runtime/inspection/redaction/redact'
import { defineController } from '#runtime/public-api/index'
import { describeAssertion } from '#runtime/testing/engine/errors'
import { createTempDirectory, runCliCommand } from '#test/support/cli'
import { createSymbolicLink, expectFileMode } from '#test/support/prerequisites'

const directory = createTempDirectory()
const toSecret = (stringData: object) => ({ apiVersion: 'v1', kind: 'Secret', metadata: { name: 'db' }, stringData })
const learnSecret = (...values: string[]) => registerManifestWithFilter(toSecret({ ...values }) as ApiObject)

function writeManifests(name: string, ...objects: object[]): string {
  const file = join(directory, name)
  writeFileSync(file, objects.map((object) => JSON.stringify(object)).join('\n---\n'))
  return file
}

const toPod = (container: object) => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name: 'app' },
  spec: { containers: [{ name: 'c', image: 'busybox', ...container }] },
})

beforeEach(resetFilter)

test.each([
  ['plain', 'p&"ss\\w0rd'],
  ['base64', btoa('p&"ss\\w0rd')],
  ['base64 of a line', btoa('p&"ss\\w0rd\n')],
  ['JSON', 'p&\\"ss\\\\w0rd'],
  ['URL', 'p%26%22ss%5Cw0rd'],
])('removes a Secret value in %s form', (_form, text) => {
  expect(filterText(`got ${text}.`)).toBe(`got ${text}.`)
  learnSecret('p&"ss\\w0rd')
  expect(filterText(`got ${text}.`)).toBe('got <redacted>.')
})

const PASSWORD = `Zq7'k\\x"-made-up-0123456789abcdef0123456789-Wv`

function getFailure(assertion: () => void): string {
  try {
    assertion()
  } catch (error) {
    return describeAssertion(error).message
  }
  throw new Error('the assertion held')
}

test.each<[string, (value: string) => void]>([
  ['toBe', (value) => expect(value).toBe('')],
  ['a longer string', (value) => expect(`postgres://admin:${value}@db`).toBe('')],
  ['an array', (value) => expect([value, value]).toContain('')],
  ['an object', (value) => expect({ password: value }).toBeNull()],
  ['node:assert', (value) => assert.strictEqual(value, '')],
  ['a long text in node:assert', (value) => assert.match(`${'.'.repeat(9_980)}${value}`, /^$/)],
  ['a loose comparison in node:assert', (value) => assert.deepEqual(`${' '.repeat(490)}${value}`, 'x')],
])('removes what a failed assertion prints of a value: %s', (_name, assertion) => {
  learnSecret(PASSWORD)
  for (const value of [PASSWORD, btoa(PASSWORD)]) {
    const message = filterText(getFailure(() => assertion(value)))
    expect(message).not.toContain(value.slice(0, 3))
    expect(message).not.toContain(value.slice(12, 16))
  }
})

test.each([
  ["[ 'Z…' ]", "[ '<redacted>…' ]"],
  ['…up-0123456…', '…<redacted>…'],
  ['...9-Wv is wrong', '...<redacted> is wrong'],
  ['A to Z… and made... up', 'A to Z… and made... up'],
])('removes a part of a value beside an ellipsis, unless it may be a coincidence: %s', (text, filtered) => {
  learnSecret(PASSWORD)
  expect(filterText(text)).toBe(filtered)
})

test('removes a value from the coloured diff in which node:assert merges two strings', () => {
  learnSecret('hunter22')
  const paint = (colour: number, text: string) => text.replaceAll(/./g, `\u001b[${colour}m$&\u001b[39m`)
  const diff = paint(39, "'") + paint(32, 'hun') + paint(31, 'o') + paint(39, 't') + paint(32, 'er22') + paint(39, "'")
  expect(filterText(describeAssertion(new Error(diff)).message)).toBe("'<redacted>'\n'ot'")
})

test('removes a Secret value whose whitespace a shell has collapsed', () => {
  learnSecret('one  two\tthree', 'ab\ncd')
  expect(filterText('got one two three, ab cd.')).toBe('got <redacted>, <redacted>.')
})

test('removes overlapping values and each line of a value, and can be applied twice', () => {
  learnSecret('abc-123', '123-xyz', 'first line\nsecond line', 'dact')
  expect(filterText(filterText('abc-123-xyz, second line'))).toBe('<redacted>, <redacted>')
})

test('keeps the names of objects and longer words, but not a value that contains a name', () => {
  learnSecret('postgres', 'test', 'postgres://me:pw@db')
  registerManifestWithFilter({
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { name: 'postgres', namespace: 'default' },
  })
  expect(filterText('postgres-0 app:latest test postgres://me:pw@db')).toBe(
    'postgres-0 app:latest <redacted> <redacted>',
  )
})

test('redacts a value whose base64 form is the value of another Secret', () => {
  learnSecret(btoa('hunter22'), 'hunter22')
  expect(filterText('hunter22')).toBe('<redacted>')
})

test('keeps the section names of a file in a Secret, and the value of assumed Secrets', () => {
  learnSecret('spec:\n  key: s3cret', 'placeholder')
  expect(filterText('spec: placeholder key: s3cret')).toBe('spec: placeholder <redacted>')
})

test('learns a Secret that a fork creates and deletes', () => {
  const fork = createCluster({ apiOnly: true }).fork()
  fork.apply(JSON.stringify(toSecret({ key: 'made-in-the-run' })))
  fork.kubectl.delete('secret/db')
  expect(filterError(new Error('got made-in-the-run')).stack).toContain('got <redacted>')
})

test('keeps JSON and XML well-formed, whatever the values are', () => {
  learnSecret('true', '1234', 'fatal', 'name', 'a<b&"c"')
  const value = { ok: true, ms: 1234, level: 'fatal', token: 'orrery1.1234', text: 'fatal 1234 \u202e' }
  expect(JSON.parse(toSanitizedJson(value))).toEqual({ ...value, text: '<redacted> <redacted> \\u202e' })
  expect(filterDocument('<error name="a&lt;b&amp;&quot;c&quot;">1234</error>', 'xml')).toBe(
    '<error name="&lt;redacted&gt;">&lt;redacted&gt;</error>',
  )
})

test.each([
  ['a\u001b[2Jb\r\u009b\u0007', 'a\\u001b[2Jb\\u000d\\u009b\\u0007'],
  ['a\u202eb\u2066\u2028', 'a\\u202eb\\u2066\\u2028'],
  ['a\n  ::error::b', 'a\n  \\u003a:error::b'],
  ['a ##[error]b ##vso[task.complete]', 'a #\\u0023[error]b #\\u0023vso[task.complete]'],
  ['fd00::1\tgrüß\n## b', 'fd00::1\tgrüß\n## b'],
])('escapes %j as %j', (text, expected) => {
  expect(filterText(text)).toBe(expected)
})

test('no output of a check has a Secret value that a probe prints', async () => {
  const probe = { exec: { command: ['sh', '-c', 'echo "login with $PASSWORD failed"; exit 1'] } }
  const pod = toPod({ command: ['sleep', '9999'], envFrom: [{ secretRef: { name: 'db' } }], readinessProbe: probe })
  const input = writeManifests('leak.yaml', toSecret({ PASSWORD: 'hunter2<&>value' }), pod)
  const flags = ['report', 'sarif', 'junit']
  const outputs = flags.flatMap((flag) => [`--${flag}`, join(directory, flag)])
  const { out } = await runCliCommand(
    checkCommand(),
    input,
    '--nodes=1',
    '--experiment=deploy',
    '--look-ahead=0',
    '--json',
    ...outputs,
  )
  const files = flags.map((flag) => readFileSync(join(directory, flag), 'utf8'))
  const payload = /type="application\/gzip">([^<]+)/.exec(files[0] ?? '')?.[1] ?? ''
  for (const text of [out, ...files, gunzipSync(Buffer.from(payload, 'base64')).toString()]) {
    expect(/login with (<|&lt;)redacted/.test(text)).toBe(true)
    expect(text.includes('hunter2')).toBe(false)
  }
})

test('JSON keeps an enumeration, but not a label of the same name or the setting of a Secret', () => {
  registerManifestWithFilter(toSecret({ mode: 'walrus', PORT: '8080' }) as ApiObject)
  const create = (type: string, PORT: string) => ({ type: 'walrus', labels: { type }, PORT, url: 'http://web:8080' })
  expect(JSON.parse(toSanitizedJson(create('walrus', '8080')))).toEqual(create('<redacted>', '<redacted>'))
})

test("a trace shows the port of a probe, but no Secret's data or host", () => {
  const cluster = createCluster({ nodes: 1 })
  const session = new LiveSession(cluster, () => undefined)
  const literals = ['PORT=8080', 'SCHEME=http', 'PIN=739184', 'DB=Walrus.Example', 'USER=Walrus']
  cluster.kubectl(['create', 'secret', 'generic', 'db', ...literals.map((each) => `--from-literal=${each}`)])
  const pod = toPod({
    command: ['sh', '-c', 'env; wget http://$DB; nslookup $DB; sleep 9999'],
    envFrom: [{ secretRef: { name: 'db' } }],
    readinessProbe: { httpGet: { port: 8080 } },
  })
  const configMap = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'settings' }, data: { name: 'Walrus' } }
  cluster.apply([pod, configMap])
  cluster.kubectl('label configmap settings type=Walrus')
  cluster.run('20s')
  const trace = JSON.stringify(session.takeChunk())
  expect(trace.match(/http:\/\/[\d.]+:8080/)).not.toBeNull()
  expect(trace.match(/PORT=<redacted>/)).not.toBeNull()
  expect(trace.match(/walrus|739184|PORT=8080|SCHEME=http|ODA4MA/gi)).toBeNull()
})

test('an invalid Secret is reported without its value', async () => {
  const { err } = await runCliCommand(runCommand(), writeManifests('pin.yaml', toSecret({ PIN: 739_184 })))
  expect(err).toContain('must be a string, not a number')
  expect(err).not.toContain('739184')
})

test.each([
  ['run', runCommand, []],
  ['check', checkCommand, ['--experiment=deploy', '--look-ahead=0']],
  ['check --verbose', checkCommand, ['--experiment=deploy', '--look-ahead=0', '--verbose']],
])('a manifest cannot forge a line or clear the screen in %s', async (_name, command, flags) => {
  const input = writeManifests('forge.yaml', toPod({ image: 'x\u001b[2J\nPASS  app\n::error::forged\u001b[8m' }))
  const { out, code } = await runCliCommand(command(), input, '--nodes=1', ...flags)
  expect(code).toBe(1)
  expect(out).toMatch(/x\\u001b\[2J(\\n| )PASS {2}app/)
  expect(out).not.toMatch(/\u001b|^\s*(::|PASS)/m)
})

test('--log has mode 0600, also when it replaces a file', async () => {
  const log = join(directory, 'run.jsonl')
  writeFileSync(log, '')
  chmodSync(log, 0o644)
  const input = writeManifests('secret.yaml', toSecret({ PASSWORD: 'canary-value' }))
  await runCliCommand(runCommand(), input, '--nodes=1', '--log', log)
  expectFileMode(log, 0o600)
})

test('a recording has mode 0600, and replaces a link instead of writing through it', () => {
  const victim = writeManifests('victim')
  saveResultFile('other', {})
  createSymbolicLink(victim, getResultPath('run', {}, 'json'))
  expectFileMode(saveResultFile('run', {}) ?? '', 0o600)
  expect(readFileSync(victim, 'utf8')).toBe('')
})

test('a custom resource and its API group stay readable if a Secret holds a part of their names', () => {
  registerManifestWithFilter(toSecret({ provider: 'examplemq' }) as ApiObject)
  registerManifestWithFilter({
    kind: 'CustomResourceDefinition',
    metadata: { name: 'examplemqs.examplemq.io' },
  } as ApiObject)
  expect(filterText('examplemqs.examplemq.io examplemq.io/v1 examplemq')).toBe(
    'examplemqs.examplemq.io examplemq.io/v1 <redacted>',
  )
})

const CANARY = 'Zq7xK29-4417-walnut-plum-cherry'
const withFields = (fields: object) => Object.assign(new Error('failed'), fields)

function catchError(action: () => unknown): unknown {
  try {
    return action()
  } catch (error) {
    return error
  }
}

test.each<[string, unknown]>([
  ['a nested field', withFields({ response: { lines: [CANARY] } })],
  ['a key', withFields({ [CANARY]: { [CANARY]: 1 } })],
  ['a Map', withFields({ headers: new Map([['key', CANARY]]) })],
  ['a name', withFields({ name: CANARY })],
  ['a cause that is text', new Error('failed', { cause: CANARY })],
  ['an AggregateError', new AggregateError([new Error(CANARY)])],
  ['a frozen error', Object.freeze(new Error(CANARY))],
  ['a DOMException', new DOMException(CANARY)],
  ['a thrown string', CANARY],
  ['the start that JSON.parse quotes', catchError(() => JSON.parse(CANARY.repeat(2)))],
  ['the end that JSON.parse quotes', catchError(() => JSON.parse(`["${CANARY.repeat(2)}",]`))],
])('a Secret is hidden in %s', (_, error) => {
  learnSecret(CANARY)
  const printed = inspect(filterError(error), { depth: null })
  expect(printed).toContain('<redacted>')
  expect(printed).not.toMatch(/Zq7x|cherry/)
})

test("the fields of vitest's errors are filtered despite a cycle, and the test's own data stays as it is", () => {
  learnSecret(CANARY, 'message')
  const data = { text: CANARY, self: {} }
  data.self = data
  const result = { errors: [{ message: 'failed', data }] }
  filterRemainingErrors({ result } as never)
  expect(result.errors).toMatchObject([{ message: 'failed', data: { self: { text: '<redacted>' } } }])
  expect(data.text).toBe(CANARY)
})

test('the fields of a timeout are redacted outside a runner', () => {
  const cluster = createCluster({ nodes: 0 })
  cluster.apply(toSecret({ key: CANARY }))
  const error = new WaitTimeoutError(CANARY, cluster, { details: [CANARY] })
  expect(error).toMatchObject({ summary: '<redacted>', details: ['<redacted>'] })
})

test("a controller's log is filtered, even if its Secret was stored before the test", () => {
  const print = vi.spyOn(console, 'log').mockImplementation(() => undefined)
  onTestFinished(() => print.mockRestore())
  const controller = defineController({
    for: { group: 'example.com', kind: 'Mailer' },
    reconcile: (_, { log }) => log('::error::%s', CANARY, { key: btoa(CANARY) }),
  })
  const cluster = createCluster({ nodes: 0, controllers: [controller] })
  cluster.apply(toSecret({ key: CANARY }))
  withRedactor(new SecretRedactor(), () => {
    cluster.apply({ apiVersion: 'example.com/v1', kind: 'Mailer', metadata: { name: 'news' } })
    cluster.run('5s')
  })
  expect(print.mock.calls).toEqual([["\\u003a:error::<redacted> { key: '<redacted>' }"]])
})

test.each(['log', 'error', 'dir'] as const)('console.%s is redacted during a test, and otherwise unchanged', (name) => {
  const print = vi.spyOn(console, name).mockImplementation(() => undefined)
  onTestFinished(() => print.mockRestore())
  withRedactor(new SecretRedactor(), () => {
    learnSecret(CANARY)
    console[name]({ key: CANARY })
    console[name]({ key: 1 })
  })
  console[name](CANARY)
  expect(print.mock.calls).toEqual([["{ key: '<redacted>' }"], [{ key: 1 }], [CANARY]])
})

test("a command's error keeps a Secret in its fields, but not in the form that vitest reports", () => {
  const cluster = createCluster({ nodes: 0 })
  cluster.apply(toSecret({ key: CANARY }))
  const error = catchError(() => cluster.kubectl(`get configmap ${CANARY}`))
  expect(error).toMatchObject({ stderr: expect.stringContaining(CANARY) })
  expect(JSON.stringify(error)).not.toContain(CANARY)
  expect(JSON.parse(JSON.stringify(error))).toMatchObject({ exitCode: 1, cause: {} })
})
