/** How `orrery draw` runs the user's scenario: with which options, and where its output goes. */
import { spawnSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { drawCommand } from '#cli/commands/draw'
import { PACKAGE_ROOT } from '#cli/common/package-root'
import { createTempDirectory, runCliCommand, WEB_DEPLOYMENT_YAML } from '#test/support/cli'

const originalDirectory = process.cwd()
const directory = createTempDirectory()

beforeAll(() => {
  process.chdir(directory)
  writeFileSync('web.yaml', WEB_DEPLOYMENT_YAML)
  writeFileSync('orrery.config.yaml', 'nodes: 1\nmanifests: [web.yaml]\n')
})
afterAll(() => process.chdir(originalDirectory))

const SCENARIO = "('starts', {}, ({ run }) => void run('10s'))"
const VITEST = `import { scenarioTest } from 'kube-orrery/vitest'\nscenarioTest${SCENARIO}`
const NODE_TEST = VITEST.replace('vitest', 'node-test')
const EXPORTED = `import { scenario } from 'kube-orrery'\nexport default scenario${SCENARIO}`

test.each([
  ['a file of Vitest', VITEST, [], false],
  ['a file of node:test', NODE_TEST, [], false],
  ['a file of Vitest with --config', VITEST, ['--config=orrery.config.yaml'], true],
  ['an exported scenario', EXPORTED, [], true],
])('whether the config file applies to %s', async (_, source, flags, applies) => {
  writeFileSync('start.ts', source)
  const { out, err } = await runCliCommand(drawCommand(), 'start.ts', '--timeline', '--format=json', ...flags)
  expect({ hasManifests: out.includes('web-'), hasOneNode: !out.includes('node-2') }).toEqual({
    hasManifests: applies,
    hasOneNode: applies,
  })
  expect(err.includes('add --config orrery.config.yaml')).toBe(!applies)
})

test('what a scenario or a config file prints goes to standard error', { timeout: 180_000 }, () => {
  writeFileSync('noisy.config.mjs', "console.log('config')\nexport default { nodes: 1 }")
  const body = "({ kubectl }) => { console.log('body'); kubectl('create configmap a') }"
  const source = `import { scenario } from 'kube-orrery'\nconsole.log('file')\nexport default scenario('logs', {}, ${body})`
  writeFileSync('noisy.ts', source)
  const args = ['draw', 'noisy.ts', '--sequence', '--format=mermaid', '--config=noisy.config.mjs']
  const cli = join(PACKAGE_ROOT, 'cli/orrery.js')
  const { stdout, stderr } = spawnSync(process.execPath, [cli, ...args], { encoding: 'utf8', timeout: 150_000 })
  expect(stderr).toMatch(/^config\nfile\nbody$/m)
  expect(stdout).toContain('sequenceDiagram')
  expect(stdout).not.toMatch(/^(config|file|body)$/m)
})
