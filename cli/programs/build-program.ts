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

/** A lookup through `with` is slow, so the most used globals are bound as parameters. */
const CONSTANTS = 'Object,Array,String,Number,Boolean,Symbol,Error,TypeError,RegExp,Map,Set,JSON,Uint8Array,undefined'

let runtimeCode: Promise<string> | undefined

export async function buildProgram(file: string | URL, alias: Readonly<Record<string, string>>): Promise<Program> {
  const entry = file instanceof URL ? fileURLToPath(file) : resolve(file)
  const name = relative('.', entry).replaceAll(sep, '/')
  if (!existsSync(entry)) throw new InvalidInputError(`Cannot load the program ${name}: there is no such file.`)
  const { main, sourceMap, manifest } = await bundleSources(entry, name, alias)
  runtimeCode ??= readRuntime()
  // `scope` hides every global of the host. `createOrigin` is on the line before `main`, which tells the runtime where
  // the source map begins, however the expression is evaluated.
  // A name that neither global object has must miss `scope`, so that reading it throws. Assigning to it then creates a
  // global of the host, which `adopt` moves to the program before the next lookup.
  const code = `((link, host, shared) => (sourceMap) => {
const global = {}
let missed
const adopt = () => {
  if (missed !== undefined && missed in host) { global[missed] = host[missed]; delete host[missed] }
  missed = undefined
}
const scope = new Proxy(global, { has(_, name) {
  adopt()
  if (!(name in global || name in host)) missed = name
  return missed === undefined
} })
const { defineRuntime, ...program } = link(scope)(${CONSTANTS})
const runtime = {}
defineRuntime(runtime, (name) => runtime.exports.requireModule(name), host, global)
const { handle } = runtime.exports.createInstance({ ...${JSON.stringify(manifest)}, ...program, sourceMap, shared, scope })
return { handle(input, system) { try { return handle(input, system) } finally { adopt() } } }
})((__scope) => { with (__scope) return (${CONSTANTS}) => ({
defineRuntime(module, require, hostGlobal, programGlobal) {${await runtimeCode}
}, createOrigin: () => new Error(), defineMain(require, __orrery, Promise) {
${main}
return __main } }) }, globalThis, {})
//# sourceURL=orrery-program
`
  return { name, hash: createHash('sha256').update(code).digest('hex'), code, sourceMap }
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
    /* @vite-ignore */ pathToFileURL(join(PACKAGE_ROOT, 'cli/programs/build-runtime.js')).href
  )
  return (await buildRuntime()).code
}
