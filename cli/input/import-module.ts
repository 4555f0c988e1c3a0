/** Loads the user's TypeScript or JavaScript, ESM or CommonJS. A module shares this process's copy of the library. */
import { readFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { pathToFileURL } from 'node:url'
import { getErrorMessage } from '#runtime/error-message'
import { InvalidInputError } from '../errors.ts'
import { PACKAGE_ROOT } from '../package-root.ts'
import { interceptExit } from './intercept-exit.ts'

/** By module name, a function that returns the module or a promise of it. It is called at each import. */
type ModuleLoaders = Readonly<Record<string, () => unknown>>

const IS_RUN_FROM_SOURCE = import.meta.url.endsWith('.ts')
const LOAD_TIMEOUT_MS = 600_000

/** Matches the error for a vitest global that was not imported. It is used only to add a hint to the message. */
const MISSING_TEST_GLOBAL = /^(describe|suite|test|it|expect|vi|(before|after)(All|Each)) is not defined$/

/** Returns the path of a package entry point. Importing one statically would create an import cycle. */
const locateEntryPoint = (name: string): string =>
  join(PACKAGE_ROOT, IS_RUN_FROM_SOURCE ? `${name}.ts` : `dist/${name}.js`)

export const importEntryPoint = (name: string): Promise<unknown> => import(pathToFileURL(locateEntryPoint(name)).href)

/** @throws {InvalidInputError} When the module cannot be loaded. */
export async function importModule(file: string): Promise<unknown> {
  const filename = resolve(file)
  const jiti = await createLoader(filename, {})
  return guardLoading(file, () => jiti.import(filename))
}

/**
 * Evaluates a module anew, with its source passed through `edit`, and with `loaders` for some of its imports. It shares
 * the modules that `importModule` has loaded, such as those of the config file.
 */
export async function evaluateModule(
  filename: string,
  loaders: ModuleLoaders,
  edit: (source: string) => string,
): Promise<unknown> {
  const jiti = await createLoader(filename, loaders)
  const cached = new Set(Object.keys(jiti.cache))
  try {
    // Without `forceTranspile`, Node.js would import a JavaScript file natively and bypass `loaders`.
    return await jiti.evalModule(edit(readFileSync(filename, 'utf8')), { filename, async: true, forceTranspile: true })
  } finally {
    // The user's modules are removed from the cache, because they still refer to this call's `loaders`.
    for (const path of Object.keys(jiti.cache))
      if (!cached.has(path) && !path.includes('node_modules')) delete jiti.cache[path]
  }
}

async function createLoader(filename: string, loaders: ModuleLoaders) {
  const { createJiti } = await import('jiti')
  const { enableKubectlFiles } = await import('./kubectl-files.ts')
  enableKubectlFiles()
  const virtualModules = {
    xstate: await import('xstate'),
    'kube-orrery': await import('#machines/index'),
    'kube-orrery/diagrams': await import('#machines/diagrams'),
    'kube-orrery/machines': await import('#machines/machines'),
    'kube-orrery/testing': await import('#machines/testing'),
    'kube-orrery/controller': await import('#client/index'),
    'kube-orrery/runtime': await import('#runtime/index'),
  }
  // When run from source, this entry point is shared, or each importing file would transpile the whole library.
  const shared = IS_RUN_FROM_SOURCE && { 'kube-orrery/node': () => importEntryPoint('cli/library/node') }
  for (const [name, get] of Object.entries({ ...shared, ...loaders }))
    Object.defineProperty(virtualModules, name, { get })
  const alias = { 'kube-orrery/node': locateEntryPoint('cli/library/node') }
  return createJiti(filename, { alias, virtualModules, fsCache: false, interopDefault: false })
}

/** @throws {InvalidInputError} When `load` throws, calls `process.exit`, or does not finish. */
export async function guardLoading<T>(file: string, load: () => Promise<T>): Promise<T> {
  let timer: NodeJS.Timeout | undefined
  const timeout = new Promise<never>((_, reject) => {
    const message = `it is still loading after ${LOAD_TIMEOUT_MS / 60_000} minutes. Look for an await that never ends.`
    timer = setTimeout(() => reject(new Error(message)), LOAD_TIMEOUT_MS).unref()
  })
  try {
    return await interceptExit(
      () => Promise.race([load(), timeout]),
      () => new Error('it calls process.exit while it is loaded, so nothing was checked'),
    )
  } catch (error) {
    const [message = ''] = getErrorMessage(error).split('\nRequire stack:')
    const hint = MISSING_TEST_GLOBAL.test(message)
      ? "; import it from 'vitest', whose globals orrery does not define"
      : ''
    throw new InvalidInputError(`${file}: ${message}${hint}`)
  } finally {
    clearTimeout(timer)
  }
}

/** Lists a module's exports and their members, which covers CommonJS exports under `default` and exported lists. */
export const listExportedValues = (exported: unknown): unknown[] => [
  ...new Set([exported, ...listValues(exported), ...listValues(exported).flatMap(listValues)]),
]

const listValues = (value: unknown): unknown[] =>
  typeof value === 'object' && value !== null ? Object.values(value) : []
