/** Decides whether the working tree can stand for the Git source that an application names. */
import { readFileSync, statSync } from 'node:fs'
import { basename, join, resolve } from 'node:path'
import { tryCall } from '#actor-model/base/try-call'
import { UnavailableSourceError } from '../../common/run-tool.ts'
import { listRepositoryRoots } from './repository.ts'

export interface GitSource {
  readonly url: string
  /** Undefined for the default branch. */
  readonly branch?: string | undefined
  /** A commit, a tag or a range of tags. */
  readonly pin?: string | undefined
}

const DEFAULT_BRANCH = /^(refs\/heads\/)?(HEAD|main|master|)$/

/** Makes the HTTPS and SSH addresses of a repository equal. */
export const normalizeUrl = (url: string): string =>
  url
    .toLowerCase()
    .replace(/^([a-z+]+:\/\/)?([^@/]+@)?/, '')
    .replace(/:(\d+\/)?/, '/')
    .replace(/(\.git)?\/*$/, '')

function readGitFile(file: string): string {
  return tryCall(() => (statSync(file).isFile() ? readFileSync(file, 'utf8') : '')) ?? ''
}

/**
 * Lists the URLs of the Git remotes. It reads the config file, because running Git for each application is too slow.
 */
function listRemotes(file: string): string[] {
  const [root] = listRepositoryRoots(file)
  if (root === undefined) return []
  const gitFolder = resolve(root, /^gitdir: (.+)/.exec(readGitFile(join(root, '.git')))?.[1] ?? '.git')
  const commonFolder = resolve(gitFolder, readGitFile(join(gitFolder, 'commondir')).trim())
  return readGitFile(join(commonFolder, 'config'))
    .split(/^\s*\[/m)
    .filter((section) => section.startsWith('remote '))
    .flatMap((section) => /^\s*url\s*=\s*(?!file:)(\S+:\S+)/m.exec(section)?.[1] ?? [])
    .map(normalizeUrl)
}

/** Whether a remote of the checkout that contains `file` has this address. */
export const isGitRemoteOfCheckout = (file: string, url: string): boolean =>
  listRemotes(file).includes(normalizeUrl(url))

/** Whether the URL names another repository. Only names are compared, so that forks and mirrors still match. */
export function isOtherRepository(file: string, url: string): boolean {
  const names = listRemotes(file).map((remote) => basename(remote))
  return names.length > 0 && !names.includes(basename(normalizeUrl(url)))
}

/** Whether the checkout has the name that `git clone` would give it. A CI job and `--base-ref` keep that name. */
export const isCloneOf = (file: string, url: string): boolean =>
  basename(listRepositoryRoots(file)[0] ?? '').toLowerCase() === basename(normalizeUrl(url))

/**
 * Checks that the working tree can be used in place of a Git source. Returns an empty list if that is certain, and
 * otherwise a description of the source, to be reported as an assumption.
 *
 * @param isThisRepository Whether the URL is known to be that of the checkout.
 * @throws {UnavailableSourceError} When the source is another repository, or is pinned to a commit or tag.
 */
export function matchWorkingTree(
  file: string,
  { url, branch = '', pin }: GitSource,
  isThisRepository = isGitRemoteOfCheckout(file, url),
): string[] {
  if (!isThisRepository && isOtherRepository(file, url))
    throw new UnavailableSourceError(`its source ${url} is not a Git remote of this checkout`)
  if (pin !== undefined)
    throw new UnavailableSourceError(`its source is revision ${pin} of ${url}, not the working tree`)
  if (!DEFAULT_BRANCH.test(branch)) return [`${branch} of ${url}`]
  return isThisRepository ? [] : [url]
}
