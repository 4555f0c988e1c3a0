/**
 * The functions that read files, write files or open ports.
 *
 * @module kube-orrery/node
 */
import { resolve } from 'node:path'
import * as v from 'valibot'
import { checkArguments } from '#actor-model/options/arguments'
import {
  booleanSchema,
  closedObject,
  expecting,
  functionSchema,
  listOf,
  openObject,
  stringSchema,
} from '#actor-model/options/schema'
import { UsageError } from '#actor-model/options/usage-error'
import { resolveFeatures } from '#api/versions/features'
import { getApiProfile } from '#api/versions/profile'
import { toLoadedObject } from '#manifests/loaded-objects'
import type { ApiObject } from '#protocol/objects'
import { Simulation } from '#runtime/actor-system/simulation/simulation'
import type { Cluster } from '#runtime/cluster/cluster'
import { assignmentSchema } from '#runtime/cluster/config/helm-assignment'
import { CONFIGURED_WARNINGS } from '#runtime/cluster/config/warnings'
import { clusterSchema } from '#runtime/cluster/create'
import { toChartRelease } from '#runtime/cluster/helm/chart-release'
import { loadedReleases } from '#runtime/cluster/install/releases'
import { getDefaultNamespace } from '#runtime/cluster-state/names/default-namespace'
import type { ClusterOptions } from '#runtime/cluster-state/options/options'
import { redactUsageError } from '#runtime/inspection/redaction/redact-usage-error'
import type { RecordedTrace } from '#runtime/inspection/trace/trace'
import { readWarningLevels } from '../check/baseline/warning-levels.ts'
import { InvalidInputError } from '../common/errors.ts'
import { collectInputFiles } from '../common/input-files.ts'
import { enableHelm } from '../helm/program.ts'
import type { HelmOptions } from '../helm/render.ts'
import {
  CONFIG_ORIGIN,
  type ConfigOrigin,
  getConfiguredProfile,
  readConfigInFolder,
  withConfig,
} from '../input/config.ts'
import { loadNamedOrConfiguredManifests } from '../input/configured-manifests.ts'
import { withConfiguredReleases } from '../input/configured-releases.ts'
import { enableKubectlFiles } from '../input/kubectl-files.ts'
import { loadTestManifests, toFilePath } from '../input/test-manifests.ts'
import { type LoadConfigOptions, toTransformedObjects } from '../input/transform.ts'
import { traceCluster, writeTraceReport } from '../inspector/report.ts'
import { getOutputRedactor } from '../output/filter.ts'
import { enableSimulationNotice } from '../testing/real-cluster/simulation-notice.ts'

export { InvalidInputError } from '../common/errors.ts'
export type { LoadConfigOptions } from '../input/transform.ts'
export { type LoadProgramOptions, loadProgram } from '../programs/load-program.ts'
export type { SnapshotInfo, Snapshots } from '../serve/snapshots.ts'
export {
  type RunningServer,
  type ServerSpeed,
  type ServerTime,
  type StartServerOptions,
  startServer,
} from '../serve/start-server.ts'

enableKubectlFiles()
enableHelm()
enableSimulationNotice()

const pathSchema = v.union([v.string(), v.instance(URL)], expecting('a path or a URL'))
const pathsSchema = v.union([pathSchema, v.array(pathSchema)], expecting('a path, a URL or a list of them'))
const loadOptionsSchema = v.optional(
  closedObject({
    cluster: v.optional(clusterSchema),
    namespace: v.optional(stringSchema),
    values: v.optional(listOf(stringSchema, expecting("a list of files, such as ['prod.yaml']"))),
    set: v.optional(listOf(assignmentSchema, expecting("a list such as ['replicaCount=3']"))),
    release: v.optional(stringSchema),
    apiVersions: v.optional(listOf(stringSchema)),
    isUpgrade: v.optional(booleanSchema),
    chartCache: v.optional(stringSchema),
    enableHelm: v.optional(booleanSchema),
    allowRemote: v.optional(booleanSchema),
  }),
)
const { values, set, apiVersions, enableHelm: helmPermission, allowRemote } = loadOptionsSchema.wrapped.entries
const configOptionsSchema = v.optional(
  closedObject({
    values,
    set,
    apiVersions,
    enableHelm: helmPermission,
    allowRemote,
    transform: v.optional(functionSchema()),
  }),
)
const reportOptionsSchema = v.optional(closedObject({ title: v.optional(stringSchema) }))

/**
 * Reads YAML and JSON manifests from files, folders (recursively), standard input (`-`), kustomizations and Helm
 * charts. The objects remember their file and line for later errors. See docs/reference/inputs.md.
 *
 * `cluster.apply` takes paths too. Use this function to give a chart its values, or to read or change the objects.
 *
 * @param options.cluster The cluster that the manifests are meant for. Its Kubernetes version and `namespace` are used
 *   in place of the defaults, and its custom resources are accepted. The custom resources of CRDs among the files are
 *   always accepted.
 * @throws {InvalidInputError} When a path is missing or a manifest is malformed. The message gives the file, line and
 *   field.
 * @example
 * cluster.apply(await loadManifests('chart/', { set: ['replicas=3'] }))
 */
