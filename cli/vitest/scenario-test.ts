import { test } from 'vitest'
import type { ClusterOptions } from '#cluster/options/options'
import { type Duration, toMilliseconds } from '#cluster/time'
import { UsageError } from '#cluster/usage-error'
import { FAULT_KINDS, type FaultKind } from '#testing/scenario/fault-injection'
import type { Scenario, ScenarioBody } from '#testing/scenario/scenario'
import { checkScenario, formatShrunkFailure } from '../check/seeds.ts'
import type { LoadedScenario } from '../input/load.ts'
import { readRecording } from '../input/recording.ts'
import { replayRecordingToTrace, writeTraceReport } from '../inspector/report.ts'
import { getResultPath } from '../output/results.ts'
import { withoutFailureReports } from './matchers.ts'

/** How `scenarioTest` runs its scenario. The options correspond to the flags of `orrery check`. */
export interface ScenarioTestOptions {
  /** The number of runs, with consecutive seeds from the cluster's `seed` or 1. Default 1, or 10 with faults. */
  readonly seeds?: number
  /** The kinds of random fault to inject. Default: those of the scenario's fault profile, otherwise none. */
  readonly faults?: 'all' | readonly FaultKind[]
  /** The mean interval between faults. Default `'30s'`. */
  readonly every?: Duration
  /** The virtual time after which no more faults are injected. Default `'5m'`. */
  readonly until?: Duration
  /** Requires every workload to be ready at the end. Default false. */
  readonly settles?: boolean
  /** The limit in real time. Default 600,000. */
  readonly timeoutMs?: number
}
const OPTION_NAMES = ['seeds', 'faults', 'every', 'until', 'settles', 'timeoutMs']

/**
 * Declares a vitest case that runs a scenario. A failure is shrunk, and its message gives the property, seed, virtual
 * time, unready workloads, faults, a replay command and an inspector report in `orrery-results/`.
 *
 * @example
 * scenarioTest('web starts', { nodes: 2 }, ({ apply, eventually }) => {
 *   apply(manifests)
 *   eventually('web is available', (c) => c.deployment('web').available)
 * }, { faults: ['crash'] })
 */
export function scenarioTest(
  name: string,
  cluster: Partial<ClusterOptions>,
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
  test(scenario.name, { timeout: options.timeoutMs ?? 600_000 }, async ({ task, annotate }) => {
    const assumptions = await assertScenario({ ...scenario, file: task.file.filepath }, options)
    for (const { category, object, assumed } of assumptions) {
      if (category === 'unmodelled') console.warn(`Not modelled: ${object}: ${assumed}`)
      else await annotate(`${object}: ${assumed}`, 'assumption')
    }
  })
}

/** Runs a scenario and returns its assumptions. @throws {Error} With the failure report. */
export async function assertScenario(scenario: LoadedScenario, options: ScenarioTestOptions) {
  const { name, faultProfile } = scenario
  const { faults = faultProfile?.kinds ?? (faultProfile ? 'all' : []), every, until, settles } = options
  const kinds = [faults].flat()
  requireKnown('option', Object.keys(options), OPTION_NAMES)
  requireKnown('fault', kinds, ['all', ...FAULT_KINDS])
  const { failure, neverSeen, assumptions, coverage } = withoutFailureReports(() =>
    checkScenario(scenario, {
      seeds: options.seeds ?? (kinds.length > 0 ? 10 : 1),
      seed: scenario.options.seed,
      faults: kinds,
      every: every === undefined ? undefined : toMilliseconds(every),
      until: until === undefined ? undefined : toMilliseconds(until),
      settles,
    }),
  )
  if (failure !== undefined) {
    const recording = readRecording(failure.token)
    const report = getResultPath(name, recording, 'html')
    await writeTraceReport(report, name, await replayRecordingToTrace(recording, scenario))
    throw new Error([...formatShrunkFailure(failure), `  Inspect: ${report}`].join('\n'))
  }
  if (neverSeen.length > 0) throw new Error(neverSeen.map((each) => `sometimes: ${each} (never true)`).join('\n'))
  if (kinds.length > 0 && coverage.faults === 0)
    throw new UsageError("every run ended before its first fault. Shorten the interval, for example { every: '2s' }.")
  return assumptions
}

function requireKnown(noun: string, values: readonly string[], known: readonly string[]): void {
  const unknown = values.find((value) => !known.includes(value))
  if (unknown !== undefined)
    throw new UsageError(`scenarioTest: unknown ${noun} "${unknown}"; choose from ${known.join(', ')}`)
}
