/** `npm run build`: writes the Node bundles, type declarations and browser bundles to `dist/`; with `--types`, only the declarations. */
import { spawnSync } from 'node:child_process'
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join, relative, sep } from 'node:path'
import { fileURLToPath } from 'node:url'
import { createBrowserBuildConfig, createNodeBuildConfig } from './bundle.js'

const root = fileURLToPath(new URL('../..', import.meta.url))
const compiler = join(root, 'node_modules/typescript-7/bin/tsc')
if (!existsSync(compiler)) process.exit(0)

const typesOnly = process.argv.includes('--types')
rmSync(join(root, typesOnly ? 'dist/types' : 'dist'), { recursive: true, force: true })
const compiled = spawnSync(process.execPath, [compiler, '-p', 'tsconfig.build.json'], { cwd: root, stdio: 'inherit' })
if (compiled.status !== 0) process.exit(compiled.status ?? 1)
const { imports } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'))
for (const name of readdirSync(join(root, 'dist/types'), { recursive: true })) {
  if (!name.endsWith('.d.ts')) continue
  const file = join(root, 'dist/types', name)
  const text = readFileSync(file, 'utf8')
    // Inferred types import kubernetes-types without the extension that ES modules need.
    .replaceAll(/("kubernetes-types\/[\w/]+)"/g, '$1.js"')
    // Subpath imports resolve to the sources, which are not packed.
    .replaceAll(/(?<=(?:from |import\(|import |module )['"])(#[\w-]+\/)([^'"]+)/g, (_, prefix, path) => {
      const target = imports[`${prefix}*`].replace('*', path)
      return `./${relative(dirname(name), target).replaceAll(sep, '/')}`.replace('./../', '../')
    })
  writeFileSync(file, text)
}
if (typesOnly) process.exit(0)

const { build } = await import('vite')
const { paths } = JSON.parse(readFileSync(join(root, 'tsconfig.json'), 'utf8')).compilerOptions
const ENTRIES = [
  ...Object.values(paths).map(([file]) => file.slice('./'.length, -'.ts'.length)),
  'cli/main',
  'cli/testing',
  'cli/jobs/thread',
  'cli/operator/relay-thread',
]
await build(
  createNodeBuildConfig(root, join(root, 'dist'), Object.fromEntries(ENTRIES.map((name) => [name, `${name}.ts`]))),
)
await build(createBrowserBuildConfig(root, join(root, 'dist/browser')))

const { buildInspectorAsset, INSPECTOR_ASSETS } = await import('../inspector/build-assets.js')
mkdirSync(join(root, 'dist/inspector'))
for (const name of Object.keys(INSPECTOR_ASSETS))
  writeFileSync(join(root, 'dist/inspector', name), await buildInspectorAsset(name))
