/**
 * TLS is assumed to succeed if both sides use it: nothing is encrypted, and no certificate is checked. Real TLS could
 * not be replayed, because OpenSSL's randomness cannot be seeded.
 */
import type { NetConnectOpts, Socket } from 'node:net'
import type { ConnectionOptions, Server } from 'node:tls'
import { getBinding, getErrno, replace, requireBuiltin, whenLoaded } from '../internals.ts'
import { assume, bindContext, throwUnsupported } from '../kernel.ts'
import { createUnusedHandle } from '../unused-handle.ts'
import type { TcpHandle } from './tcp.ts'
import type { Hello, Transport } from './transport.ts'

type Tls = typeof import('node:tls')
type Net = typeof import('node:net') & { _normalizeArgs(args: unknown[]): [object, (() => void) | null] }
type Protocols = ConnectionOptions['ALPNProtocols']
interface TlsServer extends Server {
  readonly ALPNProtocols?: Protocols
  readonly ALPNCallback?: (hello: Hello) => string | undefined
}

const CIPHER = 'TLS_AES_256_GCM_SHA384'
const SECURE_SOCKET_MEMBERS = {
  encrypted: true,
  authorized: true,
  secureConnecting: true,
  alpnProtocol: null,
  getProtocol: () => 'TLSv1.3',
  getCipher: () => ({ name: CIPHER, standardName: CIPHER, version: 'TLSv1.3' }),
  getCertificate: () => ({}),
  getPeerCertificate: () => ({}),
  getSession: () => undefined,
  isSessionReused: () => false,
  disableRenegotiation: () => undefined,
}

const secureSockets = new WeakSet<object>()

function markSecure(socket: Socket): void {
  assume('uses TLS', 'tls')
  secureSockets.add(socket)
  for (const name of Object.keys(requireBuiltin<Tls>('node:tls').TLSSocket.prototype))
    if (!(name in socket)) Reflect.set(socket, name, () => throwUnsupported(`tls.TLSSocket.${name}`))
  Object.assign(socket, SECURE_SOCKET_MEMBERS)
}

function getTransport(socket: Socket): Transport {
  const handle: TcpHandle | undefined = Reflect.get(socket, '_handle')
  return handle?.transport ?? throwUnsupported('TLS on a stream that is not an open TCP socket')
}

/** In a buffer, each name follows a byte that gives its length. */
function listProtocols(protocols: Protocols): string[] {
  if (!Buffer.isBuffer(protocols)) return Array.isArray(protocols) ? protocols.map(String) : []
  if (protocols.length === 0) return []
  const end = 1 + protocols.readUint8(0)
  return [protocols.toString('latin1', 1, end), ...listProtocols(protocols.subarray(end))]
}

function finishHandshake(socket: Socket, protocol: string | undefined, servername: string | undefined): void {
  Object.assign(socket, { secureConnecting: false, alpnProtocol: protocol ?? false, servername: servername || false })
  socket.emit('secure')
}

function startHandshake(socket: Socket, { ALPNProtocols, servername }: ConnectionOptions): void {
  const protocols = listProtocols(ALPNProtocols)
  const onEnd = (): void => {
    const error = new Error('Client network socket disconnected before secure TLS connection was established')
    socket.destroy(Object.assign(error, { code: 'ECONNRESET' }))
  }
  const onHello = (hello: Hello | undefined): void => {
    socket.off('end', onEnd)
    if (hello === undefined) {
      const fields = { errno: getErrno('EPROTO'), code: 'EPROTO', syscall: 'write' }
      socket.destroy(Object.assign(new Error('write EPROTO'), fields))
    } else if (!socket.destroyed) {
      const protocol = hello.protocols.find((name) => protocols.includes(name))
      finishHandshake(socket, protocol, servername)
      socket.emit('secureConnect')
    }
  }
  socket.prependListener('end', onEnd)
  const transport = getTransport(socket)
  transport.sendHello({ protocols, servername })
  transport.awaitHello(bindContext(onHello))
}

function connect(...args: unknown[]): Socket {
  const net = requireBuiltin<Net>('node:net')
  // Node's own `tls.connect` reads its many forms of arguments with this function.
  const [address, callback] = net._normalizeArgs(args)
  const options: ConnectionOptions = Object.assign({}, address, ...args.filter((each) => typeof each === 'object'))
  const socket = (options.socket as Socket | undefined) ?? net.connect(options as NetConnectOpts)
  markSecure(socket)
  if (callback) socket.once('secureConnect', callback)
  if (socket.connecting) socket.prependOnceListener('connect', () => startHandshake(socket, options))
  else if (!socket.destroyed) startHandshake(socket, options)
  return socket
}

function accept(this: TlsServer, socket: Socket): void {
  markSecure(socket)
  // The program cannot handle the errors of a socket that it has not been given yet.
  const onError = (error: Error): boolean => this.emit('tlsClientError', error, socket)
  const onEnd = (): Socket => socket.destroy()
  socket.on('error', onError).on('end', onEnd)
  const transport = getTransport(socket)
  transport.awaitHello((hello) => {
    if (hello === undefined || socket.destroyed) return void socket.destroy()
    const common = listProtocols(this.ALPNProtocols).find((name) => hello.protocols.includes(name))
    const protocol = this.ALPNCallback?.(hello) ?? common
    transport.sendHello({ protocols: protocol === undefined ? [] : [protocol] })
    socket.off('error', onError).off('end', onEnd)
    finishHandshake(socket, protocol, hello.servername)
    this.emit('secureConnection', socket)
  })
}

/** A `TLSSocket` that the program constructs may exist, but carries no data in either direction. */
function wrapHandle(this: Socket, stream: Socket | null): object {
  const call = 'using a socket from new tls.TLSSocket'
  secureSockets.add(this)
  stream?.once('data', () => throwUnsupported(call))
  stream?.on('error', (error) => this.destroy(error)).on('close', () => this.destroy())
  this.once('close', () => stream?.destroy())
  const { TLSWrap } = getBinding<{ TLSWrap: { prototype: object } }>('tls_wrap')
  return {
    ...createUnusedHandle(TLSWrap.prototype, call),
    // Every new socket starts to read.
    readStart: () => 0,
    readStop: () => 0,
    // http2-wrapper, which got imports, finds one of Node's private classes here.
    _parentWrap: stream,
  }
}

function replaceTls(tls: Tls): void {
  const { on } = tls.Server.prototype
  // The simulated cluster's certificates are not real ones, so OpenSSL must not parse them.
  replace(tls, {
    connect,
    createSecureContext: () => ({ context: { addCACert() {} } }),
    checkServerIdentity: () => undefined,
  })
  replace(tls.Server.prototype, {
    setSecureContext: () => undefined,
    addContext: () => undefined,
    setTicketKeys: () => undefined,
    getTicketKeys: () => throwUnsupported('tls.Server.getTicketKeys'),
    // The constructor adds a private listener that starts the real handshake. Its name is the only way to tell it.
    on(this: Server, event: string, listener: () => void) {
      return Reflect.apply(on, this, [event, listener?.name === 'tlsConnectionListener' ? accept : listener])
    },
  })
  Object.defineProperty(tls.TLSSocket, Symbol.hasInstance, { value: (value: object) => secureSockets.has(value) })
  // The constructor of `TLSSocket` calls these methods to attach OpenSSL.
  replace(tls.TLSSocket.prototype, { _wrapHandle: wrapHandle, _init() {} })
}

export function installTls(): void {
  replace(getBinding('tls_wrap'), { wrap: () => throwUnsupported('a real TLS handshake') })
  whenLoaded('tls', replaceTls)
}
