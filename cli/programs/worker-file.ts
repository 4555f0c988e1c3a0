/** Provides the bundle of cli/programs/worker, with which each program's thread starts. */
import { createHash, randomUUID } from 'node:crypto'
import { existsSync, mkdirSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { InvalidInputError } from '../common/errors.ts'
import { PACKAGE_ROOT } from '../common/package-root.ts'

/** The package has the file ready. A source checkout bundles it on demand. */
export async function provideWorkerFile(): Promise<string> {
  if (import.meta.url.endsWith('.ts')) return bundleWorker()
  const file = join(PACKAGE_ROOT, 'dist/programs/worker.cjs')
  if (existsSync(file)) return file
  throw new InvalidInputError(
    `Running Node.js programs in pods needs a file that \`npm start\` does not build. Run \`npm run build\` in ${PACKAGE_ROOT}.`,
  )
}

async function bundleWorker(): Promise<string> {
  const builder = pathToFileURL(join(PACKAGE_ROOT, 'cli/dev/build-runtime.js')).href
  const { buildRuntime } = await import(/* @vite-ignore */ builder)
  const { code } = await buildRuntime()
  const folder = join(PACKAGE_ROOT, 'node_modules/.cache/kube-orrery-programs')
  const file = join(folder, `${createHash('sha256').update(code).digest('hex').slice(0, 16)}.cjs`)
  if (existsSync(file)) return file
  // Another process may start a thread from the same file, so that must never be incomplete.
  const draft = join(folder, randomUUID())
  mkdirSync(folder, { recursive: true })
  writeFileSync(draft, code)
  renameSync(draft, file)
  return file
}
