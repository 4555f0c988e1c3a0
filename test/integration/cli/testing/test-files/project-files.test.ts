/** Loading the files of a project: their imports, and the applications that they start. */
import { spawnSync } from 'node:child_process'
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { drawCommand } from '#cli/commands/draw'
import { pathsCommand } from '#cli/commands/paths'
import { PACKAGE_ROOT } from '#cli/common/package-root'
import { importModule } from '#cli/input/import-module'
import { digestCodeFiles } from '#cli/testing/jobs/checkout'
import { loadTestFile } from '#cli/testing/test-files/test-file'
import { createTempDirectory, runCliCommand } from '#test/support/cli'

const directory = createTempDirectory()

function write(name: string, content: string | object): string {
  const file = join(directory, name)
  mkdirSync(dirname(file), { recursive: true })
  writeFileSync(file, typeof content === 'string' ? content : JSON.stringify(content))
  return file
}

const runNode = (script: string, ...args: string[]) =>
  spawnSync(process.execPath, [join(PACKAGE_ROOT, script), ...args], {
    cwd: directory,
    encoding: 'utf8',
    timeout: 150_000,
  })

describe('the imports of a project', () => {
  write('tsconfig.json', { files: [], references: [{ path: './tsconfig.node.json' }, { path: './tsconfig.app.json' }] })
  write('tsconfig.node.json', { include: ['tools'], compilerOptions: { paths: { '@/*': ['./tools/*'] } } })
  write('tsconfig.app.json', { extends: './config/base.json', include: ['src'] })
  const paths = { '@/*': ['missing/*', '*'] }
  write('config/base.json', {
    compilerOptions: { baseUrl: '../src', paths, jsx: 'react-jsx', jsxImportSource: 'preact' },
  })
  write('src/limits.ts', "export const alias = <string>'alias'")
  write('src/base/index.ts', "export const base = 'baseUrl'")
  write('src/view.tsx', "import './view.css'\nexport const tsx: unknown = (<b />).type")
  write('src/view.css', 'b {}')
  write('src/plain.jsx', '/** @jsxImportSource preact */\nexport const jsx = (<i />).type')
  write('packages/ui/package.json', { name: 'ui', exports: { development: './index.tsx', default: './dist/index.js' } })
  write('packages/ui/tsconfig.json', { compilerOptions: { paths: { '@/*': ['./*'] }, jsx: 'react', jsxFactory: 'h' } })
  write('packages/ui/index.tsx', "import { h } from '@/limits'\nexport const workspace = <p />")
  const FACTORY = 'export const h = (tag: string) => tag'
  write('packages/ui/limits.ts', FACTORY)
  write('node_modules/legacy/package.json', { name: 'legacy' })
  write('node_modules/legacy/index.js', "Object.assign(module.exports, { commonJs: 'commonJs' })")
  symlinkSync(join(directory, 'packages/ui'), join(directory, 'node_modules/ui'), 'junction')
  symlinkSync(join(PACKAGE_ROOT, 'node_modules/preact'), join(directory, 'node_modules/preact'), 'junction')
  const entry = write(
    'src/entry.ts',
    `import { alias } from '@/limits.js'
    import { base } from 'base'
    import { jsx } from './plain'
    import { workspace } from 'ui'
    import { commonJs } from 'legacy'
    import raw from './note.md?raw'
    import logo from '@/logo.png'
    const { tsx } = await import('@/view')
    import { globs } from './levels/all.js'
    export const values = [alias, base, tsx, jsx, workspace, commonJs, raw, logo.endsWith('/src/logo.png'), globs]`,
  )
  write('package.json', { type: 'module' })
  write('src/levels/one.json', { size: 1 })
  write('src/levels/hard/two.json', { size: 2 })
  write('src/levels/hard/three.ts', "export const keys = Object.keys(import.meta.glob<object>('../*.json'))")
  write(
    'src/levels/all.js',
    `const list = () => import.meta.glob(['./**/*.json', '!**/one.json'], { eager: true, import: 'default' })
    export const globs = [
      list(),
      Object.values(import.meta.glob('./*.json', { eager: true })).map((level) => level.default.size),
      await import.meta.glob('./hard/*.ts', { import: 'keys' })['./hard/three.ts'](),
      import.meta.glob('/src/*.md', { eager: true, query: '?raw', import: 'default' }),
      Object.keys(import.meta.glob('./*.json', { base: './hard' })),
      import.meta.glob('./*.js'),
    ]`,
  )
  write('src/note.md', 'raw')
  write('src/logo.png', '')
  const globs = [
    { './hard/two.json': { size: 2 } },
    [1],
    ['../one.json'],
    { '/src/note.md': 'raw' },
    ['./two.json'],
    {},
  ]
  const values = ['alias', 'baseUrl', 'b', 'i', 'p', 'commonJs', 'raw', true, globs]

  test('are loaded for tests and for config files', async () => {
    expect((await loadTestFile(entry)).exported).toMatchObject({ values })
    expect(await importModule(entry)).toMatchObject({ values })
  })

  test('have the same values in Vitest', () => {
    write('vitest.config.mjs', 'export default { resolve: { tsconfigPaths: true }, test: { globals: true } }')
    write(
      'src/entry.test.ts',
      `import { values } from './entry'\ntest('a', () => expect(values).toEqual(${JSON.stringify(values)}))`,
    )
    const { status, stderr } = runNode('node_modules/vitest/vitest.mjs', 'run')
    expect(status, stderr).toBe(0)
  })

  test('can be a glob that starts with an alias', async () => {
    const file = write('packages/ui/glob.ts', "export const keys = Object.keys(import.meta.glob('@/l*.ts'))")
    expect(await importModule(file)).toMatchObject({ keys: ['/limits.ts'] })
  })

  test('are part of the digest that a queue worker compares', () => {
    const digest = () => digestCodeFiles({ config: entry } as never)
    const before = digest()
    write('packages/ui/limits.ts', `${FACTORY}\n`)
    expect(digest()).not.toEqual(before)
  })

  test('take their aliases from a jsconfig.json too', async () => {
    write('script/jsconfig.json', { compilerOptions: { allowJs: true, paths: { '~/*': ['./*'] } } })
    write('script/limits.js', 'export const most = 3')
    expect(await importModule(write('script/main.js', "export { most } from '~/limits'"))).toMatchObject({ most: 3 })
  })

  test('give no text for a style sheet, and the name of each class for a CSS module', async () => {
    write('src/card.module.css', '.title {}')
    const source = `import sheet from './view.css'
    import classes from './card.module.css'
    export const styles = [sheet, classes.title]`
    expect(await importModule(write('src/styles.ts', source))).toMatchObject({ styles: ['', 'title'] })
  })

  test('need a readable tsconfig only for aliases', async () => {
    write('broken/tsconfig.json', { extends: './absent.json' })
    await loadTestFile(write('broken/relative.ts', "import '../src/limits'"))
    await expect(loadTestFile(write('broken/alias.ts', "import '@/limits'"))).rejects.toThrow(/cannot be read.*absent/)
  })
})

