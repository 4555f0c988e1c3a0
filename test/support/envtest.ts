/** Starts `etcd` and `kube-apiserver`, real or stand-ins, the way controller-runtime's envtest does. */
import { type ChildProcess, execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { type ClientHttp2Session, connect, type IncomingHttpHeaders } from 'node:http2'
import { type AddressInfo, createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { generateClusterCertificates } from '#cli/serve/certificates'

interface Reply {
  readonly status: number
  readonly headers: IncomingHttpHeaders
  readonly body: Buffer
}
const START_TIMEOUT_MS = 90_000

export class TestControlPlane {
  readonly processes: ChildProcess[] = []
  private readonly directory = mkdtempSync(join(tmpdir(), 'orrery-envtest-'))
  private session: ClientHttp2Session | undefined

  /** @returns The milliseconds from starting etcd until the API server is healthy. */
  async start(etcd: string, apiserver: string, flags: readonly string[] = []): Promise<number> {
    const { directory } = this
    const { authority, server, client } = await generateClusterCertificates({
      commonName: 'admin',
      organization: 'system:masters',
    })
    const files = { 'ca.crt': authority, 'apiserver.crt': server.certificate, 'apiserver.key': server.key }
    for (const [name, content] of Object.entries(files)) writeFileSync(join(directory, name), content)
    const [etcdPort, peerPort, port] = await Promise.all([findFreePort(), findFreePort(), findFreePort()])
    const etcdUrl = `http://127.0.0.1:${etcdPort}`
    const etcdFlags = [
      `--listen-client-urls=${etcdUrl}`,
      `--advertise-client-urls=${etcdUrl}`,
      `--listen-peer-urls=http://127.0.0.1:${peerPort}`,
      `--data-dir=${directory}/etcd`,
      ...(execFileSync(etcd, ['--help'], { stdio: 'pipe' }).includes('--unsafe-no-fsync')
        ? ['--unsafe-no-fsync=true']
        : []),
    ]
    const startedAt = performance.now()
    await this.startProcess(etcd, etcdFlags, () => fetch(`${etcdUrl}/health`))
    const defaults = [
      '--allow-privileged=true',
      '--authorization-mode=RBAC',
      '--bind-address=127.0.0.1',
      `--cert-dir=${directory}`,
      `--client-ca-file=${directory}/ca.crt`,
      '--disable-admission-plugins=ServiceAccount',
      `--etcd-servers=${etcdUrl}`,
      `--secure-port=${port}`,
      `--service-account-issuer=https://127.0.0.1:${port}/`,
      `--service-account-key-file=${directory}/apiserver.crt`,
      `--service-account-signing-key-file=${directory}/apiserver.key`,
      '--service-cluster-ip-range=10.0.0.0/24',
    ]
    await this.startProcess(apiserver, [...defaults, ...flags], async () => {
      this.session?.destroy()
      // The flow control windows are those of Go's client.
      const settings = { initialWindowSize: 4 << 20 }
      this.session = connect(`https://127.0.0.1:${port}`, {
        ca: authority,
        cert: client.certificate,
        key: client.key,
        settings,
      })
      await once(
        this.session.on('error', () => undefined),
        'connect',
      )
      this.session.setLocalWindowSize(1 << 30)
      return this.request('/healthz')
    })
    return performance.now() - startedAt
  }

  /** Sends a GET, or with a body a POST, as an administrator. */
  request(path: string, body?: object, accept = 'application/json'): Promise<Reply> {
    return new Promise((resolve, reject) => {
      const stream = (this.session as ClientHttp2Session).request({
        ':path': path,
        ':method': body ? 'POST' : 'GET',
        accept,
        'content-type': 'application/json',
      })
      const chunks: Buffer[] = []
      stream.on('error', reject).on('data', (chunk: Buffer) => chunks.push(chunk))
      stream.on('response', (headers) =>
        stream.on('end', () => resolve({ status: Number(headers[':status']), headers, body: Buffer.concat(chunks) })),
      )
      if (body) stream.end(JSON.stringify(body))
    })
  }

  async stop(): Promise<void> {
    this.session?.destroy()
    for (const child of this.processes.toReversed()) if (child.kill('SIGTERM')) await once(child, 'exit')
    rmSync(this.directory, { recursive: true, force: true })
  }

  private async startProcess(
    file: string,
    args: readonly string[],
    probe: () => Promise<{ status: number }>,
  ): Promise<void> {
    const child = spawn(file, args, { stdio: ['ignore', 'ignore', 'pipe'] })
    await once(child, 'spawn')
    this.processes.push(child)
    let output = ''
    child.stderr.on('data', (chunk) => {
      output = `${output}${chunk}`.slice(-2_000)
    })
    const deadline = performance.now() + START_TIMEOUT_MS
    while ((await probe().catch(() => undefined))?.status !== 200) {
      if (child.exitCode !== null || performance.now() > deadline) throw new Error(`${file} did not start:\n${output}`)
      await setTimeout(50)
    }
  }
}

async function findFreePort(): Promise<number> {
  const server = createServer().listen(0, '127.0.0.1')
  await once(server, 'listening')
  const { port } = server.address() as AddressInfo
  await once(server.close(), 'close')
  return port
}
