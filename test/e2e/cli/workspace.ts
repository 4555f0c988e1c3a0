/** Runs `orrery` in a folder of its own, and ends every process that it has started. */
import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs'
import { createServer, type RequestListener } from 'node:http'
import type { AddressInfo } from 'node:net'
import { dirname, join, resolve } from 'node:path'
import { stripVTControlCharacters } from 'node:util'
import { expect, vi } from 'vitest'
import { resetFilter } from '#cli/output/filter'
import type { SimulatedTimeStatus } from '#cli/serve/control-api'
import { postToControlApi } from '#cli/serve/control-client'
import { readKubeconfig } from '#cli/serve/kubeconfig'
import { type CliResult, runCliCommand } from '#test/support/cli'
import { loadCommand } from '#test/support/commands'
import type { InstalledPackage } from '#test/support/installed-package'
import { createClient } from '../serve/client.ts'

/** The limit is generous because the machine may be busy. It is reached only by a failure. */
export const waitUntil = <T>(assertion: () => T | Promise<T>, interval = 20): Promise<T> =>
  vi.waitFor(assertion, { timeout: 240_000, interval })

export class Workspace {
  readonly folder: string
  /** Replace `$NAME` in command lines, and are the environment of the commands, along with `PATH`. */
  readonly variables: Record<string, string>
  readonly installed: InstalledPackage
  private readonly cleanups: (() => unknown)[] = []

  constructor(installed: InstalledPackage, files: Readonly<Record<string, string>> = {}) {
    this.installed = installed
    this.folder = mkdtempSync(join(installed.project, 'case-'))
    this.variables = { HOME: this.folder }
    for (const [name, content] of Object.entries(files)) this.write(name, content)
  }

  path(name: string): string {
    return resolve(this.folder, this.expand(name))
  }

  read(name: string): string {
    return readFileSync(this.path(name), 'utf8')
  }

  write(name: string, content: string, mode?: number): void {
    mkdirSync(dirname(this.path(name)), { recursive: true })
    writeFileSync(this.path(name), content, { mode })
  }

  /** Starts any program. */
  spawn(program: string, args: readonly string[]): Invocation {
    const env = { PATH: process.env['PATH'], ...this.variables }
    const invocation = new Invocation(this, spawn(program, args, { cwd: this.folder, env }))
    this.onClose(() => invocation.stop('SIGKILL'))
    return invocation
  }

  /** Starts the installed `orrery`. The words of the command line cannot contain spaces. */
  start(commandLine: string, { terminal = false } = {}): Invocation {
    const { executable } = this.installed
    const args = this.toArguments(commandLine)
    if (!terminal) return this.spawn(executable, args)
    return this.spawn('script', ['-qec', `exec '${executable}' ${args.join(' ')}`, '/dev/null'])
  }

  /** Runs a command to its end in the test's process, which has already loaded the simulator. Calls must not overlap. */
  async runInProcess(commandLine: string, exitCode = 0): Promise<Invocation> {
    const { command, args } = await loadCommand(this.toArguments(commandLine))
    const previousFolder = process.cwd()
    process.chdir(this.folder)
    for (const [name, value] of Object.entries(this.variables)) vi.stubEnv(name, value)
    resetFilter()
    try {
      const invocation = new Invocation(this, await runCliCommand(command, ...args))
      await invocation.expectExit(exitCode)
      return invocation
    } finally {
      vi.unstubAllEnvs()
      process.chdir(previousFolder)
    }
  }

  /** Runs the installed `orrery` to its end. */
  async run(commandLine: string, exitCode = 0): Promise<Invocation> {
    const invocation = this.start(commandLine)
    await invocation.expectExit(exitCode)
    return invocation
  }

  /** Serves HTTP on loopback, and returns the port. */
  async listen(listener: RequestListener): Promise<number> {
    const server = createServer(listener).listen(0, '127.0.0.1')
    this.onClose(() => server.close().closeAllConnections())
    await once(server, 'listening')
    return (server.address() as AddressInfo).port
  }

  /** Returns a client of the Kubernetes and control APIs of a served cluster. */
  connect(kubeconfig = 'orrery.kubeconfig', headers = {}) {
    const file = this.path(kubeconfig)
    const { server: url, authority: ca, client } = readKubeconfig(file)
    const control = <T>(path: string, body = {}) => postToControlApi<T>(file, `/orrery/${path}`, body)
    return {
      ...createClient({ url, tls: { ca, cert: client.certificate, key: client.key } }, headers),
      url,
      control,
      readClock: () => control<SimulatedTimeStatus>('time'),
      advance: (advanceMs: number) => control<SimulatedTimeStatus>('time', { advance: advanceMs }),
    }
  }

  onClose(cleanup: () => unknown): void {
    this.cleanups.unshift(cleanup)
  }

  async close(): Promise<void> {
    for (const cleanup of this.cleanups.splice(0)) await cleanup()
  }

  private toArguments(commandLine: string): string[] {
    const words = commandLine.split(' ').filter(Boolean)
    return words.map((word) => this.expand(word))
  }

  private expand(text: string): string {
    return text.replaceAll(/\$([A-Z_]+)/g, (reference, name: string) => this.variables[name] ?? reference)
  }
}

/** A running or finished process, or the result of a command that has run in the test's process. */
export class Invocation {
  readonly workspace: Workspace
  /** Undefined while the process runs; null if a signal ended it. */
  exitCode: number | null | undefined
  readonly closed: Promise<void>
  private readonly child: ChildProcessWithoutNullStreams | undefined
  private readonly printed = { stdout: '', stderr: '' }

  constructor(workspace: Workspace, source: ChildProcessWithoutNullStreams | CliResult) {
    this.workspace = workspace
    if ('code' in source) {
      this.printed = { stdout: source.out, stderr: source.err }
      this.exitCode = source.code
      this.closed = Promise.resolve()
      return
    }
    this.child = source
    for (const stream of ['stdout', 'stderr'] as const)
      source[stream].setEncoding('utf8').on('data', (text) => (this.printed[stream] += text))
    this.closed = once(source, 'close').then(([code]) => void (this.exitCode = code))
  }

  get stdout(): string {
    return stripVTControlCharacters(this.printed.stdout)
  }

  /** Both streams. */
  get output(): string {
    return this.stdout + this.printed.stderr
  }

  get json() {
    return JSON.parse(this.stdout)
  }

  async expectExit(exitCode: number): Promise<void> {
    await this.closed
    expect(this.exitCode, this.output.slice(-3_000)).toBe(exitCode)
  }

  /** @throws {Error} When the process ends without having printed it. */
  async waitForOutput(pattern: RegExp): Promise<this> {
    await waitUntil(() => this.exitCode === undefined && expect(this.output).toMatch(pattern))
    expect(this.output).toMatch(pattern)
    return this
  }

  async stop(signal: NodeJS.Signals = 'SIGTERM'): Promise<void> {
    this.child?.kill(signal)
    await this.closed
  }
}
