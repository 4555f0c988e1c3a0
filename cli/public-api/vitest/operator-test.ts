import * as v from 'valibot'
import { test } from 'vitest'
import type { AnyStateMachine } from 'xstate'
import { checkArguments } from '#actor-model/options/arguments'
import type { Duration } from '#actor-model/options/duration'
import { InvalidOptionsError } from '#actor-model/options/invalid-options-error'
import { millisecondsSchema, parseOptions, REAL_TIMEOUT_CURES } from '#actor-model/options/parse'
import { openObject } from '#actor-model/options/schema'
import type { Cluster } from '#runtime/cluster/cluster'
import { mergeWarningLevels } from '#runtime/cluster/config/warnings'
import { runTaskSync } from '#runtime/testing/engine/task'
import { addWarnings, type Verdict, type Warning } from '#runtime/testing/engine/verdict'
import type { ModelTest } from '#runtime/testing/model/options/test-options'
import type { Scenario } from '#runtime/testing/scenario/scenario'
import { runLocalSearch, type SearchPacer } from '#runtime/testing/search/search'
import { warnOfUnusedAcceptedFindings } from '#runtime/testing/search/systematic/accepted'
import type { ExploreFaultsOptions } from '#runtime/testing/search/systematic/explore-faults'
import { readAcceptedFindings } from '../../input/accepted.ts'
import { getConfiguredProfile } from '../../input/config.ts'
import { loadManifestPaths } from '../../input/manifests.ts'
import { registerManifestWithFilter } from '../../output/filter.ts'
import { parseBudget, SearchTimer } from '../../testing/jobs/search-timer.ts'
import { listLifecycleScenarios } from '../../testing/operator/manifests.ts'
import { commandSchema, type OperatorOptions, parseOperatorSettings } from '../../testing/operator/options.ts'
import type { ScenarioSetup } from '../../testing/runs/recording-setup.ts'
import { createScenarioSetup, ScenarioRunner } from '../../testing/runs/run-scenario.ts'
import type { LoadedScenario } from '../../testing/test-files/load.ts'
import { listPathScenarios } from '../../testing/test-files/model-scenarios.ts'
import { countEarlierWithSameName, toUniqueName } from '../../testing/test-files/tasks.ts'
import { withFilteredErrors } from './filter.ts'
import { withoutFailureReports } from './matchers.ts'
import { assertVerdict } from './report.ts'

/** A test that passes is silent, unless its author would wonder whether it hangs. */
const MIN_ANNOUNCED_MS = 60_000

/**
 * The options of `operatorTest`. If you give neither `scenario` nor `model`, the test creates your custom resources,
 * deletes them, and creates them again.
 */
export interface OperatorTestOptions<M extends AnyStateMachine = AnyStateMachine, S = unknown>
  extends OperatorOptions,
    Omit<ExploreFaultsOptions, 'accepted' | 'budget'> {
  /**
   * The path of a YAML file that lists known findings, which then do not fail the test. A failure prints the entry that
   * you would add to accept it.
   */
  readonly accepted?: string | undefined
  /**
   * A number limits the runs with faults in each test case. A duration such as `'5m'` limits the real time for all
   * cases together. Default 500.
   */
  readonly budget?: Duration | undefined
  /** Files, folders, charts or kustomizations, with the operator's CRDs, roles, webhooks and custom resources. */
  readonly manifests?: readonly string[] | undefined
  /** The scenario to run while the operator is connected. */
  readonly scenario?: Scenario | undefined
  /**
   * A model to test the operator against. Each path becomes a test case. The model's `setup` and actions must be
   * synchronous.
   */
  readonly model?: ModelTest<M, S> | undefined
  /** The timeout of one test case, in real time. Default `'30m'`. */
  readonly realTimeout?: Duration | undefined
}

/**
 * Declares vitest cases that run your real operator against a simulated cluster, and inject a fault at each of its API
 * writes, as `orrery test --operator` does. See docs/guides/external-operator.md.
 *
 * @throws {UsageError} When an option, a manifest or the model is invalid.
 * @example
 * operatorTest({ command: 'bin/manager', manifests: ['config/crd/bases', 'config/samples'] })
 */
