/** Runs a real single-member etcd, for tests that compare the model with it. */
import { type ChildProcess, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdtempSync, rmSync } from 'node:fs'
import { createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { EtcdHttpClient } from './etcd/gateway/http-client.ts'

/** Returns the version of the `etcd` binary on the PATH, or undefined if there is none. */
export function getInstalledEtcdVersion(): string | undefined {
  const { stdout, status } = spawnSync('etcd', ['--version'], { encoding: 'utf8' })
  return status === 0 ? /etcd Version: (\S+)/.exec(stdout)?.[1] : undefined
}

export interface RealEtcd {
  readonly store: EtcdHttpClient
  readonly url: string
  readonly dataDir: string
  /** Kills the process with SIGKILL and waits for it to exit. */
  kill(): Promise<void>
  /** Starts etcd again on the same data directory. Rejects if it is not ready within 30 s. */
  restart(): Promise<void>
  stop(): void
}

const START_ATTEMPTS = 3

class EtcdExitError extends Error {
  override name = 'EtcdExitError'
}

/**
 * Starts etcd on free ports with a temporary data directory.
 *
 * @throws {Error} With etcd's errors, if it keeps exiting or is not ready within 30 s.
 */
export async function startEtcd(extraFlags: readonly string[] = []): Promise<RealEtcd> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await startOnFreePorts(extraFlags)
    } catch (error) {
      // Another process can take a free port before etcd binds it.
      if (!(error instanceof EtcdExitError) || attempt === START_ATTEMPTS) throw error
    }
  }
}

async function startOnFreePorts(extraFlags: readonly string[]): Promise<RealEtcd> {
  // Prefer tmpfs, because these tests do not depend on durability.
  const dataDir = mkdtempSync(join(existsSync('/dev/shm') ? '/dev/shm' : tmpdir(), 'orrery-etcd-'))
  const [clientUrl, peerUrl] = [`http://127.0.0.1:${await findFreePort()}`, `http://127.0.0.1:${await findFreePort()}`]
  const flags = [
    ...['--data-dir', dataDir, '--log-level', 'fatal', '--logger', 'zap'],
    ...['--listen-client-urls', clientUrl, '--advertise-client-urls', clientUrl],
    ...[
      '--listen-peer-urls',
      peerUrl,
      '--initial-advertise-peer-urls',
      peerUrl,
      '--initial-cluster',
      `default=${peerUrl}`,
    ],
    ...extraFlags,
  ]
  const spawnEtcd = (): ChildProcess => spawn('etcd', flags, { stdio: ['ignore', 'ignore', 'pipe'] })
  let child = spawnEtcd()
  const store = new EtcdHttpClient(clientUrl)
  const stop = (): void => {
    store.close()
    child.kill('SIGKILL')
    rmSync(dataDir, { recursive: true, force: true })
  }
  const real: RealEtcd = {
    store,
    url: clientUrl,
    dataDir,
    stop,
    kill: () =>
      new Promise((resolve) => {
        child.once('exit', () => resolve())
        child.kill('SIGKILL')
      }),
    restart: async () => {
      child = spawnEtcd()
      await waitUntilReady(store, child)
    },
  }
  return waitUntilReady(store, child).then(
    () => real,
    (error) => {
      stop()
      throw error
    },
  )
}

async function waitUntilReady(store: EtcdHttpClient, child: ChildProcess): Promise<void> {
  let stderr = ''
  child.stderr?.on('data', (text) => (stderr += text))
  // Whatever has taken the port may never answer, so the exit must also end a request.
  const exited = once(child, 'close').then(([code, signal]) => {
    throw new EtcdExitError(`etcd ended with ${code ?? signal} before it was ready:\n${stderr}`)
  })
  for (let tries = 0; tries < 300; tries++) {
    const response = await Promise.race([exited, store.request({ type: 'etcd.Range', key: 'a' })])
    if (response.type === 'etcd.response') return
    await new Promise((resolve) => setTimeout(resolve, 100))
  }
  throw new Error(`etcd did not become ready within 30 s:\n${stderr}`)
}

export function findFreePort(): Promise<number> {
  return new Promise((resolve, reject) => {
    const server = createServer()
    server.on('error', reject)
    server.listen(0, '127.0.0.1', () => {
      const { port } = server.address() as { readonly port: number }
      server.close(() => resolve(port))
    })
  })
}
