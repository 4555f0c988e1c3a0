/**
 * The initial state of a recording. Options that are plain data are stored in it. Machines and controllers are code, so
 * a recording that needs them names its scenario, and the user supplies the file. The recorded path is only a hint.
 */

import { isDeepStrictEqual } from 'node:util'
import { getErrorMessage } from '#actor-model/base/error-message'
import { tryCall } from '#actor-model/base/try-call'
import { findProgram } from '#protocol/program-registry'
import type { Recording } from '#runtime/actor-system/replay/record'
import type { Cluster } from '#runtime/cluster/cluster'
import type { CheckSettings } from '#runtime/cluster/config/check-settings'
import type { WarningLevels } from '#runtime/cluster/config/warnings'
import { bootCluster, buildMachineRegistry } from '#runtime/cluster/create'
import {
  type ClusterOptions,
  omitSetupOptions,
  type ResolvedClusterOptions,
} from '#runtime/cluster-state/options/options'
import type { DowntimeTable } from '#runtime/manifest-check/downtime/types'
import type { Severity } from '#runtime/manifest-check/rules/rule'
import type { ExperimentJob } from '#runtime/manifest-check/types'
import { withoutConsoleOutput } from '#runtime/testing/engine/diagnostics/silence'
import type { CommonRunOptions } from '#runtime/testing/engine/run-options'
import type { Diagnostic } from '#runtime/testing/engine/verdict'
import { executeScenario, type Scenario } from '#runtime/testing/scenario/scenario'
import type { SearchJob } from '#runtime/testing/search/search'
import type { CheckScenarioOptions } from '#runtime/testing/search/seeds'
import type { ExploreFaultsOptions } from '#runtime/testing/search/systematic/explore-faults'
import { InvalidInputError } from '../../common/errors.ts'
import { applyManifestInput } from '../../input/apply-manifests.ts'
import { keepStdoutForCommand } from '../../input/background-work.ts'
import { type Config, containsCode, overrideOptions, restoreConfigCode } from '../../input/config.ts'
import type { ManifestInput } from '../../input/manifests.ts'
import type { AssumedObjects } from '../../input/missing-objects.ts'
import {
  describeNodeVersionChange,
  type ImageProgram,
  listImagePrograms,
  requireRecordedPrograms,
  toProgramReferences,
} from '../../input/programs.ts'
import { printErrorLine } from '../../output/terminal.ts'
import type { OperatorSettings } from '../operator/options.ts'
import { type LoadedScenario, loadScenarios } from '../test-files/load.ts'
import { type RecordedModelPath, replayModelPath } from './recorded-model.ts'
import type { ModelSummary, RecordedModelStep } from './types.ts'

export interface ScenarioReference {
  /** The scenario's name and its file, relative to the working directory. */
  readonly scenario: { readonly file: string; readonly name: string; readonly isModelPath?: true }
  readonly options: ClusterOptions
  /**
   * Set if the scenario spawns state machines. To obtain them, a replay runs the scenario once with these manifests.
   */
  readonly spawnsMachines?: ManifestInput
  /** Set if the cluster's machines or controllers come from a model. To obtain them, a replay runs this path once. */
  readonly model?: RecordedModelPath
  /** The programs that the run used, so that a replay notices if one has changed. */
  readonly programs?: readonly ImageProgram[]
}
export type RecordedClusterSetup = ClusterOptions | ScenarioReference

/** Everything besides its file that determines the runs of a scenario. It is JSON data. */
export interface ScenarioSetup {
  /** The options of the config file, without code, and the add-ons that `initialManifests` call for. The scenario's own take precedence. */
  readonly defaults: ClusterOptions
  /** The options of the command line, which take precedence over the scenario's. */
  readonly overrides: ClusterOptions
  /** The option `warnings` of the config file. The scenario's own entries take precedence. */
  readonly warnings?: WarningLevels | undefined
  readonly initialManifests: ManifestInput | undefined
  readonly strategy:
    | { readonly kind: 'once'; readonly runAfterMs?: number | undefined; readonly options?: CommonRunOptions }
    | { readonly kind: 'seeds'; readonly options: CheckScenarioOptions }
    | {
        readonly kind: 'systematic'
        readonly options: ExploreFaultsOptions
        readonly operator?: OperatorSettings | undefined
      }
}

/** What `orrery run` waits for after applying manifests. Durations are in milliseconds. */
export interface ReadinessWaitFlags {
  readonly until?: string | undefined
  readonly for?: number | undefined
  readonly stableFor?: number | undefined
  readonly lookAhead?: number | undefined
  /** From the config file. */
  readonly warnings?: WarningLevels | undefined
  /** Which missing objects get placeholders. Default: none. */
  readonly assumes?: AssumedObjects | undefined
}

