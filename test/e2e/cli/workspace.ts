/** Runs the installed executable in a folder of its own, and ends every process that it has started. */
import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs'
import { createServer, type RequestListener } from 'node:http'
import type { AddressInfo } from 'node:net'
import { dirname, join, resolve } from 'node:path'
import { stripVTControlCharacters } from 'node:util'
import { expect, vi } from 'vitest'
import type { VirtualTimeStatus } from '#cli/serve/control-api'
import { postToControlApi } from '#cli/serve/control-client'
import { readKubeconfig } from '#cli/serve/kubeconfig'
import type { InstalledPackage } from '#test/support/installed-package'
import { createClient } from '../serve/client.ts'

/** The limit is generous because the machine may be busy. It is reached only by a failure. */
export const waitUntil = <T>(assertion: () => T | Promise<T>, interval = 20): Promise<T> =>
  vi.waitFor(assertion, { timeout: 60_000, interval })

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

  /** Starts `orrery`. The words of the command line cannot contain spaces. */
  start(commandLine: string, { terminal = false } = {}): Invocation {
    const { executable } = this.installed
    const args = commandLine
      .split(' ')
      .filter(Boolean)
      .map((word) => this.expand(word))
    if (!terminal) return this.spawn(executable, args)
    return this.spawn('script', ['-qec', `exec '${executable}' ${args.join(' ')}`, '/dev/null'])
  }

  /** Runs `orrery` to its end. */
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
      readClock: () => control<VirtualTimeStatus>('time'),
      advance: (advanceMs: number) => control<VirtualTimeStatus>('time', { advanceMs }),
    }
  }

  onClose(cleanup: () => unknown): void {
    this.cleanups.unshift(cleanup)
  }

  async close(): Promise<void> {
    for (const cleanup of this.cleanups.splice(0)) await cleanup()
  }

  private expand(text: string): string {
    return text.replaceAll(/\$([A-Z_]+)/g, (reference, name: string) => this.variables[name] ?? reference)
  }
}

/** A running or finished process. */
export class Invocation {
  readonly workspace: Workspace
  /** Undefined while the process runs; null if a signal ended it. */
  exitCode: number | null | undefined
  readonly closed: Promise<void>
  private readonly child: ChildProcessWithoutNullStreams
  private readonly printed = { stdout: '', stderr: '' }

  constructor(workspace: Workspace, child: ChildProcessWithoutNullStreams) {
    this.workspace = workspace
    this.child = child
    for (const stream of ['stdout', 'stderr'] as const)
      child[stream].setEncoding('utf8').on('data', (text) => (this.printed[stream] += text))
    this.closed = once(child, 'close').then(([code]) => void (this.exitCode = code))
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
    this.child.kill(signal)
    await this.closed
  }
}
