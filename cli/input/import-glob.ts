/**
 * Compiles Vite's `import.meta.glob` to an object with an import for each matching file, as Vite's
 * `transformGlobImport` does. See https://vite.dev/guide/features#glob-import.
 */
import { globSync } from 'node:fs'
import { findPackageJSON } from 'node:module'
import { dirname, join, relative, resolve, sep } from 'node:path'
import { createPathsMatcher } from 'get-tsconfig'
import { tryCall } from '#actor-model/base/try-call'
import { isFile } from '../common/confine.ts'
import { findProject } from '../common/tsconfig.ts'

interface GlobOptions {
  readonly eager?: boolean
  /** The export to take in place of the module. */
  readonly import?: string
  readonly query?: string | Record<string, string>
  /** The name of `query` before Vite 5. */
  readonly as?: string
  /** The folder to which the patterns and the keys are relative. */
  readonly base?: string
}

/** The part of Babel's `NodePath` that is used here. jiti bundles Babel without its types. */
interface BabelPath {
  readonly node: { readonly name?: string; readonly meta?: { readonly name: string } }
  readonly scope: { generateUid(name: string): string }
  get(key: 'arguments'): BabelPath[]
  get(key: string): BabelPath
  isMemberExpression(): boolean
  evaluate(): { readonly confident: boolean; readonly value: unknown }
  traverse(visitor: { CallExpression(call: BabelPath): void }): void
  replaceWith(node: unknown): void
  unshiftContainer(key: 'body', nodes: unknown): void
}

interface Babel {
  readonly template: Record<'expression' | 'statements', { ast(code: string): unknown }>
}

export const usesImportGlob = (source: string): boolean => /import\.meta\s*\.glob\b/.test(source)

export const createImportGlobPlugin =
  (importer: string) =>
  ({ template }: Babel) => ({
    // This runs before jiti's own plugins, which replace `import.meta` and compile the imports.
    pre({ path: program }: { path: BabelPath }): void {
      const imports: string[] = []
      const importEagerly = (specifier: string): string => {
        const name = program.scope.generateUid('glob')
        imports.push(`import * as ${name} from ${JSON.stringify(specifier)}`)
        return name
      }
      program.traverse({
        CallExpression(call) {
          if (!isGlobCall(call)) return
          const [patterns, options = {}] = call.get('arguments').map(evaluateLiteral)
          const code = compileGlob(importer, [patterns].flat() as string[], options as GlobOptions, importEagerly)
          call.replaceWith(template.expression.ast(code))
        },
      })
      program.unshiftContainer('body', template.statements.ast(imports.join('\n')))
    },
    visitor: {},
  })

function isGlobCall(call: BabelPath): boolean {
  const callee = call.get('callee')
  if (!callee.isMemberExpression()) return false
  return callee.get('object').node.meta?.name === 'import' && callee.get('property').node.name === 'glob'
}

function evaluateLiteral(argument: BabelPath): unknown {
  const { confident, value } = argument.evaluate()
  if (!confident) throw new Error('the arguments of import.meta.glob must be literals')
  return value
}

/** @param importEagerly Adds a static import, and returns the name of its namespace. */
function compileGlob(
  importer: string,
  patterns: readonly string[],
  options: GlobOptions,
  importEagerly: (specifier: string) => string,
): string {
  const { base, query = options.as ?? '' } = options
  const root = dirname(tryCall(() => findPackageJSON('.', importer)) ?? resolve('package.json'))
  const folder = join(base?.startsWith('/') ? root : dirname(importer), base ?? '')
  const excluded = new Set([importer])
  const included = new Set<string>()
  for (const pattern of patterns) {
    const files = pattern.startsWith('!') ? excluded : included
    for (const file of expandPattern(pattern.replace(/^!/, ''), importer, folder, root)) files.add(file)
  }
  const hasRelativeKeys = base !== undefined || patterns.every((pattern) => /^[.!]/.test(pattern))
  const search = typeof query === 'string' ? query.replace(/^\?/, '') : String(new URLSearchParams(query))
  const exportName = options.import ?? (options.as === undefined ? '*' : 'default')
  const member = exportName === '*' ? '' : `[${JSON.stringify(exportName)}]`
  const entries = [...included.difference(excluded)].sort().map((file) => {
    const key = hasRelativeKeys ? toSpecifier(folder, file) : toSpecifier(root, file).replace(/^\.\//, '/')
    const specifier = toSpecifier(dirname(importer), file) + (search && `?${search}`)
    const value = options.eager
      ? importEagerly(specifier) + member
      : `() => import(${JSON.stringify(specifier)}).then((module) => module${member})`
    return `${JSON.stringify(key)}: ${value}`
  })
  return `{ ${entries.join(', ')} }`
}

/** Returns absolute paths. A pattern starts at the importer's folder, at the project's root, or with an alias. */
function expandPattern(pattern: string, importer: string, folder: string, root: string): string[] {
  const findFiles = (glob: string, cwd: string): string[] =>
    globSync(glob, { cwd, exclude: ['**/node_modules/**'] })
      .map((path) => resolve(cwd, path))
      .filter(isFile)
  if (pattern.startsWith('.')) return findFiles(pattern, folder)
  if (/^(\/|\*\*)/.test(pattern)) return findFiles(pattern.replace(/^\//, ''), root)
  const { tsconfig } = findProject(importer)
  const [target] = (tsconfig && createPathsMatcher(tsconfig)?.(pattern)) ?? []
  if (target === undefined)
    throw new Error(`import.meta.glob: "${pattern}" must start with ./, with / or with an alias of tsconfig.json`)
  return findFiles(toSpecifier(folder, target), folder)
}

function toSpecifier(folder: string, file: string): string {
  const path = relative(folder, file).replaceAll(sep, '/')
  return path.startsWith('../') ? path : `./${path}`
}
