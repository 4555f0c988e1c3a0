/** Which edits make the inspector load a test again, and what it repeats. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { expect, onTestFinished, test } from 'vitest'
import { noteInputFiles } from '#cli/common/input-files'
import { InputWatcher } from '#cli/input/input-watcher'
import { TestInspector } from '#cli/inspector/test-inspector'
import { createTempDirectory } from '#test/support/cli'

const directory = createTempDirectory()
const poll = (read: () => unknown) => expect.poll(read, { timeout: 30_000 })
const toManifest = (name: string) => `{ apiVersion: v1, kind: ConfigMap, metadata: { name: ${name} } }`

/** Opens a model, and takes two events. The first fails if the value of `expression` contains "broken". */
async function open(imports: string, expression: string, files: Record<string, string>) {
  const folder = mkdtempSync(join(directory, 'test-'))
  const write = (name: string, text: string) => {
    mkdirSync(dirname(join(folder, name)), { recursive: true })
    writeFileSync(join(folder, name), text)
  }
  const source = `${imports}
    import { createMachine } from 'xstate'
    const folder = ${JSON.stringify(folder)}
    export default {
      machine: createMachine({ initial: 'a', states: { a: { on: { go: 'b' } }, b: { on: { go: 'a' } } } }),
      setup: async () => ({ text: JSON.stringify(${expression}) }),
      events: { go() {} },
      states: { a: () => true, b: ({ text }) => !text.includes('broken') },
    }`
  for (const [name, text] of Object.entries({ ...files, 'model.ts': source })) write(name, text)
  // A file that is written just as the test starts would count as its output.
  await sleep(50)
  const inspector = await TestInspector.start({ title: '', paths: [join(folder, 'model.ts')], options: {}, flags: {} })
  onTestFinished(() => inspector.close())
  for (let i = 0; i < 2; i++) await inspector.execute({ type: 'take-event', name: 'go', sample: 0 })
  const listStatuses = () =>
    inspector.readUpdate(0).chunks.flatMap(({ modelSteps }) => modelSteps.map(({ status }) => status))
  expect(listStatuses()).toEqual(['passed', 'passed', 'passed'])
  return { inspector, folder, write, listStatuses }
}

test.each([
  ['a.ts', "export { value } from './b'", 'b.ts', "export const value = 'sound'"],
  ['a.mjs', "export { value } from './b.mjs'", 'b.mjs', "export const value = 'sound'"],
  ['a.cjs', "exports.value = require('./b.cjs')", 'b.cjs', "module.exports = 'sound'"],
  ['a.ts', "export { default as value } from './b.json'", 'b.json', '["sound"]'],
])('follows %s with %s', async (outer, outerText, inner, text) => {
  const { write, listStatuses } = await open(`import { value } from './${outer}'`, 'value', {
    [outer]: outerText,
    [inner]: text,
  })
  write(inner, text.replace('sound', 'broken'))
  await poll(listStatuses).toEqual(['passed', 'failed'])
})

test.each([
  ["import { readFileSync } from 'node:fs'", "readFileSync(folder + '/a.yaml', 'utf8')"],
  ["import { readFile } from 'node:fs/promises'", "await readFile(folder + '/a.yaml', 'utf8')"],
  ['', "(await import('./a.ts')).default"],
])('follows what setup reads: %s %s', async (imports, expression) => {
  const files = { 'a.yaml': 'sound', 'a.ts': "export { default } from './a.yaml?raw'" }
  const { write, listStatuses } = await open(imports, expression, files)
  write('a.yaml', 'broken')
  await poll(listStatuses).toEqual(['passed', 'failed'])
})

test('follows a folder of manifests, and repeats the whole path once it passes again', async () => {
  const { folder, write, listStatuses } = await open(
    "import { loadManifests } from 'kube-orrery/node'",
    "await loadManifests(folder + '/k8s')",
    { 'k8s/web/a.yaml': toManifest('sound') },
  )
  write('k8s/web/b.yaml', toManifest('broken'))
  await poll(listStatuses).toEqual(['passed', 'failed'])
  rmSync(join(folder, 'k8s/web/b.yaml'))
  await poll(listStatuses).toEqual(['passed', 'passed', 'passed'])
})

test('recovers when a missing import is created', async () => {
  const { inspector, write, listStatuses } = await open("import 'vitest'; import value from './a'", 'value', {
    'a.ts': 'export default 1',
  })
  write('a.ts', "export { default } from './b'")
  await poll(() => inspector.loadStatus.error).toContain("'./b'")
  await expect(inspector.execute({ type: 'run-all' })).rejects.toThrow('cannot be loaded')
  write('b.ts', "export default 'broken'")
  await poll(listStatuses).toEqual(['passed', 'failed'])
})

test("ignores the test's own output and an editor's backup", () => {
  const folder = mkdtempSync(join(directory, 'test-'))
  const watcher = new InputWatcher([folder])
  onTestFinished(() => watcher.close())
  watcher.beginRun()
  const output = join(directory, 'generated.yaml')
  writeFileSync(output, '')
  noteInputFiles(output)
  rmSync(output)
  writeFileSync(join(folder, 'web.yaml~'), '')
  expect(watcher.poll()).toBe(false)
  writeFileSync(join(folder, 'web.yaml'), '')
  expect(watcher.poll()).toBe(true)
})
