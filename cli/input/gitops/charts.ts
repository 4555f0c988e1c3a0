/** Finds and renders the charts that HelmReleases and Applications name. */
import { existsSync, readdirSync, writeFileSync } from 'node:fs'
import { homedir, tmpdir } from 'node:os'
import { join, posix } from 'node:path'
import maxSatisfying from 'semver/ranges/max-satisfying.js'
import type { ManifestText } from '#manifests/manifests'
import { InvalidInputError } from '../../common/errors.ts'
import { runTool, UnavailableSourceError, withTemporaryFolder } from '../../common/run-tool.ts'
import { isChart, listMissingDependencies, renderChart } from '../../helm/render.ts'
import { createOutputFolder } from '../../output/files.ts'
import type { RepositoryPath } from './repository.ts'
import type { Definition, RenderContext } from './types.ts'

export interface RemoteChart {
  /** A Helm repository, or an `oci://` path without the chart's name. Undefined if the input does not say. */
  readonly repository: string | undefined
  readonly name: string
  /** A version or a range. */
  readonly version: string
}

export interface Release {
  readonly name: string
  readonly namespace: string
  /** The contents of values files; later ones take precedence. */
  readonly values: readonly string[]
  readonly set: readonly string[]
  readonly setString?: readonly string[]
}

/** Returns Helm's repository cache folder, as `helm env HELM_REPOSITORY_CACHE` would print it. */
function getHelmCacheFolder(): string {
  const { HELM_REPOSITORY_CACHE, HELM_CACHE_HOME, XDG_CACHE_HOME } = process.env
  const ownCaches = join(homedir(), process.platform === 'darwin' ? 'Library/Caches' : '.cache')
  const caches = XDG_CACHE_HOME || (process.platform === 'win32' ? tmpdir() : ownCaches)
  return HELM_REPOSITORY_CACHE || join(HELM_CACHE_HOME || join(caches, 'helm'), 'repository')
}

/** Finds the newest matching `NAME-VERSION.tgz`, as `helm pull` names it. */
function findArchive(folder: string, { name, version }: RemoteChart): string | undefined {
  const versions = (existsSync(folder) ? readdirSync(folder) : [])
    .filter((file) => file.startsWith(`${name}-`) && file.endsWith('.tgz'))
    .map((file) => file.slice(name.length + 1, -'.tgz'.length))
  const best = versions.includes(version) ? version : maxSatisfying(versions, version.replaceAll(',', ' '))
  return best === null ? undefined : join(folder, `${name}-${best}.tgz`)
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

function renderWithValues({ root, path }: RepositoryPath, release: Release, { profile, options }: RenderContext) {
  return withTemporaryFolder((folder) => {
    const values = release.values.map((content, i) => {
      writeFileSync(join(folder, `values-${i}.yaml`), content)
      return join(folder, `values-${i}.yaml`)
    })
    const { name, namespace, set, setString } = release
    const texts = renderChart(path, root, profile, { ...options, release: name, namespace, values, set, setString })
    return texts.map((text): ManifestText => ({ ...text, namespace }))
  })
}

/** Renders a chart in the checkout. @throws {UnavailableSourceError} When its dependencies have not been downloaded. */
export function renderLocalChart(chart: RepositoryPath, release: Release, context: RenderContext): ManifestText[] {
  if (!isChart(chart.path)) throw new InvalidInputError(`${chart.path} is not a Helm chart`)
  const missing = listMissingDependencies(chart.path)
  if (missing.length > 0)
    throw new UnavailableSourceError(`its chart lacks ${missing.join(', ')}; run helm dependency build ${chart.path}`)
  return renderWithValues(chart, release, context)
}

/**
 * Renders a chart from a repository. Findings point to the HelmRelease or Application, which sets its values.
 *
 * @throws {UnavailableSourceError} When the chart is not in the cache and may not be downloaded.
 */
export function renderRemoteChart(
  chart: RemoteChart,
  release: Release,
  { file, line }: Definition,
  context: RenderContext,
): ManifestText[] {
  const { chartCache } = context.options
  return withTemporaryFolder((temporary) => {
    const path =
      findArchive(chartCache ?? getHelmCacheFolder(), { ...chart, name: posix.basename(chart.name) }) ??
      pullChart(chart, chartCache ?? temporary, context)
    if (path === undefined)
      throw new UnavailableSourceError(
        `the chart ${chart.name} ${chart.version} is not in the chart cache; pass --chart-cache or --allow-remote`,
      )
    const rendered = { renderedBy: 'helm', line, chart: path }
    return renderWithValues({ root: path, path }, release, context).map((text) => ({
      ...text,
      file,
      rendered: { ...text.rendered, ...rendered },
    }))
  })
}
