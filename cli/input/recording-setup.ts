/**
 * The initial state of a recording. Options that are plain data are stored in it. Machines and controllers are code, so
 * a recording that needs them names its scenario, and the user supplies the file. The recorded path is only a hint.
 */

import { relative, resolve } from 'node:path'
import { pathToFileURL } from 'node:url'
import { isDeepStrictEqual } from 'node:util'
import type { Cluster } from '#cluster/cluster'
import { buildMachineRegistry, createCluster } from '#cluster/create'
import type { ClusterOptions } from '#cluster/options/options'
import { type ActorSystem, MachineCrashedError } from '#runtime/actor-system'
import type { Recording } from '#runtime/record'
import type { TraceSink } from '#runtime/trace'
import { type RunScenarioOptions, runScenario, type Scenario, type ScenarioResult } from '#testing/scenario/scenario'
import { getErrorMessage, InvalidInputError, normalizeInputError, trackRunForCrashReport } from '../errors.ts'
import { applyManifestInput } from './apply-manifests.ts'
import { omitConfigCode, restoreConfigCode, withConfig } from './config.ts'
import { type LoadedScenario, loadScenarios } from './load.ts'
import type { ManifestInput } from './manifests.ts'
import { requireSynchronous } from './scenario-body.ts'

export interface ScenarioReference {
  /** The scenario's name and its file, relative to the working directory. */
  readonly scenario: { readonly file: string; readonly name: string }
  readonly options: Partial<ClusterOptions>
  /** Set if the scenario's body spawns machines. A replay runs the body once, on these objects, to obtain them. */
  readonly spawnsMachines?: ManifestInput
}
export type RecordedClusterSetup = Partial<ClusterOptions> | ScenarioReference

/** A recording with the verdict of its run. */
export interface RunRecording extends Recording<RecordedClusterSetup> {
  readonly failure?: { readonly name: string; readonly messages: readonly string[]; readonly internal: boolean }
}

export const isScenarioReference = (setting: RecordedClusterSetup): setting is ScenarioReference =>
  'scenario' in setting

/**
 * Runs a scenario loaded from a file and returns its result with a JSON-serializable recording.
 *
 * @param overrides Cluster options from the command line, which take precedence over the scenario's.
 * @throws {InvalidInputError} When the scenario's own code is faulty; includes the file and line.
 */
export function runLoadedScenario(
  scenario: LoadedScenario,
  overrides: Partial<ClusterOptions>,
  runOptions: RunScenarioOptions & { readonly observe?: (cluster: Cluster) => void } = {},
): ScenarioResult & { readonly recording: RunRecording } {
  const { file, name, initialManifests } = scenario
  const options = withConfig({ ...scenario.options, ...overrides })
  let started = false
  const record = (cluster: Cluster) => ({ ...cluster.recording, setting: toSetup(scenario, overrides, cluster) })
  const before = (cluster: Cluster): void => {
    trackRunForCrashReport(() => record(cluster))
    runOptions.observe?.(cluster)
    if (initialManifests !== undefined) applyManifestInput(cluster, initialManifests)
    runOptions.before?.(cluster)
    started = true
  }
  try {
    const result = runScenario(
      { ...scenario, options, body: requireSynchronous(scenario.body) },
      { ...runOptions, before },
    )
    const { failures, failureKind, diagnosis, error, cluster } = result
    const location = failureKind === 'assertion' ? [`Thrown at ${locateError(error, file)}`] : []
    const failure = { name, messages: [...failures, ...location, ...diagnosis], internal: failureKind === 'internal' }
    return { ...result, recording: { ...record(cluster), ...(failureKind === undefined ? {} : { failure }) } }
  } catch (error) {
    if (error instanceof InvalidInputError || error instanceof MachineCrashedError) throw error
    const context =
      started || normalizeInputError(error) instanceof InvalidInputError ? '' : 'invalid scenario options: '
    throw new InvalidInputError(`${locateError(error, file)}: ${context}${getErrorMessage(error)}`)
  }
}

