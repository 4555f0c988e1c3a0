/** The `scenario-tests` rows: a vitest process that runs one file of small scenarios against the built package. */
import { spawnSync } from 'node:child_process'
import { cpSync, mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'

const PROJECT = 'scenario-tests'
const PRINT_USAGE =
  "data:text/javascript,process.on('exit', () => console.error(JSON.stringify(process.resourceUsage())))"

const createTestFile = (tests: number): string => `
import { scenarioTest } from 'kube-orrery/vitest'

for (let i = 0; i < ${tests}; i++)
  scenarioTest('web starts ' + i, { nodes: 3 }, ({ apply, eventually }) => {
    const labels = { app: 'web' }
    const template = { metadata: { labels }, spec: { containers: [{ name: 'web', image: 'nginx:1.' + i }] } }
    const spec = { replicas: 1 + (i % 3), selector: { matchLabels: labels }, template }
    apply({ apiVersion: 'apps/v1', kind: 'Deployment', metadata: { name: 'web' }, spec })
    eventually('web is available', (c) => c.deployment('web').available)
  })
`

/** Returns milliseconds of CPU time over all threads. The project finds its other packages in the checkout. */
export function measureScenarioTests(tests: number): [cpuMs: number, peakMb: number] {
  const installed = join(PROJECT, 'node_modules/kube-orrery')
  mkdirSync(installed, { recursive: true })
  try {
    for (const path of ['package.json', 'dist']) cpSync(path, join(installed, path), { recursive: true })
    writeFileSync(join(PROJECT, 'package.json'), '{ "type": "module" }')
    writeFileSync(join(PROJECT, 'vitest.config.js'), "export default { test: { pool: 'threads' } }")
    writeFileSync(join(PROJECT, 'web.test.js'), createTestFile(tests))
    const args = ['--import', PRINT_USAGE, resolve('node_modules/vitest/vitest.mjs'), 'run']
    const { status, stdout, stderr } = spawnSync(process.execPath, args, { cwd: PROJECT, encoding: 'utf8' })
    if (status !== 0) throw new Error(`vitest exited with ${status}:\n${stdout}${stderr}`)
    const usage = JSON.parse(stderr.trim().split('\n').at(-1) ?? '') as NodeJS.ResourceUsage
    return [(usage.userCPUTime + usage.systemCPUTime) / 1_000, usage.maxRSS / 1_024]
  } finally {
    rmSync(PROJECT, { recursive: true })
  }
}
