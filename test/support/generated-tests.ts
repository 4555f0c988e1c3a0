/** Writes every variant of the code that `orrery init --manifests` generates. */
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { type AppLoading, formatTestFiles, type TestTarget } from '#cli/init/test-files'

const HOSTILE = '\'"\\`${exit()}`\n*/'
/** With the longest name, a constant no longer fits on a line. */
const NAMES = ['web', HOSTILE, 'a'.repeat(101), 'a'.repeat(102), 'a'.repeat(253)]

const listTargets = (name: string): TestTarget[] => [
  { kind: 'Deployment', name, container: name },
  { kind: 'StatefulSet', name, container: name, timeoutMinutes: 15, scaleDownMinutes: 6 },
]

const listLoadings = (name: string): AppLoading[] => [
  { loadOptions: {}, standIns: new Map() },
  { loadOptions: {}, standIns: new Map([[name, 'web']]) },
  { loadOptions: { allowRemote: true, enableHelm: true, apiVersions: [name, 'a/v1'] }, standIns: new Map() },
]

/** Writes each variant into a folder of its own below `directory`. */
export function writeGeneratedVariants(directory: string): void {
  const variants = NAMES.flatMap((name) =>
    listLoadings(name).flatMap((loading) =>
      listTargets(name).map((target, i) => formatTestFiles(target, loading, i === 0 ? 'ts' : 'mts')),
    ),
  )
  for (const [index, files] of variants.entries()) {
    const folder = join(directory, `variant-${index}`)
    mkdirSync(folder)
    for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text)
  }
}