export async function loadManifests(
  paths: string | URL | readonly (string | URL)[],
  options: HelmOptions & { readonly cluster?: Cluster } = {},
): Promise<ApiObject[]> {
  checkArguments('loadManifests(paths, options)', arguments, [pathsSchema, loadOptionsSchema])
  const { cluster, ...helmOptions } = options
  const profile = cluster?.reader.profile ?? getApiProfile(resolveFeatures())
  const clusterNamespace = cluster && getDefaultNamespace(cluster.system)
  const namespace = options.namespace ?? (clusterNamespace === 'default' ? undefined : clusterNamespace)
  const manifests = loadTestManifests([paths].flat(), profile, { ...helmOptions, namespace })
  return manifests.map((manifest) => toLoadedObject(manifest, namespace))
}

/** The result of `loadConfig`: cluster options, in which the manifests are objects. */
export interface ConfiguredOptions extends ClusterOptions {
  /**
   * The objects of the config file's `manifests`. Absent if the file names none. Those of a chart have the annotation
   * `orrery.dev/release`, with which they are installed as a Helm release, also after you have edited or copied them.
   */
  readonly manifests?: readonly ApiObject[]
}

/**
 * Reads the config file in a folder, such as `orrery.config.yaml`, and the manifests that it names. Returns cluster
 * options for `scenarioTest`, for a model's `cluster` option, or for `createCluster`. A scenario or a model with these
 * options also takes the file's `warnings` as its defaults. See docs/guides/your-application.md.
 *
 * @param folder The folder of the config file. Its parent folders are not searched.
 * @param loadOptions `values` and `set` are applied after those of the file, as `--values` and `--set` are, and their
 *   paths are relative to the working directory. `transform` edits the manifests. The others are options of
 *   `loadManifests` that a config file cannot set.
 * @throws {InvalidInputError} When the folder has no config file, or the file or a manifest is invalid. The message
 *   gives the file and line.
 * @example
 * const app = await loadConfig(import.meta.dirname)
 * scenarioTest('the application starts', { ...app, nodes: 5 }, ({ waitForReady }) => {
 *   waitForReady()
 * })
 */
export async function loadConfig(
  folder: string | URL,
  loadOptions: LoadConfigOptions = {},
): Promise<ConfiguredOptions> {
  checkArguments('loadConfig(folder, options)', arguments, [pathSchema, configOptionsSchema])
  try {
    return await readConfiguredOptions(toFilePath(folder), loadOptions)
  } catch (error) {
    // The message has the file and line. Without frames, vitest prints the error once for all the files that load it.
    if (error instanceof InvalidInputError) {
      error.stack = `${error.name}: ${error.message}`
      delete error.cause
    }
    throw redactUsageError(error, getOutputRedactor)
  }
}

async function readConfiguredOptions(folder: string, loadOptions: LoadConfigOptions): Promise<ConfiguredOptions> {
  const { transform, ...helmOptions } = loadOptions
  const config = await readConfigInFolder(folder)
  const { namespace, provided } = config.application
  const warnings = readWarningLevels(config)
  const options = {
    ...withConfig({}, config),
    ...(warnings && { [CONFIGURED_WARNINGS]: warnings }),
    ...(namespace && { namespace }),
    ...(provided && { provided }),
  }
  const renderedCharts = config.values.check?.baseRef === undefined ? undefined : new Map<string, string>()
  const flags = { ...helmOptions, loadedConfig: config, needsWholeChart: true, renderedCharts }
  const profile = getConfiguredProfile(options)
  const read = new Set<string>()
  const input = collectInputFiles(
    (path) => read.add(resolve(path)),
    () => loadNamedOrConfiguredManifests(new Map(), profile, flags),
  )
  const { manifests, releasePlans = {} } = withConfiguredReleases(input, profile, flags)
  for (const [key, plan] of Object.entries(releasePlans)) loadedReleases.set(key, toChartRelease(plan))
  const objects = toTransformedObjects(manifests, namespace, transform)
  const loadedJson = JSON.stringify(objects)
  const app: ConfiguredOptions & { readonly [CONFIG_ORIGIN]: () => ConfigOrigin } = {
    ...options,
    ...(manifests.length > 0 && { manifests: objects }),
    [CONFIG_ORIGIN]: () => ({ config, manifests, app, loadOptions, loadedJson, read, renderedCharts }),
  }
  return app
}

/**
 * Writes the inspector as one self-contained HTML file, showing a cluster's run so far or the result of `recordTrace`.
 * Secrets are redacted.
 *
 * @example
 * await writeReport(cluster, 'orrery-results/rollout.html')
 */
export async function writeReport(
  source: Cluster | RecordedTrace,
  file: string,
  { title }: { readonly title?: string } = {},
): Promise<void> {
  checkArguments('writeReport(source, file, options)', arguments, [openObject(), stringSchema, reportOptionsSchema])
  if (source instanceof Simulation) throw new UsageError('writeReport: pass recordTrace(simulation, () => { … })')
  const chunk = 'chunk' in source ? source.chunk : traceCluster(source)
  await writeTraceReport(file, title ?? (chunk.isCluster ? 'Cluster' : 'Simulation'), chunk)
}
