/** The flags `--base` and `--base-ref`: the version of the input before the change, and the files that differ. */
import { existsSync, readFileSync, realpathSync, statSync } from 'node:fs'
import { join, relative, sep } from 'node:path'
import type { ApiProfile } from '#api/schema/schema'
import type { LocatedManifest } from '#manifests/problems'
import { isInside, listFolder } from '../common/confine.ts'
import { InvalidInputError } from '../common/errors.ts'
import { collectInputFiles } from '../common/input-files.ts'
import { isChart } from '../helm/render.ts'
import type { ConfigFlag } from '../input/config.ts'
import {
  type BaseInput,
  canBeReadAgain,
  expandInputPaths,
  type InputFlags,
  isStandardInput,
  loadManifestPaths,
  type ManifestInput,
  readApplicationTree,
} from '../input/manifests.ts'
import { registerUntrustedText } from '../output/filter.ts'
import { type LoadedPart, loadParts, omitDisabledParts } from './repository/parts.ts'
import { type RepositoryChange, selectChange } from './repository/select.ts'
import { listUnreadManifests } from './repository/untested-files.ts'
import type { Revision } from './revision/checkout.ts'
import { readEarlierConfig, withEarlierConfig } from './revision/earlier-config.ts'
import { Inputs } from './revision/inputs.ts'
import {
  type Application,
  loadEarlierManifests,
  loadRevision,
  tryLoading,
  type Versions,
  withRevision,
} from './revision/load.ts'
import { Repository } from './revision/repository.ts'
import { hasCharts, renderApplicationUpgrade } from './upgrade.ts'

interface BaseFlags {
  readonly base?: readonly string[] | undefined
  readonly baseRef?: string | undefined
  /** What the config file of `baseRef` says. Default: the same paths and flags as now. */
  readonly earlier?: Application | undefined
}

type Flags = InputFlags & BaseFlags

function resolveCommit(repository: Repository, ref: string): string {
  const commit = repository.findCommit(ref)
  if (commit !== undefined) return commit
  let advice = 'Name a branch, tag or commit, such as origin/main.'
  if (repository.isShallow())
    advice = 'This is a shallow clone: fetch the revision first, or set fetch-depth: 0 in actions/checkout.'
  if (repository.findCommit(`refs/remotes/origin/${ref}`)) advice = `Did you mean origin/${ref}?`
  throw new InvalidInputError(`--base-ref ${ref}: no such revision. ${advice}`)
}

/** Finds the commit in the repository of the manifests. */
function findCommit(paths: readonly string[], ref: string): Omit<Revision, 'inputs'> {
  const isLocal = (path: string): boolean => !isStandardInput(path) && existsSync(path)
  const repository = new Repository(paths.find(isLocal) ?? '.')
  const outside = paths.find((path) => !isLocal(path) || repository.locate(path) === undefined)
  if (outside !== undefined)
    throw new InvalidInputError(
      `--base-ref: ${outside} is not in the repository ${repository.root}; use --base instead`,
    )
  return { repository, commit: resolveCommit(repository, ref) }
}

/** @param read The paths that the present version has read. */
function findRevision(paths: readonly string[], ref: string, read: Iterable<string>): Revision {
  const found = findCommit(paths, ref)
  return { ...found, inputs: new Inputs(found.repository, read) }
}

/**
 * Returns the config file's application as that file described it at `--base-ref`.
 *
 * @param typed The flags without the config file's settings.
 */
export async function findEarlierApplication(
  present: Application,
  typed: Flags & ConfigFlag,
): Promise<Application | undefined> {
  const { baseRef, loadedConfig } = typed
  if (baseRef === undefined || loadedConfig === undefined) return undefined
  const { repository, commit } = findCommit(present.paths, baseRef)
  return withEarlierConfig(present, typed, await readEarlierConfig(repository, commit, loadedConfig))
}

/**
 * @param manifests Those of the present version.
 * @param read The paths that the present version has read.
 * @throws {InvalidInputError} When a path of `base` is missing, or the revision cannot be read.
 * @internal
 */
export function loadBase(
  paths: readonly string[],
  profile: ApiProfile,
  flags: Flags,
  manifests: readonly LocatedManifest[] = [],
  read: Iterable<string> = paths,
): BaseInput {
  const present = { paths, flags }
  const { base = [], baseRef, earlier = present } = flags
  if (baseRef === undefined) {
    if (base.some(isStandardInput) && paths.some(isStandardInput))
      throw new InvalidInputError('--base: standard input is already used for the new manifests; use a file')
    // A wrong path is a mistake on the command line, and no problem of the base.
    expandInputPaths(base)
    return tryLoading(() => loadEarlierManifests({ paths: base, flags }, present, profile))
  }
  const loaded = loadRevision(findRevision(paths, baseRef, read), { earlier, present }, profile, manifests)
  const { base: input = { problems: [`${paths.join(', ')}: not in ${baseRef}`] }, fetchCommands } = loaded
  if ('manifests' in input) return input
  return { problems: [...input.problems, ...fetchCommands.map((command) => `To get what it lacks, run: ${command}`)] }
}

