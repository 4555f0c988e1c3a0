/** Replaces the class `TCP` of the binding `tcp_wrap`, through which `node:net` makes all its system calls. */
import type { AddressInfo } from 'node:net'
import type { KeepAlive, ProgramInput, SocketEndpoints, SocketId, SocketMessage } from '#protocol/program'
import { getBinding, getErrno, isLoaded, replace, requireBuiltin } from '../internals.ts'
import { bindContext, emit, onInput, queueClose, referencedHandles, start, throwUnsupported } from '../kernel.ts'
import { ConnectionChecks } from './connection-checks.ts'
import { HttpClientTransport, HttpServerTransport } from './http-transport.ts'
import { StreamHandle } from './stream-handle.ts'
import { type Receiver, Transport } from './transport.ts'
import { guardUnknownBody, isListenedTo, refuseReader } from './unknown-content.ts'

type Opening = Extract<ProgramInput, SocketEndpoints>
interface ConnectRequest {
  /** Node removes it from an attempt that has timed out. */
  oncomplete?(status: number, handle: TcpHandle, request: this, isReadable: boolean, isWritable: boolean): void
}

/** The default of Linux's `ip_local_port_range`. */
const EPHEMERAL_PORTS = { first: 32_768, count: 28_232 }
/** Linux's `tcp_keepalive_time`, `tcp_keepalive_intvl` and `tcp_keepalive_probes`. */
const DEFAULT_KEEP_ALIVE: KeepAlive = { idleMs: 7_200_000, intervalMs: 75_000, count: 9 }
const UV_TCP_IPV6ONLY = 1
const LISTEN_ADVICE = 'Listen once, on 0.0.0.0.'

const listeners = new Map<number, { readonly address: string; readonly accept: (opening: Opening) => void }>()
const connections = new Map<SocketId, TcpHandle>()
let lastSocketId = 0

const isLoopback = (ip: string): boolean => ip.startsWith('127.') || ip === '::1'
const isUnspecified = (ip: string): boolean => ip === '0.0.0.0' || ip === '::'
/** Whether a listener on `bound` also takes the port on `ip`. */
const covers = (bound: string, ip: string): boolean =>
  bound === ip || bound === '::' || (bound === '0.0.0.0' && !ip.includes(':'))

function refuseDescriptor(): never {
  throwUnsupported('a socket on a file descriptor')
}

function toAddressInfo(address: string, port: number): AddressInfo {
  return { address, family: address.includes(':') ? 'IPv6' : 'IPv4', port }
}

function chooseFreePort(): number {
  let port = EPHEMERAL_PORTS.first + Math.floor(Math.random() * EPHEMERAL_PORTS.count)
  while (listeners.has(port)) port++
  return port
}

export class TcpHandle extends StreamHandle {
  /** `net.Server` sets it. */
  declare onconnection: (status: number, client: TcpHandle) => void
  /** Undefined until the connection is open. */
  transport: Transport | undefined
  #id: SocketId = 0
  #local = toAddressInfo('0.0.0.0', 0)
  #remote: AddressInfo | undefined
  /** The name or address to which the program has connected. */
  #host = ''
  #onConnect: ((status: number) => void) | undefined
  #onClose: (() => void) | undefined
  #keepAlive = DEFAULT_KEEP_ALIVE
  #sendsProbes = false
  #isListening = false
  #hasRef = true
  /** False once the program has ended the connection, or it has broken. */
  #isWritable = true

