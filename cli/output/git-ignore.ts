/** Keeps Git from offering the files that hold Secrets or credentials. See docs/SECURITY.md. */
import { spawnSync } from 'node:child_process'
import { appendFileSync, existsSync, mkdirSync, readFileSync, realpathSync } from 'node:fs'
import { basename, dirname, join, resolve } from 'node:path'
import { isInside } from '../common/confine.ts'
import { resolveOutputPath } from './links.ts'

const HEADING = '# kube-orrery: these files hold Secrets or credentials.'

/**
 * Adds patterns to the `.gitignore` of a folder that kube-orrery fills, so that they stay with a copy of the folder.
 *
 * @throws {UnsafeLinkError} When that file is a link that leads out of the working directory.
 */
export function ignoreInFolder(folder: string, patterns: readonly string[]): void {
  const file = resolveOutputPath(join(folder, '.gitignore'))
  // A project's own `.gitignore` must reach its repository, even if it begins with these lines.
  const isProject = realpathSync(folder) === realpathSync('.')
  addPatterns(file, isProject || existsSync(file) ? patterns : [...patterns, '/.gitignore'])
}

/**
 * Makes Git ignore one file among the user's own. The repository's `info/exclude` does that without changing a tracked
 * file. A project that has no usable repository yet gets a `.gitignore` beside the file. So does one with a rule such
 * as `!*.json`, because every `.gitignore` outranks `info/exclude`.
 *
 * @param path An absolute path without links, whose folder exists.
 */
export function ignoreFile(path: string): void {
  const isExcluded = excludeFromRepository(path)
  const needsRule = isExcluded ? isOfferedByGit(path) : isInside(realpathSync('.'), path)
  if (needsRule) ignoreInFolder(dirname(path), [toPattern(basename(path))])
}

export function runGit(cwd: string, args: readonly string[]) {
  // A Git hook sets these variables for its own repository, and Git then takes `cwd` for the root.
  const env = { ...process.env, GIT_DIR: undefined, GIT_WORK_TREE: undefined }
  return spawnSync('git', args, { cwd, env, encoding: 'utf8' })
}

/** Only the rules count, because no further rule would hide a file that is already tracked. */
const isOfferedByGit = (path: string): boolean =>
  runGit(dirname(path), ['check-ignore', '--quiet', '--no-index', `./${basename(path)}`]).status === 1

/** Returns false if Git finds no repository around the file, or if that repository is read-only. */
function excludeFromRepository(path: string): boolean {
  const cwd = dirname(path)
  const { status, stdout } = runGit(cwd, ['rev-parse', '--show-prefix', '--git-path', 'info/exclude'])
  if (status !== 0) return false
  const [prefix = '', exclude = ''] = stdout.split('\n')
  try {
    mkdirSync(resolve(cwd, dirname(exclude)), { recursive: true })
    addPatterns(resolve(cwd, exclude), [toPattern(prefix + basename(path))])
    return true
  } catch {
    return false
  }
}

/** Returns the pattern that matches only this relative path. A pattern cannot contain a line break. */
const toPattern = (path: string): string => `/${path.replaceAll(/[\\*?[ ]/g, '\\$&').replaceAll(/[\r\n]/g, '?')}`

function addPatterns(file: string, patterns: readonly string[]): void {
  const text = existsSync(file) ? readFileSync(file, 'utf8') : ''
  const lines = text.split(/\r?\n/)
  const ignoresEverything = lines.includes('*') && !lines.some((line) => line.startsWith('!'))
  const missing = patterns.filter((pattern) => !lines.includes(pattern))
  if (ignoresEverything || missing.length === 0) return
  const added = lines.includes(HEADING) ? missing : [HEADING, ...missing]
  // Appending loses nothing if several test workers write at once.
  appendFileSync(file, `${lines.at(-1) === '' ? '' : '\n'}${added.join('\n')}\n`)
}
