/** Reads a Git repository, without changing its index or its files, and without running its hooks. */
import { spawnSync } from 'node:child_process'
import { existsSync, realpathSync, statSync } from 'node:fs'
import { dirname, join, relative, resolve, sep } from 'node:path'
import { isInside, toRelativePath } from '../../common/confine.ts'
import { InvalidInputError } from '../../common/errors.ts'
import { quoteForShell } from '../../output/shell.ts'

/** A Git hook that runs the tests sets these for its own repository, which need not be that of the manifests. */
const HOOK_VARIABLES = { GIT_DIR: undefined, GIT_WORK_TREE: undefined, GIT_INDEX_FILE: undefined }

function runGit(folder: string, args: readonly string[], env: NodeJS.ProcessEnv = {}) {
  // Writing an index runs a hook, which a relative `core.hooksPath` takes from the checkout under test.
  const settings = ['-c', 'core.hooksPath=/dev/null', '-c', 'core.sparseCheckout=false', '--literal-pathspecs']
  const { error, status, stdout, stderr } = spawnSync('git', ['-C', folder, ...settings, ...args], {
    encoding: 'utf8',
    env: { ...process.env, ...HOOK_VARIABLES, GIT_OPTIONAL_LOCKS: '0', ...env },
    maxBuffer: Infinity,
  })
  if (error !== undefined) throw new InvalidInputError(`an earlier version needs git on the PATH: ${error.message}`)
  return { ok: status === 0, output: (status === 0 ? stdout : stderr).trimEnd() }
}

export class Repository {
  /** The real path of the working tree. */
  readonly root: string

  /** @throws {InvalidInputError} When the file or folder is in no repository. */
  constructor(path: string) {
    const { ok, output } = runGit(statSync(path).isDirectory() ? path : dirname(path), ['rev-parse', '--show-toplevel'])
    if (!ok) throw new InvalidInputError(`an earlier version of ${path} needs a Git repository: ${output}`)
    this.root = realpathSync(output)
  }

  /** Returns undefined if the command fails. */
  ask(...args: string[]): string | undefined {
    const { ok, output } = runGit(this.root, args)
    return ok ? output : undefined
  }

  /** @throws {InvalidInputError} When the command fails. */
  run(args: readonly string[], env?: NodeJS.ProcessEnv): string {
    const { ok, output } = runGit(this.root, args, env)
    if (!ok) throw new InvalidInputError(`git ${args[0]} failed: ${output}`)
    return output
  }

  /** Runs a command that prints paths with `-z`, and makes them absolute. */
  listPaths(...args: string[]): string[] {
    return this.run(args)
      .split('\0')
      .filter(Boolean)
      .map((path) => resolve(this.root, path))
  }

  /** Returns a command for the user, which works in the working directory. */
  formatCommand(...args: string[]): string {
    const folder = isInside(this.root, realpathSync('.')) ? [] : ['-C', toRelativePath(this.root)]
    return ['git', ...folder, ...args].map(quoteForShell).join(' ')
  }

  findCommit(ref: string): string | undefined {
    return this.ask('rev-parse', '--verify', '--quiet', '--end-of-options', `${ref}^{commit}`)
  }

  isShallow(): boolean {
    return this.ask('rev-parse', '--is-shallow-repository') === 'true'
  }

  /** Returns the first parent, also if a shallow clone lacks it. Only a repository's first commit has none. */
  findParent(commit: string): string | undefined {
    return /^tree \w+\nparent (\w+)/.exec(this.run(['cat-file', 'commit', commit]))?.[1]
  }

  /**
   * Returns a path from the root, or undefined if it lies outside. A link inside the repository is not resolved, because
   * it may be a regular file or folder in another commit.
   */
  locate(path: string): string | undefined {
    const real = existsSync(path) ? realpathSync(path) : resolve(path)
    if (!isInside(this.root, real)) return undefined
    return relative(this.root, isInside(this.root, resolve(path)) ? path : real) || '.'
  }

  isTracked(path: string): boolean {
    return this.ask('ls-files', '--error-unmatch', '--', resolve(path)) !== undefined
  }

  /** Lists the files that differ between two commits, or between one and the working tree with its new files. */
  listChangedFiles(from: string, to?: string): string[] {
    const tracked = this.listPaths('diff', '--name-only', '--no-renames', '-z', from, ...(to ? [to] : []), '--')
    return to ? tracked : [...tracked, ...this.listPaths('ls-files', '--others', '--exclude-standard', '-z')]
  }

  /** Writes the files of a commit, or only one of them, to `folder`. `index` is a temporary file. */
  export(commit: string, folder: string, index: string, file?: string): void {
    const env = { GIT_INDEX_FILE: index }
    this.run(['read-tree', '--no-sparse-checkout', commit], env)
    this.run(['checkout-index', `--prefix=${join(folder, sep)}`, ...(file ? ['--', file] : ['--all'])], env)
  }
}
