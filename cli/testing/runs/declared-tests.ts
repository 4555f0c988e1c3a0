/**
 * Decides which of the scenarios and models in a test file a command runs, and tells the user what it leaves out. The
 * file may be written for a test runner such as vitest, whose hooks and ordinary tests the CLI does not run. For
 * example, `orrery test` skips a `beforeEach`, so `withOmissions` makes the verdict inconclusive.
 *
 * This file also refuses the flags that cannot apply to a model, and merges the options of a `scenarioTest` with the
 * flags.
 */

import type { CommandUnknownOpts } from '@commander-js/extra-typings'
import { mergeWarningLevels, type WarningLevels } from '#runtime/cluster/config/warnings'
import type { ResolvedClusterOptions } from '#runtime/cluster-state/options/options'
import { parseRunOptions } from '#runtime/testing/engine/run-options'
import {
  addWarnings,
  createDiagnostic,
  createWarning,
  type Verdict,
  type Warning,
} from '#runtime/testing/engine/verdict'
import { formatModelCoverage } from '#runtime/testing/graph/coverage'
import { describeSkippedMidTimerPath } from '#runtime/testing/model/planning/mid-timer-paths'
import type { ModelTestCoverage } from '#runtime/testing/model/run-model'
import { InvalidInputError } from '../../common/errors.ts'
import { rejectFlags } from '../../input/options.ts'
import { pluralize, printErrorLine } from '../../output/terminal.ts'
import type { LoadedScenario } from '../test-files/load.ts'
import { resolveScenarioTestOptions } from '../test-files/scenario-test-options.ts'
import type { ScenarioSetup } from './recording-setup.ts'

export type SearchSetup = Exclude<ScenarioSetup['strategy'], { readonly kind: 'once' }>

/** Returns the tests to run, and names the others. @throws {InvalidInputError} When a file has none to run. */
export function selectTests(tests: readonly LoadedScenario[], hasOperator: boolean): LoadedScenario[] {
  const selected: LoadedScenario[] = []
  for (const test of tests) {
    if (test.isSkipped) printErrorLine(`Skipped ${test.name}: the file excludes it with skip or only.`)
    else if (test.operatorOptions && !hasOperator)
      printErrorLine(`Skipped ${test.name}: an operatorTest needs orrery test --operator.`)
    else selected.push(test)
  }
  for (const file of new Set(tests.map((test) => test.file))) {
    const first = selected.find((test) => test.file === file)
    if (first === undefined) throw new InvalidInputError(`${file}: every test is skipped, so there is nothing to test`)
    if (first.usesFramework)
      printErrorLine(`${file}: any hooks and ordinary tests are skipped; use its test runner for them.`)
  }
  // Only the first result of a file reports the tests that did not run.
  return selected.map((test, i) => {
    if (selected[i - 1]?.file === test.file) return { ...test, otherTests: [] }
    const skipped = tests.filter((each) => each.file === test.file && !selected.includes(each))
    return { ...test, otherTests: [...(test.otherTests ?? []), ...skipped.map(({ name }) => name)] }
  })
}

const listIgnoredOptions = ({ testOptions = {} }: LoadedScenario): string[] =>
  Object.keys(testOptions).filter((name) => name !== 'realTimeout')

/**
 * Like `selectTests`, for the commands that run a scenario once and without random faults. They cannot run models.
 *
 * @throws {InvalidInputError} When a file has no scenario to run.
 */
export function selectScenarios(tests: readonly LoadedScenario[]): LoadedScenario[] {
  const models = tests.filter(({ model }) => model)
  const scenarios = tests.filter(({ model }) => !model)
  for (const { file } of models)
    if (!scenarios.some((each) => each.file === file))
      throw new InvalidInputError(`${file}: has a model but no scenario. To test the model, use: orrery test ${file}`)
  const listModelNames = (file: string) => models.filter((each) => each.file === file).map(({ name }) => name)
  const annotated = scenarios.map((scenario) => ({
    ...scenario,
    otherTests: [...(scenario.otherTests ?? []), ...listModelNames(scenario.file)],
    ignoredOptions: listIgnoredOptions(scenario),
  }))
  return selectTests(annotated, false)
}

/**
 * Returns the test for a command that shows a single run, and says what it leaves out. That is the test with the given
 * name, even if it is skipped, or else the first scenario, or else the first model.
 *
 * @throws {InvalidInputError} When no test has the name, or all are skipped.
 */
