/** Bundles the user's files and their dependencies with esbuild. */
import { existsSync, readFileSync, realpathSync } from 'node:fs'
import { dirname, relative, resolve, sep } from 'node:path'
import type * as Esbuild from 'esbuild'
import { InvalidInputError } from '../errors.ts'
import { loadOptionalPeer } from '../optional-peers.ts'
import { createImportPlugin, findPackageRoot, type MissingImports, START } from './import-plugin.ts'
import type { ProgramManifest } from './runtime/definition.ts'

interface SourceBundle {
  /** The folder of the program's package. */
  readonly root: string
  /** Statements that declare the function `__main`. */
  readonly main: string
  readonly sourceMap: string
  readonly manifest: ProgramManifest
}

/** The engine would run this syntax on the host's promises. */
const LOWERED_SYNTAX = { 'async-await': false, 'async-generator': false, 'for-await': false, 'dynamic-import': false }
/** Stands for `import.meta` until the bundle shows which file each use is in. */
const META = '__orrery_import_meta__'
/** esbuild bundles every match of `require('./routes/' + name)`, but its lookup does not add extensions. */
const GLOB_LOOKUP = /throw(?<=(\w+)\[\w+\];\n.*\n +throw) new Error\("Module not found in bundle: " \+ (\w+)\)/g
/** Older versions of esbuild keep the exports of a CommonJS file that has thrown, whereas Node runs the file again. */
const UNGUARDED_REQUIRE = /^(var __commonJS = .*\n) +(return (\w+) \|\| .*)/m
/** The start of an ES module of the user that is evaluated on demand, outside the strict main function. */
const LAZY_MODULE = /__esm\(\{\n {2}(?:async )?"(?!.*node_modules|orrery:).+"\(\) \{/g
const STRICT_COMMONJS = /(?<=__commonJS\(\{\n {2}"(.+\.c?js)"\(.*\n {4})"use strict";/g

export async function bundleSources(
  file: string,
  name: string,
  alias: Readonly<Record<string, string>>,
): Promise<SourceBundle> {
  const esbuild = await importEsbuild()
  const entryFile = realpathSync(file)
  // Paths in the bundle are relative to the package, so that it is the same on every machine.
  const root = findPackageRoot(dirname(entryFile)) ?? dirname(entryFile)
  const entry = relative(root, entryFile).replaceAll(sep, '/')
  const bundle = (missing: MissingImports) =>
    bundleAsModule(esbuild, root, entry, createImportPlugin(root, entryFile, alias, missing))
  const { outputFiles, metafile } = await bundle(new Map())
    .catch((error) => bundle(findMissingPeers(error, root)))
    .catch((error) => {
      throw 'errors' in error ? describeFailure(error, name, root) : error
    })
  const { text, files } = bindImportMeta(outputFiles[0]?.text ?? '', metafile)
  const isModule = metafile.inputs[entry]?.format === 'esm' || /\.m[jt]s$/.test(entry)
  const directive = isModule || saysUseStrict(entryFile) ? "'use strict';" : ''
  const script = removeAddedStrictMode(text, root)
    .replaceAll(GLOB_LOOKUP, 'return __orrery.requireFrom($1, $2)')
    .replaceAll(
      LAZY_MODULE,
      '$& __orrery.reportAssumption("loads an ES module on demand, possibly without strict mode");',
    )
    .replace(UNGUARDED_REQUIRE, '$1try { $2 } catch (error) { $3 = 0; throw error }')
    // esbuild cannot lower an `await` at the top level, so the modules become a function's body first.
    .replace(`\n${START}();`, `\n${isModule ? 'async ' : ''}function __main() {${directive}`)
  const { code, map } = await esbuild.transform(`${script}\n}`, {
    target: 'es2022',
    supported: LOWERED_SYNTAX,
    sourcemap: 'external',
    sourcesContent: false,
    legalComments: 'none',
  })
  const imports = Object.values(metafile.inputs).flatMap((input) => input.imports)
  const missing = [...new Set(imports.filter(({ external }) => external).map(({ path }) => path))].sort()
  return { root, main: code, sourceMap: map, manifest: { entry, isModule, files, missing } }
}

const saysUseStrict = (file: string): boolean => /(^|\*\/ ?)['"]use strict/m.test(readFileSync(file, 'utf8'))

/** esbuild applies `strict` in a tsconfig.json to JavaScript files too, which Node does not. */
const removeAddedStrictMode = (bundle: string, root: string): string =>
  bundle.replaceAll(STRICT_COMMONJS, (directive, path: string) => {
    const file = resolve(root, path)
    return existsSync(file) && !saysUseStrict(file) ? '' : directive
  })

const importEsbuild = (): Promise<typeof Esbuild> =>
  loadOptionalPeer(
    () => import('esbuild'),
    'Programs need esbuild, which is not installed.\nRun: npm install --save-dev esbuild',
  )

/** Libraries load their optional peers on demand, so a missing one is an error only when that code runs. */
function findMissingPeers(failure: Partial<Esbuild.BuildFailure>, root: string): MissingImports {
  const missing = new Map<string, string[]>()
  for (const { location, text } of failure.errors ?? []) {
    const name = /^Could not resolve "(.+)"/.exec(text)?.[1]
    if (name === undefined || !location?.file.includes('node_modules')) continue
    const importer = resolve(root, location.file)
    missing.set(importer, [...(missing.get(importer) ?? []), name])
  }
  if (missing.size === 0) throw failure
  return missing
}

function bundleAsModule(esbuild: typeof Esbuild, root: string, entry: string, plugin: Esbuild.Plugin) {
  return esbuild.build({
    absWorkingDir: root,
    // A function's body cannot have the entry's exports.
    stdin: {
      contents: `import '${START}'; import ${JSON.stringify(`./${entry}`)}`,
      resolveDir: root,
    },
    bundle: true,
    write: false,
    metafile: true,
    format: 'esm',
    platform: 'node',
    target: 'es2022',
    // Without the condition `module`, packages resolve as in Node.
    conditions: [],
    // Node runs every module that is imported, whatever `sideEffects` says.
    ignoreAnnotations: true,
    supported: { 'dynamic-import': false, hashbang: false },
    keepNames: true,
    sourcemap: 'inline',
    sourcesContent: false,
    legalComments: 'none',
    logLevel: 'silent',
    define: { 'import.meta': META, __dirname: `${META}.dirname`, __filename: `${META}.filename` },
    plugins: [plugin],
  })
}

/** esbuild starts each file's code with its path in a comment. The replacement keeps the columns of the source map. */
function bindImportMeta(bundle: string, { inputs }: Esbuild.Metafile): { text: string; files: string[] } {
  const files: string[] = []
  let current = ''
  const text = bundle.replaceAll(new RegExp(`^// (.+)$|${META}`, 'gm'), (match, path: string | undefined) => {
    if (path !== undefined) {
      if (path in inputs) current = path
      return match
    }
    if (!files.includes(current)) files.push(current)
    return `__orrery.meta[${files.indexOf(current)}]`.padEnd(META.length)
  })
  return { text, files }
}

function describeFailure({ errors }: Esbuild.BuildFailure, name: string, root: string): InvalidInputError {
  const lines = errors.map(({ location, text }) => {
    const place = location && `${relative('.', resolve(root, location.file))}:${location.line}:${location.column + 1}: `
    const advice = text.startsWith('Could not resolve') ? '. Install it, or replace it with the option alias.' : ''
    return `  ${place ?? ''}${text}${advice}`
  })
  return new InvalidInputError([`Cannot load the program ${name}:`, ...lines].join('\n'))
}