/** The test that made a recording, as JSON data. `orrery replay` runs it again; `file` is only a hint. */
export type RecordedTest =
  | RecordedModelPath
  | {
      readonly kind: 'scenario'
      readonly file: string
      readonly name: string
      readonly isModelPath?: true
      readonly setup: ScenarioSetup
      readonly job: SearchJob
      /** Set if no single run failed, as when `sometimes()` never held. A replay then repeats the whole search. */
      readonly needsSearch?: true
      /** The operator's command. It is only suggested to the user, and never run from a recording. */
      readonly operatorCommand?: string | undefined
    }
  | {
      readonly kind: 'readiness'
      readonly options: ClusterOptions
      readonly input: ManifestInput
      readonly flags: ReadinessWaitFlags
    }
  | {
      readonly kind: 'experiment'
      readonly options: ClusterOptions
      readonly input: ManifestInput
      readonly settings: CheckSettings
      readonly job: ExperimentJob
      /** The object and cause of the finding that the replay looks for. Absent if the run itself failed. */
      readonly finding?: string | undefined
      /** For a `longer-outage`, the earlier downtime that the replay compares with. */
      readonly downtimeBefore?: DowntimeTable
    }

export interface RunRecording extends Recording<RecordedClusterSetup> {
  /** The build that wrote the recording, such as `0.2.0+1a2b3c4d`. Version 0.1.0 wrote none. */
  readonly build?: string
  /** A digest of the test's file and of what that imports from the project. Version 0.1.0 wrote none. */
  readonly codeDigest?: string
  /** The test that made the recording. Absent if the run checked nothing, as under `orrery serve`. */
  readonly test?: RecordedTest
  /** The recorded failure, which the inspector displays. A replay computes its own verdict. */
  readonly failure?: {
    readonly name: string
    readonly messages: readonly string[]
    readonly kind: Diagnostic['kind']
    /** Set if it is only the reason why the test is inconclusive. */
    readonly isInconclusive?: true
    /** The test's other reasons why something was not checked. One of them may have caused the failure. */
    readonly unchecked?: readonly string[]
    /** Set for a finding of the manifest check. */
    readonly severity?: Severity
    readonly object?: string
    readonly objectAtMs?: number
    readonly reads?: Diagnostic['reads']
    readonly conflict?: Diagnostic['conflict']
  }
  /** The model whose path was recorded, so that the inspector can show it without the model's code. */
  readonly model?: { readonly summary: ModelSummary; readonly steps: readonly RecordedModelStep[] }
}

/** What the run of a model adds to the recording of its cluster, if it has one. */
export type RecordedModelRun = Pick<RunRecording, 'failure'> & Required<Pick<RunRecording, 'model'>>

export const isScenarioReference = (setting: RecordedClusterSetup): setting is ScenarioReference =>
  'scenario' in setting

/** Returns the cluster setup to record: plain options, or a reference to the scenario if the cluster needs its code. */
export function toRecordedClusterSetup(
  scenario: ScenarioReference['scenario'],
  scenarioOptions: ClusterOptions,
  { defaults, overrides, initialManifests }: ScenarioSetup,
  recording: Recording<ResolvedClusterOptions>,
): RecordedClusterSetup {
  const usedDefaults = Object.entries(defaults).filter(([option]) => !(option in scenarioOptions))
  const options = {
    ...overrideOptions(Object.fromEntries(usedDefaults), overrides),
    ...keepInferredAddOns(recording.setting),
    seed: recording.seed,
    ...(!recording.setting.ready && { ready: false }),
  }
  const reference = { scenario, options, ...recordPrograms(recording) }
  if (hasSpawnedMachines(recording)) return { ...reference, spawnsMachines: initialManifests ?? { manifests: [] } }
  // `Object.entries` leaves out the symbol under which `loadConfig` passes the file's `warnings`.
  const ownOptions = toProgramReferences(Object.fromEntries(Object.entries(omitSetupOptions(scenarioOptions))))
  return isPlainData(ownOptions) ? overrideOptions(ownOptions, options) : reference
}

/** A replay does not read the manifests from which the add-ons were inferred. */
const keepInferredAddOns = ({ ingress, metricsServer, inferredAddOns }: ResolvedClusterOptions): ClusterOptions =>
  inferredAddOns === undefined ? {} : { ingress, metricsServer, inferredAddOns }

function recordPrograms({ setting }: Recording<ResolvedClusterOptions>): Pick<ScenarioReference, 'programs'> {
  const programs = listImagePrograms(setting)
  return programs.length === 0 ? {} : { programs }
}

export const listRecordedPrograms = (setting: RecordedClusterSetup): ImageProgram[] =>
  listImagePrograms(isScenarioReference(setting) ? { images: setting.programs } : setting)

