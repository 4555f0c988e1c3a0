/** Reads the config file as it was in an earlier commit, which says how the application was deployed then. */
import { realpathSync, rmSync } from 'node:fs'
import { dirname, join, resolve, sep } from 'node:path'
import { toRelativePath } from '../../common/confine.ts'
import { InvalidInputError } from '../../common/errors.ts'
import { type ConfigFile, readConfigFile } from '../../input/config.ts'
import { HELM_READS_ANOTHER_FILE } from '../../input/configured-manifests.ts'
import { type InputFlags, isManifestFile } from '../../input/manifests.ts'
import { reportSkipped } from '../../output/skipped-files.ts'
import { createRevisionFolder } from './checkout.ts'
import type { Application } from './load.ts'
import type { Repository } from './repository.ts'

/**
 * Returns undefined if the commit lacks the file, or if that version does not load. A config file with code runs among
 * the other files of its commit, but without `node_modules`.
 */
export async function readEarlierConfig(
  repository: Repository,
  commit: string,
  { file }: ConfigFile,
): Promise<ConfigFile | undefined> {
  const path = repository.locate(file)?.replaceAll(sep, '/')
  // A link could lead to any file on this computer.
  if (path === undefined || !repository.run(['ls-tree', commit, '--', path]).startsWith('100')) return undefined
  const temporary = createRevisionFolder()
  try {
    const root = join(temporary, 'tree')
    repository.export(commit, root, join(temporary, 'index'), isManifestFile(file) ? path : undefined)
    return { ...(await readConfigFile(join(root, path))), file }
  } catch (error) {
    if (!(error instanceof InvalidInputError)) throw error
    if (repository.ask('diff', '--quiet', commit, '--', path) === undefined)
      reportSkipped(`${file} of ${commit.slice(0, 7)}`, 'it does not load, so that version gets the present settings')
    return undefined
  } finally {
    rmSync(temporary, { recursive: true, force: true })
  }
}

/**
 * Returns the application as an earlier config file describes it, with the paths of the working tree.
 *
 * @param given The flags or options that take precedence over either config file.
 */
export function withEarlierConfig(
  present: Application,
  given: InputFlags,
  config: ConfigFile | undefined,
): Application {
  const { manifests, namespace, values = [], set = [], release } = config?.application ?? {}
  if (config === undefined || manifests === undefined) return present
  const toPath = (written: string): string => toRelativePath(resolve(realpathSync(dirname(config.file)), written))
  const valuesFiles = values.map(toPath).filter((path) => !HELM_READS_ANOTHER_FILE.test(path))
  const flags = {
    ...present.flags,
    namespace: given.namespace ?? namespace,
    values: [...valuesFiles, ...(given.values ?? [])],
    set: [...set, ...(given.set ?? [])],
    release: given.release ?? release,
  }
  return { paths: manifests.map(toPath), flags }
}
