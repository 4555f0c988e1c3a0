import { chmodSync, lstatSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { applyPatch } from 'diff'
import { expect, test } from 'vitest'
import { parse } from 'yaml'
import { fixFiles, formatFixResult, readSourceFiles } from '#cli/check/fix/fix'
import { getConfiguredProfile } from '#cli/input/config'
import { loadManifestPaths } from '#cli/input/manifests'
import { filterText, toSanitizedJson } from '#cli/output/filter'
import type { Finding } from '#runtime/manifest-check/types'
import { createTempDirectory, WEB_DEPLOYMENT_YAML as WEB } from '#test/support/cli'
import { createSymbolicLink, expectFileMode } from '#test/support/prerequisites'

const directory = createTempDirectory()
const profile = getConfiguredProfile({})
const read = (file: string) => readFileSync(file, 'utf8')
function write(name: string, text: string | Buffer): string {
  mkdirSync(dirname(join(directory, name)), { recursive: true })
  writeFileSync(join(directory, name), text)
  return join(directory, name)
}
const createFinding = (spec: object, fields = {}, object = 'Deployment/default/web') =>
  ({ verified: true, patch: { object, patch: { spec }, description: '' }, ...fields }) as Finding
const THREE_REPLICAS = createFinding({ replicas: 3 })

/** Loads the file, and returns the function that fixes it after the check. */
function load(file: string) {
  const { manifests } = loadManifestPaths([file], profile)
  const options = { paths: [file], manifests, profile, sources: readSourceFiles(manifests) }
  return (findings: readonly Finding[], write = true) => fixFiles(findings, { ...options, write })
}

test('applies several patches to the right item of a List, and keeps the mode', () => {
  const toItem = (text: string) => `- ${text.trimEnd().replaceAll('\n', '\n  ')}\n`
  const other = toItem(WEB.replace('name: web', 'name: web\n  namespace: other'))
  const header = `# List\napiVersion: v1\nkind: List\nitems:\n${other}`
  const file = write('list/web.yaml', header + toItem(WEB))
  chmodSync(file, 0o664)
  const container = createFinding({ template: { spec: { containers: [{ name: 'web', stdin: true }] } } })
  expect(load(file)([THREE_REPLICAS, container, THREE_REPLICAS])).toMatchObject({ files: [{ file }], refused: [] })
  expect(read(file)).toBe(header + toItem(`${WEB.replace('2', '3')}          stdin: true`))
  expect(readdirSync(dirname(file))).toEqual(['web.yaml'])
  expectFileMode(file, 0o664)
})

test('patches every copy of an object that repeats unchanged', () => {
  const twice = `${WEB}---\n${WEB}`
  const files = [write('copies/a.yaml', twice), write('copies/b.yaml', WEB)]
  expect(load(join(directory, 'copies'))([THREE_REPLICAS]).refused).toEqual([])
  const fixed = WEB.replace('2', '3')
  expect(files.map(read)).toEqual([`${fixed}---\n${fixed}`, fixed])
})

test('a preview writes nothing, and its diff gives the fixed file', () => {
  const file = write('preview.yaml', WEB)
  const { files } = load(file)([THREE_REPLICAS], false)
  expect(read(file)).toBe(WEB)
  expect(applyPatch(WEB, files[0]?.diff ?? '')).toBe(WEB.replace('2', '3'))
})

test('the printed diff keeps the lines of a block scalar', () => {
  const text = WEB.replace('name: web', 'name: web\n  annotations:\n    note: |\n      one\n      two')
  const printed = formatFixResult(load(write('block.yaml', text))([THREE_REPLICAS], false), false).map(filterText)
  expect(applyPatch(text, printed.join('\n'))).toBe(text.replace('2', '3'))
})

test('a diff keeps the carriage returns at the ends of lines, in text and in JSON', () => {
  const text = WEB.replaceAll('\n', '\r\n')
  const result = load(write('crlf.yaml', text))([THREE_REPLICAS], false)
  const printed = formatFixResult(result, false).map(filterText).join('\n')
  for (const diff of [printed, JSON.parse(toSanitizedJson(result)).files[0].diff])
    expect(applyPatch(text, diff, { autoConvertLineEndings: false })).toBe(text.replace('2', '3'))
})

test('a diff shows no line of a Secret', () => {
  const secret = 'apiVersion: v1\nkind: Secret\nstringData: { pin: abc }\nmetadata: { name: pin }\n'
  const file = write(
    'secret.yaml',
    `${WEB}---\n${secret.split('\n').toReversed().join('\n')}`.replace('---\n\n', '---\n'),
  )
  const { files } = load(file)([createFinding({ strategy: { type: 'Recreate' } })], false)
  expect(files[0]?.diff).toContain('+    type: Recreate')
  expect(files[0]?.diff).not.toContain('abc')
})

test('a diff leaves out a password whose name is not among its lines', () => {
  const env = '          env:\n            - name: DB_PASSWORD\n              value: walrus\n'
  const file = write('password.yaml', `${WEB}${env}          stdin: true\n          tty: true\n`)
  const { files } = load(file)([createFinding({ strategy: { type: 'Recreate' } })], false)
  expect(files[0]?.diff).toContain('+    type: Recreate')
  expect(files[0]?.diff).not.toContain('walrus')
})

test('a diff is withheld if the change is on the line of a Secret', () => {
  const secret = { apiVersion: 'v1', kind: 'Secret', metadata: { name: 'pin' }, stringData: { pin: 'abc' } }
  const file = write('line.json', JSON.stringify({ apiVersion: 'v1', kind: 'List', items: [parse(WEB), secret] }))
  const { files } = load(file)([THREE_REPLICAS], false)
  expect(files).toMatchObject([{ diff: expect.not.stringContaining('abc') }])
})

test('refuses a file that SOPS could no longer decrypt', () => {
  const text = `${WEB}---\n{ apiVersion: v1, kind: Secret, metadata: { name: pin }, sops: { mac: a } }\n`
  const file = write('sops.yaml', text)
  expect(load(file)([THREE_REPLICAS]).refused).toMatchObject([{ reason: expect.stringContaining('SOPS') }])
  expect(read(file)).toBe(text)
})

test('leaves existing and unverified findings alone', () => {
  const file = write('existing.yaml', WEB)
  const findings = [
    createFinding({ replicas: 3 }, { status: 'existing' }),
    createFinding({ replicas: 3 }, { verified: false }),
  ]
  expect(load(file)(findings)).toEqual({ files: [], skipped: [], refused: [] })
})

test('refuses a file that has changed during the check', () => {
  const file = write('changed.yaml', WEB)
  const fix = load(file)
  write('changed.yaml', `${WEB}# edited\n`)
  expect(fix([THREE_REPLICAS]).refused).toMatchObject([{ reason: expect.stringContaining('changed during the check') }])
  expect(read(file)).toBe(`${WEB}# edited\n`)
})

test('refuses contradicting patches, and bytes that it could not write back', () => {
  expect(load(write('two.yaml', WEB))([THREE_REPLICAS, createFinding({ replicas: 4 })]).refused).toHaveLength(1)
  expect(load(write('latin.yaml', Buffer.from(`# é\n${WEB}`, 'latin1')))([THREE_REPLICAS]).refused).toHaveLength(1)
})

test('writes through a link only inside the input', () => {
  const [outside, inside] = [write('outside.yaml', WEB), write('tree/real/web.yaml', WEB)]
  createSymbolicLink(outside, join(directory, 'tree/out.yaml'))
  createSymbolicLink(inside, join(directory, 'tree/in.yaml'))
  expect(load(join(directory, 'tree/out.yaml'))([THREE_REPLICAS]).refused).toHaveLength(1)
  load(join(directory, 'tree/in.yaml'))([THREE_REPLICAS])
  expect([read(outside), read(inside)]).toEqual([WEB, WEB.replace('2', '3')])
  expect(lstatSync(join(directory, 'tree/in.yaml')).isSymbolicLink()).toBe(true)
})

test('never writes the source of a rendered object', () => {
  const file = write('base.yaml', WEB)
  const { manifests: plain } = loadManifestPaths([file], profile)
  const manifests = plain.map((each) => ({ ...each, source: { file, line: 1, column: 1, renderedBy: 'kustomize' } }))
  const options = { paths: [file], manifests, profile, sources: readSourceFiles(plain), write: true }
  expect(fixFiles([THREE_REPLICAS], options)).toMatchObject({
    files: [],
    skipped: [{ reason: 'it is rendered by kustomize' }],
  })
})
