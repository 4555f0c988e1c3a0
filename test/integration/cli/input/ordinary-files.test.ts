/** Every entry reads manifests in the forms that kubectl accepts. test/e2e/kubectl/yaml.test.ts has the comparison. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { runCommand } from '#cli/commands/run'
import { readAcceptedFindings } from '#cli/input/accepted'
import { readConfigFile } from '#cli/input/config'
import { loadManifests } from '#cli/public-api/node'
import { listTextSecrets } from '#machines/kubectl/secret-data'
import { readManifests, readManifestTexts, readUnvalidatedManifests } from '#manifests/manifests'
import { formatManifestProblem } from '#manifests/problems'
import { createCluster } from '#runtime/cluster/create'
import { checkManifests } from '#runtime/manifest-check/check-manifests'
import { createTempDirectory, runCliCommand } from '#test/support/cli'
import { profile } from '#test/support/profile'

const directory = createTempDirectory()
function write(name: string, content: string | Buffer): string {
  writeFileSync(join(directory, name), content)
  return join(directory, name)
}

const POD = `apiVersion: v1
kind: Pod
metadata: { name: shop, labels: { commit: 1234e567 } }
spec:
  containers:
    - &app
      name: web
      image: example/shop
      livenessProbe: &probe { httpGet: { port: 80 }, periodSeconds: 5 }
      readinessProbe: { <<: *probe, periodSeconds: 1 }
    - { <<: *app, name: worker }
  volumes: [{ name: tls, secret: { secretName: tls, defaultMode: 0o440 } }]
  automountServiceAccountToken: false
`
const CONTAINER = { image: 'example/shop', readinessProbe: { httpGet: { port: 80 }, periodSeconds: 1 } }
const EXPECTED_POD = {
  metadata: { labels: { commit: '1234e567' } },
  spec: {
    containers: [
      { name: 'web', ...CONTAINER },
      { name: 'worker', ...CONTAINER },
    ],
    volumes: [{ secret: { defaultMode: 288 } }],
  },
}

const SAVED_FORMS: readonly (readonly [name: string, save: (text: string) => string | Buffer])[] = [
  ['with line feeds', (text) => text],
  ['by Notepad', (text) => `\ufeff${text.replaceAll('\n', '\r\n')}`],
  ['by PowerShell', (text) => Buffer.from(`\ufeff${text.replaceAll('\n', '\r\n')}`, 'utf16le')],
  ['with carriage returns', (text) => text.replaceAll('\n', '\r')],
  ['after a separator', (text) => `---\n\ufeff${text}---\n`],
]

describe.each(SAVED_FORMS)('saved %s', (_, save) => {
  test.each(['pod.yaml', 'pod.yaml.txt', 'pod'])('the manifest %s has the same object', async (name) => {
    expect(await loadManifests(write(name, save(POD)))).toMatchObject([EXPECTED_POD])
  })

  test('a config file and accepted findings have the same values', async () => {
    const config = await readConfigFile(write('config.yaml', save('nodes: 010\nnamespace: no\n')))
    expect(config).toMatchObject({ values: { nodes: 10 }, application: { namespace: 'no' } })
    expect(readAcceptedFindings(write('accepted.yaml', save('- property: rejected\n  reason: no\n')))).toMatchObject([
      { property: 'rejected', reason: 'no' },
    ])
  })
})

test('apply, the simulated kubectl, its patches and charts read the same object', () => {
  const cluster = createCluster({ nodes: 0 })
  cluster.apply(POD)
  expect(cluster.pod('shop').object).toMatchObject(EXPECTED_POD)
  expect(JSON.parse(cluster.kubectl('create -f - --dry-run=client -o json', { stdin: POD }))).toMatchObject(
    EXPECTED_POD,
  )
  cluster.kubectl(['patch', 'pod/shop', '-p', 'metadata: {labels: {<<: {a: 1e999, b: x}, b: 2001-01-01}}'])
  expect(cluster.pod('shop').object?.metadata.labels).toMatchObject({ a: '1e999', b: '2001-01-01' })
  expect(readUnvalidatedManifests(POD, profile, 'default')).toMatchObject([{ object: EXPECTED_POD }])
})

test('a merged field is checked, and reported where it is written', () => {
  const { problems } = readManifests(POD.replace('periodSeconds: 5', 'period: 5'), 'pod.yaml', profile)
  expect(problems.map(formatManifestProblem)).toContainEqual(
    expect.stringContaining('pod.yaml:9:54: spec.containers[1].readinessProbe.period: unknown field'),
  )
})

const SECRET_FIELDS = '"metadata":{"name":"a"},"stringData":{"password":"hunter2-hunter2"}'
test.each([
  ['a typed list', `{"apiVersion":"v1","kind":"SecretList","items":[{${SECRET_FIELDS}}]}`],
  ['a stream of JSON objects', `{"kind":"Pod"}\n{"apiVersion":"v1","kind":"Secret",${SECRET_FIELDS}}`],
  ['a later document', `a: 1\r---#\r{<<: {apiVersion: v1, kind: Secret}, ${SECRET_FIELDS}}`],
  ['a document with a byte order mark', `a: 1\n---\n\ufeff{"apiVersion":"v1","kind":"Secret",${SECRET_FIELDS}}`],
])('redaction finds the Secret in %s', (_, text) => {
  expect(JSON.stringify(listTextSecrets(text))).toContain('hunter2-hunter2')
})

describe('a repeated key', () => {
  const HEAD = 'apiVersion: v1\nkind: ConfigMap\nmetadata: { name: a }\n'
  const REPEATED = `${HEAD}data:\n  mode: first\n  mode: last\n`
  const WARNING = 'repeats "mode" at line 6. As with kubectl, only the last value counts.'
  const listWarnings = (text: string, rendered?: { renderedBy: string; line: number }) =>
    readManifestTexts([{ text, file: 'a.yaml', ...(rendered && { rendered }) }], profile).manifests.map(
      ({ source }) => source?.warning,
    )

  test('is a warning of orrery run', async () => {
    const { code, out } = await runCliCommand(runCommand(), write('twice', REPEATED), '--nodes=0', '--stable-for=1s')
    expect(out).toContain(WARNING)
    expect(out).toContain('[kubectl:apply]')
    expect(code).toBe(0)
  })
  test('is a finding of the manifest check', () => {
    expect(checkManifests(REPEATED, { cluster: { nodes: 1 } }).findings).toMatchObject([
      { cause: 'api-warning', message: expect.stringContaining(WARNING) },
    ])
  })
  test('is a warning of the simulated kubectl, and of objects that were loaded', async () => {
    const cluster = createCluster({ nodes: 0 })
    cluster.apply(await loadManifests(write('twice', REPEATED)))
    expect([...cluster.kubectl.runner.warnings.keys()]).toEqual([expect.stringContaining(WARNING)])
    const { warnings, exitCode } = cluster.kubectl.attempt('apply -f -', { stdin: REPEATED })
    expect({ warnings, exitCode }).toEqual({ warnings: [expect.stringContaining(WARNING)], exitCode: 0 })
  })
  test('belongs to its item of a list', () => {
    const items = ['a: x', 'a: x, a: z', 'b: x'].map((data, i) => `- {metadata: {name: n${i}}, data: {${data}}}\n`)
    expect(listWarnings(`apiVersion: v1\nkind: ConfigMapList\nitems:\n${items.join('')}`)).toEqual([
      undefined,
      expect.stringContaining('"a" at line 5'),
      undefined,
    ])
  })
  test('may be a forgotten separator', () => {
    expect(listWarnings(HEAD + HEAD)).toEqual([expect.stringContaining('Put --- between two objects')])
  })
  test('is not quoted in a Secret', () => {
    const secret = REPEATED.replace('ConfigMap', 'Secret').replace('\ndata', '\nstringData')
    expect(listWarnings(secret)).toEqual([expect.stringContaining('repeats a key at line 6.')])
  })
  test('is no warning in the output of a chart, or if it overrides a merged key', () => {
    expect(listWarnings(REPEATED, { renderedBy: 'helm', line: 1 })).toEqual([undefined])
    expect(listWarnings(POD)).toEqual([undefined])
  })
})
