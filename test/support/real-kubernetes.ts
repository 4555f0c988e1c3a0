/**
 * Runs real Kubernetes programs, for recorders and for comparisons with the simulator.
 *
 * `ORRERY_KUBERNETES_DIR` names a directory with one folder per release, such as `1.34.3/bin/kube-apiserver`.
 * etcd is taken from the PATH. The programs listen on loopback, and scripts run them only in a network namespace that
 * has no other interface.
 */
import { type ChildProcess, spawn, spawnSync } from 'node:child_process'
import { generateKeyPairSync, randomUUID } from 'node:crypto'
import { existsSync, mkdtempSync, openSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import type { IncomingHttpHeaders, IncomingMessage } from 'node:http'
import { Agent, request } from 'node:https'
import { networkInterfaces, tmpdir } from 'node:os'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import { KubeConfig } from '@kubernetes/client-node'
import { findFreePort, getInstalledEtcdVersion, type RealEtcd, startEtcd } from './real-etcd.ts'

const UNSHARE_FLAGS = ['--map-root-user', '--net']
const READY_TIMEOUT_MS = 180_000

export interface RealRequest {
  readonly method: string
  readonly path: string
  readonly headers?: Readonly<Record<string, string>> | undefined
  readonly body?: string | Uint8Array | undefined
}

export interface RealResponse {
  readonly code: number
  readonly headers: IncomingHttpHeaders
  readonly body: Buffer
}

export interface RealApiServer {
  readonly config: KubeConfig
  /** The path of a kubeconfig for a member of `system:masters`. */
  readonly kubeconfig: string
  readonly etcd: RealEtcd
  /** Sends a request as that user. */
  send(request: RealRequest): Promise<RealResponse>
  /** Starts another program of the release, such as `kube-scheduler`, with the same feature gates. */
  startComponent(program: string, flags?: readonly string[]): void
  /** Kills all programs and removes their files. */
  stop(): void
}

const findProgram = (release: string, program: string): string =>
  join(process.env['ORRERY_KUBERNETES_DIR'] ?? '$ORRERY_KUBERNETES_DIR', release, 'bin', program)

export const isIsolated = (): boolean =>
  Object.values(networkInterfaces()).every((addresses = []) => addresses.every(({ internal }) => internal))

/** Returns why the programs of a release, such as `1.34.3`, are incomplete, or undefined if they are installed. */
export function explainMissing(release: string, programs = ['kube-apiserver']): string | undefined {
  const missing = programs.map((program) => findProgram(release, program)).find((path) => !existsSync(path))
  if (missing !== undefined) return `${missing} is missing`
  if (getInstalledEtcdVersion() === undefined) return 'etcd is not on the PATH'
  return undefined
}

/** Returns the arguments with which `unshare` runs a command in a new loopback-only namespace. */
export function toUnshareArguments(command: readonly string[]): string[] {
  return [...UNSHARE_FLAGS, 'sh', '-c', 'PATH=$PATH:/usr/sbin ip link set lo up && exec "$@"', 'sh', ...command]
}

export const canIsolate = (): boolean => spawnSync('unshare', toUnshareArguments(['true'])).status === 0

/** Returns why a release cannot run here in isolation, or undefined if it can. */
export function explainUnavailable(release: string, programs?: string[]): string | undefined {
  const missing = explainMissing(release, programs)
  if (missing !== undefined || isIsolated() || canIsolate()) return missing
  return 'unshare cannot create a network namespace'
}

/** Runs a script with this process's Node.js options in a new loopback-only namespace, and returns its exit status. */
export function runIsolated(scriptAndArgs: readonly string[]): number {
  const args = toUnshareArguments([process.execPath, ...process.execArgv, ...scriptAndArgs])
  return spawnSync('unshare', args, { stdio: 'inherit' }).status ?? 1
}

/**
 * The first statement of a script that uses real programs. It returns only in a loopback-only namespace; elsewhere, it
 * runs the script again in one and exits. If a release is unavailable, it prints why and exits with 0.
 */
export function isolateScript(releases: readonly string[], programs?: string[]): void {
  const reason = releases.map((release) => explainUnavailable(release, programs)).find(Boolean)
  if (reason !== undefined) {
    console.log(`Skipped: ${reason}`)
    process.exit(0)
  }
  if (!isIsolated()) process.exit(runIsolated(process.argv.slice(1)))
}

/**
 * Starts etcd and kube-apiserver, and waits until the server is ready and has its `default` namespace.
 *
 * @param options.flags Further flags for kube-apiserver.
 * @throws Outside a loopback-only namespace, and with the end of the server's log if it does not become ready.
 */
export async function startRealApiServer(
  release: string,
  options: {
    readonly flags?: readonly string[]
    /** Lets a test run where `unshare` is forbidden. It must create nothing that the server calls, such as a webhook. */
    readonly isIsolationOptional?: boolean
    readonly etcdFlags?: readonly string[]
    readonly featureGates?: Readonly<Record<string, boolean>>
  } = {},
): Promise<RealApiServer> {
  if (!isIsolated() && !options.isIsolationOptional)
    throw new Error('real servers run only in a loopback-only namespace: call isolateScript first')
  const folder = mkdtempSync(join(tmpdir(), 'orrery-kubernetes-'))
  const etcd = await startEtcd(options.etcdFlags)
  const port = await findFreePort()
  const { config, kubeconfig, token, credentialFlags } = writeCredentials(folder, port)
  // etcd 3.4 does not support streaming lists.
  const gates = Object.entries({ WatchList: false, ...options.featureGates }).map(([gate, on]) => `${gate}=${on}`)
  const children: ChildProcess[] = []
  const start = (program: string, flags: readonly string[]): ChildProcess => {
    const log = openSync(join(folder, `${program}.log`), 'a')
    const args = [`--feature-gates=${gates.join()}`, ...flags]
    const child = spawn(findProgram(release, program), args, { stdio: ['ignore', log, log] })
    children.push(child)
    return child
  }
  const agent = new Agent({ keepAlive: true, rejectUnauthorized: false })
  const stop = (): void => {
    process.off('exit', stop)
    agent.destroy()
    for (const child of children) child.kill('SIGKILL')
    etcd.stop()
    rmSync(folder, { recursive: true, force: true })
  }
  process.on('exit', stop)
  for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => process.exit(1))
  const send = async ({ method, path, headers: given, body = '' }: RealRequest): Promise<RealResponse> => {
    const headers = { authorization: `Bearer ${token}`, 'content-length': Buffer.byteLength(body), ...given }
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      request({ host: '127.0.0.1', port, agent, method, path, headers }, resolve).on('error', reject).end(body)
    })
    return { code: response.statusCode ?? 0, headers: response.headers, body: await buffer(response) }
  }
  const server = start('kube-apiserver', [
    ...credentialFlags,
    `--etcd-servers=${etcd.url}`,
    `--secure-port=${port}`,
    '--bind-address=127.0.0.1',
    '--advertise-address=127.0.0.1',
    '--endpoint-reconciler-type=none',
    ...(options.flags ?? []),
  ])
  if (!(await waitUntilReady(server, send))) {
    const log = readFileSync(join(folder, 'kube-apiserver.log'), 'utf8').slice(-2_000)
    stop()
    throw new Error(`kube-apiserver ${release} did not become ready:\n${log}`)
  }
  const componentFlags = [`--kubeconfig=${kubeconfig}`, '--leader-elect=false', '--secure-port=0']
  const startComponent = (program: string, flags: readonly string[] = []): void =>
    void start(program, [...componentFlags, ...flags])
  return { config, kubeconfig, etcd, send, startComponent, stop }
}

