/**
 * Turns the config file's `manifests`, `values` and related keys into the paths and flags of a command line.
 *
 * A path on the command line is trusted, but the config file comes with a checkout, which may be hostile. Each of its
 * paths is therefore checked before anything is read. See docs/SECURITY.md.
 */

import { existsSync, realpathSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { InvalidOptionsError, type OptionPath } from '#actor-model/options/invalid-options-error'
import type { ApiProfile } from '#api/schema/schema'
import type { Variant } from '#runtime/cluster/config/config'
import { resolveProvidedObjects } from '#runtime/cluster/install/provided'
import { findUnsafeReason, isFile, isInside, toRelativePath } from '../common/confine.ts'
import { isChart } from '../helm/render.ts'
import { type ConfigFile, type ConfigFlag, toConfigError } from './config.ts'
import { listRepositoryRoots } from './gitops/repository.ts'
import { findKustomization } from './kustomize-audit.ts'
import {
  expandInputPaths,
  type InputFlags,
  isManifestPath,
  isStandardInput,
  loadExpandedPaths,
  type ManifestInput,
} from './manifests.ts'

/** Helm reads `--values` as a line of CSV, and takes each entry for a URL, for standard input or for a file. */
export const HELM_READS_ANOTHER_FILE = /[,"\r\n]|^[a-z][a-z\d+.-]+:|^\s*-\s*$/i

const NEEDS_CHART = 'needs a Helm chart under "manifests": a folder with Chart.yaml, or a .tgz'

/**
 * Returns the manifests that a command reads, and the flags with which it reads them.
 *
 * The file's `namespace`, `values`, `set`, `release`, `chartCache` and `provided` belong to its `manifests`, so they do
 * not apply to other paths. In a file without `manifests`, they apply to any. Flags take precedence over the file.
 *
 * @param named The manifests on the command line. If there are none, those of the config file are returned.
 * @throws {InvalidInputError} When a path of the config file is missing or must not be read; gives its line.
 */
export function withConfiguredManifests<Flags extends InputFlags & ConfigFlag>(
  named: readonly string[],
  flags: Flags,
): { readonly paths: readonly string[]; readonly flags: Flags & InputFlags } {
  const config = flags.loadedConfig
  if (config === undefined || (named.length > 0 && config.application.manifests)) return { paths: named, flags }
  const { manifests = [], namespace, values = [], set = [], release, provided } = config.application

  const paths = manifests.map((path, index) => resolveManifests(config, ['manifests', index], path))
  const charts = listCharts(config, paths)
  const valuesFiles = values.map((path, index) => resolveValuesFile(config, ['values', index], path, charts))
  const configured: InputFlags = {
    namespace: flags.namespace ?? namespace,
    values: [...valuesFiles, ...(flags.values ?? [])],
    set: [...set, ...(flags.set ?? [])],
    release: flags.release ?? release,
    chartCache: flags.chartCache ?? resolveChartCache(config, flags),
    provided,
  }
  return { paths: [...named, ...paths], flags: { ...flags, ...configured } }
}

/**
 * Like `withConfiguredManifests`, for a variant of the file. The variant's `manifests` replace those of the file, and
 * its `values` and `set` come after those of the file and of the flags.
 *
 * @throws {InvalidInputError} When a path of the config file is missing or must not be read; gives its line.
 */
export function withVariant(
  variant: Variant,
  config: ConfigFile,
  givenFlags: InputFlags,
): { readonly paths: readonly string[]; readonly flags: InputFlags } {
  const key = ['variants', config.variants?.indexOf(variant) ?? 0]
  const { manifests, values = [], set = [] } = variant
  const own = manifests?.map((path, index) => resolveManifests(config, [...key, 'manifests', index], path))
  const { manifests: shared = [] } = config.application
  const paths = own ?? shared.map((path, index) => resolveManifests(config, ['manifests', index], path))
  const charts = [...expandInputPaths(paths).keys()].filter(isChart)
  if (charts.length === 0 && values.length + set.length > 0)
    refuse(config, [...key, values.length > 0 ? 'values' : 'set'], NEEDS_CHART)
  // The file's values are checked again, against the variant's charts. Plain manifests can do without them.
  const withoutChart = own && charts.length === 0 && { values: undefined, set: undefined, release: undefined }
  const application = { ...config.application, ...(manifests && { manifests }), ...withoutChart }
  const { flags } = withConfiguredManifests([], { ...givenFlags, loadedConfig: { ...config, application } })
  const files = values.map((path, index) => resolveValuesFile(config, [...key, 'values', index], path, charts))
  return {
    paths,
    flags: { ...flags, values: [...(flags.values ?? []), ...files], set: [...(flags.set ?? []), ...set] },
  }
}

/** Whether a command without paths has manifests to read. */
export const hasConfiguredManifests = ({ loadedConfig }: ConfigFlag): boolean =>
  loadedConfig?.application.manifests !== undefined

/**
 * Loads the named manifests, or else those of the config file.
 *
 * @param named A result of `expandInputPaths`.
 * @throws {InvalidInputError} When a path, a manifest or an entry of `provided` is invalid.
 */
export function loadNamedOrConfiguredManifests(
  named: ReadonlyMap<string, string>,
  profile: ApiProfile,
  givenFlags: InputFlags & ConfigFlag,
): ManifestInput {
  const { paths, flags } = withConfiguredManifests([...named.keys()], givenFlags)
  const input = loadExpandedPaths(named.size > 0 ? named : expandInputPaths(paths), profile, flags)
  return withCheckedProvided(input, profile, flags.loadedConfig)
}

/**
 * Checks the entries of the config file's `provided`, whose kinds are known only with the manifests. It also gives
 * each namespaced entry its namespace, because the cluster of `orrery check` has no default one.
 *
 * @throws {InvalidInputError} When an entry is invalid; gives its line.
 */
export function withCheckedProvided(
  input: ManifestInput,
  profile: ApiProfile,
  config: ConfigFile | undefined,
): ManifestInput {
  if (input.provided === undefined || config === undefined) return input
  try {
    const entries = resolveProvidedObjects(input.provided, input.manifests, profile, input.namespace).map(
      ({ text, id }) => {
        const lacksNamespace = text.split('/').length < id.split('/').length
        return [lacksNamespace ? `${input.namespace ?? 'default'}/${text}` : text, input.provided?.[text]]
      },
    )
    return { ...input, provided: Object.fromEntries(entries) }
  } catch (error) {
    throw error instanceof InvalidOptionsError ? toConfigError(config, error) : error
  }
}

function refuse(config: ConfigFile, key: OptionPath, problem: string): never {
  throw toConfigError(config, InvalidOptionsError.at(key, problem))
}

const getFolder = ({ file }: ConfigFile): string => realpathSync(dirname(file))

/**
 * Returns a path of the config file as seen from the working directory. A link in it must not leave the closest folder
 * that holds both the path and the config file.
 */
function resolvePath(config: ConfigFile, key: OptionPath, written: string): string {
  let root = getFolder(config)
  const path = resolve(root, written)
  if (isStandardInput(written) || isStandardInput(toRelativePath(path)))
    refuse(config, key, 'a config file cannot name standard input')
  if (!existsSync(path))
    refuse(config, key, `${written}: no such file or folder. A path is relative to the config file.`)
  while (!isInside(root, path) && root !== dirname(root)) root = dirname(root)
  const reason = findUnsafeReason(path, toRelativePath(root))
  if (reason !== undefined) refuse(config, key, `${written} is refused, because it is ${reason}`)
  return toRelativePath(path)
}

function resolveManifests(config: ConfigFile, key: OptionPath, written: string): string {
  const path = resolvePath(config, key, written)
  if (isFile(path) && !isManifestPath(path))
    refuse(config, key, `${written} is not a manifest, a folder or a chart. Name a test on the command line.`)
  // Any other folder is searched for charts. A chart or a kustomization around the checkout is not the checkout's work.
  const isRenderedAsWhole = isFile(join(path, 'Chart.yaml')) || findKustomization(path) !== undefined
  if (!isRenderedAsWhole && enclosesCheckout(config, realpathSync(path)))
    refuse(
      config,
      key,
      `${written} is refused, because it contains the config file and reaches beyond that file's repository. Name the folders of your manifests, or keep the config file and its tests beside that folder.`,
    )
  return path
}

/**
 * A link among manifests may lead anywhere inside the folder that was named. If the config file could name a folder
 * around its own checkout, a chart in the checkout could link to any file in that folder, and print it.
 */
function enclosesCheckout(config: ConfigFile, folder: string): boolean {
  const [checkout = getFolder(config)] = listRepositoryRoots(config.file, config.workingDirectory)
  return isInside(folder, checkout) && !isInside(checkout, folder)
}

/** Lists the charts that get the file's `values`, `set` and `release`. */
function listCharts(config: ConfigFile, paths: readonly string[]): readonly string[] {
  const key = (['values', 'set', 'release'] as const).find((name) => config.application[name]?.length)
  if (key === undefined) return []
  const charts = [...expandInputPaths(paths).keys()].filter(isChart)
  if (charts.length === 0) refuse(config, [key], NEEDS_CHART)
  return charts
}

/** Every chart gets every values file and can print it, so a hostile chart must not borrow the repository of another. */
function resolveValuesFile(config: ConfigFile, key: OptionPath, written: string, charts: readonly string[]): string {
  const path = resolvePath(config, key, written)
  if (!isFile(path)) refuse(config, key, `${written} is a folder; expected a values file`)
  if (HELM_READS_ANOTHER_FILE.test(path))
    refuse(config, key, `Helm would not read ${path} as one file. Use a path without commas, quotes and colons.`)
  const isBelow = (folder: string): boolean => findUnsafeReason(path, folder) === undefined
  if (isBelow(getFolder(config))) return path
  const foreignChart = charts.find((chart) => !listRootsOfChart(config, chart).some(isBelow))
  if (foreignChart !== undefined)
    refuse(
      config,
      key,
      `${written} lies neither below the config file's folder nor in the repository of the chart ${foreignChart}, which could print it. Move the file to either place. Commands other than init also accept it where it is, with --values.`,
    )
  return path
}

const listRootsOfChart = ({ workingDirectory }: ConfigFile, chart: string): string[] =>
  listRepositoryRoots(isFile(chart) ? realpathSync(chart) : join(chart, 'Chart.yaml'), workingDirectory)

function resolveChartCache(config: ConfigFile, { allowRemote }: InputFlags): string | undefined {
  const written = config.application.chartCache
  if (written === undefined) return undefined
  const key = ['chartCache']
  const path = resolvePath(config, key, written)
  if (isFile(path)) refuse(config, key, `${written} is a file; expected a folder`)
  if (allowRemote && findUnsafeReason(path, getFolder(config)) !== undefined)
    refuse(
      config,
      key,
      `--allow-remote would store charts in ${written}, which is not below the config file's folder. To allow that, pass --chart-cache ${path}.`,
    )
  return path
}
