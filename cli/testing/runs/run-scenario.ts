/** Runs and records a loaded scenario. It also rejects asynchronous code and `process.exit` in the scenario. */

import { relative, resolve } from 'node:path'
import { pathToFileURL } from 'node:url'
import { getErrorMessage } from '#actor-model/base/error-message'
import { MachineCrashedError } from '#runtime/actor-system/actor-system'
import { mergeWarningLevels } from '#runtime/cluster/config/warnings'
import { inferAddOns } from '#runtime/cluster/install/add-ons'
import {
  type ClusterOptions,
  omitSetupOptions,
  type ResolvedClusterOptions,
} from '#runtime/cluster-state/options/options'
import { RunEndedError } from '#runtime/testing/engine/errors'
import type { FinishedRun, TestRun } from '#runtime/testing/engine/run'
import { parseRunOptions } from '#runtime/testing/engine/run-options'
import { runTaskSync } from '#runtime/testing/engine/task'
import type { Diagnostic } from '#runtime/testing/engine/verdict'
import { executeScenario, type Scenario } from '#runtime/testing/scenario/scenario'
import type { SearchJob, SearchRun, SearchStrategy } from '#runtime/testing/search/search'
import { createSeedStrategy } from '#runtime/testing/search/seeds'
import { createSystematicStrategy, type ExploreFaultsOptions } from '#runtime/testing/search/systematic/explore-faults'
import { InvalidInputError, InvalidTestError, JobError, trackRunForCrashReport } from '../../common/errors.ts'
import { applyManifestInput } from '../../input/apply-manifests.ts'
import { overrideOptions, restoreConfigCode, toRecordedOptions, withConfig } from '../../input/config.ts'
import { interceptExit } from '../../input/intercept-exit.ts'
import type { ManifestInput } from '../../input/manifests.ts'
import { type OperatorSettings, parseOperatorSettings } from '../operator/options.ts'
import { createOperatorStrategy } from '../operator/system-under-test.ts'
import type { LoadedScenario } from '../test-files/load.ts'
import { toRecordedFailure } from './recorded-failure.ts'
import { type RunRecording, type ScenarioSetup, toRecordedClusterSetup } from './recording-setup.ts'
import { requireSynchronous } from './scenario-body.ts'
import { recordScript } from './script.ts'
import type { ScriptStep } from './types.ts'

/** Starts the cluster's clock at the current time if an operator runs, because operators write real timestamps. */
const chooseEpoch = (strategy: ScenarioSetup['strategy']): Partial<ResolvedClusterOptions> =>
  strategy.kind === 'systematic' && strategy.operator ? { epoch: Math.floor(Date.now() / 1_000) * 1_000 } : {}

export function createScenarioSetup(
  { initialManifests, createSystemUnderTest, config, options }: LoadedScenario,
  overrides: Partial<ResolvedClusterOptions>,
  strategy: ScenarioSetup['strategy'],
): ScenarioSetup {
  const configured = withConfig({}, config)
  const addOns = inferAddOns({ ...configured, ...options, ...overrides }, initialManifests?.manifests ?? [])
  return {
    // The config file's options do not apply to a model, which creates its own cluster.
    defaults: createSystemUnderTest ? {} : { ...chooseEpoch(strategy), ...toRecordedOptions(configured), ...addOns },
    overrides,
    warnings: config?.values.warnings,
    initialManifests,
    strategy,
  }
}

/**
 * Joins a scenario's options with the manifests of the command. Their namespace becomes the scenario's, unless it has
 * one. The scenario's `provided` is installed with them, so that their references are checked.
 */
function joinWithManifests(options: ClusterOptions, input: ManifestInput | undefined) {
  const namespace = options.namespace ?? input?.namespace
  const joined = { ...options, ...(namespace && { namespace }) }
  const { provided, ...others } = joined
  if (provided === undefined || options.manifests !== undefined || !input?.manifests.length)
    return { options: joined, input }
  return { options: others, input: { ...input, provided } }
}

/** A scenario from a file, with its setup. */
export class ScenarioRunner {
  private readonly loaded: LoadedScenario
  private readonly setup: ScenarioSetup
  private readonly scenario: Scenario
  private search: SearchStrategy | undefined
  private onScriptedRun: ((run: TestRun) => void) | undefined

  /** @param onRun Called at the start of each run, to add observers. */
  constructor(loaded: LoadedScenario, setup: ScenarioSetup, onRun?: (run: TestRun) => void) {
    const { defaults, overrides } = setup
    const { options, input } = joinWithManifests(loaded.options, setup.initialManifests)
    const { body, guard = (_, script) => script() } = loaded
    this.loaded = loaded
    this.setup = setup
    this.scenario = {
      ...loaded,
      options: overrideOptions(
        { ...restoreConfigCode(defaults, loaded.config), ...options },
        omitSetupOptions(overrides),
      ),
      warnings: mergeWarningLevels(setup.warnings, loaded.warnings),
      body: requireSynchronous(body),
      setup: (cluster) => input && applyManifestInput(cluster, input),
      guard: (run, script) => {
        if (run.cluster.real === undefined) trackRunForCrashReport(() => this.record(run.cluster.recording))
        onRun?.(run)
        this.onScriptedRun?.(run)
        interceptExit(
          () => guard(run, script),
          () => endRunOnProcessExit(run),
        )
      },
    }
  }

