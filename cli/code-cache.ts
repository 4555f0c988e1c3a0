/**
 * Keeps V8's bytecode for the package's large chunks in `node_modules/.cache`, so that each test file need not compile
 * them again. See docs/decisions/0013-plain-build.md.
 */
import { createHash } from 'node:crypto'
import { mkdirSync, readFileSync, renameSync, statSync, writeFileSync } from 'node:fs'
import { basename, dirname, join, sep } from 'node:path'
import { fileURLToPath } from 'node:url'
import { runInThisContext, Script } from 'node:vm'
import { threadId } from 'node:worker_threads'

/** How the build has divided an ES module: a line for each import, the body, and one `export` statement. */
export interface ChunkLayout {
  readonly importLines: number
  /** The imported values, by their names in the body. */
  readonly imports: Readonly<Record<string, unknown>>
  /** The names in the body of the exported values. */
  readonly exports: readonly string[]
}

const CHECKSUM_BYTES = 32
const GROUP_OR_OTHER_PERMISSIONS = 0o077
/** Undefined on Windows, where the directory's access control list applies. */
const userId = process.getuid?.()
/** One function for each chunk that had no valid cache. */
const pendingWrites: (() => void)[] = []

/**
 * Evaluates the body of a chunk as a script, since Node.js 20 cannot cache modules. Returns its exports, in order.
 *
 * @public The loaders that the build writes import it.
 */
export function evaluateChunk(url: URL, { importLines, imports, exports }: ChunkLayout): unknown[] {
  const bytes = readFileSync(url)
  const head = `(function (${Object.keys(imports)}) { 'use strict'\n`
  const tail = `\nreturn [${exports}] })`
  const source = head + extractBody(bytes, importLines) + tail
  // Jest and vitest's vm pools load modules in a context of their own. A script would run outside it, where the
  // test's errors, promises and console are not recognized.
  const isSandboxed = runInThisContext('Object') !== Object
  if (isSandboxed) return new Function(`return ${source}\n//# sourceURL=${url.href}`)()(...Object.values(imports))
  const file = getCacheFile(fileURLToPath(url))
  // V8 compares only the length of the source, and may crash on damaged data, so the checksum covers both.
  const computeChecksum = (data: Buffer): Buffer =>
    createHash('sha256').update(head).update(bytes).update(tail).update(data).digest()
  const cachedData = file === undefined ? undefined : readCache(file, computeChecksum)
  const script = new Script(source, {
    filename: url.href,
    lineOffset: importLines - 1,
    ...(cachedData && { cachedData }),
  })
  if (file !== undefined && (cachedData === undefined || script.cachedDataRejected))
    pendingWrites.push(() => writeCache(file, script.createCachedData(), computeChecksum))
  return script.runInThisContext()(...Object.values(imports))
}

/** Writes the missing caches. Call it after a test has run, because V8 compiles each function at its first call. */
export function saveCodeCache(): void {
  try {
    for (const write of pendingWrites.splice(0)) write()
  } catch {
    // The cache is optional, and `node_modules` may be read-only.
  }
}

function extractBody(bytes: Buffer, importLines: number): string {
  let start = 0
  for (let line = 0; line < importLines; line++) start = bytes.indexOf('\n', start) + 1
  return bytes.toString('utf8', start, bytes.lastIndexOf('\nexport {'))
}

/** Returns undefined if the cache is turned off, or the package is not installed in a `node_modules`. */
function getCacheFile(chunk: string): string | undefined {
  const index = chunk.lastIndexOf(`${sep}node_modules${sep}`)
  if (index < 0 || process.env.NODE_DISABLE_COMPILE_CACHE) return undefined
  const directory = `kube-orrery-${userId ?? 'user'}-${process.version}-${process.arch}`
  return join(chunk.slice(0, index), 'node_modules/.cache', directory, `${basename(chunk)}.bin`)
}

function isPrivate(directory: string): boolean {
  const { uid, mode } = statSync(directory)
  return userId === undefined || (uid === userId && (mode & GROUP_OR_OTHER_PERMISSIONS) === 0)
}

function readCache(file: string, computeChecksum: (data: Buffer) => Buffer): Buffer | undefined {
  try {
    if (!isPrivate(dirname(file))) return undefined
    const content = readFileSync(file)
    const data = content.subarray(CHECKSUM_BYTES)
    return computeChecksum(data).equals(content.subarray(0, CHECKSUM_BYTES)) ? data : undefined
  } catch {
    return undefined
  }
}

function writeCache(file: string, data: Buffer, computeChecksum: (data: Buffer) => Buffer): void {
  // Other tools share `.cache`, so only the last directory is private.
  mkdirSync(dirname(dirname(file)), { recursive: true })
  mkdirSync(dirname(file), { recursive: true, mode: 0o700 })
  if (!isPrivate(dirname(file))) return
  const temporary = `${file}.${process.pid}-${threadId}`
  writeFileSync(temporary, Buffer.concat([computeChecksum(data), data]))
  renameSync(temporary, file)
}