/** Lists the programs of a recording that its test file does not load, and that a replay takes from `--program`. */
export function listProgramsFromFlags({ setting, test }: RunRecording): ImageProgram[] {
  if (test?.kind === 'model') return []
  return test?.kind === 'scenario' ? listImagePrograms(test.setup?.overrides) : listRecordedPrograms(setting)
}

/** Returns a recording from which `orrery replay` can run a model's path again. */
export function recordModelPath(cluster: Cluster, test: RecordedModelPath, run: RecordedModelRun): RunRecording {
  const { recording } = cluster
  const { file, name } = test
  // A model may load its programs in `setup`, so only running it yields them.
  const programs = recordPrograms(recording)
  const needsCode = containsCode(recording.setting) || hasSpawnedMachines(recording) || 'programs' in programs
  return {
    ...recording,
    ...(needsCode && { setting: { scenario: { file, name }, options: {}, model: test, ...programs } }),
    test,
    ...run,
  }
}

/** Whether the cluster was given machines by `spawn`, which its options do not contain. */
export function hasSpawnedMachines({ setting, operations }: Recording<ResolvedClusterOptions>): boolean {
  const registry = buildMachineRegistry(setting)
  return operations.some(({ operation }) => operation.op === 'spawn' && !registry.has(operation.machine))
}

function isPlainData(value: unknown): boolean {
  return tryCall(() => isDeepStrictEqual(JSON.parse(JSON.stringify(value)), value)) ?? false
}

/**
 * Creates the cluster with which a recording begins.
 *
 * @param file The scenario file named on the command line, or the scenario itself. No other code is ever loaded.
 * @param config Supplies the machines and controllers that the recorded run took from a config file.
 * @param options.isQuiet Omits the notice about another version of Node.js.
 * @throws {InvalidInputError} When the recording needs a scenario that `file` does not export, or its options are
 *   invalid.
 */
export async function createClusterForReplay(
  setting: RecordedClusterSetup,
  file: string | Scenario | undefined,
  config: Config | undefined,
  { isQuiet = false } = {},
): Promise<Cluster> {
  try {
    const programs = listRecordedPrograms(setting)
    const versionChange = describeNodeVersionChange(programs.map(({ program }) => program))
    if (versionChange !== undefined && !isQuiet) printErrorLine(`The replay may differ: ${versionChange}.`)
    if (!isScenarioReference(setting)) {
      const lacksProgram = programs.some(({ program }) => findProgram(program) === undefined)
      // Loading a scenario registers the programs in its options.
      if (lacksProgram && typeof file === 'string') await loadScenarios(file)
      requireRecordedPrograms(programs)
      return bootCluster(restoreConfigCode(setting, config))
    }
    if (setting.model !== undefined && typeof file === 'string') {
      const { model } = setting
      keepStdoutForCommand()
      const { options, system } = (await replayModelPath(model, file, { isSilent: true })).cluster
      requireRecordedPrograms(programs)
      const cluster = bootCluster(options)
      cluster.system.copyMachinesFrom(system)
      return cluster
    }
    const scenario = typeof file === 'object' ? file : await findScenario(setting.scenario, file)
    requireRecordedPrograms(programs)
    const options = overrideOptions(scenario.options, restoreConfigCode(setting.options, config))
    const cluster = bootCluster(omitSetupOptions(options))
    const manifests = setting.spawnsMachines
    if (manifests !== undefined) {
      const setup = (target: Cluster) => applyManifestInput(target, manifests)
      const finished = withoutConsoleOutput(() => executeScenario({ ...scenario, options, setup }))
      cluster.system.copyMachinesFrom(finished.cluster.system)
    }
    return cluster
  } catch (error) {
    throw error instanceof InvalidInputError
      ? error
      : new InvalidInputError(`the recording has invalid options: ${getErrorMessage(error)}`)
  }
}

/** @throws {InvalidInputError} When `file` is missing or lacks the scenario. */
export async function findScenario(
  scenario: ScenarioReference['scenario'],
  file: string | undefined,
): Promise<LoadedScenario> {
  if (file === undefined)
    throw new InvalidInputError(
      `this recording needs code from a scenario file (recorded as ${JSON.stringify(scenario.file)}). If you trust that file, add its path to the command.`,
    )
  const scenarios = await loadScenarios(file, { hasOperator: scenario.isModelPath === true })
  const match = scenarios.find(({ name, model }) => name === scenario.name && model === undefined)
  if (match === undefined)
    throw new InvalidInputError(
      `${file}: has no scenario "${scenario.name}"; it has ${scenarios.map(({ name }) => name).join(', ')}`,
    )
  return match
}
