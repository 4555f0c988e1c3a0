/** `orrery init`: creates a vitest project, or adds what an existing project lacks. */
import { execFileSync, execSync } from 'node:child_process'
import { cpSync, existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Command } from '@commander-js/extra-typings'
import { getErrorMessage } from '#runtime/error-message'
import { unlinkSourcesInPlace } from '../dev/doc-links.ts'
import { InvalidInputError } from '../errors.ts'
import { findDefaultConfigFile } from '../input/config.ts'
import { createOutputFolder, writeUnfilteredFile } from '../output/files.ts'
import { quoteForShell } from '../output/shell.ts'
import { printLine } from '../output/terminal.ts'
import { PACKAGE_ROOT } from '../package-root.ts'

type PackageManifest = Partial<Record<'scripts' | 'dependencies' | 'devDependencies', Record<string, string>>> & {
  type?: string
  private?: boolean
  files?: string[]
}

const DEPENDENCIES = ['@types/node', '@xstate/graph', 'esbuild', 'rxjs', 'typescript', 'vitest', 'xstate']
const COMPILER_OPTIONS = {
  target: 'es2023',
  module: 'preserve',
  strict: true,
  noEmit: true,
  skipLibCheck: true,
  allowImportingTsExtensions: true,
  types: ['node'],
}

const formatJson = (value: object): string => `${JSON.stringify(value, undefined, 2)}\n`
const readStarterFile = (name: string): string =>
  readFileSync(join(PACKAGE_ROOT, 'docs/examples/starter', name), 'utf8')

export const initCommand = () =>
  new Command('init').argument('[folder]', 'the project folder', '.').action((folder) => {
    createOutputFolder(folder)
    extendPackageManifest(folder)
    const files = {
      'tsconfig.json': formatJson({ compilerOptions: COMPILER_OPTIONS }),
      '.gitignore': 'node_modules\norrery-results\n',
      ...(findDefaultConfigFile(folder) === undefined && {
        'orrery.config.yaml': readStarterFile('orrery.config.yaml'),
      }),
      'k8s/web.yaml': readStarterFile('k8s/web.yaml'),
      'web.test.ts': readStarterFile('web.test.ts'),
    }
    for (const [name, content] of Object.entries(files)) {
      const path = join(folder, name)
      const isKept = existsSync(path)
      if (!isKept) writeUnfilteredFile(path, content)
      printLine(`${isKept ? 'kept   ' : 'created'} ${path}`)
    }
    printLine(`\nNext: ${folder === '.' ? '' : `cd ${quoteForShell(folder)} && `}npm install && npx vitest run`)
  })

function extendPackageManifest(folder: string): void {
  const path = join(folder, 'package.json')
  const project = existsSync(path) ? readPackageManifest(path) : { private: true, type: 'module' }
  const own = readPackageManifest(join(PACKAGE_ROOT, 'package.json'))
  const versions = { ...own.dependencies, ...own.devDependencies }
  const installed = { ...project.dependencies, ...project.devDependencies }
  const added = [...DEPENDENCIES, 'kube-orrery']
    .filter((name) => !(name in installed))
    .map((name) => [name, versions[name] ?? `file:${packOrreryInto(folder)}`])
  project.devDependencies = { ...project.devDependencies, ...Object.fromEntries(added) }
  if (project.scripts?.test?.includes('no test specified') ?? true)
    project.scripts = { ...project.scripts, test: 'vitest run' }
  const action = existsSync(path) ? 'updated' : 'created'
  writeUnfilteredFile(path, formatJson(project))
  printLine(`${action} ${path}`)
}

function readPackageManifest(path: string): PackageManifest {
  try {
    return JSON.parse(readFileSync(path, 'utf8'))
  } catch (error) {
    throw new InvalidInputError(`${path}: ${getErrorMessage(error)}`)
  }
}

/** Builds the package if it runs from a Git clone. The build of `npm start` lacks the type declarations. */
function buildIfRunFromSource(): void {
  const script = join(PACKAGE_ROOT, 'cli/dev/build.js')
  if (!existsSync(script)) return
  printLine('Building the package with its type declarations. The first time takes about a minute.')
  try {
    execFileSync(process.execPath, [script], { stdio: 'inherit' })
  } catch {
    throw new InvalidInputError(
      `${PACKAGE_ROOT} could not be built. Correct the error above, and run orrery init again.`,
    )
  }
}

/** Packs kube-orrery into the folder and returns the tarball's name. A link would bring a second copy of vitest. */
function packOrreryInto(folder: string): string {
  buildIfRunFromSource()
  const staging = mkdtempSync(join(tmpdir(), 'orrery-init-'))
  try {
    // The scripts are removed: npm runs `prepare` even with --ignore-scripts, which fails in an installed package.
    const { scripts, ...manifest } = readPackageManifest(join(PACKAGE_ROOT, 'package.json'))
    const included = (manifest.files ?? []).filter((file) => !file.startsWith('!'))
    for (const file of included) cpSync(join(PACKAGE_ROOT, file), join(staging, file), { recursive: true })
    unlinkSourcesInPlace(staging)
    writeUnfilteredFile(join(staging, 'package.json'), formatJson(manifest))
    const env = { ...process.env, npm_config_pack_destination: staging }
    const tarball = execSync('npm pack --silent', { cwd: staging, env, encoding: 'utf8' }).trim()
    writeUnfilteredFile(join(folder, tarball), readFileSync(join(staging, tarball)))
    return tarball
  } finally {
    rmSync(staging, { recursive: true })
  }
}
