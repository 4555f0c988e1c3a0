/** Runs the real kubectl against a served cluster, with an isolated home directory and kubeconfig. */
import { execFile, spawn, spawnSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { type ClusterServer, serveCluster } from '#cli/serve/serve-cluster'
import { parseSimulationPace } from '#runtime/actor-system/drivers/pacing'
import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster } from '#runtime/cluster/create'
import type { ClusterOptions } from '#runtime/cluster-state/options/options'

export interface KubectlResult {
  readonly code: number
  readonly out: string
  readonly err: string
}

/** The working directory, stdin and additional environment of a kubectl command. */
export interface KubectlRunOptions {
  readonly cwd?: string
  readonly input?: string
  readonly onStderr?: (text: string) => void
  readonly env?: Readonly<Record<string, string>>
}

export class KubectlSession {
  readonly cluster: Cluster
  readonly server: ClusterServer
  readonly folder: string
  private readonly env: NodeJS.ProcessEnv

  private constructor(cluster: Cluster, server: ClusterServer, folder: string) {
    this.cluster = cluster
    this.server = server
    this.folder = folder
    this.env = { PATH: process.env['PATH'], HOME: folder, KUBECONFIG: join(folder, 'kubeconfig'), TZ: 'UTC' }
  }

  static async start(speed: string, options: ClusterOptions = {}, quietMs?: number): Promise<KubectlSession> {
    const folder = mkdtempSync(join(tmpdir(), 'orrery-'))
    const cluster = createCluster({
      epoch: Math.floor(Date.now() / 1_000) * 1_000 - 7_000,
      ...options,
    })
    const fail = (error: unknown): void => {
      throw error
    }
    const kubeconfig = join(folder, 'kubeconfig')
    const quiet = quietMs === undefined ? {} : { quietMs }
    const serverOptions = { port: 0, kubeconfig, onFatalError: fail, logError: fail, ...quiet }
    const server = await serveCluster(cluster, { speed: parseSimulationPace(speed), ...serverOptions })
    return new KubectlSession(cluster, server, folder)
  }

  end(): void {
    this.server.close()
    rmSync(this.folder, { recursive: true, force: true })
  }

  writeFile(name: string, text: string): string {
    const path = join(this.folder, name)
    mkdirSync(dirname(path), { recursive: true })
    writeFileSync(path, text)
    return path
  }

  /** Runs kubectl and resolves with its result, even if it fails. Sends SIGINT after `timeoutMs`. */
  run(
    command: string | readonly string[],
    timeoutMs = 60_000,
    { cwd, input, env, onStderr }: KubectlRunOptions = {},
  ): Promise<KubectlResult> {
    const args = typeof command === 'string' ? command.split(' ') : command
    const options = {
      env: { ...this.env, ...env },
      timeout: timeoutMs,
      killSignal: 'SIGINT' as const,
      maxBuffer: 2 ** 26,
      ...(cwd === undefined ? {} : { cwd }),
    }
    return new Promise((resolve) => {
      const child = execFile('kubectl', args, options, (error, out, err) => {
        resolve({ code: error === null ? 0 : typeof error.code === 'number' ? error.code : -1, out, err })
      })
      if (onStderr !== undefined) child.stderr?.on('data', onStderr)
      // kubectl may end without reading its input.
      if (input !== undefined) child.stdin?.on('error', () => undefined).end(input)
    })
  }

  /**
   * Runs a command in a pseudo-terminal.
   *
   * @param dialogue The keys of each entry are typed once its text has been printed.
   */
  runInTerminal(command: string, dialogue: readonly (readonly [text: string, keys: string])[]): Promise<KubectlResult> {
    const options = { env: { ...this.env, TERM: 'xterm' }, timeout: 60_000 }
    const remaining = [...dialogue]
    let printed = ''
    return new Promise((resolve) => {
      const child = execFile('script', ['-qec', command, '/dev/null'], options, (error, out, err) =>
        resolve({ code: error === null ? 0 : Number(error.code), out, err }),
      )
      child.stdout?.on('data', (chunk: string) => {
        printed += chunk
        const [next] = remaining
        if (next === undefined || !printed.includes(next[0])) return
        printed = ''
        remaining.shift()
        child.stdin?.write(next[1])
      })
    })
  }

  /**
   * Starts a long-running command. Once its output matches `pattern`, resolves with the match and functions that
   * read the output so far and stop the command.
   */
  runInBackground(
    command: string,
    pattern: RegExp,
  ): Promise<{ readonly match: RegExpExecArray; readonly getOutput: () => string; readonly end: () => void }> {
    const child = spawn('kubectl', command.split(' '), { env: this.env })
    let out = ''
    return new Promise((resolve, reject) => {
      const onOutput = (bytes: Buffer): void => {
        out += bytes
        const match = pattern.exec(out)
        if (match !== null) resolve({ match, getOutput: () => out, end: () => child.kill() })
      }
      child.stdout.on('data', onOutput)
      child.stderr.on('data', onOutput)
      child.once('exit', () => reject(new Error(`kubectl ${command} ended: ${out}`)))
    })
  }

  /**
   * Runs kubectl and returns its stdout.
   *
   * @throws When kubectl fails; includes its output.
   */
  async getOutput(command: string | readonly string[], timeoutMs?: number): Promise<string> {
    const { code, out, err } = await this.run(command, timeoutMs)
    if (code !== 0) throw new Error(`kubectl ${[command].flat().join(' ')} ended with ${code}: ${err}${out}`)
    return out
  }
}

let kubectlVersion: string | undefined

/** Whether kubectl v1.32 is on the PATH. */
export function hasKubectl(): boolean {
  kubectlVersion ??= String(spawnSync('kubectl', ['version', '--client']).stdout)
  return kubectlVersion.includes('v1.32.')
}
