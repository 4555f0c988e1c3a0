/** Sends the simulator's etcd requests to a real etcd through its JSON gateway. */
import { Agent, request as httpRequest, type IncomingMessage } from 'node:http'
import { createInterface } from 'node:readline'
import { getErrorMessage } from '#actor-model/base/error-message'
import type { EtcdErrorResponse, EtcdRequest, EtcdResponse, EtcdWatchRequest, EtcdWatchResponse } from '#protocol/etcd'
import { decodeEtcdGatewayResponse, decodeWatchResponse, encodeEtcdGatewayRequest } from './client.ts'
import type { EtcdGatewayJson } from './wire.ts'

/** This gRPC code means that the outcome is unknown and the request may be retried on another member. */
const GRPC_UNAVAILABLE = 14
/** Matches the request timeout of the Kubernetes API. */
const REQUEST_TIMEOUT_MS = 60_000

/** A client for one member of a real etcd (3.4 or later), identified by its client URL. */
export class EtcdHttpClient {
  readonly url: URL
  private readonly agent = new Agent({ keepAlive: true })

  constructor(url: string) {
    this.url = new URL(url)
  }

  /** Sends a request and never throws: a connection error becomes an `Unavailable` response. */
  async request(request: EtcdRequest): Promise<EtcdResponse | EtcdErrorResponse> {
    try {
      return await this.requestOrThrow(request)
    } catch (error) {
      return {
        type: 'etcd.failed',
        code: GRPC_UNAVAILABLE,
        error: getErrorMessage(error),
      }
    }
  }

  /** @throws When the connection fails or the server is not etcd. */
  async requestOrThrow(request: EtcdRequest): Promise<EtcdResponse | EtcdErrorResponse> {
    const [path, body] = encodeEtcdGatewayRequest(withLeaseId(request))
    const response = await this.post(path, body, AbortSignal.timeout(REQUEST_TIMEOUT_MS))
    let text = ''
    for await (const chunk of response.setEncoding('utf8')) text += chunk
    return decodeEtcdGatewayResponse(path, response.statusCode ?? 0, JSON.parse(text) as EtcdGatewayJson)
  }

  /**
   * Starts a watch and returns a function that cancels it. `onClose` is called if the server ends the watch or the
   * connection is lost.
   */
  watch(request: EtcdWatchRequest, onEvent: (event: EtcdWatchResponse) => void, onClose: () => void): () => void {
    const [path, body] = encodeEtcdGatewayRequest(request)
    let response: IncomingMessage | undefined
    let isClosed = false
    const end = (): void => {
      if (!isClosed) onClose()
      isClosed = true
    }
    const read = (stream: IncomingMessage): void => {
      response = stream
      stream.on('close', end)
      stream.on('error', end)
      if (isClosed) return void stream.destroy()
      const lines = createInterface({ input: stream })
      lines.on('line', (line) => {
        if (!isClosed && line !== '') onEvent(decodeWatchResponse(JSON.parse(line) as EtcdGatewayJson))
      })
      lines.on('error', end)
    }
    this.post(path, body).then(read, end)
    return () => {
      isClosed = true
      response?.destroy()
    }
  }

  close(): void {
    this.agent.destroy()
  }

  private post(path: string, body: EtcdGatewayJson, signal?: AbortSignal): Promise<IncomingMessage> {
    const text = path.startsWith('/health') ? '' : JSON.stringify(body)
    const headers = { 'content-type': 'application/json', 'content-length': Buffer.byteLength(text) }
    const options = { method: text === '' ? 'GET' : 'POST', agent: this.agent, headers }
    return new Promise((resolve, reject) => {
      const request = httpRequest(new URL(path, this.url), { ...options, ...(signal && { signal }) }, resolve)
      request.on('error', reject)
      request.end(text)
    })
  }
}

/** Chooses the lease ID on the client, because etcd's 63-bit IDs do not fit in a JavaScript number. */
function withLeaseId(request: EtcdRequest): EtcdRequest {
  if (request.type !== 'etcd.LeaseGrant' || request.id !== 0) return request
  return { ...request, id: 1 + Math.floor(Math.random() * (2 ** 52 - 1)) }
}
