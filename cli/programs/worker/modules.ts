/** Starts the program with Node's own module loaders. Those are extended only for TypeScript and for `alias`. */
import { posix } from 'node:path'
import { pathToFileURL } from 'node:url'
import { TYPESCRIPT_FILE } from '../messages.ts'
import { requireBuiltin } from './internals.ts'
import { packageFolder, reportUnsupported, source, start } from './kernel.ts'
import { installModuleHooks } from './module-hooks.ts'
import { findTypeScriptFormat, usesCompiler } from './typescript.ts'

interface CommonJsLoader {
  readonly _cache: Record<string, unknown>
  _preloadModules(specifiers: readonly string[]): void
  _load(path: string, parent: null, isMain: true): void
  runMain(path: string): void
}

interface EsModuleLoader {
  import(specifier: string, parentUrl: string, attributes: object): Promise<unknown>
}

export function runMain(): void {
  const loader = requireBuiltin<CommonJsLoader>('node:module')
  // The thread's own script is no part of the program.
  for (const path of Object.keys(loader._cache)) delete loader._cache[path]
  delete process.mainModule
  if (usesCompiler || Object.keys(source.alias).length > 0) installModuleHooks()
  // A program never sees a garbage collection, so asking for one has no effect.
  if (start.exposesGc) Object.assign(globalThis, { gc() {} })

  loader._preloadModules(listPreloads('require'))
  const script = start.script ?? posix.join(packageFolder, source.entry)
  if (TYPESCRIPT_FILE.test(script) && !usesCompiler)
    reportUnsupported(
      `running ${script}, which needs esbuild, a package with TypeScript files, and TypeScript 7.1 for decorator metadata,`,
    )
  const runScript = () => {
    const format = findTypeScriptFormat(script)
    if (format === 'module') importInOrder([pathToFileURL(script).href])
    else if (format === 'commonjs') loader._load(script, null, true)
    else loader.runMain(script)
  }
  const imports = listPreloads('import')
  if (imports.length === 0) runScript()
  else importInOrder(imports, runScript)
}

const listPreloads = (kind: 'require' | 'import'): string[] =>
  (start.preloads ?? []).filter((preload) => preload.kind === kind).map(({ specifier }) => specifier)

function importInOrder(specifiers: readonly string[], next?: () => void): void {
  // Only this function makes a rejection an uncaught error, and an `await` that never settles the exit code 13.
  const { runEntryPointWithESMLoader } = requireBuiltin<{
    runEntryPointWithESMLoader(run: (loader: EsModuleLoader) => Promise<void>): void
  }>('internal/modules/run_main')
  runEntryPointWithESMLoader(async (loader) => {
    for (const specifier of specifiers) await loader.import(specifier, pathToFileURL(`${start.cwd}/`).href, {})
    next?.()
  })
}
