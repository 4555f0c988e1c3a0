/** Runs a script in the real BusyBox and in the simulated shell, without a cluster. */
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdirSync, mkdtempSync, rmSync, symlinkSync } from 'node:fs'
import { constants, hostname, tmpdir } from 'node:os'
import { delimiter, join } from 'node:path'
import { text } from 'node:stream/consumers'
import { afterAll, expect, test } from 'vitest'
import { DIRECTORY_ENTRY, emptyFileSystem } from '#node/workload/files'
import { runShellUntil, startExecProcess, startShell } from '#node/workload/shell/shell'
import { skipUnlessInstalled } from './prerequisites.ts'

const findProgram = (name: string): string | undefined =>
  (process.env['PATH'] ?? '')
    .split(delimiter)
    .map((directory) => join(directory, name))
    .find(existsSync)

const BUSYBOX = findProgram('busybox')
const REAL_TIMEOUT_MS = 20_000
const VIRTUAL_TIMEOUT_MS = 60_000

interface ScriptEnvironment {
  readonly directory: string
  readonly variables: Readonly<Record<string, string>>
}

/** Creates a folder whose `bin` has BusyBox's applets. */
function installApplets(busybox: string): string {
  const root = mkdtempSync(join(tmpdir(), 'orrery-busybox-'))
  mkdirSync(join(root, 'bin'))
  const applets = execFileSync(busybox, ['--list'], { encoding: 'utf8' }).trim().split('\n')
  for (const name of new Set([...applets, 'busybox'])) symlinkSync(busybox, join(root, 'bin', name))
  return root
}

async function runInBusyBox(script: string, { directory, variables }: ScriptEnvironment) {
  const child = spawn('sh', ['-c', script], {
    cwd: directory,
    env: variables,
    stdio: ['ignore', 'pipe', 'pipe'],
    detached: true,
    timeout: REAL_TIMEOUT_MS,
    killSignal: 'SIGKILL',
  })
  const streams = Promise.all([text(child.stdout), text(child.stderr)])
  const [code, signal] = (await once(child, 'exit')) as [number | null, NodeJS.Signals]
  try {
    process.kill(-(child.pid as number), 'SIGKILL')
  } catch {
    // The script has left no background job.
  }
  const [stdout, stderr] = await streams
  return { stdout, stderr, exitCode: code ?? 128 + constants.signals[signal] }
}

/** The script runs as an exec, because Linux treats the signals of PID 1 differently. */
function runInSimulatedShell(script: string, environment: ScriptEnvironment) {
  const files = { ...emptyFileSystem, files: emptyFileSystem.files.set(environment.directory, DIRECTORY_ENTRY) }
  const container = { hostname: hostname(), image: 'busybox', files, hasOtherPrograms: false, now: 0 }
  const [idle] = startShell({ ...container, ...environment, argv: ['sleep', 'infinity'] })
  const [started, first] = startExecProcess(idle, 0, { ...environment, argv: ['sh', '-c', script] })
  const outputs = [first, runShellUntil(started, VIRTUAL_TIMEOUT_MS)[1]]
  const [result] = outputs.flatMap(({ finished }) => finished)
  return { ...result, gaps: outputs.flatMap(({ assumptions }) => assumptions) }
}

/**
 * Defines one test for each script. It must have BusyBox's stdout and exit code, write to stderr only if BusyBox does,
 * and raise no assumption but `base-image`. A script compares the text of an error with `2>&1`.
 *
 * Each script starts in an empty temporary folder. It runs on this machine, so it must write nowhere else.
 */
export function testAgainstBusyBox(scripts: readonly string[]): void {
  let root: string | undefined
  afterAll(() => {
    if (root !== undefined) rmSync(root, { recursive: true, force: true })
  })
  for (const script of scripts)
    test(script, { timeout: 2 * REAL_TIMEOUT_MS }, async (context) => {
      skipUnlessInstalled(context, 'busybox', BUSYBOX !== undefined)
      root ??= installApplets(BUSYBOX as string)
      const directory = mkdtempSync(join(root, 'work-'))
      const environment = { directory, variables: { PATH: join(root, 'bin'), HOME: directory, TZ: 'UTC' } }
      const real = await runInBusyBox(script, environment)
      const { stdout, stderr, exitCode, gaps } = runInSimulatedShell(script, environment)
      expect(gaps.filter(({ feature }) => feature !== 'base-image')).toEqual([])
      const haveBothComplained = stderr !== '' && real.stderr !== ''
      expect({ stdout, exitCode, stderr: haveBothComplained ? real.stderr : stderr }).toEqual(real)
    })
}

/** Defines one test for each script, which the simulated shell must report as not simulated. */
export function testNotSimulated(scripts: readonly string[]): void {
  for (const script of scripts)
    test(`not simulated: ${script}`, () => {
      expect(runInSimulatedShell(script, { directory: '/tmp/work', variables: {} }).stderr).toContain('not simulated')
    })
}
