/** Loads the version of the input before the change: from other paths, or from the same ones at a Git revision. */
import { spawnSync } from 'node:child_process'
import { cpSync, existsSync, mkdirSync, mkdtempSync, realpathSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, dirname, join, relative, resolve, sep } from 'node:path'
import type { ApiProfile } from '#api/schema/schema'
import type { LocatedManifest } from '#manifests/problems'
import { InvalidInputError } from '../errors.ts'
import { printErrorLine } from '../output/terminal.ts'
import { isInside, reportSkipped } from './confine.ts'
import { getReleaseName, isChart } from './helm.ts'
import {
  type BaseInput,
  expandInputPaths,
  type InputFlags,
  isStandardInput,
  loadExpandedPaths,
  type ManifestInput,
  readTextFile,
} from './manifests.ts'

interface BaseFlags {
  readonly base?: readonly string[] | undefined
  readonly baseRef?: string | undefined
}

/** @throws {InvalidInputError} When a path of `base` is missing, or the revision cannot be read. */
export function loadBase(
  paths: readonly string[],
  profile: ApiProfile,
  flags: InputFlags & BaseFlags,
): BaseInput | undefined {
  if (flags.baseRef !== undefined) return loadRevision(flags.baseRef, paths, profile, flags)
  if (flags.base === undefined) return undefined
  if (flags.base.some(isStandardInput) && paths.some(isStandardInput))
    throw new InvalidInputError('--base: standard input is taken by the input; use a file')
  const roots = expandInputPaths(flags.base)
  // Two releases of different names would share no object.
  const [chart, ...others] = paths.filter(isChart)
  const isOneChart = chart !== undefined && others.length === 0 && [...roots.keys()].filter(isChart).length === 1
  const release = flags.release ?? (isOneChart ? getReleaseName(chart) : undefined)
  return tryLoading(() => roots, profile, { ...flags, release })
}

/** `helm template` always renders revision 1, but a Job that is named after the revision is new in each upgrade. */
function renameRevisionJob(manifest: LocatedManifest): LocatedManifest {
  const { object, source } = manifest
  if (
    object.kind !== 'Job' ||
    source?.renderedBy !== 'helm' ||
    !statSync(source.file, { throwIfNoEntry: false })?.isFile()
  )
    return manifest
  if (!/^\s*name:.*\.Release\.Revision/m.test(readTextFile(source.file))) return manifest
  return {
    ...manifest,
    object: { ...object, metadata: { ...object.metadata, name: `${object.metadata.name.slice(0, 59)}-old` } },
  }
}

function tryLoading(expand: () => ReadonlyMap<string, string>, profile: ApiProfile, flags: InputFlags): BaseInput {
  try {
    const roots = expand()
    const helmFlags = [...roots.keys()].some(isChart) ? {} : { values: [], set: [], release: undefined }
    return { manifests: loadExpandedPaths(roots, profile, { ...flags, ...helmFlags }).manifests.map(renameRevisionJob) }
  } catch (error) {
    if (!(error instanceof InvalidInputError)) throw error
    return { problems: error.message.split('\n') }
  }
}

function runGit(args: readonly string[], env: NodeJS.ProcessEnv = {}) {
  const { error, status, stdout, stderr } = spawnSync('git', args, {
    encoding: 'utf8',
    env: { ...process.env, ...env },
  })
  if (error !== undefined) throw new InvalidInputError(`--base-ref needs git on the PATH: ${error.message}`)
  return { ok: status === 0, output: (status === 0 ? stdout : stderr).trim() }
}

function resolveCommit(ref: string): string {
  const commit = runGit(['rev-parse', '--verify', '--quiet', '--end-of-options', `${ref}^{commit}`])
  if (commit.ok) return commit.output
  const isShallow = runGit(['rev-parse', '--is-shallow-repository']).output === 'true'
  const hasRemoteBranch = runGit(['rev-parse', '--verify', '--quiet', `refs/remotes/origin/${ref}`]).ok
  const advice = hasRemoteBranch
    ? `Did you mean origin/${ref}?`
    : isShallow
      ? 'This is a shallow clone: fetch the revision first, or set fetch-depth: 0 in actions/checkout.'
      : 'Name a branch, tag or commit, such as origin/main.'
  throw new InvalidInputError(`--base-ref ${ref}: no such revision. ${advice}`)
}

/** Writes a commit's files through an index of its own, so that the user's index and working tree stay as they are. */
function exportCommit(commit: string, root: string, folder: string, index: string): void {
  for (const args of [
    ['read-tree', '--no-sparse-checkout', commit],
    ['checkout-index', '--all', `--prefix=${folder}${sep}`],
  ]) {
    const { ok, output } = runGit(['-C', root, '-c', 'core.sparseCheckout=false', ...args], { GIT_INDEX_FILE: index })
    if (!ok) throw new InvalidInputError(`--base-ref: git ${args[0]} failed: ${output}`)
  }
}

