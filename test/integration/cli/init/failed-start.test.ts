/** A test that waits for a workload that never starts fails with one line, if the manifest check has the report. */
import { mkdtempSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { createMachine } from 'xstate'
import { getErrorMessage } from '#actor-model/base/error-message'
import { loadConfig } from '#cli/public-api/node'
import { runScenarioTest } from '#cli/public-api/scenario-test'
import { testModelWithReports } from '#cli/public-api/vitest/model-test'
import type { LoadedScenario } from '#cli/testing/test-files/load'
import type { ClusterOptions } from '#runtime/cluster-state/options/options'
import { createTempDirectory } from '#test/support/cli'
import { web } from '#test/support/fixtures/manifest-check'

const directory = createTempDirectory()
const REFERENCE = /^Deployment\/default\/web does not start, and check.test.ts says why[^\n]*$/

function loadApp(probedPort: number, check: object = {}): Promise<ClusterOptions> {
  const folder = mkdtempSync(join(directory, 'project-'))
  const manifest = web({ replicas: 1 }, {}, { readinessProbe: { tcpSocket: { port: probedPort } } })
  const config = { manifests: ['app.json'], nodes: 1, check: { lookAhead: 0, timeout: '1m', ...check } }
  writeFileSync(join(folder, 'app.json'), JSON.stringify(manifest))
  writeFileSync(join(folder, 'orrery.config.yaml'), JSON.stringify(config))
  writeFileSync(join(folder, 'check.test.ts'), '')
  return loadConfig(folder)
}

function runScenario(app: ClusterOptions, replicas: number): Promise<string> {
  const body: LoadedScenario['body'] = ({ runUntil }) =>
    void runUntil((c) => c.deployment('web').readyReplicas === replicas, { within: '30s' })
  const scenario = { name: 'web starts', file: import.meta.filename, options: app, body }
  return runScenarioTest(scenario, {}).then(() => 'passed', getErrorMessage)
}

test('a scenario refers to the check', async () => {
  expect(await runScenario(await loadApp(81), 1)).toMatch(REFERENCE)
})

test('a model refers to the check', async () => {
  const bodies: (() => Promise<void>)[] = []
  testModelWithReports({
    machine: createMachine({ initial: 'up', states: { up: { on: { wait: 'up' } } } }),
    cluster: await loadApp(81),
    within: '30s',
    events: { wait: () => undefined },
    states: { up: (c) => c.deployment('web').rolledOut },
    test: (_, body) => void bodies.push(body),
  })
  await expect(bodies[0]?.()).rejects.toThrow(REFERENCE)
})

test.each([
  ['the workload does start', 80, {}],
  ['the check suppresses its finding', 81, { suppress: [{ cause: 'readiness-probe', reason: 'It is known.' }] }],
])('a scenario keeps its report if %s', async (_, port, check) => {
  expect(await runScenario(await loadApp(port, check), 2)).toContain('not within 30s')
})
