/**
 * Loads the base, which is the version before a change, in the same way as the present version. `orrery check` and the
 * case `upgrade` of `checkTest` both come here. Start with `loadRevision`.
 */
import { join } from 'node:path'
import type { ApiProfile } from '#api/schema/schema'
import { listUnrenderedApplications } from '#manifests/applications'
import type { LocatedManifest } from '#manifests/problems'
import { findUnsafeReason, isInside } from '../../common/confine.ts'
import { InvalidInputError } from '../../common/errors.ts'
import { collectInputFiles } from '../../common/input-files.ts'
import { getReleaseName, isChart } from '../../helm/render.ts'
import { type BaseInput, expandInputPaths, type InputFlags, loadExpandedPaths } from '../../input/manifests.ts'
import { reportSkipped } from '../../output/skipped-files.ts'
import { type Checkout, type Revision, withCheckout } from './checkout.ts'

/** What to load, and how. */
export interface Application {
  readonly paths: readonly string[]
  readonly flags: InputFlags
}

export interface Versions {
  /** The base, with the paths of the working tree. */
  readonly earlier: Application
  readonly present: Application
}

/** Calls `load` with the application in a copy of the revision. It gets only the paths that exist there. */
export function withRevision<T>(
  revision: Revision,
  { earlier, present }: Versions,
  load: (application: Application, checkout: Checkout) => T,
): T {
  const { repository, commit } = revision
  return withCheckout(revision, present.flags.chartCache, (checkout) => {
    const findCopy = (path: string): string | undefined => {
      const location = repository.locate(path)
      // A path outside the repository is the same for both versions. An earlier config file cannot add such a path.
      if (location === undefined)
        return [...present.paths, ...(present.flags.values ?? [])].find((each) => each === path)
      const copy = join(checkout.root, location)
      return findUnsafeReason(copy, checkout.root) === undefined ? copy : undefined
    }
    const values = (earlier.flags.values ?? []).flatMap((path) => {
      // A values file that Git does not have, such as one with secrets, is the same for both versions.
      const isShared = (): boolean => !findUnsafeReason(path, repository.root) && !repository.isTracked(path)
      const found = findCopy(path) ?? (isShared() ? path : undefined)
      if (found === undefined)
        reportSkipped(path, `not in ${commit.slice(0, 7)}, so the version before the change is rendered without it`)
      return found ?? []
    })
    const paths = earlier.paths.flatMap((path) => findCopy(path) ?? [])
    return load({ paths, flags: { ...earlier.flags, values } }, checkout)
  })
}

/** @throws {InvalidInputError} When the base does not load. */
export function loadEarlierManifests(
  { paths, flags }: Application,
  present: Application,
  profile: ApiProfile,
): readonly LocatedManifest[] {
  const roots = expandInputPaths(paths)
  const charts = [...roots.keys()].filter(isChart)
  // A chart that has only moved to another folder keeps its release name, or all objects would get other names.
  const [chart, ...others] = present.paths.filter(isChart)
  const isOneChart = chart !== undefined && others.length === 0 && charts.length === 1
  const keepsName = isOneChart && present.flags.release === undefined
  const release = flags.release ?? (keepsName ? getReleaseName(chart) : undefined)
  const helmFlags = charts.length > 0 ? { release } : { values: [], set: [], release: undefined }
  return loadExpandedPaths(roots, profile, { ...flags, ...helmFlags }).manifests
}

export function tryLoading(load: () => readonly LocatedManifest[]): BaseInput {
  try {
    return { manifests: load() }
  } catch (error) {
    if (!(error instanceof InvalidInputError)) throw error
    return { problems: error.message.split('\n') }
  }
}

export interface LoadedRevision {
  /** Undefined if the commit has none of the paths. */
  readonly base: BaseInput | undefined
  /** The commands that fetch the submodules and charts for lack of which the base, or a part of it, has not loaded. */
  readonly fetchCommands: readonly string[]
}

/** @param manifests Those of the present version. An application that neither version can render lacks nothing new. */
export function loadRevision(
  revision: Revision,
  versions: Versions,
  profile: ApiProfile,
  manifests: readonly LocatedManifest[],
): LoadedRevision {
  return withRevision(revision, versions, ({ paths, flags }, checkout) => {
    const { missingSubmodules, missingDependencies } = checkout
    if (paths.length === 0) return { base: undefined, fetchCommands: missingSubmodules }
    const read: string[] = []
    const missingCharts = new Map<string, string>()
    const load = () => loadEarlierManifests({ paths, flags: { ...flags, missingCharts } }, versions.present, profile)
    const base = collectInputFiles(
      (path) => read.push(path),
      () => tryLoading(load),
    )
    const known = listUnrenderedApplications(manifests).map(({ object }) => object)
    const unrendered = listUnrenderedApplications('manifests' in base ? base.manifests : [])
      .map(({ object }) => object)
      .filter((id) => !known.includes(id))
    const isIncomplete = 'problems' in base || unrendered.length > 0
    const wasRead = (chart: string): boolean => read.some((path) => isInside(join(chart, 'Chart.yaml'), path))
    const fetchCommands = [
      ...missingSubmodules,
      ...[...missingDependencies].flatMap(([chart, commands]) => (isIncomplete && wasRead(chart) ? commands : [])),
      ...unrendered.flatMap((id) => missingCharts.get(id) ?? []),
    ]
    return { base: checkout.restorePaths(base), fetchCommands: [...new Set(fetchCommands)] }
  })
}
