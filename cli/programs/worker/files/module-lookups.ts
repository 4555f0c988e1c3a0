/** What Node's module loaders look up in C++, past `fs`. The originals are in src/node_file.cc and src/node_modules.cc. */
import { posix } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'
import {
  evaluateBuiltinAgain,
  getBinding,
  isLoaded,
  replace,
  replaceIfPresent,
  requireBuiltin,
  whenLoaded,
  wrap,
} from '../internals.ts'
import { throwUnsupported } from '../kernel.ts'
import { readTextFile } from './descriptors.ts'
import { findOutsideImport, getName, getParent } from './image.ts'
import { locate, reportWithheld, requireEntry } from './tree.ts'

/** The name, main, type, imports, exports and path of a `package.json`. */
type PackageConfig = readonly (string | undefined)[]

const MODULE_STAT = { file: 0, directory: 1, missing: -2 }
/** `legacyMainResolve` answers with an index into these two lists, one after the other. */
const MAIN_SUFFIXES = ['', '.js', '.json', '.node', '/index.js', '/index.json', '/index.node']
const INDEX_FILES = ['index.js', 'index.json', 'index.node']

const packageConfigs = new Map<string, PackageConfig>()

const toPath = (pathOrUrl: string): string => (pathOrUrl.startsWith('file:') ? fileURLToPath(pathOrUrl) : pathOrUrl)

/** Some releases of Node 22 pass a receiver before the path. */
function statModule(...args: unknown[]): number {
  const location = locate(args.at(-1) as string)
  reportWithheld(location)
  if (location.entry === undefined) return MODULE_STAT.missing
  return location.entry.kind === 'directory' ? MODULE_STAT.directory : MODULE_STAT.file
}

function readText(path: string): string | undefined {
  const location = locate(path)
  if (location.entry?.kind !== 'file') return undefined
  return readTextFile(path).replace(/^\ufeff/, '')
}

function resolveLegacyMain(location: string, main: string | undefined, base: string | undefined): number {
  // Node 20 passes the URL of package.json, and later versions the path of its folder.
  const folder = location.startsWith('file:') ? posix.dirname(toPath(location)) : location
  const candidates = [...MAIN_SUFFIXES.map((suffix) => main && main + suffix), ...INDEX_FILES]
  const index = candidates.findIndex((name) => name && statModule(posix.resolve(folder, name)) === MODULE_STAT.file)
  if (index >= 0) return index
  const message = `Cannot find package '${posix.resolve(folder, main ?? 'index.js')}' imported from ${toPath(base ?? '<base unknown>')}`
  throw Object.assign(new Error(message), { code: 'ERR_MODULE_NOT_FOUND' })
}

function parsePackageConfig(text: string, path: string): PackageConfig {
  const keepString = (value: unknown) => (typeof value === 'string' ? value : undefined)
  const serialize = (value: unknown) => (value instanceof Object ? JSON.stringify(value) : keepString(value))
  try {
    const json = JSON.parse(text) as Record<'name' | 'main' | 'type' | 'imports' | 'exports', unknown>
    const type = json.type === 'module' || json.type === 'commonjs' ? json.type : 'none'
    return [keepString(json.name), keepString(json.main), type, serialize(json.imports), serialize(json.exports), path]
  } catch {
    throw Object.assign(new Error(`Invalid package config ${path}.`), { code: 'ERR_INVALID_PACKAGE_CONFIG' })
  }
}

function readPackageConfig(path: string): PackageConfig | undefined {
  const text = packageConfigs.has(path) ? undefined : readText(path)
  if (text !== undefined) packageConfigs.set(path, parsePackageConfig(text, path))
  return packageConfigs.get(path)
}

/** Returns the nearest `package.json` above a file, or else the path at which the search ended. */
function findPackageScope(pathOrUrl: string): PackageConfig | string {
  const folder = getParent(toPath(pathOrUrl))
  const path = folder === '/' ? '/package.json' : `${folder}/package.json`
  if (getName(folder) === 'node_modules') return path
  const config = readPackageConfig(path)
  if (config !== undefined) return config
  return folder.includes('/') && folder !== '/' ? findPackageScope(folder) : path
}

