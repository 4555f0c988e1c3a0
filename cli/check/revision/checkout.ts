/**
 * Copies a commit into a temporary folder, and adds what a pipeline would have added before it deployed that commit:
 * the submodules, the dependencies of its charts, and the files that Git ignores. Start with `withCheckout`.
 */
import { cpSync, existsSync, lstatSync, mkdirSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, dirname, join, relative } from 'node:path'
import { findUnsafeReason, toRelativePath } from '../../common/confine.ts'
import { REVISION_FOLDER_PREFIX } from '../../common/revision-folder.ts'
import { supplyDependencies } from './chart-dependencies.ts'
import type { Inputs } from './inputs.ts'
import { Repository } from './repository.ts'

export interface Revision {
  readonly repository: Repository
  readonly commit: string
  readonly inputs: Inputs
}

export interface Checkout {
  /** The copy of the repository's root. */
  readonly root: string
  /** The commands that fetch the submodules which hold an input. */
  readonly missingSubmodules: readonly string[]
  /** By the folder of a chart in the copy, the commands that fetch its dependencies. */
  readonly missingDependencies: ReadonlyMap<string, readonly string[]>
  /** Returns a copy of JSON data, in whose texts each path of the copy is that of the working tree. */
  restorePaths<T>(data: T): T
}

export const createRevisionFolder = (): string => realpathSync(mkdtempSync(join(tmpdir(), REVISION_FOLDER_PREFIX)))

export function withCheckout<T>(revision: Revision, chartCache: string | undefined, use: (checkout: Checkout) => T): T {
  const { repository, inputs } = revision
  const temporary = createRevisionFolder()
  try {
    // The copy keeps the repository's folder name, because a chart at its root takes its release name from it.
    const root = join(temporary, 'tree', basename(repository.root))
    mkdirSync(root, { recursive: true })
    const { charts, missingSubmodules } = exportWithSubmodules(revision, root, join(temporary, 'index'))
    const toWorkingTree = (path: string): string => join(repository.root, relative(root, path))
    const sources = { copy: root, toWorkingTree, chartCache }
    const missingDependencies = new Map(charts.map((chart) => [chart, supplyDependencies(chart, sources)]))
    for (const file of inputs.listIgnoredFiles()) copyIgnoredFile(file, repository.root, root)
    // The copy needs a `.git` entry: it marks the root for Flux and Argo CD paths, and gives access to the Git remotes.
    writeFileSync(join(root, '.git'), `gitdir: ${repository.run(['rev-parse', '--absolute-git-dir'])}\n`)
    const restorePaths = <Data>(data: Data): Data => replaceFolder(data, root, repository.root)
    return use({ root, missingSubmodules, missingDependencies, restorePaths })
  } finally {
    rmSync(temporary, { recursive: true, force: true })
  }
}

/** Returns the folders of the charts that it has written, and the commands that fetch the submodules that it lacks. */
function exportWithSubmodules(
  { repository, commit, inputs }: Revision,
  folder: string,
  index: string,
): { charts: string[]; missingSubmodules: string[] } {
  repository.export(commit, folder, index)
  const charts: string[] = []
  const missingSubmodules: string[] = []
  for (const entry of repository.run(['ls-tree', '-r', '-z', commit]).split('\0')) {
    const [, type, id = '', path = ''] = /^\d+ (\w+) (\w+)\t(.*)/s.exec(entry) ?? []
    if (basename(path) === 'Chart.yaml') charts.push(join(folder, dirname(path)))
    const current = join(repository.root, path)
    if (type !== 'commit' || !inputs.reachInto(current)) continue
    const submodule = existsSync(join(current, '.git')) ? new Repository(current) : undefined
    if (submodule?.findCommit(id) === undefined) {
      const fetch = submodule?.formatCommand('fetch', 'origin', id)
      missingSubmodules.push(fetch ?? repository.formatCommand('submodule', 'update', '--init', '--recursive'))
      continue
    }
    const inner = exportWithSubmodules({ repository: submodule, commit: id, inputs }, join(folder, path), index)
    charts.push(...inner.charts)
    missingSubmodules.push(...inner.missingSubmodules)
  }
  return { charts, missingSubmodules }
}

/** It writes through no link, because the commit could have one to any place. */
function copyIgnoredFile(file: string, root: string, copy: string): void {
  const target = join(copy, relative(root, file))
  let existing = target
  while (lstatSync(existing, { throwIfNoEntry: false }) === undefined) existing = dirname(existing)
  const isSafe = lstatSync(existing).isDirectory() && findUnsafeReason(existing, copy) === undefined
  if (existing !== target && isSafe && findUnsafeReason(file, root) === undefined) cpSync(realpathSync(file), target)
}

function replaceFolder<T>(data: T, folder: string, replacement: string): T {
  const forms = [toRelativePath(folder), folder].map(RegExp.escape).join('|')
  const pattern = new RegExp(`(?:${forms})([\\\\/][^\\s'":]*)?`, 'g')
  const replace = (text: string) => text.replaceAll(pattern, (_, rest = '') => toRelativePath(join(replacement, rest)))
  return JSON.parse(JSON.stringify(data), (_, value) => (typeof value === 'string' ? replace(value) : value))
}
