import * as v from 'valibot'
import { expect, onTestFailed, test } from 'vitest'
import type { ClusterOptionsInput } from '#cluster/options/options'
import { closedObject, parseOptions } from '#cluster/options/parse'
import { UsageError } from '#cluster/usage-error'
import type { Scenario, ScenarioBody } from '#testing/scenario/scenario'
import { runSearch } from '#testing/search/search'
import { type CheckScenarioOptions, checkScenarioEntries } from '#testing/search/seeds'
import type { LoadedScenario } from '../input/load.ts'
import { createScenarioSetup, ScenarioRunner } from '../input/run-scenario.ts'
import { filterTestErrors } from './filter.ts'
import { withoutFailureReports } from './matchers.ts'
import { assertVerdict } from './report.ts'

/** How `scenarioTest` runs its scenario. */
export interface ScenarioTestOptions extends CheckScenarioOptions {
  /** The number of runs, with consecutive seeds from the cluster's `seed` or 1. Default 1, or 10 with faults. */
  readonly seeds?: number | undefined
  /** The kinds of random fault to inject. Default: those of the scenario's fault profile, otherwise none. */
  readonly faults?: CheckScenarioOptions['faults']
  /** The limit in real time. Default 600,000. */
  readonly timeoutMs?: number | undefined
}
const optionsSchema = closedObject({ ...checkScenarioEntries, timeoutMs: v.optional(v.number()) })

/**
 * Declares a vitest case that runs a scenario. A failure is shrunk, and its message gives the property, seed, virtual
 * time, unready workloads, faults, a replay command and an inspector report in `orrery-results/`. An
 * inconclusive verdict fails the case too. Assumptions and warnings are printed.
 *
 * @example
 * scenarioTest('web starts', { nodes: 2 }, ({ apply, run, eventually }) => {
 *   apply(manifests)
 *   run('2m')
 *   eventually('web is available', (c) => c.deployment('web').available)
 * }, { faults: ['crash'] })
 */
export function scenarioTest(
  name: string,
  cluster: ClusterOptionsInput,
  body: ScenarioBody,
  options?: ScenarioTestOptions,
): void
/** Declares a vitest case for a scenario made with `scenario`, which the CLI can run too. */
export function scenarioTest(scenario: Scenario, options?: ScenarioTestOptions): void
export function scenarioTest(
  first: string | Scenario,
  second: object = {},
  body?: ScenarioBody,
  last: ScenarioTestOptions = {},
): void {
  const [scenario, options]: [Scenario, ScenarioTestOptions] =
    typeof first === 'string' ? [{ name: first, options: second, body: body as ScenarioBody }, last] : [first, second]
  if (typeof scenario?.body !== 'function')
    throw new UsageError(
      "scenarioTest takes a name, cluster options and a function: scenarioTest('…', {}, ({ run }) => …)",
    )
  test(scenario.name, { timeout: options.timeoutMs ?? 600_000 }, ({ task }) =>
    assertScenario({ ...scenario, file: task.file.filepath }, options),
  )
}

/** Runs a scenario. @throws {Error} With the failure report, unless it passes. */
export async function assertScenario(scenario: LoadedScenario, testOptions: ScenarioTestOptions): Promise<void> {
  const { timeoutMs, ...options } = parseOptions(optionsSchema, testOptions, 'scenarioTest')
  const wantsFaults = [scenario.faultProfile, options.every, options.until].some((each) => each !== undefined)
  const { faults = wantsFaults ? undefined : 'none' } = options
  const hasFaults = faults !== 'none' && (faults ?? scenario.faultProfile?.kinds)?.length !== 0
  const strategy = {
    kind: 'seeds',
    options: { ...options, faults, seeds: options.seeds ?? (hasFaults ? 10 : 1) },
  } as const
  const runner = new ScenarioRunner({ ...scenario, guard }, createScenarioSetup(scenario, {}, strategy))
  const verdict = withoutFailureReports(() => runner.withStrategy((search) => runSearch(search)))
  if (!verdict.ok) onTestFailed(filterTestErrors)
  await assertVerdict(scenario.name, verdict, (failure) => {
    const job = { seed: failure.seed, faults: failure.faults }
    const run = withoutFailureReports(() => runner.run(job))
    return { ...run, recording: runner.record(run.cluster.recording, job, failure) }
  })
}

/** Counts the calls of `expect` in functions outside the body, too. */
const guard: NonNullable<Scenario['guard']> = (run, script) => {
  const { assertionCalls } = expect.getState()
  script()
  if (expect.getState().assertionCalls > assertionCalls) run.countCheck('assertions')
}
