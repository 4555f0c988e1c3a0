/** Reads the repository. All paths are relative to its root. */
import { readdirSync, readFileSync } from 'node:fs'
import { join, relative } from 'node:path'
import { fileURLToPath } from 'node:url'

const REPOSITORY_ROOT = fileURLToPath(new URL('../..', import.meta.url))

export const readText = (path: string): string => readFileSync(join(REPOSITORY_ROOT, path), 'utf8')

/** @throws If the folder is missing or has no files, because a check of all its files would then pass on nothing. */
export function listFiles(directory: string, { recursive = true } = {}): string[] {
  const files = readdirSync(join(REPOSITORY_ROOT, directory), { recursive, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map(({ parentPath, name }) => relative(REPOSITORY_ROOT, join(parentPath, name)).replaceAll('\\', '/'))
  if (files.length === 0)
    throw new Error(`The folder ${directory} has no files. If they have moved, list the new folder.`)
  return files
}

/** Lists the project's own files, without dependencies and build output. It needs no Git checkout. */
export const listProjectFiles = (): string[] => [
  ...listFiles('.', { recursive: false }),
  ...['.ci', '.ci/bench', '.ci/checks', '.ci/stryker', '.ci/tools'].flatMap((directory) =>
    listFiles(directory, { recursive: false }),
  ),
  ...['.github', 'cli', 'docs', 'machines', 'runtime', 'test'].flatMap((directory) => listFiles(directory)),
]
