/**
 * Tells Vitest which files a test file has read, so that `--since-last-run` runs it again when one of them changes. With
 * `experimental.recordDependencies`, `--changed` and `related` use the same record.
 *
 * Vitest itself records only imports, and has no function with which a test can add a file. This module therefore adds
 * to the undocumented set in the worker's state, as Vitest does for snapshot files. If that state changes,
 * test/e2e/package/vitest-selection.test.ts fails. The module does not import Vitest, and does nothing without it.
 */
import { existsSync } from 'node:fs'
import { dirname, resolve, sep } from 'node:path'
import type { WorkerGlobalState } from 'vitest'
import { clearBetweenRuns } from '#actor-model/base/reruns'
import { observeManifestReads } from './manifest-reads.ts'
import { isInRevisionFolder } from './revision-folder.ts'

/** Vitest replaces the state between test files, so it is looked up each time. */
const findWorker = (): WorkerGlobalState | undefined => Reflect.get(globalThis, '__vitest_worker__')

/** The paths that all test files of this process have added so far. */
const addedPaths = clearBetweenRuns(new Set<string>())

export const isVitestRecording = (): boolean => findWorker()?.dependencies !== undefined

/** Adds files or folders to the dependencies of the running test file. They need not exist. */
export function addVitestDependencies(paths: Iterable<string>): void {
  const worker = findWorker()
  if (worker?.dependencies === undefined) return
  const { dependencies } = worker
  const importLists = worker.config.isolate ? [] : listImportsOfUserModules(worker)
  for (const path of paths) {
    if (isInRevisionFolder(path)) continue
    const id = findExistingPath(resolve(path)).replaceAll(sep, '/')
    dependencies.add(id)
    addedPaths.add(id)
    // Vitest removes the query. Without one, a program's file could be taken for a module, and close a cycle of imports.
    for (const imports of importLists) imports.add(`${id}?read`)
  }
}

let areOwnReadsObserved = false

/** Also adds the manifests that the test's own code reads from now on. */
export function addOwnReadsToVitestDependencies(): void {
  if (areOwnReadsObserved || !isVitestRecording()) return
  areOwnReadsObserved = true
  observeManifestReads((path) => addVitestDependencies([path]))
}

/** For a module that is evaluated once in a process and outside Vitest, so that any earlier read may have been its own. */
export const addEarlierVitestDependencies = (): void => addVitestDependencies([...addedPaths])

/** Vitest takes a missing file for a changed one. Its folder changes only when an entry is added or removed. */
const findExistingPath = (path: string): string =>
  existsSync(path) || dirname(path) === path ? path : findExistingPath(dirname(path))

/**
 * Without isolation, a helper module can keep what it has read for the next test file, which then reads nothing. Vitest
 * follows the imports of such a module for each file, so a path counts as an import of all the user's present modules.
 */
function listImportsOfUserModules({ dependencies, evaluatedModules }: WorkerGlobalState): Set<string>[] {
  const importLists: Set<string>[] = []
  const ids = new Set(dependencies)
  // The loop also visits the IDs that it adds.
  for (const id of ids) {
    const module = evaluatedModules.getModuleById(id)
    if (module?.meta === undefined || 'externalize' in module.meta) continue
    importLists.push(module.imports)
    for (const imported of module.imports) ids.add(imported)
  }
  return importLists
}