  protected updateReference(): void {
    const isActive = this.#isListening || this.isAwaitingData
    // In libuv, a pending request keeps the loop alive even if its handle does not.
    if (this.#onConnect !== undefined || (isActive && this.#hasRef)) referencedHandles.add(this)
    else referencedHandles.delete(this)
  }

  ref(): void {
    this.#hasRef = true
    this.updateReference()
  }

  unref(): void {
    this.#hasRef = false
    this.updateReference()
  }

  hasRef(): boolean {
    return this.#hasRef
  }

  open(): never {
    refuseDescriptor()
  }

  /** Has no effect, because the simulated network never delays small writes. */
  setNoDelay(): number {
    return 0
  }

  /** The defaults are those of libuv, which leaves the times as they are if the delay is 0. */
  setKeepAlive(isEnabled: boolean, delaySeconds: number, intervalSeconds = 1, count = 10): number {
    this.#sendsProbes = isEnabled
    if (isEnabled && delaySeconds > 0 && intervalSeconds > 0)
      this.#keepAlive = { idleMs: delaySeconds * 1000, intervalMs: intervalSeconds * 1000, count }
    if (this.transport !== undefined) this.#reportKeepAlive()
    return 0
  }

  #reportKeepAlive(): void {
    emit({ type: 'socket.keepAlive', socket: this.#id, keepAlive: this.#sendsProbes ? this.#keepAlive : undefined })
  }

  getsockname(result: object): number {
    Object.assign(result, this.#local)
    return 0
  }

  getpeername(result: object): number {
    if (this.#remote === undefined) return getErrno('ENOTCONN')
    Object.assign(result, this.#remote)
    return 0
  }

  bind(ip: string, port: number | undefined): number {
    const isOwnAddress = isLoopback(ip) || isUnspecified(ip) || ip === start.ip
    if (!isOwnAddress) return getErrno('EADDRNOTAVAIL')
    this.#local = toAddressInfo(ip, port || chooseFreePort())
    return 0
  }

  bind6(ip: string, port: number | undefined, flags = 0): number {
    // The cluster has only IPv4, so no client should reach such a server.
    if (flags & UV_TCP_IPV6ONLY) throwUnsupported('listening with ipv6Only', LISTEN_ADVICE)
    return this.bind(ip, port)
  }

  listen(): number {
    const { address, port } = this.#local
    const other = listeners.get(port)?.address
    if (other !== undefined) {
      if (covers(other, address) || covers(address, other)) return getErrno('EADDRINUSE')
      throwUnsupported(`listening on one port of both ${other} and ${address}`, LISTEN_ADVICE)
    }
    const checks = new ConnectionChecks(this.socket)
    this.#onClose = () => checks.stop()
    const accept = (opening: Opening): void => {
      const client = new TcpHandle()
      checks.addConnection()
      client.#onClose = () => checks.removeConnection()
      // A server on `::` sees IPv4 addresses in their mapped form.
      client.establish(opening, address === '::' ? '::ffff:' : '')
      this.onconnection(0, client)
    }
    listeners.set(port, { address, accept: bindContext(accept) })
    this.#isListening = true
    this.updateReference()
    emit({ type: 'listen', port, isLoopbackOnly: isLoopback(address) })
    return 0
  }

  connect(request: ConnectRequest, address: string, port: number): number {
    this.#id = ++lastSocketId
    connections.set(this.#id, this)
    this.#onConnect = bindContext((status: number) => {
      this.#onConnect = undefined
      this.updateReference()
      request.oncomplete?.(status, this, request, true, true)
    })
    this.updateReference()
    // Only the socket knows the name that it has resolved.
    this.#host = Reflect.get(this.socket, '_host') ?? address
    const ip = address === '::1' || isUnspecified(address) ? '127.0.0.1' : address.replace(/^::ffff:/, '')
    emit({ type: 'socket.connect', socket: this.#id, ip, port, host: this.#host })
    return 0
  }

  connect6(request: ConnectRequest, address: string, port: number): number {
    return this.connect(request, address, port)
  }

  establish(opening: Opening, addressPrefix = ''): void {
    this.#id = opening.socket
    connections.set(this.#id, this)
    this.#local = toAddressInfo(addressPrefix + opening.localIp, opening.localPort)
    this.#remote = toAddressInfo(addressPrefix + opening.remoteIp, opening.remotePort)
    this.transport = this.#createTransport(opening)
    if (this.#sendsProbes) this.#reportKeepAlive()
    this.#onConnect?.(0)
  }

  #createTransport({ socket, mode, type, remotePort }: Opening): Transport {
    const receiver: Receiver = {
      onData: (bytes) => this.pushData(Buffer.from(bytes, 'latin1')),
      onLocalData: (bytes) => {
        receiver.onData(bytes)
        this.readNext()
      },
      onUnknownBody: (path) => {
        if (!guardUnknownBody(this.socket, this.#host, path)) receiver.onUnanswerable()
      },
      onUnanswerable: () => {
        if (this.isClosed || !(this.hasNativeWriter || isListenedTo(this.socket))) return
        refuseReader(this.socket, isLoopback(this.#host) ? `port ${remotePort}` : `${this.#host}:${remotePort}`)
      },
    }
    if (mode === 'bytes') return new Transport(socket, receiver)
    if (type === 'socket.accepted') return new HttpServerTransport(socket, receiver)
    return new HttpClientTransport(socket, receiver)
  }

  receive(message: SocketMessage): void {
    this.transport?.receive(message)
    if (message.type === 'socket.end') this.pushEnd('EOF')
    this.readNext()
  }

  fail(code: string): void {
    if (this.#onConnect !== undefined) return this.#onConnect(getErrno(code))
    this.#isWritable = false
    this.pushEnd(code)
    this.readNext()
  }

  protected send(bytes: Buffer): number {
    if (this.transport === undefined || this.isClosed) return getErrno('EBADF')
    if (!this.#isWritable) return getErrno('EPIPE')
    this.sentBytes += bytes.length
    if (bytes.length > 0) this.transport.write(bytes)
    return 0
  }

  protected sendEnd(): void {
    if (this.#isWritable) this.transport?.end()
    this.#isWritable = false
  }

  reset(callback?: () => void): number {
    emit({ type: 'socket.reset', socket: this.#id })
    this.#isWritable = false
    this.close(callback)
    return 0
  }

  close(callback?: () => void): void {
    if (this.isClosed) return
    this.isClosed = true
    this.#onClose?.()
    if (this.#isListening) {
      this.#isListening = false
      listeners.delete(this.#local.port)
      emit({ type: 'unlisten', port: this.#local.port })
    }
    this.sendEnd()
    if (connections.delete(this.#id)) emit({ type: 'socket.close', socket: this.#id })
    if (this.#onConnect !== undefined) queueClose(() => this.#onConnect?.(getErrno('ECANCELED')))
    if (callback) queueClose(callback)
    this.updateReference()
  }
}

function acceptConnection(opening: Opening): void {
  const accept = listeners.get(opening.localPort)?.accept
  if (accept !== undefined) return accept(opening)
  // The listener was closed while the connection waited in its backlog.
  emit({ type: 'socket.reset', socket: opening.socket })
  emit({ type: 'socket.close', socket: opening.socket })
}

export function installTcp(): void {
  if (isLoaded('net')) throw new Error('node:net was loaded before its handle was replaced.')
  replace(getBinding('tcp_wrap'), { TCP: TcpHandle })
  // Node would choose the kind of handle by the host's descriptor with the same number.
  replace(requireBuiltin('internal/util'), { guessHandleType: refuseDescriptor })
  onInput('socket.accepted', acceptConnection)
  onInput('socket.connected', (opening) => connections.get(opening.socket)?.establish(opening))
  onInput('socket.failed', ({ socket, code }) => connections.get(socket)?.fail(code))
  onInput('socket.reset', ({ socket }) => connections.get(socket)?.fail('ECONNRESET'))
  for (const type of ['socket.data', 'socket.end', 'http.request', 'http.response'] as const)
    onInput(type, (message) => connections.get(message.socket)?.receive(message))
}
