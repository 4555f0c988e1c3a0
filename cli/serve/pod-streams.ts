/** Handles streaming connections to Pods: exec, attach and port-forward. */

import {
  formatPodLog,
  isLogContainerRunning,
  type RoutedApiRequest,
  toHttpResponse,
  toPortForwardRequest,
} from '#machines/control-plane/kube-apiserver/http'
import type { PodExecOptions } from '#machines/control-plane/kube-apiserver/pod-subresources/exec-location'
import type { ApiRequest, ApiResponse, PodExecResult } from '#protocol/api'
import type { Pod } from '#protocol/objects'
import { type ApiHttpHandlers, LOG_POLL_INTERVAL_MS, STREAM_ACCEPT_DELAY_MS } from './api-handlers.ts'
import type { ExternalClientGateway } from './client-gateway.ts'
import { acceptExecConnection, type ExecConnection } from './exec-connection.ts'
import { attachTerminal, execWithStdin, pipeToMainProcess, sendAttachOutput } from './exec-stdin.ts'
import type { LiveClock } from './live-clock.ts'
import { StdinBuffer } from './stdin-buffer.ts'
import { writeHttpResponse } from './transport.ts'
import { createNonUpgradeResponse, type HttpUpgradeRequest } from './upgrade.ts'

export class PodStreamHandlers {
  private readonly api: ApiHttpHandlers
  private readonly gateway: ExternalClientGateway
  private readonly live: LiveClock

  constructor(api: ApiHttpHandlers, gateway: ExternalClientGateway, live: LiveClock) {
    this.api = api
    this.gateway = gateway
    this.live = live
  }

  /** Runs a command in a container. With stdin, the upgrade is accepted first so that the input can be read. */
  async exec(route: RoutedApiRequest, upgrade: HttpUpgradeRequest): Promise<void> {
    const options = route.request.body as PodExecOptions
    if (!options.stdin) return this.execWithoutStdin(route, upgrade)
    return execWithStdin(await acceptExecConnection(upgrade, options), options, (body) =>
      this.run({ ...route.request, body }),
    )
  }

  /**
   * Delays the handshake, so that a rejection by the API server is an HTTP error. A node's error, which has the code
   * 500, arrives on the error stream instead.
   */
  private execWithoutStdin(route: RoutedApiRequest, upgrade: HttpUpgradeRequest): void {
    let handshake: Promise<ExecConnection> | undefined
    const acceptUpgrade = () => {
      // A command may run for long, so from now on the call does not count as a request that awaits its response.
      this.gateway.markEstablished(callNumber)
      handshake ??= acceptExecConnection(upgrade, route.request.body as PodExecOptions)
      return handshake
    }
    // The response arrives in a later step of the simulation, when `callNumber` and `cancelTimeout` are set.
    const callNumber = this.gateway.call(route.request, (event) => {
      cancelTimeout()
      const response = event as ApiResponse
      if (event.type !== 'api.response') upgrade.socket.destroy()
      else if (response.execResult === undefined && handshake === undefined && response.code !== 500)
        writeHttpResponse(createNonUpgradeResponse(upgrade), toHttpResponse(route, response, this.api.now))
      else
        acceptUpgrade()
          .then((client) => {
            client.send(toExecResult(response) as PodExecResult)
            client.close()
          })
          .catch(this.api.logError)
    })
    const cancelTimeout = this.live.setSimulatedTimeout(STREAM_ACCEPT_DELAY_MS, acceptUpgrade)
    upgrade.socket.once('close', () => this.gateway.closeChannel(callNumber))
  }

  /** Streams new output of the container's main process. With stdin, also forwards input to its shell. */
  async attach({ request }: RoutedApiRequest, upgrade: HttpUpgradeRequest): Promise<void> {
    const options = request.body as PodExecOptions
    const client = await acceptExecConnection(upgrade, options)
    const run = (body: PodExecOptions) => this.run({ ...request, body })
    if (options.stdin && options.tty) attachTerminal(client, options, run)
    const pipe = options.stdin && !options.tty ? new StdinBuffer(client) : undefined
    const logRequest = { ...request, subresource: 'log' as const, body: { container: options.container } }
    const pollLog = async (sentCount?: number): Promise<void> => {
      const response = await this.sendRequest(logRequest)
      const lines = response?.log ?? []
      const isRunning = response !== undefined && isLogContainerRunning(response, logRequest)
      sendAttachOutput(client, options, formatPodLog(lines, {}, this.api.now, sentCount ?? lines.length), isRunning)
      // Input is held until the first poll has found the end of the log, so that none of its output is missed.
      if (pipe !== undefined && isRunning && sentCount === undefined)
        pipeToMainProcess(pipe, options, run, hasStdinOnce(response.object as Pod, options)).catch(this.api.logError)
      if (isRunning && upgrade.socket.writable)
        this.live.setSimulatedTimeout(LOG_POLL_INTERVAL_MS, () => void pollLog(lines.length))
    }
    return pollLog()
  }

  /** Forwards Pod ports until the client disconnects. Each forwarded HTTP request becomes an API request. */
  async forward({ request }: RoutedApiRequest, upgrade: HttpUpgradeRequest): Promise<void> {
    const { servePortForward } = await import('./port-forward.ts')
    return servePortForward(upgrade, request.name ?? '', (port, path, message) =>
      this.sendRequest(toPortForwardRequest(request, port, path, message)),
    )
  }

  private async run(request: ApiRequest): Promise<PodExecResult | undefined> {
    return toExecResult((await this.sendRequest(request)) ?? {})
  }

  /** Sends one API request. Resolves to undefined if the API server is unreachable. */
  private sendRequest(request: ApiRequest): Promise<ApiResponse | undefined> {
    return new Promise((resolve) => {
      this.gateway.call(request, (event) => resolve(event.type === 'api.response' ? (event as ApiResponse) : undefined))
    })
  }
}

function hasStdinOnce({ spec }: Pod, { container }: PodExecOptions): boolean {
  const containers = [...spec.containers, ...(spec.initContainers ?? []), ...(spec.ephemeralContainers ?? [])]
  return containers.find(({ name }) => container === undefined || name === container)?.stdinOnce === true
}

export const toExecResult = ({ execResult, status: failure }: Partial<ApiResponse>): PodExecResult | undefined =>
  execResult ?? (failure && { stdout: '', stderr: '', failure })
