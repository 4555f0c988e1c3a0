/** Joins a program's bundle and the runtime into one expression. See docs/decisions/0036-programs-run-in-the-simulation.md. */
import { createHash } from 'node:crypto'
import { existsSync, readFileSync } from 'node:fs'
import { join, relative, resolve, sep } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'
import { gunzipSync } from 'node:zlib'
import type { Program } from '#protocol/program'
import { InvalidInputError } from '../errors.ts'
import { PACKAGE_ROOT } from '../package-root.ts'
import { bundleSources } from './bundle-sources.ts'
import { readPackageFiles } from './package-files.ts'

/** A lookup through `with` is slow, so the most used globals are bound as parameters. So is the real `eval`. */
const CONSTANTS =
  'Object,Array,String,Number,Boolean,Symbol,Error,TypeError,RegExp,Map,Set,JSON,Uint8Array,undefined,eval'

let runtimeCode: Promise<string> | undefined

const digest = (text: string): string => createHash('sha256').update(text).digest('hex')

export async function buildProgram(file: string | URL, alias: Readonly<Record<string, string>>): Promise<Program> {
  const entry = file instanceof URL ? fileURLToPath(file) : resolve(file)
  const name = relative('.', entry).replaceAll(sep, '/')
  if (!existsSync(entry)) throw new InvalidInputError(`Cannot load the program ${name}: there is no such file.`)
  const { root, main, sourceMap, manifest } = await bundleSources(entry, name, alias)
  runtimeCode ??= readRuntime()
  // `scope` hides every global of the host. `createOrigin` is on the line before `main`, which tells the runtime where
  // the source map begins, however the expression is evaluated.
  // A name that neither global object has must miss `scope`, so that reading it throws. Assigning to it then creates a
  // global of the host, which `adopt` moves to the program before the next lookup, and before the host runs again.
  const script = `((link, host, shared) => (packageFiles) => (sourceMap) => {
const global = {}
const missed = new Set()
const adopt = () => {
  for (const name of missed) if (name in host) { global[name] = host[name]; delete host[name] }
}
const scope = new Proxy(global, { has(_, name) {
  if (missed.size > 0) adopt()
  return name in global || name in host || !missed.add(name)
} })
const { defineRuntime, ...program } = link(scope)(${CONSTANTS})
const runtime = {}
defineRuntime(runtime, (name) => runtime.exports.requireModule(name), host, global)
const { handle } = runtime.exports.createInstance({ ...${JSON.stringify(manifest)}, ...program, packageFiles, sourceMap, shared, scope })
return { handle(input, system) { try { return handle(input, system) } finally { adopt(); missed.clear() } } }
})((__scope) => { with (__scope) return (${CONSTANTS}) => ({
defineRuntime(module, require, hostGlobal, programGlobal) {${await runtimeCode}
}, createOrigin: () => new Error(), defineMain(require, __orrery, Promise) {
${main}
return __main } }) }, globalThis, {})`
  const files = JSON.stringify(readPackageFiles(root, manifest.files))
  const code = `${script}(${files})\n//# sourceURL=orrery-program\n`
  return { name, hash: `${digest(script)}-${digest(files)}`, code, sourceMap }
}

/** The package has the runtime ready. A source checkout bundles it on demand. */
async function readRuntime(): Promise<string> {
  const built = join(PACKAGE_ROOT, 'dist/programs/runtime.js.gz')
  if (!import.meta.url.endsWith('.ts')) {
    if (existsSync(built)) return gunzipSync(readFileSync(built)).toString()
    throw new InvalidInputError(
      `Programs need a part that \`npm start\` does not build. Run \`npm run build\` in ${PACKAGE_ROOT}.`,
    )
  }
  const { buildRuntime } = await import(
    /* @vite-ignore */ pathToFileURL(join(PACKAGE_ROOT, 'cli/dev/build-runtime.js')).href
  )
  return (await buildRuntime()).code
}
