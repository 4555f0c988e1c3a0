/** The example that `orrery init` writes if it is given no manifests. */

import { readFileSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { listFolder } from '../common/confine.ts'
import { PACKAGE_ROOT } from '../common/package-root.ts'
import { expandInputPath } from '../input/manifests.ts'

export const readStarterFile = (name: string): string =>
  readFileSync(join(PACKAGE_ROOT, 'docs/examples/starter', name), 'utf8')

/** The example's files in docs/examples/starter. The tests load the manifest, so all are added or none. */
const EXAMPLE_MANIFEST = 'k8s/web.yaml'
const EXAMPLE_FILES = [EXAMPLE_MANIFEST, 'web.test.ts', 'upgrade.test.ts']

export const readExampleFiles = (): Record<string, string> =>
  Object.fromEntries(EXAMPLE_FILES.map((name) => [name, readStarterFile(name)]))

/** Returns a manifest, chart or kustomization of the project, other than the unchanged example. */
export function findOwnManifests(folder: string): string | undefined {
  const example = join(folder, EXAMPLE_MANIFEST)
  const isExample = (path: string) =>
    path === example && readFileSync(path, 'utf8') === readStarterFile(EXAMPLE_MANIFEST)
  // Every file in the example's folder counts, because it may be a template in a format that is not read.
  const neighbours = listFolder(dirname(example), folder).files.filter((path) => !basename(path).startsWith('.'))
  return [...neighbours, ...expandInputPath(folder, { isRepository: true })].find((path) => !isExample(path))
}
