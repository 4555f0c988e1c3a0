/**
 * A module hook (`node --import`) that loads TypeScript by replacing its types with spaces. The simulator then runs as
 * native ES modules, without the wrappers that Vitest adds to every import and tsx to every function.
 */
import { createHash, randomUUID } from 'node:crypto'
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { register } from 'node:module'
import { isMainThread } from 'node:worker_threads'

const CACHE = new URL('../../node_modules/.cache/strip-types/', import.meta.url)

if (isMainThread) register(import.meta.url)

const COPY = '?copy'
const COLLECTOR_MODULES = /\/node_modules\/(vitest|@vitest\/runner)\/dist\/[\w-]+\.js$/

/** Gives the CLI its own copy of Vitest's collector, because the one that runs these tests cannot collect meanwhile. */
export async function resolve(specifier, context, nextResolve) {
  const resolved = await nextResolve(specifier, context)
  const { parentURL = '' } = context
  const isForCli = parentURL.endsWith('/cli/test/vitest-collector.ts') || parentURL.endsWith(COPY)
  if (!isForCli || !COLLECTOR_MODULES.test(resolved.url)) return resolved
  if (specifier !== 'vitest') return { ...resolved, url: resolved.url + COPY }
  // `TestRunner` is in the module of the global `expect`, which must not be copied, but it must read the copy's hooks.
  const runner = await nextResolve('@vitest/runner', { ...context, parentURL: resolved.url })
  const source = `export * from ${JSON.stringify(resolved.url + COPY)}
    import { getHooks } from ${JSON.stringify(runner.url + COPY)}
    export const TestRunner = { getSuiteHooks: getHooks }`
  return { url: `data:text/javascript,${encodeURIComponent(source)}` }
}

export async function load(url, context, nextLoad) {
  if (!url.endsWith('.ts')) return nextLoad(url, context)
  const source = readFileSync(new URL(url), 'utf8')
  const cached = new URL(createHash('sha256').update(source).digest('hex'), CACHE)
  if (!existsSync(cached)) {
    const { default: stripTypes } = await import('ts-blank-space')
    // Test workers share the cache, so an entry must appear atomically.
    const temporary = new URL(randomUUID(), CACHE)
    mkdirSync(CACHE, { recursive: true })
    writeFileSync(temporary, stripTypes(source))
    renameSync(temporary, cached)
  }
  return { format: 'module', shortCircuit: true, source: readFileSync(cached) }
}