describe('the file of an application', () => {
  const PRELUDE = "import { setup, createActor, createMachine } from 'xstate'\n"
  const DOOR = "setup({}).createMachine({ id: 'door', initial: 'shut', states: { shut: {} } })"
  write('child.ts', `${PRELUDE}export const child = createMachine({ id: 'child' })`)
  const draw = (body: string, choice = '') =>
    runCliCommand(drawCommand(), write('app.tsx', PRELUDE + body) + choice, '--format=json')

  write('ui/splash.svelte', '<script module>export const FIRST = "shut"</script><p>Starting</p>')
  write('ui/panel.vue', '<template><p /></template>')
  write('ui/index.js', "export { default as View } from './panel.vue'")
  write('ui/store.svelte.ts', "export const View = 'a module with runes'")
  const DOOR_WITH_VIEW = "export const main = createMachine({ id: 'door', meta: { component: View } })"

  test.each([
    ['Svelte', "import View from './ui/splash.svelte'"],
    ['Vue', "import View from './ui/panel.vue'"],
    ['an index file', "import { View } from './ui/index.js'"],
    ["a framework's alias", "import View from '$lib/splash.svelte'"],
    ['a module that is named like one', "import { View } from './ui/store.svelte'"],
  ])('is drawn with a component from %s', async (_, statement) => {
    const { out, err } = await draw(`${statement}\n${DOOR_WITH_VIEW}`)
    expect(err).toBe('')
    expect(JSON.parse(out)).toMatchObject({ id: 'door' })
  })

  test("gets no made-up value for a component's other exports", async () => {
    const file = write('first.ts', "import { FIRST } from './ui/splash.svelte'\nexport const first = [FIRST]")
    await expect(loadTestFile(file)).rejects.toThrow('components are not compiled')
  })

  test.each([
    [`import './child'\ncreateActor(${DOOR})`, '', /^$/],
    [`createMachine({}); export const main = ${DOOR}`, '', /^$/],
    [`export const main = ${DOOR}\nwindow.start()`, '#main', /^warning: .*window is not defined\n {2}at .*app.tsx:3\n/],
    [`${DOOR}\nprocess.exit(1)`, '', /process.exit/],
    [`${DOOR}\nawait new Promise(() => {})`, '', /await is still pending/],
    [`export { a } from 'absent'\n${DOOR}`, '', /^warning: skipped an import .*'absent'/],
    [`export const create = () => ${DOOR}`, '#create', /without arguments/],
    [`import 'a'; import 'b'; import 'c'; import 'd'\n${DOOR}`, '', /^.* 4 imports .*'a', 'b', 'c' and 1 more\n$/],
  ])('is drawn: %j', async (body, choice, warning) => {
    const { code, out, err } = await draw(body, choice)
    expect(err).toMatch(warning)
    expect([code, JSON.parse(out).id]).toEqual([0, 'door'])
  })

  test.each([
    ["import './child'\nthrow new Error('boom')", /boom\n {2}at .*app.tsx:3/],
    ["import { id } from 'absent'\ncreateMachine({ id })", /^\S+ Cannot find module 'absent'; install it/],
    ["createMachine({ initial: 'a', states: { a: { on: { go: 'b' } } } })", /at .*app.tsx:2/],
    ['const = 1', /app.tsx:2/],
  ])("is the user's error: %j", async (body, message) => {
    expect(await draw(body)).toEqual({ code: 2, out: '', err: expect.stringMatching(message) })
  })

  test('runs a failing import only once', async () => {
    write('failing.ts', "process.stderr.write('runs\\n')\nwindow.start()")
    write('other.ts', "import './failing'")
    const { err } = await draw(`import './failing'\nimport './other'\n${DOOR}`)
    expect(err).toBe("runs\nwarning: skipped an import that could not be loaded: './failing'\n")
  })

  const PLACEHOLDERS = /^Calling \S+ with placeholders for its arguments.\n$/
  test.each([
    ['({ api })', "on: { go: { target: 'b', actions: () => api.send() } }", 'go', PLACEHOLDERS],
    ['(_, { isValid })', "on: { go: { target: 'b', guard: isValid } }", 'go [isValid]', PLACEHOLDERS],
    ['(options)', "after: { [options.timeout]: 'b' }", 'after timeout', PLACEHOLDERS],
    ['({ api: { Client } })', "meta: new Client().open(), on: { go: 'b' }", 'go', /^warning: .*placeholders/],
    ['({ canUndo })', "on: { go: 'b', ...(canUndo && { undo: 'a' }) }", 'go', /^warning: .*empty arguments/],
    ["({ next = 'b' })", 'on: { go: { target: next } }', 'go', /^warning: .*empty arguments/],
  ])('is drawn from a function that takes %s', async (parameters, state, label, notice) => {
    const source = `export const create = ${parameters} => createMachine({ initial: 'a', states: { a: { ${state} }, b: {} } })`
    const file = write('app.tsx', PRELUDE + source)
    const { out, err } = await runCliCommand(drawCommand(), `${file}#create`, '--format=mermaid')
    expect(out.match(/(?<=--> \w+ : ).*/g)).toEqual([label])
    expect(err).toMatch(notice)
  })

  test('is not searched for in functions, but the error names them', async () => {
    const { err } = await draw('export const size = 1, createDoor = () => {}, createLock = () => {}')
    expect(err).toMatch(/write \S+app\.tsx#createDoor or \S+app\.tsx#createLock\. /)
    expect((await draw('export const size = 1\nexport class Flow {}')).err).toMatch(/has no XState 5 machine[^#]*$/)
  })

  test('gets no placeholders for its states, or for the guards that decide its paths', async () => {
    const source = `export const list = ({ steps }) => createMachine({ states: Object.fromEntries(steps) })
    export const guarded = ({ isOpen }) => createMachine({ on: { go: { guard: () => isOpen } } })`
    const refusal = { code: 2, err: expect.stringContaining('call the function in a file of your own') }
    expect(await draw(source, '#list')).toMatchObject(refusal)
    expect(await runCliCommand(pathsCommand(), `${join(directory, 'app.tsx')}#guarded`)).toMatchObject(refusal)
  })

  test('has paths despite an exception, but is no test file', async () => {
    const file = write('app.tsx', `${PRELUDE}${DOOR}\nthrow new Error('boom')`)
    expect(await runCliCommand(pathsCommand(), file)).toMatchObject({ code: 0, out: expect.stringContaining('shut') })
    await expect(loadTestFile(file)).rejects.toThrow(/boom\n {2}at .*app.tsx:3/)
  })

  test('cannot prolong the command, end it, or print into its output', { timeout: 180_000 }, () => {
    const machine = "createMachine({ on: { go: { cond: 'old' } } })"
    const body = `${machine}\nconsole.log('noise')\nPromise.reject(new Error('boom'))\nsetInterval(() => process.exit(1))`
    const { status, stdout, stderr } = runNode('cli/orrery.js', 'draw', write('app.tsx', PRELUDE + body))
    expect(stderr).toMatch(/noise.*boom\n {2}at .*app.tsx:4/s)
    expect(stderr).toContain('"cond" of XState 4 is ignored')
    expect(stdout).toMatch(/^<svg.*<\/svg>\s*$/s)
    expect(status).toBe(0)
  })
})
