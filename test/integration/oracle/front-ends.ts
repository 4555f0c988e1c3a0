/** Runs a case through each front end, and pairs what it reports with what the oracle expects. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { stripVTControlCharacters } from 'node:util'
import { UsageError } from '#actor-model/options/usage-error'
import { replayCommand } from '#cli/commands/replay'
import { runCommand } from '#cli/commands/run'
import { testCommand } from '#cli/commands/test'
import { assertScenario } from '#cli/public-api/vitest/scenario-test'
import { type LoadedScenario, loadScenarios } from '#cli/testing/test-files/load'
import type { Fault } from '#runtime/faults/kinds'
import type { Verdict } from '#runtime/testing/engine/verdict'
import { executeScenario, type RunScenarioOptions } from '#runtime/testing/scenario/scenario'
import { checkScenario } from '#runtime/testing/search/seeds'
import { runCliCommand } from '#test/support/cli'
import { formatScenarioModule, type OracleCase } from './case.ts'
import { expectRun, expectSearch, forkCluster, parseVitestError, toSearchOptions } from './expectations.ts'
import type { Expectation, Outcome } from './oracle.ts'

export interface Comparison {
  readonly frontEnd: string
  readonly expected: Expectation
  readonly actual: Outcome
  /** The messages of the front end, for diagnosis. */
  readonly output: string
}
type Reported = Pick<Comparison, 'actual' | 'output'>
type FrontEnd = (testCase: OracleCase, scenario: LoadedScenario) => Promise<readonly Comparison[]>
type SearchReport = Verdict & { readonly token?: string; readonly failures: readonly { faults?: readonly Fault[] }[] }

const EXIT_CODES = { passed: 0, failed: 1, inconclusive: 2, invalid: 2 }

export async function loadCase(
  directory: string,
  index: number | string,
  testCase: OracleCase,
): Promise<LoadedScenario> {
  const file = join(directory, `case-${index}.mjs`)
  writeFileSync(file, formatScenarioModule(`case ${index}`, testCase))
  return (await loadScenarios(file))[0] as LoadedScenario
}

const INVALID = { status: 'invalid' } as const

/** Returns the usage error of an invalid test in place of its verdict. */
function catchUsageError<T>(run: () => T): T | UsageError {
  try {
    return run()
  } catch (error) {
    if (error instanceof UsageError) return error
    throw error
  }
}

/** Plays the case on a booted cluster, without the forks of a search. */
export function playCase(testCase: OracleCase, scenario: LoadedScenario, warnings?: RunScenarioOptions['warnings']) {
  const { seed, stableFor, schedule: faults } = testCase
  const cluster = forkCluster(testCase, seed)
  const { revision } = cluster
  const verdict = catchUsageError(() => executeScenario(scenario, { cluster, stableFor, faults, warnings }))
  // The list leaves out heartbeats, which the revision counts.
  const writes = { changes: cluster.reader.listChangesAfter(revision), revision: cluster.revision }
  return { reported: readVerdict(verdict), writes }
}

export const compareRunScenario = (testCase: OracleCase, reported: Reported): Comparison => ({
  frontEnd: 'executeScenario',
  expected: expectRun(testCase, testCase.seed, testCase.schedule),
  ...reported,
})

/** These front ends boot their own clusters. */
export const BOOTING_FRONT_ENDS: readonly FrontEnd[] = [
  async (testCase, scenario) => {
    const verdict = catchUsageError(() => checkScenario(scenario, toSearchOptions(testCase)))
    const search = { frontEnd: 'checkScenario', expected: expectSearch(testCase), ...readVerdict(verdict) }
    const expected = verdict instanceof UsageError ? undefined : expectCounterexample(testCase, verdict)
    return expected === undefined ? [search] : [search, { ...search, frontEnd: 'shrinker', expected }]
  },

  async (testCase, scenario) => {
    const output = await assertScenario(scenario, toSearchOptions(testCase)).then(
      () => undefined,
      (error: Error) => stripVTControlCharacters(error.message),
    )
    return [
      { frontEnd: 'vitest', expected: expectSearch(testCase), actual: parseVitestError(output), output: `${output}` },
    ]
  },

  async (testCase, { file }) => {
    const expected = expectRun(testCase, testCase.seed, [])
    const { report, ...run } = await runCli(runCommand(), file, ...toFlags({ 'stable-for': testCase.stableFor }))
    if (report === undefined) return [{ frontEnd: 'orrery run', expected, ...run }]
    return [
      { frontEnd: 'orrery run', expected, ...run },
      { frontEnd: 'orrery replay', expected, ...(await runCli(replayCommand(), report.token as string, file)) },
    ]
  },

  async (testCase, { file }) => {
    const { seeds, stableFor, every, until, faults } = toSearchOptions(testCase)
    const flags = [...toFlags({ 'stable-for': stableFor, every, until }), '--seeds', `${seeds}`, '--faults', faults]
    const { report, ...check } = await runCli(testCommand(), file, ...flags.flat())
    const search = { frontEnd: 'orrery test', expected: expectSearch(testCase), ...check }
    const expected = report && expectCounterexample(testCase, report)
    if (report === undefined || expected === undefined) return [search]
    const replay = await runCli(replayCommand(), report.token as string, file)
    return [search, { frontEnd: 'orrery replay', expected, ...replay }]
  },
]

/** The oracle must find the same failure with only the faults that the shrinker has kept. */
function expectCounterexample(testCase: OracleCase, { failures: [failure] }: SearchReport): Expectation | undefined {
  if (failure?.faults === undefined || failure.kind === 'sometimes') return undefined
  return expectRun(testCase, failure.seed as number, failure.faults)
}

const toFlags = (durations: Readonly<Record<string, number | undefined>>): string[] =>
  Object.entries(durations).flatMap(([flag, ms]) => (ms === undefined ? [] : [`--${flag}`, `${ms}ms`]))

async function runCli(
  ...[command, ...args]: Parameters<typeof runCliCommand>
): Promise<Reported & { report?: SearchReport }> {
  const { code, out, err } = await runCliCommand(command, ...args, '--json')
  if (out === '' && code === EXIT_CODES.invalid) return { actual: INVALID, output: err }
  if (out === '') throw new Error(`exit code ${code}: ${err}`)
  const [report] = [JSON.parse(out)].flat() as [SearchReport]
  if (code !== EXIT_CODES[report.status]) throw new Error(`exit code ${code} for the status ${report.status}`)
  return { report, ...readVerdict(report) }
}

function readVerdict(verdict: Verdict | UsageError): Reported {
  if (verdict instanceof UsageError) return { actual: INVALID, output: verdict.message }
  const { status, ok, failures, inconclusive } = verdict
  if (ok !== (status === 'passed')) throw new Error(`ok is ${ok} for the status ${status}`)
  const output = [...failures, ...inconclusive]
    .map((each) => `${each.kind}, at ${each.atMs}: ${each.message}`)
    .join('\n')
  const [failure] = failures
  if (failure === undefined) return { actual: { status }, output }
  const { property, object } = failure
  const isCondition = /^(always|eventually|sometimes) \d+$/.test(property)
  return {
    actual: isCondition ? { status, property, object: object ?? undefined } : { status, property: 'exception' },
    output,
  }
}
