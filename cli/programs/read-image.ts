/** Collects what a container needs to know of a package in order to start its program. */
import { readdirSync, readFileSync, readlinkSync, realpathSync, statSync } from 'node:fs'
import { dirname, join, posix, relative, resolve, sep } from 'node:path'
import { fileURLToPath } from 'node:url'
import * as v from 'valibot'
import { getErrorMessage } from '#actor-model/base/error-message'
import { tryCall } from '#actor-model/base/try-call'
import { parseJsonInput } from '#base/encoding/syntax-errors'
import type { ProgramSource } from '#protocol/program'
import type { ProgramImage } from '#protocol/program-image'
import { isFile } from '../common/confine.ts'
import { InvalidInputError } from '../common/errors.ts'
import { findProject } from '../common/tsconfig.ts'
import { addVitestDependencies } from '../common/vitest-dependencies.ts'
import type { DockerfileStage } from './dockerfile.ts'
import { leadsToEntry } from './leads-to-entry.ts'
import { listFiles } from './package-hash.ts'

const INSTALLED = /(?:^|\/)node_modules$/
const NODE_SHEBANG = /^#!.*\bnode\b/
const MODULE_FILE = /\.(?:[cm]?[jt]s|[jt]sx)$/
const MAX_SCRIPT_BYTES = 64 * 1024

const manifestSchema = v.object({
  name: v.optional(v.string()),
  version: v.optional(v.string()),
  main: v.fallback(v.optional(v.string()), undefined),
  // Comments are often kept as arrays among the scripts.
  scripts: v.optional(v.record(v.string(), v.fallback(v.string(), ''))),
  dependencies: v.fallback(v.record(v.string(), v.unknown()), {}),
  devDependencies: v.fallback(v.record(v.string(), v.unknown()), {}),
})
const dependencySchema = v.object({ bin: v.fallback(v.union([v.string(), v.record(v.string(), v.string())]), {}) })

/** @throws {InvalidInputError} When `package.json`, or a Dockerfile that the user has named, cannot be read. */
export async function readImage(source: ProgramSource, dockerfile?: string | URL | false): Promise<ProgramImage> {
  const image = readPackage(source)
  if (dockerfile === false) return image
  if (dockerfile === undefined) return applyDefaultDockerfile(image, source)
  const file = typeof dockerfile === 'string' ? resolve(dockerfile) : fileURLToPath(dockerfile)
  if (!isFile(file)) throw new InvalidInputError(`Cannot read the Dockerfile ${dockerfile}: there is no such file.`)
  return applyDockerfile(image, source, file)
}

