/** The exports of Node's network modules. */
import { allowCall, throwUnsupported } from '../unsupported.ts'
import { isIP, isIPv4, isIPv6 } from './address.ts'
import { Agent } from './http-agent.ts'
import { ClientRequest } from './http-client.ts'
import { IncomingMessage } from './http-incoming.ts'
import { OutgoingMessage, validateHeaderName, validateHeaderValue } from './http-outgoing.ts'
import { METHODS, STATUS_CODES } from './http-parser.ts'
import { HttpServer, MAX_HEADER_SIZE, ServerResponse } from './http-server.ts'
import { Server } from './server.ts'
import { connect, Socket } from './socket.ts'
import { connectSecurely, HttpsAgent, HttpsServer, TlsServer } from './tls.ts'

export { dns, dnsPromises } from './dns.ts'

const describeServer = <Class extends new (...args: never[]) => object>(Type: Class) => ({
  Server: allowCall(Type),
  createServer: (...args: unknown[]): object => Reflect.construct(Type, args),
})

function createHttpModule(ServerType: typeof HttpServer, AgentType: typeof Agent): object {
  const request = (...args: unknown[]): ClientRequest => new ClientRequest(args, module.globalAgent)
  const module = {
    ...describeServer(ServerType),
    Agent: allowCall(AgentType),
    globalAgent: new AgentType({ keepAlive: true, timeout: 5000 }),
    request,
    get: (...args: unknown[]) => request(...args).end(),
  }
  return module
}

export const net = {
  ...describeServer(Server),
  Socket: allowCall(Socket),
  Stream: Socket,
  connect,
  createConnection: connect,
  isIP,
  isIPv4,
  isIPv6,
}

export const tls = {
  ...describeServer(TlsServer),
  TLSSocket: class TLSSocket {
    constructor() {
      throwUnsupported('new tls.TLSSocket')
    }

    static [Symbol.hasInstance](value: unknown): boolean {
      return value instanceof Socket && value.encrypted === true
    }
  },
  connect: connectSecurely,
  createSecureContext: () => ({}),
  checkServerIdentity: () => undefined,
  rootCertificates: [],
}

export const http = Object.assign(createHttpModule(HttpServer, Agent), {
  METHODS,
  STATUS_CODES,
  maxHeaderSize: MAX_HEADER_SIZE,
  ClientRequest,
  IncomingMessage,
  OutgoingMessage,
  ServerResponse: allowCall(ServerResponse),
  validateHeaderName,
  validateHeaderValue,
})

export const https = createHttpModule(HttpsServer, HttpsAgent)
