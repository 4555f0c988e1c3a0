/** Writes the type declarations of the package. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join, relative, sep } from 'node:path'
import { ROOT, readJson } from './install.js'

const COMPILER = join(ROOT, 'node_modules/@typescript/native/bin/tsc')
const RELATIVE_IMPORT = /(?:from |import\(|import |module )['"](\.[^'"]+)\.[jt]s['"]/g

export const isCompilerInstalled = () => existsSync(COMPILER)

/**
 * Replaces the folder's contents with the package's declarations. The compiler does not check the code, which would take
 * several times as long.
 */
export async function writeDeclarations(folder) {
  rmSync(folder, { recursive: true, force: true })
  // Each further checker would infer the shared types again.
  const args = [COMPILER, '-p', 'tsconfig.build.json', '--outDir', folder, '--checkers', '1', '--noCheck']
  const [status] = await once(spawn(process.execPath, args, { cwd: ROOT, stdio: 'inherit' }), 'exit')
  if (status !== 0) process.exit(status ?? 1)
  await prepareForPublishing(folder)
}

/** Keeps only the declarations that the public types refer to, and rewrites them for the packed package. */
export async function prepareForPublishing(folder) {
  const { removeNewerTypeArguments } = await import('./machine-types.js')
  const { exports, imports } = readJson('package.json')
  const entryPoints = Object.values(exports).flatMap(({ types }) => types ?? [])
  const published = new Set(entryPoints.map((path) => join(folder, relative('dist/types', path))))
  for (const file of published) {
    const text = removeNewerTypeArguments(rewriteImports(file, folder, imports))
    writeFileSync(file, text)
    for (const [, path] of text.matchAll(RELATIVE_IMPORT)) published.add(join(dirname(file), `${path}.d.ts`))
  }
  // The compiler writes a declaration for every source file, but the public types refer to only a third of them.
  for (const name of readdirSync(folder, { recursive: true }))
    if (name.endsWith('.d.ts') && !published.has(join(folder, name))) rmSync(join(folder, name))
}

/** Returns the text of a declaration file, with imports that resolve in the packed package. */
function rewriteImports(file, folder, subpathImports) {
  return (
    readFileSync(file, 'utf8')
      // Inferred types import kubernetes-types without the extension that ES modules need.
      .replaceAll(/("kubernetes-types\/[\w/]+)"/g, '$1.js"')
      // Subpath imports resolve to the sources, which are not packed.
      .replaceAll(/(?<=(?:from |import\(|import |module )['"])(#[\w-]+\/)([^'"]+)/g, (_, prefix, path) => {
        const target = join(folder, subpathImports[`${prefix}*`].replace('*', path))
        return `./${relative(dirname(file), target).replaceAll(sep, '/')}`.replace('./../', '../')
      })
  )
}