function readPackage({ root, entry }: ProgramSource): ProgramImage {
  // A container may run a test of the package, although tests are left out of its hash.
  const modules = listFiles(root, entry, INSTALLED).filter((path) => MODULE_FILE.test(path))
  const shellScripts: Record<string, string> = {}
  for (const path of listFiles(root, entry)) {
    const extension = posix.extname(path)
    const text = extension === '' || extension === '.sh' ? readScript(root, path) : undefined
    if (text === undefined) continue
    if (NODE_SHEBANG.test(text)) modules.push(path)
    else if (extension === '.sh' || /^#!.*sh\b/.test(text)) shellScripts[path] = text
  }
  const buildFolders = ['dist', 'build']
  const { tsconfig } = findProject(join(root, entry))
  const outDir = tsconfig?.config.compilerOptions?.outDir
  if (tsconfig && outDir) buildFolders.push(toRelativePath(root, resolve(dirname(tsconfig.path), outDir)))
  const { dependencies, devDependencies, ...manifest } = readManifest(join(root, 'package.json'), manifestSchema)
  const dependencyCommands = readInstalledCommands(root, Object.keys({ ...devDependencies, ...dependencies }))
  return { modules, shellScripts, buildFolders, manifest, dependencyCommands }
}

/** The file is relative to `node_modules`. */
type InstalledCommand = readonly [name: string, file: string]

/** Reads the commands of each `node_modules` from `folder` upwards. The nearest wins, as in the PATH that npm sets. */
function readInstalledCommands(folder: string, dependencies: readonly string[]): Record<string, string> {
  const modules = join(folder, 'node_modules')
  // pnpm puts shell scripts into `.bin`, so only the manifests say which files those run.
  const declared = dependencies.flatMap((dependency) => listDeclaredCommands(modules, dependency))
  const commands = [...declared, ...listLinkedCommands(modules)]
    .filter(([, file]) => isNodeScript(join(modules, file)))
    .map(([name, file]) => [name, posix.join('node_modules', file)])
  const inherited = dirname(folder) === folder ? {} : readInstalledCommands(dirname(folder), dependencies)
  return { ...inherited, ...Object.fromEntries(commands) }
}

function listDeclaredCommands(modules: string, dependency: string): InstalledCommand[] {
  const { bin } = readManifest(join(modules, dependency, 'package.json'), dependencySchema)
  const commands = typeof bin === 'string' ? { [posix.basename(dependency)]: bin } : bin
  return Object.entries(commands).map(([name, path]) => [name, posix.join(dependency, path)])
}

function listLinkedCommands(modules: string): InstalledCommand[] {
  const folder = join(modules, '.bin')
  const names = tryCall(() => readdirSync(folder)) ?? []
  return names.map((name) => {
    const target = tryCall(() => readlinkSync(join(folder, name))) ?? name
    return [name, toRelativePath(modules, resolve(folder, target))]
  })
}

/** A command may also be a shell script or a native executable. */
function isNodeScript(file: string): boolean {
  if (!isFile(file)) return false
  if (MODULE_FILE.test(file)) return true
  if (statSync(file).size > MAX_SCRIPT_BYTES) return false
  return NODE_SHEBANG.test(tryCall(() => readFileSync(file, 'utf8')) ?? '')
}

export const toRelativePath = (from: string, to: string): string => relative(from, to).replaceAll(sep, '/')

function readScript(root: string, path: string): string | undefined {
  return tryCall(() => {
    const file = realpathSync(join(root, path))
    // A link must not reveal a hidden file, or one outside the package, whose relative path also starts with a dot.
    const target = toRelativePath(root, file)
    if (target !== path && /(?:^|\/)\./.test(target)) return undefined
    const stats = statSync(file)
    return stats.isFile() && stats.size <= MAX_SCRIPT_BYTES ? readFileSync(file, 'utf8') : undefined
  })
}

function readManifest<Manifest>(file: string, schema: v.GenericSchema<unknown, Manifest>): Manifest {
  if (!isFile(file)) return v.parse(schema, {})
  try {
    return v.parse(schema, parseJsonInput(readFileSync(file, 'utf8').trim()))
  } catch (error) {
    throw new InvalidInputError(`Cannot read ${toRelativePath('.', file)}: ${getErrorMessage(error)}`)
  }
}

async function applyDefaultDockerfile(image: ProgramImage, source: ProgramSource): Promise<ProgramImage> {
  const { root, entry } = source
  const file = join(root, 'Dockerfile')
  if (!isFile(file)) return image
  try {
    const built = await applyDockerfile(image, source, file)
    if (leadsToEntry({ ...built, entry })) return built
    return { ...image, dockerfileNote: `${built.dockerfileNote}, which is not known to run ${entry}` }
  } catch (error) {
    if (!(error instanceof InvalidInputError)) throw error
    return { ...image, dockerfileNote: error.message }
  }
}

async function applyDockerfile(image: ProgramImage, { root }: ProgramSource, file: string) {
  const { parseDockerfile } = await import('./dockerfile.ts')
  const name = toRelativePath(root, file)
  addVitestDependencies([file])
  const { config, copies } = parseDockerfile(readFileSync(file, 'utf8'), name)
  const shellScripts = { ...image.shellScripts }
  for (const copy of copies)
    for (const [path, text] of Object.entries(image.shellScripts)) {
      const target = findCopyTarget(copy, path)
      if (target !== undefined) shellScripts[target] = text
    }
  const command = [...config.entrypoint, ...config.cmd].join(' ')
  return { ...image, shellScripts, config, dockerfileNote: `${name} starts ${command || 'nothing'}` }
}

/** Returns where a `COPY` puts a file of the package, if it copies that file. */
function findCopyTarget({ source, target }: DockerfileStage['copies'][number], path: string): string | undefined {
  const from = posix.resolve('/', source)
  // In an earlier stage, or in the build context of a workspace, the package is in some folder.
  if (from.endsWith(`/${path}`)) return target.endsWith('/') ? posix.join(target, posix.basename(path)) : target
  const pathInFolder = posix.relative(from, `/${path}`)
  return pathInFolder.startsWith('..') ? undefined : posix.join(target, pathInFolder)
}
