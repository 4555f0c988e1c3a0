/**
 * Which test files Vitest runs after a change to a file that a test has read. These tests fail if Vitest changes the
 * undocumented state to which cli/common/vitest-dependencies.ts adds.
 */
import { spawnSync } from 'node:child_process'
import { mkdirSync, readFileSync, realpathSync, statSync, utimesSync, writeFileSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { type CliOptions, createVitest } from 'vitest/node'
import { useHelm } from '#test/support/helm'
import { installPackage, runCommand } from '#test/support/installed-package'
import { skipUnlessInstalled } from '#test/support/prerequisites'

const installed = await installPackage()
const project = realpathSync(installed.project)

const toConfigMap = (name: string): string => `apiVersion: v1\nkind: ConfigMap\nmetadata: { name: ${name} }\n`
const toTest = (body: string, imports = ''): string => `import { readFileSync } from 'node:fs'
import { createCluster } from 'kube-orrery'
import { loadConfig, loadManifests, loadProgram } from 'kube-orrery/node'
import { test } from 'vitest'
${imports}
test('reads', async () => { ${body} })`
const toApplyTest = (argument: string): string => toTest(`createCluster({ apiOnly: true }).apply(${argument})`)

/** Writes a project, and runs its tests once, so that Vitest records their dependencies. */
function recordProject(root: string, files: Readonly<Record<string, string>>, ...flags: string[]): void {
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(root, name)), { recursive: true })
    writeFileSync(join(root, name), text)
  }
  // Vite keeps its cache here, so the run adds no entry to the project's folder.
  mkdirSync(join(root, 'node_modules'))
  const vitest = join(project, 'node_modules/vitest/vitest.mjs')
  runCommand(process.execPath, [vitest, 'run', '--maxWorkers=1', ...flags], root)
}

async function listSelected(root: string, options: CliOptions): Promise<string[]> {
  const vitest = await createVitest({ root, watch: false, ...options })
  try {
    const specifications = await vitest.getRelevantTestSpecifications()
    return specifications.map(({ moduleId }) => basename(moduleId, '.test.ts')).sort()
  } finally {
    await vitest.close()
  }
}

/** Editing a file does this to the file. Adding or deleting one does it to its folder. */
function touch(path: string): void {
  const { atime, mtime } = statSync(path)
  utimesSync(path, atime, new Date())
  onTestFinished(() => utimesSync(path, atime, mtime))
}

