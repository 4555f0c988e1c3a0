/** Reads the manifests that `orrery init` was given, in the way in which the generated tests will read them. */

import { existsSync, realpathSync } from 'node:fs'
import { join, relative, resolve, sep } from 'node:path'
import type { ApiProfile } from '#api/schema/schema'
import type { KubernetesVersion } from '#api/versions/releases'
import { listUnrenderedApplications } from '#manifests/applications'
import type { LocatedManifest } from '#manifests/problems'
import { InvalidInputError } from '../common/errors.ts'
import { collectInputFiles } from '../common/input-files.ts'
import { getReleaseNameFromMetadata, type HelmOptions, isChart } from '../helm/render.ts'
import { type ConfigFile, getConfiguredProfile, withConfig } from '../input/config.ts'
import { loadNamedOrConfiguredManifests } from '../input/configured-manifests.ts'
import { canBeReadAgain, expandInputPaths, isStandardInput } from '../input/manifests.ts'
import { findBaseRef } from './base-ref.ts'
import type { ConfigContent } from './config-file.ts'
import { listStandIns, withStandIns } from './pipeline-variables.ts'
import { hideSecretValues } from './secret-values.ts'
import type { AppLoading } from './test-files.ts'
import { listTestedWorkloads } from './workloads.ts'

export const CONFIG_FILE = 'orrery.config.yaml'

export interface ManifestFlags extends HelmOptions {
  readonly manifests?: readonly string[] | undefined
}

export interface Application extends AppLoading {
  /** The keys of the config file that lead to the manifests. */
  readonly settings: ConfigContent['application']
  readonly manifests: readonly LocatedManifest[]
  readonly profile: ApiProfile
  /** The keys of `--set` whose values `settings` does not have. */
  readonly hiddenKeys: readonly string[]
  /** The name of the Helm release, if neither a flag nor the config file has settled it. */
  readonly guessedRelease: string | undefined
  /** The files and folders that were read. */
  readonly inputs: readonly string[]
  /** The branch from which the manifests are deployed, if their repository shows it. */
  readonly baseRef: string | undefined
}

/**
 * @param existing The project's config file. Flags take precedence over its keys.
 * @param kubernetesVersion That of the real cluster, for which charts are rendered.
 * @throws {InvalidInputError} When the manifests are invalid, a config file could not name them, or all their workloads
 *   are in Flux or Argo CD applications that were not rendered.
 */
export function readApplication(
  folder: string,
  flags: ManifestFlags,
  existing: ConfigFile | undefined,
  kubernetesVersion: KubernetesVersion | undefined,
): Application {
  const { provided, ...written } = existing?.application ?? {}
  const named = { ...written, ...toSettings(folder, flags) }
  // The tests of an existing project already rely on the release name that its config file leads to.
  const isReleaseSettled = named.release !== undefined || existing?.application.manifests !== undefined
  const guessedRelease = isReleaseSettled ? undefined : guessRelease(flags.manifests ?? [])
  const given = { ...named, ...(guessedRelease && { release: guessedRelease }) }
  const { allowRemote, enableHelm, apiVersions } = flags
  const loadOptions = { allowRemote, enableHelm, apiVersions }
  const profile = getConfiguredProfile(withConfig(kubernetesVersion ? { kubernetesVersion } : {}, existing))
  const read = (settings: ConfigContent['application']) => {
    const application = { ...settings, provided }
    const loadedConfig = {
      file: join(folder, CONFIG_FILE),
      values: {},
      ...existing,
      application,
      workingDirectory: folder,
    }
    const readFlags = { ...loadOptions, loadedConfig, needsWholeChart: true }
    return loadNamedOrConfiguredManifests(new Map(), profile, readFlags).manifests
  }

  const render = (set: readonly string[]) => read({ ...given, set }).map(({ object }) => object)
  const safe = flags.set && hideSecretValues(flags.set, render)
  const settings = safe ? { ...given, set: safe.set } : given
  const inputs = new Set<string>()
  const manifests = collectInputFiles(
    (path) => inputs.add(resolve(path)),
    () => read(settings),
  )
  requireRenderedWorkload(manifests)
  const standIns = listStandIns(manifests)
  return {
    settings,
    manifests: withStandIns(manifests, standIns),
    profile,
    hiddenKeys: safe?.hiddenKeys ?? [],
    guessedRelease,
    inputs: [...inputs],
    baseRef: findBaseRef(resolve(realpathSync(folder), settings.manifests?.[0] ?? '.')),
    loadOptions,
    standIns,
  }
}

/** A folder is often called `helm` or `chart`, so the chart's own name is a better guess. Several charts get none. */
function guessRelease(paths: readonly string[]): string | undefined {
  const [chart, ...others] = [...expandInputPaths(paths).keys()].filter(isChart)
  return chart === undefined || others.length > 0 ? undefined : getReleaseNameFromMetadata(chart)
}

/** Returns a path as the project's files write it. */
const toProjectPath = (folder: string, path: string): string =>
  relative(realpathSync(folder), resolve(path)).replaceAll(sep, '/') || '.'

function toSettings(folder: string, flags: ManifestFlags): ConfigContent['application'] {
  const { manifests, namespace, values, release, chartCache } = flags
  for (const path of [...(manifests ?? []), ...(values ?? [])]) requireLastingPath(path)
  const toPath = (path: string) => toProjectPath(folder, path)
  return {
    ...(manifests && { manifests: manifests.map(toPath) }),
    ...(namespace && { namespace }),
    ...(values && { values: values.map(toPath) }),
    ...(release && { release }),
    ...(chartCache && { chartCache: toPath(chartCache) }),
  }
}

function requireLastingPath(path: string): void {
  if (!isStandardInput(path) && !existsSync(path)) throw new InvalidInputError(`${path}: no such file or folder`)
  if (!canBeReadAgain(path))
    throw new InvalidInputError(`${path}: the tests could not read this input again. Save it to a file, and name that.`)
}

/** With a workload to test, the applications that were not rendered are only named, and the check lists them as untested. */
function requireRenderedWorkload(manifests: readonly LocatedManifest[]): void {
  const lines = listUnrenderedApplications(manifests).map(
    ({ object, reason }) => `${object} was not rendered: ${reason}.`,
  )
  if (lines.length === 0 || listTestedWorkloads(manifests).length > 0) return
  throw new InvalidInputError(
    [
      ...lines,
      'That leaves no workload to test. You can name each folder or chart of one environment yourself, as in:',
      '  --manifests apps/web/overlays/production --manifests apps/api/overlays/production --namespace shop',
    ].join('\n'),
  )
}
