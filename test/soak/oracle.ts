/** Runs the oracle tests at full size, and a round of scenarios as `scenarioTest`s in a vitest process of their own. */
import { spawnSync } from 'node:child_process'
import { readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { stripVTControlCharacters } from 'node:util'
import type { JsonAssertionResult, JsonTestResults } from 'vitest/node'
import { formatScenarioModule } from '../integration/oracle/case.ts'
import { expectSearch, isAccepted, parseVitestError, toSearchOptions } from '../integration/oracle/expectations.ts'
import { CYCLE_LENGTH, generateCase, THEME_COUNT } from '../integration/oracle/generate.ts'
import type { SoakTotals } from './outcome.ts'

const ROOT = fileURLToPath(new URL('../..', import.meta.url))

/** A test file whose generated cases an environment variable selects. */
interface Suite {
  readonly file: string
  readonly variable: string
  /** Each batch gets a new process, because the CLI keeps every module that it has loaded. */
  readonly batchSize: number
}
const SCENARIOS: Suite = { file: 'oracle.test.ts', variable: 'ORRERY_ORACLE_CASES', batchSize: CYCLE_LENGTH }
const MODELS: Suite = { file: 'models/models.test.ts', variable: 'ORRERY_ORACLE_MODELS', batchSize: 100 }

export function compareWithOracle(outcome: SoakTotals, folder: string, first: number, caseCount: number): void {
  compareScenarioTests(outcome, folder, first, Math.min(caseCount, THEME_COUNT))
  runBatches(SCENARIOS, outcome, folder, first, caseCount)
}

export function compareModelsWithOracle(outcome: SoakTotals, folder: string, first: number, modelCount: number): void {
  runBatches(MODELS, outcome, folder, first, modelCount)
}

function runBatches(suite: Suite, outcome: SoakTotals, folder: string, first: number, caseCount: number): void {
  const last = first + caseCount - 1
  for (let from = first; from <= last; from += suite.batchSize) {
    const to = Math.min(from + suite.batchSize - 1, last)
    const results = runVitest(`test/integration/oracle/${suite.file}`, folder, { [suite.variable]: `${from}-${to}` })
    for (const { fullName, status, failureMessages } of results)
      if (status !== 'skipped') count(outcome, status === 'passed', `${fullName}: ${failureMessages?.join('\n')}`)
    console.log(`oracle: cases ${first} to ${to}, ${outcome.failed} failed`)
  }
}

function compareScenarioTests(outcome: SoakTotals, folder: string, first: number, caseCount: number): void {
  const cases = Array.from({ length: caseCount }, (_, offset) => generateCase(first + offset))
  const declarations = cases.map((testCase, index) => {
    const file = join(folder, `case-${index}.mjs`)
    writeFileSync(file, formatScenarioModule(`case ${first + index}`, testCase))
    return `scenarioTest((await import(${JSON.stringify(file)})).default, ${JSON.stringify(toSearchOptions(testCase))})`
  })
  // Vitest runs only the files that its configuration includes.
  const testFile = join(ROOT, 'test/soak/generated.test.ts')
  writeFileSync(testFile, ["import { scenarioTest } from 'kube-orrery/vitest'", ...declarations].join('\n'))
  try {
    const results = runVitest(testFile, folder, { ORRERY_RESULTS_DIR: folder })
    for (const [index, testCase] of cases.entries()) {
      const { status, failureMessages } = results[index] as JsonAssertionResult
      const message = stripVTControlCharacters(failureMessages?.[0] ?? '')
      const actual = parseVitestError(status === 'passed' ? undefined : message)
      const expected = expectSearch(testCase)
      count(outcome, isAccepted(expected, actual), `case ${first + index}: scenarioTest reports ${status}: ${message}`)
    }
  } finally {
    rmSync(testFile)
  }
  console.log(`oracle: ${cases.length} cases in scenarioTest, ${outcome.failed} failed`)
}

/** @throws When no test ran. */
function runVitest(file: string, folder: string, env: Record<string, string>): readonly JsonAssertionResult[] {
  const report = join(folder, 'vitest.json')
  rmSync(report, { force: true })
  const args = ['node_modules/vitest/vitest.mjs', 'run', '--reporter=json', `--outputFile=${report}`, file]
  spawnSync(process.execPath, args, {
    cwd: ROOT,
    env: { ...process.env, ...env },
    stdio: ['ignore', 'ignore', 'inherit'],
  })
  const { testResults } = JSON.parse(readFileSync(report, 'utf8')) as JsonTestResults
  const results = testResults.flatMap(({ assertionResults }) => assertionResults)
  if (results.length === 0) throw new Error(`${file}: no test ran: ${testResults[0]?.message}`)
  return results
}

function count(outcome: SoakTotals, isPassed: boolean, failure: string): void {
  outcome[isPassed ? 'passed' : 'failed']++
  if (!isPassed) console.log(failure)
}