async function waitUntilReady(server: ChildProcess, send: RealApiServer['send']): Promise<boolean> {
  const answers = async (path: string) => (await send({ method: 'GET', path }).catch(() => undefined))?.code === 200
  const deadline = performance.now() + READY_TIMEOUT_MS
  while (server.exitCode === null && performance.now() < deadline) {
    if ((await answers('/readyz')) && (await answers('/api/v1/namespaces/default'))) return true
    await sleep(250)
  }
  return false
}

function writeCredentials(folder: string, port: number) {
  const write = (name: string, content: string | Buffer): string => {
    writeFileSync(join(folder, name), content, { mode: 0o600 })
    return join(folder, name)
  }
  const token = randomUUID()
  const config = new KubeConfig()
  config.loadFromClusterAndUser(
    { name: 'real', server: `https://127.0.0.1:${port}`, skipTLSVerify: true },
    { name: 'admin', token },
  )
  const { privateKey } = generateKeyPairSync('rsa', { modulusLength: 2_048 })
  const key = write('service-account.key', privateKey.export({ type: 'pkcs1', format: 'pem' }))
  const credentialFlags = [
    `--cert-dir=${folder}`,
    `--token-auth-file=${write('tokens.csv', `${token},admin,admin,system:masters\n`)}`,
    `--service-account-key-file=${key}`,
    `--service-account-signing-key-file=${key}`,
    '--service-account-issuer=https://kubernetes.default.svc',
  ]
  return { config, kubeconfig: write('kubeconfig', config.exportConfig()), token, credentialFlags }
}