export function operatorTest<M extends AnyStateMachine, S = Cluster>(input: OperatorTestOptions<M, S>): void {
  checkArguments('operatorTest(options)', arguments, [openObject()])
  const { command, manifests, scenario, model, accepted, budget, realTimeout = '30m', ...others } = input
  for (const [name, cure] of Object.entries(REAL_TIMEOUT_CURES))
    if (name in others) throw InvalidOptionsError.at([name], `unknown field; ${cure}`, 'operatorTest')
  const timeoutMs = parseOptions(millisecondsSchema, realTimeout, 'operatorTest: realTimeout')
  const { serviceAccount, quietTime, requeueTime, operatorTimeout, webhookPort, ...searchOptions } = others
  const { runs, timeMs } = parseBudget(budget)
  const acceptedFile = parseOptions(v.optional(v.string()), accepted, 'operatorTest: accepted')
  const options = { ...searchOptions, budget: runs, accepted: readAcceptedFindings(acceptedFile) }
  const operator = parseOperatorSettings({ serviceAccount, quietTime, requeueTime, operatorTimeout, webhookPort })
  const operatorCommand = parseOptions(commandSchema, command, 'operatorTest: command')
  const paths = parseOptions(v.optional(v.array(v.string())), manifests, 'operatorTest: manifests')
  const initialManifests =
    paths === undefined
      ? { manifests: [] }
      : loadManifestPaths(paths, getConfiguredProfile(), { allowsUpdates: !scenario && !model, needsWholeChart: true })
  const scripted = [...(scenario ? [scenario] : []), ...(model ? listPathScenarios(model) : [])]
  const cases = scripted.length > 0 ? scripted : listLifecycleScenarios(initialManifests)
  const timer = new SearchTimer(timeMs, { minAnnouncedMs: MIN_ANNOUNCED_MS })
  const verdicts: Verdict[] = []
  const listWarnings = (verdict: Verdict): readonly Warning[] => {
    verdicts.push(verdict)
    return verdicts.length === cases.length ? warnOfUnusedAcceptedFindings(verdicts, options) : []
  }
  for (const [i, each] of cases.entries())
    test(each.name, { timeout: timeoutMs }, ({ task }) => {
      const name = each === scenario ? toUniqueName(each.name, countEarlierWithSameName(task)) : each.name
      const loaded = { file: task.file.filepath, ...each, name, initialManifests, operatorCommand }
      const strategy = { kind: 'systematic', options, operator } as const
      timer.startSearch(each.name, cases.length - i)
      return withFilteredErrors(task, () => assertOperator(loaded, strategy, timer, listWarnings))
    })
}

/**
 * Runs the fault search for one scenario of an operator, and throws unless it passes.
 *
 * @param listWarnings Returns the warnings that depend on the other cases too.
 */
export async function assertOperator(
  scenario: LoadedScenario,
  strategy: ScenarioSetup['strategy'],
  pacer?: SearchPacer,
  listWarnings: (verdict: Verdict) => readonly Warning[] = () => [],
): Promise<void> {
  // The manifests were read before this test began.
  for (const { object } of scenario.initialManifests?.manifests ?? []) registerManifestWithFilter(object)
  const runner = new ScenarioRunner(scenario, createScenarioSetup(scenario, {}, strategy))
  const { verdict, results } = withoutFailureReports(() =>
    runner.withStrategy((search) => runTaskSync(runLocalSearch(search, undefined, pacer))),
  )
  const levels = mergeWarningLevels(scenario.warnings, strategy.options?.warnings)
  const ofModel = scenario.finishPath?.(results.map(({ result }) => result)) ?? []
  const warnings = [...ofModel, ...listWarnings(verdict)]
  await assertVerdict(scenario, addWarnings(verdict, warnings, levels), ({ run, ...failure }) => {
    // An unused entry of the accepted findings belongs to no run.
    if (run === undefined) return { error: undefined }
    return { cluster: run.cluster, recording: runner.recordSearchRun(run, failure), error: undefined }
  })
}