export function selectShownTest(
  tests: readonly LoadedScenario[],
  name: string | undefined,
): LoadedScenario | undefined {
  const listNames = (listed: readonly LoadedScenario[]): string => listed.map((test) => `"${test.name}"`).join(', ')
  let candidates = tests
  if (name !== undefined) {
    const named = tests.find((test) => test.name === name)
    if (named === undefined)
      throw new InvalidInputError(`no scenario or model is named "${name}"; choose from ${listNames(tests)}`)
    candidates = [{ ...named, isSkipped: false }]
  }
  const selected = selectTests(candidates, false)
  const test = selected.find(({ model }) => !model) ?? selected[0]
  if (test === undefined) return undefined
  const others = selected.filter((other) => other !== test)
  if (others.length > 0)
    printErrorLine(`Using "${test.name}". To choose another, add #NAME to the file: ${listNames(others)}`)
  const first = { ...test, ignoredOptions: listIgnoredOptions(test) }
  if (first.ignoredOptions.length > 0)
    printErrorLine(
      `Running the scenario once, without these options of scenarioTest: ${first.ignoredOptions.join(', ')}`,
    )
  return first
}

/** Adds the hooks, tests and options that the CLI skipped to a verdict. A test whose hooks were skipped cannot pass. */
export function withOmissions<V extends Verdict>(verdict: V, test: Partial<LoadedScenario>): V {
  const { file, model, config, hasHooks, otherTests = [], operatorOptions = [], ignoredOptions = [] } = test

  const inconclusive = [...verdict.inconclusive]
  const warnings: Warning[] = []
  if (hasHooks) {
    const advice =
      'Run the file with its test runner, or move the code of hooks such as beforeEach into the scenario or model.'
    const message = `the hooks of ${file} did not run. ${advice}`
    inconclusive.push(createDiagnostic({ kind: 'coverage', property: 'hooks', message }))
  }
  // The `check` section has no effect on any test, and `warnings` applies to all.
  const configured = Object.keys(config?.values ?? {}).filter((name) => name !== 'check' && name !== 'warnings')
  const unapplied = configured.filter((name) => !Object.hasOwn(model?.cluster ?? {}, name))
  if (model !== undefined && unapplied.length > 0) {
    warnings.push(
      createWarning({
        id: 'ignored-options',
        property: 'config file',
        message: `The following options of ${config?.file} were not applied.`,
        details: unapplied,
        why: 'A model creates its own cluster, so the config file does not shape it.',
        fix: 'give the model `cluster: await loadConfig(import.meta.dirname)`, or set them in its `cluster` option or its `setup`.',
      }),
    )
  }
  if (otherTests.length > 0)
    warnings.push(
      createWarning({
        id: 'skipped-tests',
        property: 'other tests',
        message: `${pluralize(otherTests.length, 'test')} of ${file} did not run.`,
        details: otherTests,
        why: 'orrery test runs only scenarios and models, and orrery run only scenarios. Both leave out what `skip` or `only` excludes.',
        fix: 'run the file with its test runner, such as vitest, and remove any `skip` or `only`.',
      }),
    )
  if (operatorOptions.length > 0) {
    warnings.push(
      createWarning({
        id: 'ignored-options',
        property: 'operatorTest',
        message: 'The following options of operatorTest were not read.',
        details: operatorOptions,
        why: 'orrery takes these settings only from its command line, so the result may differ from that of your test runner.',
        fix: 'pass them as flags (see orrery test --help), or run the file with its test runner.',
      }),
    )
  }
  if (ignoredOptions.length > 0) {
    warnings.push(
      createWarning({
        id: 'ignored-options',
        property: 'scenarioTest',
        message: 'The following options of scenarioTest were not applied.',
        details: ignoredOptions,
        why: 'This command runs the scenario only once, so it checks less than the full test.',
        fix: 'run the file with orrery test, which applies them.',
      }),
    )
  }
  return addWarnings({ ...verdict, inconclusive }, warnings, getWarningLevels(test))
}

/** Returns the option `warnings` of a test, for the warnings that no run finds. */
export const getWarningLevels = (test: Partial<LoadedScenario>): WarningLevels | undefined =>
  mergeWarningLevels(test.config?.values.warnings, test.warnings, test.model?.warnings, test.testOptions?.warnings)