function findPackageConfig(pathOrUrl: string): PackageConfig | undefined {
  const scope = findPackageScope(pathOrUrl)
  return typeof scope === 'string' ? undefined : scope
}

function findPackageType(pathOrUrl: string): string | undefined {
  const type = findPackageConfig(pathOrUrl)?.[2]
  return type === 'none' ? undefined : type
}

/** Node 20 parses `package.json` in JavaScript. Its CommonJS loader has copied the binding's members already. */
function redirectNode20Loader(Module: object): void {
  replace(getBinding('fs'), { internalModuleReadJSON: (path: string) => [readText(path), true] })
  const readerId = 'internal/modules/package_json_reader'
  const reader = evaluateBuiltinAgain<{ readPackage: unknown }>(readerId)
  Object.assign(requireBuiltin<object>(readerId), reader)
  // These two setters would tell the program that they are experimental.
  const { emitWarning } = process
  process.emitWarning = () => undefined
  Object.assign(Module, { _stat: statModule, _readPackage: reader.readPackage })
  process.emitWarning = emitWarning
}

function redirectPackageReaders(Module: object): void {
  const binding = getBinding<object>('modules')
  replace(binding, {
    readPackageJSON: readPackageConfig,
    getPackageScopeConfig: findPackageScope,
    getNearestParentPackageJSONType: findPackageType,
  })
  replaceIfPresent(binding, { getNearestParentPackageJSON: findPackageConfig, getPackageType: findPackageType })
  // This module has started the thread, and so has copied a member of the binding already.
  const runnerId = 'internal/modules/run_main'
  const runner = evaluateBuiltinAgain<{ executeUserEntryPoint: unknown }>(runnerId)
  Object.assign(requireBuiltin<object>(runnerId), runner)
  replace(Module, { runMain: runner.executeUserEntryPoint })
}

/** The container has nothing beside the package, so a relative import of a neighbour on the host is redirected. */
function redirectOutsideImports(Module: object): void {
  wrap(Module, '_resolveFilename', (resolve, [specifier, parent, ...others]) => {
    const path = findOutsideImport(String(specifier), Object(parent).filename ?? '')
    return resolve(path ?? specifier, parent, ...others)
  })
  whenLoaded('internal/modules/esm/resolve', (resolver: object) =>
    wrap(resolver, 'defaultResolve', (resolve, [specifier, context]) => {
      const path = findOutsideImport(String(specifier), toPath(String(Object(context).parentURL)))
      return resolve(path === undefined ? specifier : pathToFileURL(path).href, context)
    }),
  )
  // Later releases of Node 26 start a thread with the loader, which so has copied the resolver already.
  const loaderId = 'internal/modules/esm/loader'
  if (isLoaded(loaderId)) Object.assign(requireBuiltin<object>(loaderId), evaluateBuiltinAgain(loaderId))
}

export function installModuleLookups(): void {
  const binding = getBinding<object>('fs')
  replace(binding, {
    internalModuleStat: statModule,
    legacyMainResolve: resolveLegacyMain,
    getFormatOfExtensionlessFile: (path: string) => Number(readText(path)?.startsWith('\0asm') ?? false),
  })
  // The public `node:module` would load the resolver of ES modules, which a CommonJS program may never need.
  const { Module } = requireBuiltin<{ Module: { _initPaths(): void } }>('internal/modules/cjs/loader')
  if ('internalModuleReadJSON' in binding) redirectNode20Loader(Module)
  else redirectPackageReaders(Module)
  redirectOutsideImports(Module)
  // The global folders were derived from the host's `process.execPath`, and without the container's `NODE_PATH`.
  Module._initPaths()
  wrap(process, 'dlopen', (dlopen, [module, path, ...flags]) => {
    const { hostPath } = requireEntry(locate(String(path))).entry
    if (hostPath === undefined) throwUnsupported('an addon that is no part of the package')
    try {
      return dlopen(module, hostPath, ...flags)
    } catch (error) {
      if (!(error instanceof Error) || !error.message.includes(hostPath)) throw error
      throw Object.assign(new Error(error.message.replaceAll(hostPath, String(path))), { code: 'ERR_DLOPEN_FAILED' })
    }
  })
}
