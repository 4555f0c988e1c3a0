/** The functions of `kube-orrery/node-test` that always need a cluster. */

import { describe, test } from 'node:test'
import { stripVTControlCharacters } from 'node:util'
import { checkArguments } from '#actor-model/options/arguments'
import { openObject } from '#actor-model/options/schema'
import type { ClusterOptions } from '#runtime/cluster-state/options/options'
import { SecretRedactor } from '#runtime/inspection/redaction/redact'
import { MAX_TIMEOUT_MS } from '#runtime/testing/model/test-model'
import { filterText, withRedactor } from '../output/filter.ts'
import { createScenarioTest, type ScenarioTest } from '../testing/test-files/scenario-test-options.ts'
import { createNameNumbering } from '../testing/test-files/tasks.ts'
import { CHECK_SUITE_NAME, createCheckCases } from './check-test.ts'
import { runScenarioTest } from './scenario-test.ts'
import { keepUserFrames } from './user-frames.ts'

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
    const { filePath = '' } = context
    const redactor = new SecretRedactor()
    try {
      await withRedactor(redactor, () => runScenarioTest({ ...scenario, name, file: filePath }, options))
    } catch (error) {
      throw withRedactor(redactor, () => toPrintableError(keepUserFrames(error)))
    }
  })
})

/**
 * Declares `node:test` cases that run the manifest check on every workload of your application. Its cases and reports are
 * those of `checkTest` in `kube-orrery/vitest`. `ORRERY_UPDATE=1` writes the baseline. See docs/reference/baseline.md.
 *
 * @param app The result of `loadConfig`. You may spread it into an object with other options. To edit its manifests,
 *   use the option `transform` of `loadConfig`.
 * @example
 * checkTest(await loadConfig(import.meta.dirname))
 */
export function checkTest(app: ClusterOptions): void {
  checkArguments('checkTest(app)', arguments, [openObject()])
  const cases = createCheckCases(app, { npm: 'ORRERY_UPDATE=1 npm test', direct: 'ORRERY_UPDATE=1 node --test' })
  // The runner does not say which cases its filters select. They tell that themselves, by starting together.
  void describe(CHECK_SUITE_NAME, { concurrency: true }, () => {
    for (const { name, run } of cases)
      void test(name, { timeout: MAX_TIMEOUT_MS }, async (context) => {
        // Node.js runs each test file in its own process.
        const outcome = await run({ testFile: process })
        if (outcome.status === 'skipped') context.skip(outcome.reason)
        if (outcome.status !== 'failed') return
        const { error, first } = outcome
        // The runner prints the stack, which would repeat a part of the report. A JUnit report has the message too.
        if (first !== undefined) error.stack = `Error: ${error.message.split('\n')[0]} See the case "${first.name}".`
        throw error
      })
  })
}

/** The runner prints every property of an error, such as an assertion's `actual`, so only filtered text is passed on. */
function toPrintableError(error: unknown): Error {
  const { name, message, stack = '' } = error instanceof Error ? error : new Error(String(error))
  const filter = (text: string): string => filterText(stripVTControlCharacters(text))
  const printable = Object.assign(new Error(filter(message)), { stack: filter(stack) })
  return Object.defineProperty(printable, 'name', { value: filter(name) })
}
