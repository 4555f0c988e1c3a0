/** Resolves the imports of the user's modules as Vitest does: with path aliases and workspace packages. */
import { createRequire, isBuiltin } from 'node:module'
import { fileURLToPath } from 'node:url'
import { findProject } from '../common/tsconfig.ts'

const require = createRequire(import.meta.url)

export const JITI_OPTIONS = {
  fsCache: false,
  interopDefault: false,
  extensions: ['.js', '.mjs', '.cjs', '.ts', '.tsx', '.mts', '.cts', '.jsx'],
}
const OWN_PACKAGE = /^kube-orrery($|[/:])/

export const isInstalledFile = (path: string): boolean => path.split(/[\\/]/).includes('node_modules')

/** Returns a function that finds the file of an import, or undefined. Node.js's modules and this package have none. */
export function createImportResolver(importer: string): (specifier: string) => string | undefined {
  // Every test imports this module, but most never resolve an import, and should not load these packages.
  const { createJiti } = require('jiti') as typeof import('jiti')
  const { createPathsMatcher } = require('get-tsconfig') as typeof import('get-tsconfig')
  const jiti = createJiti(importer, JITI_OPTIONS)
  const tsconfig = isInstalledFile(importer) ? undefined : findProject(importer).tsconfig
  const matchPaths = tsconfig && createPathsMatcher(tsconfig)
  const sourceConditions = ['development', ...(tsconfig?.config.compilerOptions?.customConditions ?? [])]
  const find = (specifier: string, conditions: readonly string[] = []): string | undefined => {
    const url = jiti.esmResolve(specifier, { try: true, conditions: ['node', 'import', ...conditions] })
    return url && fileURLToPath(url)
  }
  return (specifier) => {
    if (isBuiltin(specifier) || OWN_PACKAGE.test(specifier) || specifier.startsWith('data:')) return undefined
    const name = specifier.replace(/\?.*/, '')
    for (const candidate of [...(matchPaths?.(name) ?? []), name]) {
      const file = find(candidate, sourceConditions)
      if (file === undefined || /\.d\.[cm]?ts$/.test(file)) continue
      // Installed packages import each other through Node.js, and other conditions would load a second copy of them.
      return isInstalledFile(file) ? find(candidate) : file
    }
    return undefined
  }
}
