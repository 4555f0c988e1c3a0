/**
 * Scenarios and models as test cases of Node.js's own test runner, `node --test`.
 *
 * @module kube-orrery/node-test
 */
import { test } from 'node:test'
import { stripVTControlCharacters } from 'node:util'
import type { AnyStateMachine } from 'xstate'
import { checkArguments } from '#actor-model/options/arguments'
import { openObject } from '#actor-model/options/schema'
import type { Cluster } from '#runtime/cluster/cluster'
import { SecretRedactor } from '#runtime/inspection/redaction/redact'
import type { RegisterTest, TestModelOptions } from '#runtime/testing/model/test-model'
import { enableHelm } from '../helm/program.ts'
import { enableKubectlFiles } from '../input/kubectl-files.ts'
import { filterText, withRedactor } from '../output/filter.ts'
import { showProgress } from '../output/progress.ts'
import { createScenarioTest, type ScenarioTest } from '../testing/test-files/scenario-test-options.ts'
import { createNameNumbering } from '../testing/test-files/tasks.ts'
import { runScenarioTest } from './scenario-test.ts'
import { keepUserFrames } from './user-frames.ts'
import { testModelWithReports } from './vitest/model-test.ts'

export type { ScenarioTestOptions } from '../testing/test-files/scenario-test-options.ts'

showProgress()
enableKubectlFiles()
enableHelm()

/** Numbers duplicate test names. One counter is enough, because Node.js runs each test file in its own process. */
const makeTestNameUnique = createNameNumbering()

/**
 * Declares a `node:test` case that runs a scenario. Its options, verdicts and reports are those of `scenarioTest` in
 * `kube-orrery/vitest`. An inconclusive verdict fails the case too. See docs/guides/scenarios.md.
 *
 * @example
 * scenarioTest('web starts', { nodes: 2 }, ({ apply, eventually }) => {
 *   apply(manifests)
 *   eventually('web is available', (c) => c.deployment('web').available)
 * }, { faults: ['crash'] })
 */
export const scenarioTest: ScenarioTest = createScenarioTest((scenario, options, timeout) => {
  const name = makeTestNameUnique(scenario.name)
  void test(scenario.name, { timeout }, async (context) => {
    // Node.js 20 has no `filePath`, but runs each test file as the main module of a process.
    const { filePath = process.argv[1] ?? '' } = context as typeof context & { readonly filePath?: string }
    const redactor = new SecretRedactor()
    try {
      await withRedactor(redactor, () => runScenarioTest({ ...scenario, name, file: filePath }, options))
    } catch (error) {
      throw withRedactor(redactor, () => toPrintableError(keepUserFrames(error)))
    }
  })
})

const registerCase: RegisterTest = (name, body, timeout) => test(name, { timeout }, body)

/**
 * Declares a `node:test` case for each path of a model, and a last case that checks the coverage of the whole model.
 * Its options, verdicts and reports are those of `testModel` in `kube-orrery/vitest`. See
 * docs/guides/model-based-testing.md.
 *
 * @example
 * testModel({ machine, cluster: { manifests: 'k8s/' }, events, states })
 */
export function testModel<M extends AnyStateMachine, S = Cluster>(options: TestModelOptions<M, S>): void {
  checkArguments('testModel(options)', arguments, [openObject()])
  testModelWithReports({ test: registerCase, ...options })
}

/** The runner prints every property of an error, such as an assertion's `actual`, so only filtered text is passed on. */
function toPrintableError(error: unknown): Error {
  const { name, message, stack = '' } = error instanceof Error ? error : new Error(String(error))
  const filter = (text: string): string => filterText(stripVTControlCharacters(text))
  const printable = Object.assign(new Error(filter(message)), { stack: filter(stack) })
  return Object.defineProperty(printable, 'name', { value: filter(name) })
}
