/** Finds the commit that is deployed, as far as Git can tell. */
import { InvalidInputError } from '../../../common/errors.ts'
import type { Inputs } from '../../revision/inputs.ts'
import type { Repository } from '../../revision/repository.ts'

const FULL_HISTORY_HINT = 'In GitHub Actions, give actions/checkout the option fetch-depth: 0.'

/** GitHub gives a push that creates a branch a previous commit of all zeros. */
const readExplicitBase = (): string | undefined =>
  process.env['ORRERY_BASE_REF']?.trim().replace(/^0+$/, '') || undefined

/** Says how to get a branch or a commit that the clone lacks, with its history. */
function adviseFetch(repository: Repository, ref: string): string {
  const remotes = repository.run(['remote']).split('\n')
  const remote = remotes.find((name) => ref.startsWith(`${name}/`))
  const branch = remote && `${ref.slice(remote.length + 1)}:refs/remotes/${ref}`
  const isShallow = repository.isShallow()
  const args = ['fetch', ...(isShallow ? ['--unshallow'] : []), remote ?? 'origin', branch ?? ref]
  return `Run: ${repository.formatCommand(...args)}${isShallow ? `\n${FULL_HISTORY_HINT}` : ''}`
}

function requireCommit(repository: Repository, ref: string, setting: string): string {
  const commit = repository.findCommit(ref)
  if (commit !== undefined) return commit
  const problem = `${setting} is ${ref}, which the ${repository.isShallow() ? 'shallow clone' : 'repository'} of the manifests lacks.`
  if (repository.findCommit(`refs/remotes/origin/${ref}`))
    throw new InvalidInputError(`${problem} Set it to origin/${ref}.`)
  if (repository.run(['remote']) === '') throw new InvalidInputError(`${problem} Name the branch that you deploy.`)
  throw new InvalidInputError(`${problem} ${adviseFetch(repository, ref)}`)
}

/**
 * Returns undefined for a repository's first commit.
 *
 * @throws {InvalidInputError} When a shallow clone lacks the parent.
 */
export function requireParent(repository: Repository, commit: string): string | undefined {
  const parent = repository.findParent(commit)
  if (parent === undefined || repository.findCommit(parent) !== undefined) return parent
  throw new InvalidInputError(
    `This shallow clone lacks the commit before ${commit.slice(0, 7)}. Run: ${repository.formatCommand('fetch', '--unshallow')}\n${FULL_HISTORY_HINT}`,
  )
}

export interface BaseCommit {
  readonly commit: string
  /** Set if the commit is `HEAD`, and the change is what has not been committed. */
  readonly isUncommitted: boolean
}

/**
 * Returns undefined if there is no earlier commit.
 *
 * @throws {InvalidInputError} When the clone lacks the base; gives the command that fetches it.
 */
export function findBaseCommit(repository: Repository, baseRef: string, inputs: Inputs): BaseCommit | undefined {
  const explicit = readExplicitBase()
  if (explicit !== undefined)
    return { commit: requireCommit(repository, explicit, 'ORRERY_BASE_REF'), isUncommitted: false }
  const head = repository.findCommit('HEAD')
  if (head === undefined) return undefined
  const mergeBase = repository.ask('merge-base', head, requireCommit(repository, baseRef, 'check.baseRef'))
  if (mergeBase === undefined)
    throw new InvalidInputError(
      repository.isShallow()
        ? `This shallow clone lacks the merge base of HEAD and ${baseRef}. ${adviseFetch(repository, baseRef)}`
        : `HEAD and ${baseRef} have no commit in common. Set check.baseRef to the branch that you deploy.`,
    )
  if (mergeBase !== head) return { commit: mergeBase, isUncommitted: false }
  if (inputs.haveChanged(head)) return { commit: head, isUncommitted: true }
  const parent = requireParent(repository, head)
  return parent === undefined ? undefined : { commit: parent, isUncommitted: false }
}
