import { chmodSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { evaluateChunk, saveCodeCache } from '#cli/code-cache'

let modules: string
beforeEach(() => {
  vi.stubEnv('NODE_DISABLE_COMPILE_CACHE', '')
  modules = join(mkdtempSync(join(tmpdir(), 'orrery-code-cache-')), 'node_modules')
  mkdirSync(modules)
})
afterEach(() => {
  vi.unstubAllEnvs()
  rmSync(dirname(modules), { recursive: true })
})

/** Evaluates a chunk that adds `digit` to its import, and saves the cache. */
function run(digit: number): unknown {
  const file = join(modules, 'chunk.js')
  writeFileSync(file, `import { base } from "./other.js";\nconst sum = base + ${digit};\nexport { sum as s };\n`)
  const [sum] = evaluateChunk(pathToFileURL(file), { importLines: 1, imports: { base: 10 }, exports: ['sum'] })
  saveCodeCache()
  return sum
}

function findCacheFile(): string {
  const [directory = ''] = readdirSync(join(modules, '.cache'))
  return join(modules, '.cache', directory, 'chunk.js.bin')
}

test('a valid cache is kept', () => {
  run(1)
  const { ino } = statSync(findCacheFile())
  expect(run(1)).toBe(11)
  expect(statSync(findCacheFile()).ino).toBe(ino)
})

test('an edit that keeps the length of the source takes effect', () => {
  expect([run(1), run(2)]).toEqual([11, 12])
})

test('a damaged cache is replaced', () => {
  run(1)
  const damaged = readFileSync(findCacheFile()).fill(0xff, 100)
  writeFileSync(findCacheFile(), damaged)
  expect(run(1)).toBe(11)
  expect(readFileSync(findCacheFile()).equals(damaged)).toBe(false)
})

test.skipIf(process.platform === 'win32')('a directory that others can write to is not used', () => {
  run(1)
  const before = readFileSync(findCacheFile())
  chmodSync(dirname(findCacheFile()), 0o777)
  expect(run(2)).toBe(12)
  expect(readFileSync(findCacheFile())).toEqual(before)
})

test('the code runs if the cache cannot be written', () => {
  writeFileSync(join(modules, '.cache'), '')
  expect(run(1)).toBe(11)
})

test('NODE_DISABLE_COMPILE_CACHE turns the cache off', () => {
  vi.stubEnv('NODE_DISABLE_COMPILE_CACHE', '1')
  expect(run(1)).toBe(11)
  expect(readdirSync(modules)).toEqual(['chunk.js'])
})
