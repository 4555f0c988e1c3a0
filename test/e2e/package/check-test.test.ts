/** What `checkTest` needs from the real test runners, which neither of them documents. */
import { spawnSync } from 'node:child_process'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { beforeAll, expect, test } from 'vitest'
import { service, web } from '#test/support/fixtures/manifest-check'
import { installPackage } from '#test/support/installed-package'

/** The undeclared port is a warning of the start, and the missing preStop hook is one of the rollout. */
const MANIFESTS = [
  web({ replicas: 1 }, {}, { image: 'shop/web', lifecycle: undefined }),
  service({
    ports: [
      { name: 'dns', port: 53, protocol: 'UDP' },
      { name: 'http', port: 80 },
    ],
  }),
]

let project = ''

beforeAll(async () => {
  ;({ project } = await installPackage())
}, 900_000)

/** Writes a project, and returns a function that runs Node.js in it. */
function createProject(entryPoint: string) {
  const folder = join(project, `check-${entryPoint}`)
  mkdirSync(folder)
  const files = {
    'app.json': JSON.stringify({ apiVersion: 'v1', kind: 'List', items: MANIFESTS }),
    'orrery.config.yaml': 'manifests: [app.json]\nnodes: 1\nzones: 1\ncheck: { experiments: [rollout] }\n',
    'vitest.config.mjs': 'export default {}\n',
    'check.test.mjs': `import { loadConfig } from 'kube-orrery/node'
import { checkTest } from 'kube-orrery/${entryPoint}'
checkTest(await loadConfig(import.meta.dirname))
`,
  }
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text)
  const node = (args: readonly string[], env: NodeJS.ProcessEnv = {}) => {
    const options = { cwd: folder, encoding: 'utf8', env: { NO_COLOR: '1', ...env } } as const
    const { status, stdout, stderr } = spawnSync(process.execPath, args, options)
    return { status, output: stdout + stderr }
  }
  return { node, read: (name: string) => readFileSync(join(folder, name), 'utf8') }
}

test('vitest prints one report without frames, gives JUnit the findings of each case, and updates with -u', () => {
  const { node, read } = createProject('vitest')
  const vitest = [join(project, 'node_modules/vitest/vitest.mjs'), 'run']
  const reporters = ['default', 'junit', 'github-actions'].map((name) => `--reporter=${name}`)
  const { status, output } = node([...vitest, ...reporters, '--outputFile=junit.xml'])
  expect(status).toBe(1)
  expect(output.match(/^WARNING .*\[[\w-]+/gm)?.map((line) => line.split('[')[1])).toEqual([
    'undeclared-port',
    'dropped-requests',
  ])
  expect(output).not.toMatch(/\.m?js:\d/)
  // Without the variable GITHUB_ACTIONS, the reporter has one annotation with the whole report.
  expect(output.match(/^::\w+ .*/gm)).toEqual([expect.stringContaining('dropped-requests')])
  expect(read('junit.xml')).toMatch(
    /rollout".*\s+<failure message="The manifest check found 1 new warning\.[^"]*dropped-requests/,
  )

  expect(node([...vitest, '-u', '-t', 'rollout'])).toMatchObject({ status: 0 })
  expect(read('orrery.baseline.yaml')).toContain('\nexperiments: [rollout]\n')
})

test('node:test runs its cases together, and updates with ORRERY_UPDATE=1', () => {
  const { node, read } = createProject('node-test')
  const args = ['--test', '--test-reporter=spec', 'check.test.mjs']
  const { status, output } = node(args, { GITHUB_ACTIONS: 'true' })
  expect(status).toBe(1)
  expect(output.match(/^::warning file=[^,]*app\.json,line=1,.*dropped-requests/gm)).toHaveLength(1)
  expect(output).toContain('found 2 new warnings, 1 untested object.')
  expect(output).toContain('found 1 new warning. See the case "start".')

  const updated = node(args, { ORRERY_UPDATE: '1' })
  expect(updated).toMatchObject({ status: 0, output: expect.stringContaining('2 accepted warnings') })
  expect(read('orrery.baseline.yaml')).toContain('\nexperiments: [deploy, rollout]\n')
})