  /** @throws {InvalidInputError} When an option or the scenario's own code is faulty; includes the file and line. */
  withStrategy<T>(use: (strategy: SearchStrategy) => T): T {
    const { strategy } = this.setup
    if (strategy.kind === 'once') throw new Error('a single run has no search strategy')
    return this.locateErrors(() => {
      this.search ??=
        strategy.kind === 'seeds'
          ? createSeedStrategy(this.scenario, strategy.options)
          : strategy.operator === undefined
            ? createSystematicStrategy(this.scenario, strategy.options)
            : this.createOperatorStrategy(strategy.options, strategy.operator)
      return use(this.search)
    })
  }

  private createOperatorStrategy(options: ExploreFaultsOptions, input: OperatorSettings): SearchStrategy {
    const { operatorCommand: command, createSystemUnderTest } = this.loaded
    if (command === undefined) throw new InvalidInputError('this test needs an operator. Name it with --operator.')
    // The settings are validated again, because they may come from an untrusted recording or queue.
    const settings = parseOperatorSettings(input)
    // `setup` is dropped, because some manifests must be installed before the operator starts and others after.
    const { setup, ...scenario } = this.scenario
    const operator = { command, settings, manifests: this.setup.initialManifests }
    return createOperatorStrategy(scenario, createSystemUnderTest, operator, options)
  }

  /**
   * Runs one job of the search, or the scenario once.
   *
   * @throws {InvalidInputError} As `withStrategy`.
   */
  run(job?: SearchJob): FinishedRun {
    const { strategy } = this.setup
    if (strategy.kind !== 'once') return this.withStrategy((search) => runTaskSync(search.run(job as SearchJob)))
    const { runAfterMs, options = {} } = strategy
    const after = ({ cluster }: TestRun): void => cluster.run(runAfterMs ?? 0)
    // The options are parsed again, because they may come from an untrusted recording.
    return this.locateErrors(() =>
      executeScenario(this.scenario, { ...parseRunOptions(options), seed: job?.seed, after }),
    )
  }

  /** Calls `action`, which must run the scenario once, and adds its calls with their source lines, for a report. */
  withScript<T extends object>(action: () => T): T & { readonly script: readonly ScriptStep[] } {
    let listSteps = (): ScriptStep[] => []
    this.onScriptedRun = (run) => (listSteps = recordScript(run))
    try {
      return { ...action(), script: listSteps() }
    } finally {
      this.onScriptedRun = undefined
    }
  }

  /** Returns a recording from which `orrery replay` can run the job again. */
  record(
    recording: FinishedRun['cluster']['recording'],
    job?: SearchJob,
    diagnostic?: Diagnostic,
    inconclusive?: readonly Diagnostic[],
  ): RunRecording {
    const { loaded, setup } = this
    const reference = {
      file: loaded.file && relative(process.cwd(), resolve(loaded.file)),
      name: loaded.name,
      ...(loaded.createSystemUnderTest && { isModelPath: true as const }),
    }
    const recorded: RunRecording = {
      ...recording,
      setting: toRecordedClusterSetup(reference, loaded.options, setup, recording),
      test: {
        kind: 'scenario',
        ...reference,
        setup,
        job: job ?? { seed: recording.seed },
        ...(loaded.operatorCommand !== undefined && { operatorCommand: loaded.operatorCommand }),
      },
    }
    return this.addFailure(recorded, diagnostic, inconclusive)
  }

  /** Like `record`, for a run of a search. */
  recordSearchRun(
    { cluster, result, replayJob }: SearchRun,
    diagnostic?: Diagnostic,
    inconclusive?: readonly Diagnostic[],
  ): RunRecording {
    return this.record(
      cluster.recording,
      replayJob ?? { seed: result.seed, faults: result.faults },
      diagnostic,
      inconclusive,
    )
  }

  /** @param inconclusive The reasons why the test is inconclusive, of which `diagnostic` may be one. */
  addFailure(
    recording: RunRecording,
    diagnostic: Diagnostic | undefined,
    inconclusive?: readonly Diagnostic[],
  ): RunRecording {
    if (diagnostic === undefined) return recording
    const { test } = recording
    const isOfWholeSearch = diagnostic.kind === 'sometimes' || diagnostic.id !== undefined
    const needsSearch = isOfWholeSearch && test?.kind === 'scenario' && this.setup.strategy.kind !== 'once'
    return {
      ...recording,
      ...(needsSearch && { test: { ...test, needsSearch } }),
      failure: toRecordedFailure(this.loaded.name, diagnostic, inconclusive),
    }
  }

  private locateErrors<T>(action: () => T): T {
    try {
      return action()
    } catch (error) {
      if ([InvalidInputError, MachineCrashedError, JobError].some((type) => error instanceof type)) throw error
      if (this.loaded.file === '') throw error
      throw new InvalidTestError(`${locateError(error, this.loaded.file)}: ${getErrorMessage(error)}`, {
        cause: error,
      })
    }
  }
}

function endRunOnProcessExit(run: TestRun): Error {
  const message = 'the scenario called process.exit before it was judged. Return from the test function instead.'
  const error = new RunEndedError('inconclusive', { kind: 'coverage', property: 'process.exit', message })
  run.end(error)
  return error
}

/** Returns `file:line` of the innermost stack frame in the file, or just the file. Transpiling does not keep columns. */
export function locateError(error: unknown, file: string): string {
  const frames = error instanceof Error ? (error.stack ?? '').split('\n') : []
  const frame = frames.find(
    (candidate) => candidate.includes(resolve(file)) || candidate.includes(pathToFileURL(file).href),
  )
  const line = /:(\d+):\d+\)?$/.exec(frame ?? '')?.[1]
  return line === undefined ? file : `${file}:${line}`
}
