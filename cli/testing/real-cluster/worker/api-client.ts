/** HTTP requests through `kubectl proxy`, which knows every form of credentials that a kubeconfig can hold. */
import { once } from 'node:events'
import { Agent, type IncomingMessage, request as sendHttp } from 'node:http'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { getErrorMessage } from '#actor-model/base/error-message'
import { tryCall } from '#actor-model/base/try-call'
import type { RestRequest, RestResponse, SessionOptions } from '../protocol.ts'
import { KubectlProcess, suggestCommand } from './kubectl-process.ts'
import { poll } from './waiting.ts'

/** Whose credentials a client uses: those of the context, or the token of the test's ServiceAccount. */
type Identity = 'user' | 'test'

const UNAUTHORIZED: Readonly<Record<Identity, string>> = {
  user: 'your credentials have expired or are not valid. Log in to the cluster again, and rerun the test.',
  test: "the token of the test's ServiceAccount has expired or is not accepted. Check that the context's server accepts such tokens, and rerun the test.",
}

/** Thrown when the server has not served a request, but may serve the next. */
export class UnreachableError extends Error {
  override name = 'UnreachableError'
}

export function readMessage({ body }: RestResponse): string {
  return tryCall(() => JSON.parse(body).message ?? body) ?? body.trim()
}

export class ApiClient {
  readonly options: SessionOptions
  private readonly identity: Identity
  private readonly socketPath: string
  private readonly agent = new Agent({ keepAlive: true })

  constructor(identity: Identity, options: SessionOptions) {
    this.identity = identity
    this.options = options
    this.socketPath = join(options.folder, identity)
  }

  /** Starts the proxy, which ends with the thread. Unlike a port, its socket is closed to other users. */
  async start(flags: readonly string[]): Promise<void> {
    const proxy = new KubectlProcess([...flags, 'proxy', `--unix-socket=${this.socketPath}`])
    let isListening = false
    let problem: string | undefined
    proxy.onLine((line) => {
      isListening ||= line.includes('Starting to serve')
    })
    void proxy.output.then(({ stderr }) => {
      problem = stderr.trim()
    })
    await poll(() => isListening || problem !== undefined, this.options.timeoutMs)
    if (!isListening) throw this.createUnreachableError(`kubectl proxy has not started: ${problem ?? 'it is silent'}`)
  }

  /** Returns a response as soon as it has begun. */
  async open({ method, path, headers, body = '' }: RestRequest, signal: AbortSignal): Promise<IncomingMessage> {
    const { socketPath, agent } = this
    const defaults = {
      accept: 'application/json',
      'content-type': 'application/json',
      'content-length': Buffer.byteLength(body),
      'user-agent': 'kubectl',
    }
    const request = sendHttp({ socketPath, agent, method, path, signal, headers: { ...defaults, ...headers } })
    // A later error also ends the body, whose reader handles it.
    request.on('error', () => undefined)
    const [response] = await once(request.end(body), 'response')
    return response
  }

  /** Returns the server's response, whatever its code. Throws if there is none, or if the credentials are refused. */
  async send(request: RestRequest): Promise<RestResponse> {
    let response = await this.exchange(request)
    // kubectl asks a credential plugin for a new token only after a refusal.
    if (response.code === 401) response = await this.exchange(request)
    if (response.code === 401) throw new Error(UNAUTHORIZED[this.identity])
    const isFromProxy = response.code >= 500 && !response.body.startsWith('{')
    if (isFromProxy && response.body.includes('getting credentials'))
      throw new Error(`${UNAUTHORIZED.user} kubectl said: ${readMessage(response)}`)
    if (isFromProxy) throw this.createUnreachableError(readMessage(response) || `status ${response.code}`)
    return response
  }

  /** Returns the body of a response, which must be a success. */
  requireSuccess(response: RestResponse, path: string): string {
    const { code, body } = response
    if (code < 300) return body
    const message = readMessage(response)
    if (code >= 500 || code === 429) throw this.createUnreachableError(message)
    if (code === 403)
      throw new Error(
        `your user lacks a permission that is needed to watch the test and to keep it inside its namespace (${message.split('\n')[0]}). Use a context whose user has the role cluster-admin.`,
      )
    throw new Error(
      `the server has answered ${path} with ${code} (${message}). Check that it is Kubernetes 1.30 or later.`,
    )
  }

  async get<T>(path: string): Promise<T> {
    return JSON.parse(this.requireSuccess(await this.send({ method: 'GET', path }), path))
  }

  async create<T>(path: string, object: object): Promise<T> {
    return JSON.parse(
      this.requireSuccess(await this.send({ method: 'POST', path, body: JSON.stringify(object) }), path),
    )
  }

  /** Repeats an idempotent action while the server is unreachable, up to the connection's limit. */
  async retry<T>(action: () => Promise<T>): Promise<T> {
    let result: T | undefined
    let lastError: unknown
    const attempt = async (): Promise<boolean> => {
      try {
        result = await action()
        return true
      } catch (error) {
        if (!(error instanceof UnreachableError)) throw error
        lastError = error
        return false
      }
    }
    if (await poll(attempt, this.options.timeoutMs)) return result as T
    throw lastError
  }

  createUnreachableError(cause: string): UnreachableError {
    const command = suggestCommand(this.options.context, 'cluster-info')
    return new UnreachableError(`the API server cannot be reached (${cause}). Check the connection with: ${command}`)
  }

  private async exchange(request: RestRequest): Promise<RestResponse> {
    const { timeoutMs } = this.options
    const signal = AbortSignal.timeout(timeoutMs)
    try {
      const response = await this.open(request, signal)
      const warnings = (response.headersDistinct['warning'] ?? []).map(parseWarning)
      return { code: response.statusCode ?? 0, warnings, body: await text(response) }
    } catch (error) {
      throw this.createUnreachableError(signal.aborted ? `no answer in ${timeoutMs / 1_000}s` : getErrorMessage(error))
    }
  }
}

/** Returns the text of a header such as `299 - "unknown field \"a\""`. */
const parseWarning = (header: string): string => header.replace(/^\d+ \S+ "(.*)"$/, '$1').replace(/\\(.)/g, '$1')
