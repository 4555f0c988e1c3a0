/** Does for a chart in the copy of a revision what `helm dependency build` would do, without any download. */
import { cpSync, existsSync, lstatSync, realpathSync } from 'node:fs'
import { basename, dirname, join, resolve } from 'node:path'
import { findUnsafeReason, listFolder } from '../../common/confine.ts'
import { copySafeChart, listDependencies } from '../../helm/render.ts'
import { findArchive, formatPullCommand, getHelmCacheFolder } from '../../input/gitops/charts.ts'

export const isDependencyArchive = (file: string): boolean =>
  file.endsWith('.tgz') && basename(dirname(file)) === 'charts' && existsSync(join(file, '../../Chart.yaml'))

/** Lists the dependencies with their locked versions. A chart of `apiVersion: v1` has them in `requirements.yaml`. */
function listLockedDependencies(chart: string) {
  const read = (...names: string[]) =>
    names
      .map((name) => join(chart, name))
      .filter((file) => findUnsafeReason(file, chart) === undefined)
      .flatMap((file) => listDependencies(file))
  const declared = read('Chart.yaml', 'requirements.yaml')
  const locked = read('Chart.lock', 'requirements.lock')
  return declared.flatMap(({ name = '', version = '*', repository = '' }, i) => {
    // The name becomes a part of a path.
    if (!/^\w[\w.-]*$/.test(name)) return []
    const folder = repository.startsWith('file://') ? resolve(chart, repository.slice('file://'.length)) : undefined
    const lock = locked[i]?.name === name ? locked[i] : undefined
    return { name, version: lock?.version ?? version, repository, folder }
  })
}

export const listLocalDependencies = (chart: string): string[] =>
  listLockedDependencies(chart).flatMap(({ folder }) => folder ?? [])

export interface DependencySources {
  /** The root of the copy. A `file://` dependency inside it comes from the same commit. */
  readonly copy: string
  /** Returns the folder of a chart in the working tree, whose `charts/` may have the same version of a dependency. */
  toWorkingTree(chart: string): string
  readonly chartCache: string | undefined
}

/**
 * Puts the dependencies that a chart lacks into its folder `charts`. Returns the commands that fetch those which are not
 * on this computer.
 *
 * @param dependants The charts that are waiting for this one, which ends a cycle.
 */
export function supplyDependencies(chart: string, sources: DependencySources, dependants: string[] = []): string[] {
  const target = join(chart, 'charts')
  // The commit could make this folder a link to any place.
  if (dependants.includes(realpathSync(chart)) || lstatSync(target, { throwIfNoEntry: false })?.isDirectory() === false)
    return []
  const cache = sources.chartCache ?? getHelmCacheFolder()
  return listLockedDependencies(chart).flatMap((dependency) => {
    const { name, folder, repository } = dependency
    const isUnpacked = lstatSync(join(target, name), { throwIfNoEntry: false }) !== undefined
    if (isUnpacked || findArchive(target, { ...dependency, version: '>=0.0.0-0' }) !== undefined) return []
    if (folder !== undefined && findUnsafeReason(folder, sources.copy) === undefined) {
      const missing = supplyDependencies(folder, sources, [...dependants, realpathSync(chart)])
      copySafeChart(folder, listFolder(folder, sources.copy), join(target, name), { quiet: true })
      return missing
    }
    const built = join(sources.toWorkingTree(chart), 'charts')
    const archive = [built, cache, getHelmCacheFolder()].map((each) => findArchive(each, dependency)).find(Boolean)
    if (archive === undefined) return repository === '' || folder ? [] : formatPullCommand(dependency, cache)
    cpSync(realpathSync(archive), join(target, basename(archive)))
    return []
  })
}
