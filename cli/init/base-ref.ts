/** Finds the branch from which the manifests are deployed, for the setting `check.baseRef`. It uses no network. */

import { dirname } from 'node:path'
import { isFile } from '../common/confine.ts'
import { runGit } from '../output/git-ignore.ts'

const USUAL_BRANCHES = ['main', 'master']

/**
 * Returns the default branch of the remote, as in `origin/main`, or a local `main` or `master` if there is no remote.
 * Returns undefined outside Git, and if no such branch is known.
 *
 * @param path A file or folder of the manifests.
 */
export function findBaseRef(path: string): string | undefined {
  const git = (...args: string[]): string | undefined => {
    const { status, stdout } = runGit(isFile(path) ? dirname(path) : path, args)
    return status === 0 ? stdout.trim() : undefined
  }
  const remotes = git('remote')?.split('\n').filter(Boolean)
  if (remotes === undefined) return undefined
  const hasRef = (ref: string): boolean => git('show-ref', '--verify', '--quiet', ref) !== undefined
  // Before the first commit, the branch has no ref.
  const isLocal = (name: string): boolean => hasRef(`refs/heads/${name}`) || git('branch', '--show-current') === name
  const remote = remotes.includes('origin') ? 'origin' : remotes[0]
  if (remote === undefined) return USUAL_BRANCHES.find(isLocal)

  const prefix = `refs/remotes/${remote}/`
  // Only a clone is sure to know the remote's HEAD, and that may name a branch which has since been renamed.
  const head = git('symbolic-ref', '--quiet', `${prefix}HEAD`)?.slice(prefix.length)
  const name = [head ?? [], USUAL_BRANCHES].flat().find((each) => hasRef(prefix + each)) ?? USUAL_BRANCHES.find(isLocal)
  return name && `${remote}/${name}`
}
