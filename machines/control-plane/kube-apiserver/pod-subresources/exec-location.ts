/**
 * Resolves the container for an exec request (`ExecLocation` in pkg/registry/core/pod/strategy.go and the kubelet's
 * `GetExec`).
 */

import { findContainerStatus } from '#client/controller/pod-utils'
import type { ApiRequest, Status } from '#protocol/api'
import type { Node, Pod } from '#protocol/objects'
import { newBadRequest, newInternalError, withContainerDown } from '../statuses.ts'
import { getResourceCache, type WatchCache } from '../watch-cache/watch-cache.ts'
import { type ContainerLocation, resolveLogLocation } from './log-location.ts'

/** The core/v1 PodExecOptions, plus the client's transport and input. */
export interface PodExecOptions {
  readonly container?: string
  readonly command: readonly string[]
  readonly stdin: boolean
  /** Whether the client reads this stream. Default true. */
  readonly stdout?: boolean
  readonly stderr?: boolean
  readonly tty: boolean
  readonly isUpgrade: boolean
  /** The stdin data that the client has sent. Without it, a shell with `stdin` waits for `typed` input. */
  readonly input?: string
  /** Input for an interactive shell that is already running. */
  readonly typed?: TerminalInput
}
/** Input to a terminal: complete lines, end of input (`text` is undefined), or Ctrl-C. */
export interface TerminalInput {
  readonly pid: number
  readonly text: string | undefined
  readonly interrupts?: boolean
}

export function resolveExecLocation(cache: WatchCache, request: ApiRequest): ContainerLocation | Status {
  const { namespace, name = '', body } = request
  const pod = getResourceCache(cache, 'pods').objects.get(`${namespace}/${name}`) as Pod | undefined
  const { container } = (body ?? {}) as Partial<PodExecOptions>
  const logRequest = { ...request, body: container === undefined ? {} : { container } }
  const location = resolveLogLocation(
    logRequest,
    pod,
    (node) => getResourceCache(cache, 'nodes').objects.get(node) as Node | undefined,
  )
  if (location === 'unscheduled') return withContainerDown(newBadRequest(`pod ${name} does not have a host assigned`))
  const target = container ?? (pod?.spec.containers.length === 1 ? pod.spec.containers[0]?.name : undefined) ?? ''
  const status = findContainerStatus(pod, target)
  if (status !== undefined && status.state?.running === undefined)
    return withContainerDown(newInternalError(formatContainerNotFound(target)))
  return 'status' in location ? location.status : location
}

const formatContainerNotFound = (container: string): string =>
  `Internal error occurred: unable to upgrade connection: container not found (${JSON.stringify(container)})`
