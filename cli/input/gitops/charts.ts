/** Finds and renders the charts that HelmReleases and Applications name. */
import { existsSync, readdirSync } from 'node:fs'
import { homedir, tmpdir } from 'node:os'
import { join, posix } from 'node:path'
import maxSatisfying from 'semver/ranges/max-satisfying.js'
import type { ManifestText } from '#manifests/manifests'
import { InvalidInputError } from '../../common/errors.ts'
import { runTool, UnavailableSourceError, withTemporaryFolder } from '../../common/run-tool.ts'
import { visitArchive } from '../../helm/chart-schemas.ts'
import type { ReleaseSettings } from '../../helm/release-settings.ts'
import { isChart, listMissingDependencies, renderChart } from '../../helm/render.ts'
import { createOutputFolder } from '../../output/files.ts'
import { quoteForShell } from '../../output/shell.ts'
import type { RepositoryPath } from './repository.ts'
import type { Definition, RenderContext } from './types.ts'

export interface RemoteChart {
  /** A Helm repository, or an `oci://` path without the chart's name. Undefined if the input does not say. */
  readonly repository: string | undefined
  readonly name: string
  /** A version or a range. */
  readonly version: string
  /** Completes the message that the chart is not available. */
  readonly advise?: () => string
}

export interface Release extends ReleaseSettings {
  readonly name: string
  readonly namespace: string
  readonly set: readonly string[]
}

/** Returns the files of a chart's archive by their paths, such as `values.yaml`. */
export type ReadChartFiles = () => ReadonlyMap<string, Buffer>

/** Returns Helm's repository cache folder, as `helm env HELM_REPOSITORY_CACHE` would print it. */
export function getHelmCacheFolder(): string {
  const { HELM_REPOSITORY_CACHE, HELM_CACHE_HOME, XDG_CACHE_HOME } = process.env
  const ownCaches = join(homedir(), process.platform === 'darwin' ? 'Library/Caches' : '.cache')
  const caches = XDG_CACHE_HOME || (process.platform === 'win32' ? tmpdir() : ownCaches)
  return HELM_REPOSITORY_CACHE || join(HELM_CACHE_HOME || join(caches, 'helm'), 'repository')
}

/** Finds the newest matching `NAME-VERSION.tgz`, as `helm pull` names it. */
export function findArchive(folder: string, { name, version }: RemoteChart): string | undefined {
  const versions = (existsSync(folder) ? readdirSync(folder) : [])
    .filter((file) => file.startsWith(`${name}-`) && file.endsWith('.tgz'))
    .map((file) => file.slice(name.length + 1, -'.tgz'.length))
  const best = versions.includes(version) ? version : maxSatisfying(versions, version.replaceAll(',', ' '))
  return best === null ? undefined : join(folder, `${name}-${best}.tgz`)
}

/** Returns the command with which a user puts a chart into a folder. */
export function formatPullCommand({ repository = '', name, version }: RemoteChart, folder: string): string {
  // A dependency can name a repository of `helm repo add`, as `@NAME` or `alias:NAME`.
  const prefix = repository.replace(/^(@|alias:)|\/$/g, '')
  const location = /^https?:/.test(repository) ? [name, '--repo', repository] : [`${prefix}/${name}`]
  const pull = ['helm', 'pull', ...location, '--version', version, '--destination', folder].map(quoteForShell).join(' ')
  return existsSync(folder) ? pull : `mkdir -p ${quoteForShell(folder)} && ${pull}`
}

function pullChart(chart: RemoteChart, folder: string, { options }: RenderContext): string | undefined {
  const { repository = '', name, version } = chart
  if (!options.allowRemote || !/^(https?|oci):\/\//.test(repository) || !/^\w[\w./-]*$/.test(name)) return undefined
  const location = repository.startsWith('oci:')
    ? ['--', `${repository.replace(/\/$/, '')}/${name}`]
    : [`--repo=${repository}`, '--', name]
  // Checking the folder is enough: Helm renames the archive into place, so it follows no symlink inside the folder.
  createOutputFolder(folder)
  runTool(name, 'helm', ['pull', `--version=${version}`, `--destination=${folder}`, ...location], options)
  return findArchive(folder, { ...chart, name: posix.basename(name) })
}

function readArchive(archive: string): ReadonlyMap<string, Buffer> {
  const files = new Map<string, Buffer>()
  visitArchive(archive, (content, path) => files.set(path.replace(/^[^/]*\//, ''), content))
  return files
}

function renderRelease({ root, path }: RepositoryPath, release: Release, { profile, options }: RenderContext) {
  const { name, namespace, set, ...settings } = release
  const texts = renderChart(path, root, profile, { ...options, release: name, namespace, values: [], set }, settings)
  return texts.map((text): ManifestText => ({ ...text, namespace }))
}

/** Renders a chart in the checkout. @throws {UnavailableSourceError} When its dependencies have not been downloaded. */
export function renderLocalChart(chart: RepositoryPath, release: Release, context: RenderContext): ManifestText[] {
  if (!isChart(chart.path)) throw new InvalidInputError(`${chart.path} is not a Helm chart`)
  const missing = listMissingDependencies(chart.path)
  if (missing.length > 0)
    throw new UnavailableSourceError(`its chart lacks ${missing.join(', ')}; run helm dependency build ${chart.path}`)
  return renderRelease(chart, release, context)
}

/**
 * Renders a chart from a repository. Findings point to the HelmRelease or Application, which sets its values.
 *
 * @throws {UnavailableSourceError} When the chart is not in the cache and may not be downloaded.
 */
export function renderRemoteChart(
  chart: RemoteChart,
  getRelease: (readFiles: ReadChartFiles) => Release,
  { id, file, line }: Definition,
  context: RenderContext,
): ManifestText[] {
  const { chartCache, missingCharts } = context.options
  return withTemporaryFolder((temporary) => {
    const path =
      findArchive(chartCache ?? getHelmCacheFolder(), { ...chart, name: posix.basename(chart.name) }) ??
      pullChart(chart, chartCache ?? temporary, context)
    if (path === undefined && chart.repository !== undefined)
      missingCharts?.set(id, formatPullCommand(chart, chartCache ?? getHelmCacheFolder()))
    if (path === undefined)
      throw new UnavailableSourceError(
        `the chart ${chart.name} ${chart.version} is not in the chart cache; pass --chart-cache or --allow-remote${chart.advise?.() ?? ''}`,
      )
    const rendered = { renderedBy: 'helm', line, chart: path }
    return renderRelease(
      { root: path, path },
      getRelease(() => readArchive(path)),
      context,
    ).map((text) => ({
      ...text,
      file,
      rendered: { ...text.rendered, ...rendered },
    }))
  })
}