describe('--since-last-run, in a project without settings whose files share a process', () => {
  const root = join(project, 'plain/tests')
  const HELPER_TEST = toTest('', "import './helper.ts'")
  const CODE_TEST = toTest("await loadConfig('code')")
  const FILES = {
    'package.json': '{ "type": "module" }',
    'vitest.config.mjs': 'export default {}',
    'notes.md': '',
    'folder.test.ts': toApplyTest("'k8s'"),
    'k8s/nested/a.yaml': toConfigMap('a'),
    // The second reading of a path comes from a cache.
    'again.test.ts': toApplyTest("'k8s'"),
    'outside.test.ts': toApplyTest("'../deploy/a.yaml'"),
    '../deploy/a.yaml': toConfigMap('a'),
    'own.test.ts': toApplyTest("readFileSync('own.yaml', 'utf8')"),
    'own.yaml': toConfigMap('a'),
    'kubectl.test.ts': toTest("createCluster({ apiOnly: true }).kubectl('create configmap a --from-file=conf')"),
    'conf/nginx.conf': 'a',
    'helper.ts': "import { loadManifests } from 'kube-orrery/node'\nawait loadManifests('helper.yaml')",
    'helper.yaml': toConfigMap('a'),
    'helper-1.test.ts': HELPER_TEST,
    'helper-2.test.ts': HELPER_TEST,
    'check.test.ts': toTest('', "import { checkTest } from 'kube-orrery/vitest'\ncheckTest(await loadConfig('app'))"),
    'app/orrery.config.yaml': 'nodes: 1\nmanifests: [web.yaml]\ncheck: { experiments: [deploy] }',
    'app/web.yaml': readFileSync('docs/examples/starter/k8s/web.yaml', 'utf8'),
    'app/orrery.baseline.yaml': 'format: 1\nexperiments: [deploy]',
    'program.test.ts': toTest("await loadProgram('server/main.js')"),
    'server/package.json': '{ "type": "module" }',
    'server/main.js': "import '../library.js'",
    'server/views/index.html': '',
    'library.js': '',
  }
  beforeAll(() => recordProject(root, FILES, '--since-last-run', '--no-isolate'))

  test.for<[string, string[]]>([
    ['notes.md', []],
    ['k8s/nested/a.yaml', ['again', 'folder']],
    ['k8s/nested', ['again', 'folder']],
    ['../deploy/a.yaml', ['outside']],
    ['own.yaml', ['own']],
    ['conf/nginx.conf', ['kubectl']],
    ['conf', ['kubectl']],
    ['helper.yaml', ['helper-1', 'helper-2']],
    ['app', ['check']],
    ['app/orrery.config.yaml', ['check']],
    ['app/web.yaml', ['check']],
    ['app/orrery.baseline.yaml', ['check']],
    ['server/main.js', ['program']],
    ['server/views/index.html', ['program']],
    ['server/views', ['program']],
    ['library.js', ['program']],
  ])('a change to %s selects %j', async ([path, selected]) => {
    touch(join(root, path))
    expect(await listSelected(root, { sinceLastRun: true })).toEqual(selected)
  })

  test('each file that loads a config file with code depends on what that code imports and reads', async () => {
    const root = join(project, 'plain/code')
    const files = {
      'package.json': '{ "type": "module" }',
      'vitest.config.mjs': 'export default {}',
      'code/orrery.config.mjs': "export { default } from './a.mjs'",
      'code/a.mjs': "export { default } from './b.mjs'",
      'code/b.mjs': `import { loadManifests } from 'kube-orrery/node'
        await loadManifests('a.yaml')
        export default { nodes: 1 }`,
      'a.yaml': toConfigMap('a'),
      '1.test.ts': CODE_TEST,
      '2.test.ts': CODE_TEST,
    }
    recordProject(root, files, '--since-last-run', '--no-isolate')
    const experimental = { recordDependencies: true }
    for (const path of ['code/b.mjs', 'a.yaml'])
      expect(await listSelected(root, { related: [join(root, path)], experimental }), path).toEqual(['1', '2'])
  })
})

test('with the settings of orrery init, each flag knows the files of charts and kustomizations', async (context) => {
  useHelm(context, 4)
  skipUnlessInstalled(context, 'kustomize', spawnSync('kustomize', ['version']).status === 0)
  const root = join(project, 'generated')
  const copy = (name: string) => ({ [name]: readFileSync(join(project, name), 'utf8') })
  recordProject(root, {
    ...copy('vitest.config.mts'),
    ...copy('orrery.setup.ts'),
    'package.json': '{ "type": "module" }',
    'notes.md': '',
    'kustomize.test.ts': toTest("await loadManifests('overlay')"),
    'overlay/kustomization.yaml': 'resources: [../base]',
    'base/kustomization.yaml': 'configMapGenerator: [{ name: a, files: [app.properties] }]',
    'base/app.properties': 'a=1',
    'chart.test.ts': toTest("await loadManifests('chart', { values: ['values.prod'] })"),
    'chart/Chart.yaml': 'apiVersion: v2\nname: a\nversion: 1.0.0',
    'chart/templates/nested/a.yaml': toConfigMap('a'),
    'chart/files/init.sql': '',
    'values.prod': 'a: 1',
  })
  const listRelated = (path: string) => listSelected(root, { related: [join(root, path)] })
  expect(await listRelated('notes.md')).toEqual([])
  expect(await listRelated('base/app.properties')).toEqual(['kustomize'])
  expect(await listRelated('chart/files/init.sql')).toEqual(['chart'])
  expect(await listRelated('values.prod')).toEqual(['chart'])
  expect(await listSelected(root, { sinceLastRun: true })).toEqual([])
  touch(join(root, 'chart/templates/nested'))
  expect(await listSelected(root, { sinceLastRun: true })).toEqual(['chart'])
})