/** @throws {InvalidInputError} When one of the tests is a model, and a flag or a manifest cannot apply to it. */
export function rejectFlagsForModels(
  command: CommandUnknownOpts,
  tests: readonly LoadedScenario[],
  overrides: Partial<ResolvedClusterOptions>,
): void {
  const test = tests.find(({ model, createSystemUnderTest }) => model ?? createSystemUnderTest)
  if (test === undefined) return
  rejectClusterOptionsForModel(overrides)
  const reason = `does not apply to the model in ${test.file}`
  rejectFlags(command, ['settles'], reason)
  const { operator, budget, faults, systematic, config } = command.opts()
  if (operator !== undefined) return
  const usesConfig = tests.some((each) => !each.model || each.config?.values.warnings !== undefined)
  if (typeof config === 'string' && !usesConfig)
    rejectFlags(command, ['config'], `${reason}, which creates its own cluster`)
  rejectManifestsForModel(test)
  rejectFlags(command, ['accepted'], `${reason} without --operator`)
  if (typeof budget === 'string') rejectFlags(command, ['budget'], `as a duration ${reason}; give a number`)
  if (systematic || String(faults) === 'none')
    rejectFlags(command, ['seeds', 'every', 'until'], `${reason} without random faults`)
}

export function rejectClusterOptionsForModel(overrides: Partial<ResolvedClusterOptions>): void {
  if (Object.keys(overrides).length > 0)
    throw new InvalidInputError('a model creates its own cluster; set the cluster options in its setup')
}

export function rejectManifestsForModel({ initialManifests }: LoadedScenario): void {
  if (initialManifests?.manifests.length)
    throw new InvalidInputError('a model creates its own cluster; apply the manifests in its setup')
  if (initialManifests?.namespace !== undefined)
    throw new InvalidInputError('a model creates its own cluster; set the namespace in its `cluster` option')
}

/**
 * Uses the options of a `scenarioTest` call wherever the command line does not set one. If the flags select the other
 * kind of search (random or systematic), the options of the test's own search are discarded, as for a model.
 */
export function withTestOptions(search: SearchSetup, scenario: LoadedScenario): SearchSetup {
  const { testOptions } = scenario
  if (testOptions === undefined) return search
  const given = Object.fromEntries(Object.entries(search.options).filter(([, value]) => value !== undefined))
  if (search.kind === 'systematic') {
    const own = resolveScenarioTestOptions(scenario, testOptions)
    const kept = own.kind === 'systematic' ? own.options : parseRunOptions(own.options)
    return { ...search, options: { ...kept, seed: own.options.seed, ...given } }
  }
  const replacesSystematic = testOptions.systematic && ['faults', 'every', 'until'].some((name) => name in given)
  const kept = replacesSystematic ? { ...parseRunOptions(testOptions), seed: testOptions.seed } : testOptions
  return resolveScenarioTestOptions(scenario, { ...kept, ...given })
}

/** Formats a model's coverage. A state or transition counts only if the step that reached it has passed. */
export function formatModelTestCoverage(coverage: ModelTestCoverage & { readonly bounded?: boolean }): string[] {
  const { paths, states, singles, pairs, bounded, faults, hits, skippedPaths, skippedRuns, walks, skippedWalks } =
    coverage
  return [
    `Model:         ${pluralize(paths, 'path')}, ${formatModelCoverage(coverage)}${bounded ? ' (bounded)' : ''}`,
    ...(walks > 0 ? [`Walks:         ${pluralize(walks, 'random walk')}`] : []),
    ...(skippedWalks ? [`Walks:         skipped. ${skippedWalks}`] : []),
    ...(coverage.skippedMidTimerPaths ?? []).map((path) => `Skipped:       ${describeSkippedMidTimerPath(path)}`),
    ...(skippedPaths
      ? [`Skipped:       ${pluralize(skippedPaths, 'path')}, in which an overlapping command was refused`]
      : []),
    ...(skippedRuns
      ? [
          `Skipped:       ${pluralize(skippedRuns, 'run')} of the fault search, in which an overlapping command was refused`,
        ]
      : []),
    ...(coverage.slowProbe ? [`Slow:          ${coverage.slowProbe}`] : []),
    ...(states.unreached.length > 0 ? [`Not reached:   ${states.unreached.join(', ')}`] : []),
    ...(hits !== undefined && faults > 0 ? [`Hit your code: ${hits} of ${pluralize(faults, 'injected fault')}`] : []),
    ...(singles ? [`Single faults: ${singles.run} of ${singles.total}`] : []),
    ...(pairs ? [`Pairs:         ${pairs.run} of ${pairs.total}`] : []),
  ]
}
