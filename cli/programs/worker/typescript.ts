/** Finds and compiles TypeScript files as the project's own build would. The compiler is in the simulation's thread. */
import { existsSync, readFileSync, statSync } from 'node:fs'
import { join, posix } from 'node:path'
import { type Compiler, listSourceCandidates, type ModuleFormat, TYPESCRIPT_FILE } from '../messages.ts'
import { exposeHostFile, findOutsideImport } from './files/image.ts'
import { exchange, hasCompiler, packageFolder, source, start } from './kernel.ts'

const compiler: Compiler = {
  compile: (...args) => exchange({ type: 'compiler', method: 'compile', args }),
  matchPaths: (...args) => exchange({ type: 'compiler', method: 'matchPaths', args }),
}

const namedFiles = [source.entry, start.script ?? '', ...Object.values(source.alias)]
const needsCompiler = start.loadsTypeScript === true || namedFiles.some((path) => TYPESCRIPT_FILE.test(path))
/** Any other process resolves its modules exactly as Node.js does. */
export const usesCompiler = hasCompiler && needsCompiler

/** The format of the files whose name and package leave it open. The first such file decides for the others. */
let defaultFormat: ModuleFormat | undefined

/** Returns the format in which a TypeScript file runs, and undefined for any other file. */
export function findTypeScriptFormat(path: string): ModuleFormat | undefined {
  if (!usesCompiler || !TYPESCRIPT_FILE.test(path)) return undefined
  if (path.endsWith('.cts')) return 'commonjs'
  if (path.endsWith('.mts') || defaultFormat === 'module' || isInEsModulePackage(path)) return 'module'
  // A file with `import.meta` or a top-level `await` cannot become CommonJS.
  const format = 'error' in compiler.compile(path, readFileSync(path, 'utf8'), 'commonjs') ? 'module' : 'commonjs'
  defaultFormat ??= format
  return format
}

function isInEsModulePackage(path: string): boolean {
  const folder = posix.dirname(path)
  const manifest = posix.join(folder, 'package.json')
  if (existsSync(manifest)) return JSON.parse(readFileSync(manifest, 'utf8')).type === 'module'
  return folder !== packageFolder && folder !== '/' && isInEsModulePackage(folder)
}

export function compileTypeScript(path: string, format: ModuleFormat): string {
  const result = compiler.compile(path, readFileSync(path, 'utf8'), format)
  if ('code' in result) return result.code
  throw Object.assign(new SyntaxError(result.error), { stack: `SyntaxError: ${result.error}\n    at ${result.place}` })
}

/** Resolves what only TypeScript understands: `./a.js` for `a.ts`, a name without its extension, and `paths`. */
export function findSourceFile(specifier: string, importer: string): string | undefined {
  if (!usesCompiler) return undefined
  let paths: string[] = []
  if (specifier.startsWith('/')) paths = [specifier]
  else if (importer.includes('/node_modules/')) return undefined
  else if (specifier.startsWith('.'))
    paths = [findOutsideImport(specifier, importer) ?? posix.join(posix.dirname(importer), specifier)]
  else paths = compiler.matchPaths(specifier).map(toPackagePath)
  return paths.flatMap(listSourceCandidates).find((path) => existsSync(path) && statSync(path).isFile())
}

/** Returns the container's path for one that is relative to the package on the host. */
export const toPackagePath = (path: string): string => exposeHostFile(join(source.root, path))