function toSetup(scenario: LoadedScenario, overrides: Partial<ClusterOptions>, cluster: Cluster): RecordedClusterSetup {
  const { file, name, initialManifests } = scenario
  const defaults = Object.entries(omitConfigCode(withConfig({}))).filter(([option]) => !(option in scenario.options))
  const options = { ...Object.fromEntries(defaults), ...overrides, seed: cluster.system.seed }
  const reference = { scenario: { file: relative(process.cwd(), resolve(file)), name }, options }
  if (hasSpawnedMachines(cluster)) return { ...reference, spawnsMachines: initialManifests ?? { manifests: [] } }
  return isPlainData(scenario.options) ? { ...scenario.options, ...options } : reference
}

/** Whether the cluster was given machines by `spawn`, which its options do not contain. */
export function hasSpawnedMachines({ options, system }: Cluster): boolean {
  const registry = buildMachineRegistry(options)
  return system.recordedOperations.some(({ operation }) => operation.op === 'spawn' && !registry.has(operation.machine))
}

function isPlainData(value: unknown): boolean {
  try {
    return isDeepStrictEqual(JSON.parse(JSON.stringify(value)), value)
  } catch {
    return false
  }
}

/**
 * Creates the cluster with which a recording begins.
 *
 * @param file The scenario file named on the command line, or the scenario itself. No other code is ever loaded.
 * @param sink Observes the cluster from power-on.
 * @param beforePowerOn Receives the actor system before power-on.
 * @throws {InvalidInputError} When the recording needs a scenario that `file` does not export, or its options are
 *   invalid.
 */
export async function createClusterForReplay(
  setting: RecordedClusterSetup,
  file?: string | Scenario,
  sink?: TraceSink,
  beforePowerOn?: (system: ActorSystem) => void,
): Promise<Cluster> {
  try {
    if (!isScenarioReference(setting)) return createCluster(restoreConfigCode(setting), sink, beforePowerOn)
    const scenario = typeof file === 'object' ? file : await findScenario(setting, file)
    const options = { ...scenario.options, ...restoreConfigCode(setting.options) }
    const cluster = createCluster(options, sink, beforePowerOn)
    const manifests = setting.spawnsMachines
    if (manifests !== undefined) {
      const before = (target: Cluster) => applyManifestInput(target, manifests)
      cluster.system.internals.logics = runScenario(
        { ...scenario, options },
        { before },
      ).cluster.system.internals.logics
    }
    return cluster
  } catch (error) {
    throw error instanceof InvalidInputError
      ? error
      : new InvalidInputError(`the recording has invalid options: ${getErrorMessage(error)}`)
  }
}

async function findScenario({ scenario }: ScenarioReference, file: string | undefined): Promise<Scenario> {
  if (file === undefined)
    throw new InvalidInputError(
      `this recording needs code from a scenario file (recorded as ${JSON.stringify(scenario.file)}). If you trust that file, add its path to the command.`,
    )
  const scenarios = await loadScenarios(file, { includeTests: true })
  const match = scenarios.find(({ name }) => name === scenario.name)
  if (match === undefined)
    throw new InvalidInputError(
      `${file}: has no scenario "${scenario.name}"; it has ${scenarios.map(({ name }) => name).join(', ')}`,
    )
  return match
}

/** Returns `file:line` of the innermost stack frame in the file, or just the file. Transpiling does not keep columns. */
function locateError(error: unknown, file: string): string {
  const frames = error instanceof Error ? (error.stack ?? '').split('\n') : []
  const frame = frames.find(
    (candidate) => candidate.includes(resolve(file)) || candidate.includes(pathToFileURL(file).href),
  )
  const line = /:(\d+):\d+\)?$/.exec(frame ?? '')?.[1]
  return line === undefined ? file : `${file}:${line}`
}