/** Loads the manifests. With a base, it also loads that, and renders the charts as an upgrade. @throws As `loadBase`. */
export function loadChange(paths: readonly string[], profile: ApiProfile, given: Flags): ManifestInput {
  if (given.base === undefined && given.baseRef === undefined) return loadManifestPaths(paths, profile, given)
  const renderedCharts = new Map<string, string>()
  const flags = { ...given, renderedCharts }
  const present = { paths, flags }
  const earlier = given.earlier ? { ...given.earlier, flags: { ...given.earlier.flags, renderedCharts } } : present
  const read = new Set<string>()
  const input = collectInputFiles(
    (path) => read.add(path),
    () => loadManifestPaths(paths, profile, flags),
  )
  const base = loadBase(paths, profile, { ...flags, earlier }, input.manifests, read)
  if ('problems' in base || !hasCharts(input.manifests) || !paths.every(canBeReadAgain)) return { ...input, base }
  const upgraded = renderApplicationUpgrade(present, base.manifests, profile, (load) => {
    const { base: basePaths = [], baseRef } = given
    if (baseRef !== undefined) return withRevision(findRevision(paths, baseRef, read), { earlier, present }, load)
    return basePaths.every(canBeReadAgain) ? load({ paths: basePaths, flags }) : []
  })
  return { ...input, base, upgraded }
}

/** Lists the files that differ between a folder and its base, by their paths from that folder. */
function listChangedFiles(root: string, { base: [baseRoot = root] = [], baseRef }: BaseFlags): string[] {
  if (baseRef !== undefined) {
    const { repository, commit } = findCommit([root], baseRef)
    return repository.listChangedFiles(commit).map((file) => relative(realpathSync(root), file))
  }
  const list = (folder: string) => listFolder(folder, folder).files.map((file) => relative(folder, file))
  const [now, then] = [new Set(list(root)), new Set(list(baseRoot))]
  const isSame = (file: string) =>
    now.has(file) && then.has(file) && readFileSync(join(root, file)).equals(readFileSync(join(baseRoot, file)))
  return [...new Set([...now, ...then])].filter((file) => !isSame(file))
}

/** Leaves out results, and a checkout of the base that lies inside the folder. */
function listChangedInputs(root: string, flags: BaseFlags): string[] {
  const innerBases = (flags.base ?? []).filter((base) => isInside(root, base))
  const files = listChangedFiles(root, flags)
    .filter((file) => !file.split(sep).includes('orrery-results'))
    .filter((file) => !innerBases.some((base) => isInside(base, join(root, file))))
  registerUntrustedText(files)
  return files
}

const isFolder = (path: string) => statSync(path, { throwIfNoEntry: false })?.isDirectory() && !isChart(path)

/** For an input that is checked as a whole, lists the changed manifests in its folders that it does not read. */
export function listUnreadChanges(paths: readonly string[], profile: ApiProfile, flags: Flags): string[] {
  const { base = [], baseRef } = flags
  return paths.flatMap((root, i) => {
    const counterpart = base.slice(i, i + 1)
    const hasBase = baseRef !== undefined || base.length === paths.length
    if (!hasBase || ![root, ...counterpart].every(isFolder)) return []
    const roots = expandInputPaths(paths.filter(canBeReadAgain))
    const changed = listChangedInputs(root, { ...flags, base: counterpart })
    const candidates = listUnreadManifests(root, changed, [...roots.keys(), ...(flags.values ?? [])])
    if (candidates.length === 0) return []
    // Only rendering shows what Flux and Argo CD applications read.
    const inputs = readApplicationTree(roots, profile, flags).parts.flatMap((part) => part.paths)
    return listUnreadManifests(root, candidates, inputs).map((file) => join(root, file))
  })
}

/**
 * Loads only the applications that a change affects, if the input is a folder with several applications or with one in
 * a subfolder. Returns undefined for any other input, which is checked as a whole.
 *
 * @throws {InvalidInputError} As `loadBase`, and when a changed application does not load.
 */
export function loadRepositoryChange(
  paths: readonly string[],
  profile: ApiProfile,
  given: Flags,
): RepositoryChange | undefined {
  const { base = [], baseRef, values, set, release } = given
  const hasBase = baseRef !== undefined || base.length === 1
  const [root, ...others] = paths
  if (root === undefined || others.length > 0 || !hasBase || ![root, ...base].every(isFolder)) return undefined
  if (values?.length || set?.length || release) return undefined
  const present = { paths, flags: given }
  const { earlier = present } = given
  const usesHelmFlags = earlier.flags.values?.length || earlier.flags.set?.length || earlier.flags.release
  if (earlier.paths.join() !== root || usesHelmFlags) return undefined
  const renderedCharts = new Map<string, string>()
  const load = ({ paths: [folder], flags }: Application): LoadedPart[] =>
    folder === undefined ? [] : loadParts(folder, profile, { ...flags, renderedCharts })
  const read = new Set<string>()
  const current = collectInputFiles(
    (path) => read.add(path),
    () => load(present),
  )
  const previous =
    baseRef === undefined
      ? load({ paths: base, flags: given })
      : loadPartsOfRevision(findRevision(paths, baseRef, read), { earlier, present }, load)
  const before = omitDisabledParts(previous, current)
  const after = omitDisabledParts(current, previous)
  const hasSeveral = [before, after].some((parts) => parts.some(({ name }) => name !== parts[0]?.name))
  const hasSubfolder = after.some(({ origin }) => origin !== '.')
  if (!(hasSeveral || hasSubfolder) || before.length === 0) return undefined
  return selectChange(root, before, after, listChangedInputs(root, given))
}

function loadPartsOfRevision(
  revision: Revision,
  versions: Versions,
  load: (application: Application) => LoadedPart[],
): LoadedPart[] {
  // The copy of the revision is gone by the time that a part is rendered again.
  const renderAgain = (key: string, installed: readonly LocatedManifest[]) =>
    withRevision(revision, versions, (copy) =>
      load(copy).flatMap((part) => (part.key === key ? part.renderUpgrade(installed) : [])),
    )
  return withRevision(revision, versions, (copy, { restorePaths }) =>
    load(copy).map((part) => ({
      ...restorePaths(part),
      renderUpgrade: (installed) => renderAgain(part.key, installed),
    })),
  )
}
