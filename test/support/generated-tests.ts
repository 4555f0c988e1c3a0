/** Writes every variant of the code that `orrery init --manifests` generates. */
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { type AppLoading, formatStartTestFile, formatTestFiles, type TestTarget } from '#cli/init/test-files'

const HOSTILE = '\'"\\`${exit()}`\n*/'
/** With the longest name, a constant no longer fits on a line. */
const NAMES = ['web', HOSTILE, 'a'.repeat(101), 'a'.repeat(102), 'a'.repeat(253)]

function listTargets(name: string): TestTarget[] {
  const requests = [
    undefined,
    { url: name, isRouted: true, isGuess: false },
    { url: name, isRouted: false, isGuess: false },
  ]
  const concessions = [
    {},
    { downtimeReason: 'it is so', nodeReason: 'it is so' },
    { timeoutMinutes: 15 },
    { timeoutMinutes: 15, downtimeReason: 'it is so', nodeReason: 'it is so' },
    { noRolloutReason: 'it is so', refusingPolicies: [name] },
  ]
  const targets = ['Deployment', 'StatefulSet'].flatMap((kind) =>
    requests.flatMap((request) => concessions.map((each) => ({ kind, name, container: name, request, ...each }))),
  )
  return targets as TestTarget[]
}

const listLoadings = (name: string): AppLoading[] => [
  { loadOptions: {}, standIns: new Map() },
  { loadOptions: {}, standIns: new Map([[name, 'web']]) },
  { loadOptions: { allowRemote: true, enableHelm: true, apiVersions: [name, 'a/v1'] }, standIns: new Map() },
]

/** Writes each variant into a folder of its own below `directory`. */
export function writeGeneratedVariants(directory: string): void {
  const [plain] = listLoadings('web') as [AppLoading]
  const variants = [
    ...listTargets('web').map((target) => formatTestFiles(target, plain)),
    ...NAMES.flatMap((name) =>
      listLoadings(name).flatMap((loading) => [
        ...[5, 9].map((index) => formatTestFiles(listTargets(name)[index] as TestTarget, loading)),
        ...[undefined, 15].map((timeoutMinutes) => formatStartTestFile({ timeoutMinutes }, loading)),
      ]),
    ),
  ]
  for (const [index, files] of variants.entries()) {
    const folder = join(directory, `variant-${index}`)
    mkdirSync(folder)
    for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text)
  }
}
