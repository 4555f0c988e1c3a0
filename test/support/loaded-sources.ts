/** Finds out which source files a process loads, whether it runs the source or the package's bundle. */
import { spawnSync } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { join, relative, sep } from 'node:path'
import { fileURLToPath } from 'node:url'
import { expect } from 'vitest'
import { PACKAGE_ROOT } from '#cli/common/package-root'
import { machineCatalog } from '#machines/catalogue'

/** A debugger that is enabled late is told about all earlier scripts, so the process itself runs undisturbed. */
const LIST_SCRIPTS = `import { writeSync } from 'node:fs'
import { Session } from 'node:inspector'
import { isMainThread } from 'node:worker_threads'
if (isMainThread) process.on('exit', () => {
  const session = new Session()
  session.connect()
  session.on('Debugger.scriptParsed', ({ params }) => params.url.startsWith('file:') && writeSync(3, params.url + '\\n'))
  session.post('Debugger.enable')
})`

/** The bundler starts the code of each source file with a comment that names the file. */
const BUNDLED_SOURCE = /(?<=^\/\/(?:#region)? )\S+\.ts$/gm

const SIMULATOR = new Set([...machineCatalog.map(({ source }) => source), 'runtime/cluster/create.ts'])

/** Runs Node.js, and returns the files of the built-in machines and of `createCluster` that it has loaded. */
export function listLoadedSimulatorFiles(args: readonly string[], cwd: string): string[] {
  const preload = `data:text/javascript,${encodeURIComponent(LIST_SCRIPTS)}`
  const { status, stderr, output } = spawnSync(process.execPath, ['--import', preload, ...args], {
    cwd,
    encoding: 'utf8',
    stdio: ['ignore', 'ignore', 'pipe', 'pipe'],
  })
  expect(status, stderr).toBe(0)
  const sources = (output[3]?.match(/.+/g) ?? []).flatMap((url) => {
    const file = fileURLToPath(url)
    if (url.includes('/kube-orrery/dist/')) return readFileSync(file, 'utf8').match(BUNDLED_SOURCE) ?? []
    return relative(PACKAGE_ROOT, file).replaceAll(sep, '/')
  })
  expect(sources).toContain('machines/actor-model/options/usage-error.ts')
  return sources.filter((source) => SIMULATOR.has(source))
}

/** Writes `door.ts`, whose machine needs only XState, and a config file, as a project of `orrery init` has. */
export function writeOwnMachine(folder: string): void {
  const states = "{ closed: { on: { push: 'open' } }, open: {} }"
  writeFileSync(
    join(folder, 'door.ts'),
    `import { createMachine } from 'xstate'\nexport const door = createMachine({ id: 'door', initial: 'closed', states: ${states} })`,
  )
  writeFileSync(join(folder, 'orrery.config.yaml'), 'nodes: 2\n')
}
