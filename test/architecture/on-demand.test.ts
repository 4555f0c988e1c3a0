/** A model without a cluster does not load the simulator. See "Load the simulator on demand" in docs/internals/build.md. */
import { posix } from 'node:path'
import { expect, test } from 'vitest'
import { machineCatalog } from '#machines/catalogue'
import { listProjectFiles, readText } from '#test/support/repository-files'
import { parseOnDemandImports } from '../../cli/dev/on-demand.js'

const SIMULATOR = new Set([
  ...machineCatalog.map(({ source }) => source),
  'machines/shared/api/versions/data/definitions.generated.ts',
  'runtime/cluster/cluster.ts',
])
/** Type stripping keeps an import whose names are each marked with `type`, so only `import type` is left out. */
const STATIC_IMPORT = /(?<=^(?:import|export) (?!type )(?:(?:\{[^}]*\}|\* as \w+|\*|\w+) from )?')[^']+/gm

const subpaths: Record<string, unknown> = JSON.parse(readText('package.json')).imports

/** Returns undefined for a package, and for an import on demand. */
function resolveImport(specifier: string, importer: string): string | undefined {
  if (specifier.startsWith('.')) return posix.join(posix.dirname(importer), specifier)
  const [prefix, ...path] = specifier.split('/')
  const target = subpaths[`${prefix}/*`]
  if (prefix === '#on-demand' || typeof target !== 'string') return undefined
  return posix.normalize(target.replace('*', path.join('/')))
}

/** Returns the shortest chain of static imports from a file into the simulator. */
function findWayToSimulator(entry: string): string[] | undefined {
  const chains = new Map([[entry, [entry]]])
  for (const [file, chain] of chains) {
    if (SIMULATOR.has(file)) return chain
    for (const specifier of readText(file).match(STATIC_IMPORT) ?? []) {
      const imported = resolveImport(specifier, file)
      if (imported !== undefined) chains.getOrInsert(imported, [...chain, imported])
    }
  }
  return undefined
}

test.each([
  'runtime/public-api/testing.ts',
  'cli/public-api/testing.ts',
  'cli/public-api/node-test.ts',
  'cli/public-api/vitest/index.ts',
  'cli/public-api/vitest/model-report.ts',
  'cli/commands/paths.ts',
  'cli/testing/test-files/scenario-test-options.ts',
])('%s reaches the simulator only through #on-demand', (entry) => {
  expect(findWayToSimulator(entry)).toBeUndefined()
})

test('a static import of the simulator is found', () => {
  expect(findWayToSimulator('runtime/public-api/index.ts')?.at(-1)).toBeOneOf([...SIMULATOR])
})

test('only functions are imported on demand, since a stub cannot stand for a class or a constant', async () => {
  const sources = listProjectFiles().filter((file) => /^(cli|runtime)\/.*\.ts$/.test(file))
  const imports = sources.flatMap((file) => parseOnDemandImports(readText(file)))
  expect(imports).not.toEqual([])
  for (const { path, names } of imports) {
    const exported = await import(/* @vite-ignore */ `../../${path}.ts`)
    const isPlainFunction = (name: string) => typeof exported[name] === 'function' && !/^class\b/.test(exported[name])
    expect(
      names.filter((name) => !isPlainFunction(name)),
      path,
    ).toEqual([])
  }
})