function loadRevision(ref: string, paths: readonly string[], profile: ApiProfile, flags: InputFlags): BaseInput {
  const toplevel = runGit(['rev-parse', '--show-toplevel'])
  if (!toplevel.ok) throw new InvalidInputError(`--base-ref needs a Git repository: ${toplevel.output}`)
  const [root, cwd] = [realpathSync(toplevel.output), realpathSync('.')]
  const isInRepository = (path: string) =>
    !isStandardInput(path) && existsSync(path) && isInside(root, realpathSync(path))
  const outside = paths.find((path) => !isInRepository(path))
  if (outside !== undefined)
    throw new InvalidInputError(`--base-ref: ${outside} is not in the repository ${root}; use --base instead`)
  const commit = resolveCommit(ref)
  // The change may have turned a path into a link, so links inside the repository are not followed.
  const toRelative = (path: string) => relative(cwd, isInside(root, resolve(path)) ? path : realpathSync(path)) || '.'
  const inputs = paths.map(toRelative)
  const values = (flags.values ?? []).map((path) => ({
    current: resolve(path),
    previous: isInRepository(path) && toRelative(path),
  }))
  const temporary = mkdtempSync(join(tmpdir(), 'orrery-base-'))
  try {
    // A chart's release is named after its folder, which may be the root of the repository.
    const copy = join(temporary, 'tree', basename(root))
    const counterpart = join(copy, relative(root, cwd))
    mkdirSync(counterpart, { recursive: true })
    exportCommit(commit, root, copy, join(temporary, 'index'))
    copyChartDependencies(root, copy)
    // The paths of Flux and Argo CD objects start at the folder that has this, and its remotes tell their sources apart.
    writeFileSync(join(copy, '.git'), `gitdir: ${runGit(['rev-parse', '--absolute-git-dir']).output}\n`)
    const chartCache = flags.chartCache && resolve(flags.chartCache)
    process.chdir(counterpart)
    const existing = inputs.filter((path) => existsSync(path))
    if (existing.length === 0) return { problems: [`${paths.join(', ')}: not in ${ref}`] }
    const valuesFiles = values.flatMap(({ current, previous }) => {
      if (previous && existsSync(previous)) return previous
      // A values file that Git does not have, such as one with secrets, is the same for both versions.
      if (!previous || !isTracked(root, current)) return current
      reportSkipped(previous, `not in ${ref}, so the base is rendered without it`)
      return []
    })
    return tryLoading(() => expandInputPaths(existing), profile, { ...flags, chartCache, values: valuesFiles })
  } finally {
    process.chdir(cwd)
    rmSync(temporary, { recursive: true, force: true })
  }
}

const isTracked = (root: string, path: string): boolean =>
  runGit(['-C', root, 'ls-files', '--error-unmatch', '--', path]).ok

/**
 * `helm dependency build` writes archives that Git usually ignores. They fit the base if its lock file is the same,
 * except those of local dependencies, whose sources may have changed.
 */
function copyChartDependencies(root: string, copy: string): void {
  const archives = runGit(['-C', root, 'ls-files', '-z', '--others', '--', ':(glob)**/charts/*.tgz']).output
  for (const archive of archives.split('\0').filter(Boolean)) {
    const [now, then] = [root, copy].map((folder) => join(folder, archive, '../../Chart.lock')) as [string, string]
    const hasSameLock = [now, then].every((lock) => existsSync(lock)) && readTextFile(now) === readTextFile(then)
    const isLocal = hasSameLock && readTextFile(now).includes('file://')
    const folder = dirname(join(copy, archive))
    const staysInside = (path: string) => !existsSync(path) || isInside(realpathSync(copy), realpathSync(path))
    if (hasSameLock && !isLocal && [folder, dirname(folder)].every(staysInside))
      cpSync(join(root, archive), join(copy, archive))
  }
}

/** Loads what `--base` or `--base-ref` adds to the input. @throws As `loadBase`. */
export function loadChange(
  paths: readonly string[],
  profile: ApiProfile,
  flags: InputFlags & BaseFlags,
  { manifests }: ManifestInput,
): Pick<ManifestInput, 'base' | 'upgraded'> {
  const base = loadBase(paths, profile, flags)
  const canBeReadAgain = paths.every((path) => !isStandardInput(path) && !statSync(path).isFIFO())
  const roots = base === undefined || !canBeReadAgain ? undefined : expandInputPaths(paths)
  if (roots === undefined || !manifests.some(({ source }) => source?.chart !== undefined)) return { base }
  try {
    return { base, upgraded: loadExpandedPaths(roots, profile, { ...flags, isUpgrade: true }).manifests }
  } catch (error) {
    if (!(error instanceof InvalidInputError)) throw error
    // Many charts demand the passwords that they would look up in the cluster.
    printErrorLine(`The upgrade applies the charts as rendered for an installation, because ${error.message}`)
    return { base }
  }
}
