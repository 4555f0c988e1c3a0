/** Runs a script in the real BusyBox and in the simulated shell, without a cluster. */
import { execFileSync } from 'node:child_process'
import { existsSync, mkdirSync, mkdtempSync, rmSync, symlinkSync } from 'node:fs'
import { hostname, tmpdir } from 'node:os'
import { delimiter, join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { DIRECTORY_ENTRY, emptyFileSystem } from '#machines/container/files'
import type { NetworkRequest, RequestResult } from '#machines/container/network/types'
import {
  completeNetworkRequest,
  connectToShellPort,
  getNextShellWakeTime,
  runShellUntil,
  type ShellRunOutput,
  type ShellState,
  startExecProcess,
  startShell,
} from '#machines/container/shell/shell'
import { createLauncher } from './launcher.ts'
import { skipOnWindows, skipUnlessInstalled } from './prerequisites.ts'

const findProgram = (name: string): string | undefined =>
  (process.env['PATH'] ?? '')
    .split(delimiter)
    .map((directory) => join(directory, name))
    .find(existsSync)

export const BUSYBOX = findProgram('busybox')
const REAL_TIMEOUT_MS = 20_000
const SIMULATED_TIMEOUT_MS = 60_000

interface ScriptEnvironment {
  readonly directory: string
  readonly variables: Readonly<Record<string, string>>
}

export interface ComparisonOptions {
  /** Another real shell that runs the script, so that BusyBox supplies only the tools. */
  readonly shell?: 'bash' | 'dash'
  /** With an image, this machine's GNU tools replace BusyBox's. The shell knows nothing about `app`. */
  readonly image?: 'debian' | 'app'
  /** Runs each script as `kubectl exec` does, and accepts any result that comes with an assumption. */
  readonly mayReportDifference?: boolean
  /** Commands that run before each script. */
  readonly setup?: string
  /** An assumption that the scripts may raise. */
  readonly assumes?: string
  /** Installed programs that stand in for what Debian's BusyBox lacks, by their name in the scripts. */
  readonly programs?: Readonly<Record<string, string>>
  /** Read when a script starts, so that `beforeAll` can add the address of a server. */
  readonly variables?: Readonly<Record<string, string>>
  /** Overrides `variables` for the real script. */
  readonly realVariables?: Readonly<Record<string, string>>
  /** Answers the simulated script's requests. `served` is the response of a server in the script itself. */
  readonly respond?: (request: NetworkRequest, served: ReturnType<typeof connectToShellPort>[2]) => RequestResult
}

/** Creates a folder whose `bin` has the programs and, unless an image has its own tools, BusyBox's applets. */
export function installApplets(busybox: string, programs: ComparisonOptions['programs'] = {}, image?: string): string {
  const root = mkdtempSync(join(tmpdir(), 'orrery-busybox-'))
  mkdirSync(join(root, 'bin'))
  const applets = execFileSync(busybox, ['--list'], { encoding: 'utf8' }).trim().split('\n')
  const tools = image === undefined ? [...applets, 'busybox'] : []
  for (const name of new Set([...tools, ...Object.keys(programs)]))
    symlinkSync(
      programs[name] === undefined ? busybox : (findProgram(programs[name]) as string),
      join(root, 'bin', name),
    )
  return root
}

/** The script runs as an exec, because Linux treats the signals of PID 1 differently. */
export function runInSimulatedShell(
  script: string,
  environment: ScriptEnvironment,
  { respond, programs, shell, image, mayReportDifference = false }: ComparisonOptions = {},
) {
  const files = { ...emptyFileSystem, files: emptyFileSystem.files.set(environment.directory, DIRECTORY_ENTRY) }
  // The image `busybox` has no other shell.
  const defaultImage = /\b[bd]ash\b/.test(shell ?? script) ? 'shells:busybox' : 'busybox'
  const container = {
    hostname: hostname(),
    image: image ?? defaultImage,
    files,
    hasOtherPrograms: programs !== undefined,
    now: 0,
  }
  const [idle] = startShell({ ...container, ...environment, argv: ['sleep', 'infinity'] })
  const [started, first] = startExecProcess(idle, 0, {
    ...environment,
    argv: [shell ?? 'sh', '-c', script],
    isUserCommand: mayReportDifference,
  })
  const outputs = [first]
  let state = started
  const apply = ([next, output]: readonly [ShellState, ShellRunOutput, ...unknown[]]) => {
    state = next
    outputs.push(output)
  }
  while (state.now < SIMULATED_TIMEOUT_MS && outputs.every(({ finished }) => finished.length === 0)) {
    const waiting = state.processes.map(({ blocked }) => blocked).find((blocked) => blocked?.on === 'network')
    if (waiting === undefined || respond === undefined) {
      apply(runShellUntil(state, getNextShellWakeTime(state) ?? SIMULATED_TIMEOUT_MS))
      continue
    }
    const { port, payload } = waiting.request
    const request = payload?.kind === 'http' ? { method: payload.method ?? 'GET', target: payload.path } : undefined
    const connection = connectToShellPort(state, state.now, port, request)
    apply(connection)
    apply(completeNetworkRequest(state, state.now + 1, waiting.id, respond(waiting.request, connection[2])))
  }
  const [result] = outputs.flatMap(({ finished }) => finished)
  return { ...result, gaps: outputs.flatMap(({ assumptions }) => assumptions) }
}

/**
 * Defines one test for each script. It must have BusyBox's stdout and exit code, write to stderr only if BusyBox does,
 * and raise no assumption but `base-image`. A script compares the text of an error with `2>&1`.
 *
 * Each script starts in an empty temporary folder. It runs on this machine, so it must write nowhere else.
 */
export function testAgainstBusyBox(scripts: readonly string[], options: ComparisonOptions = {}): void {
  const { setup = '', shell } = options
  const programs = shell === undefined ? options.programs : { ...options.programs, [shell]: shell }
  const launch = createLauncher()
  let root: string | undefined
  afterAll(() => {
    if (root !== undefined) rmSync(root, { recursive: true, force: true })
  })
  for (const script of scripts)
    test(script, { timeout: 2 * REAL_TIMEOUT_MS }, async (context) => {
      skipOnWindows('process groups and unprivileged symbolic links')
      skipUnlessInstalled(context, 'busybox', BUSYBOX !== undefined)
      for (const name of Object.values(programs ?? {}))
        skipUnlessInstalled(context, name, findProgram(name) !== undefined)
      root ??= installApplets(BUSYBOX as string, programs, options.image)
      const directory = mkdtempSync(join(root, 'work-'))
      if (options.image !== undefined) skipUnlessInstalled(context, 'dpkg', findProgram('dpkg') !== undefined)
      const PATH = join(root, 'bin') + (options.image === undefined ? '' : ':/usr/bin:/bin')
      const variables = { PATH, HOME: directory, TZ: 'UTC', ...options.variables }
      const { stdout, stderr, exitCode, gaps } = runInSimulatedShell(setup + script, { directory, variables }, options)
      const isReported = gaps.some(({ feature }) => feature !== 'base-image')
      if (options.mayReportDifference && isReported) return
      const real = await launch(shell ?? 'sh', ['-c', setup + script], {
        cwd: directory,
        env: { ...variables, ...options.realVariables },
        timeout: REAL_TIMEOUT_MS,
      })
      expect(gaps.filter(({ feature }) => feature !== 'base-image' && feature !== options.assumes)).toEqual([])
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
