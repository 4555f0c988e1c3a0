/** The ports of a container, and how its program answers a connection to one of them. */

import { type Effect, getMonotonicTime, type HostClock } from '#actor-model/contract'
import {
  describePortAssumption,
  listPortGaps,
  listResponseGaps,
  noteAssumedPort,
  recordContainerSimulationGap,
} from './assumptions.ts'
import { getContainerHealth, getServedHttpStatus } from './behaviour.ts'
import {
  applyShellResult,
  type ContainerContext,
  type ContainerUpdate,
  getContainerAgeMs,
  getCurrentShellState,
} from './container-context.ts'
import { isCallingAtStart } from './dependencies/start.ts'
import type { ContainerResponse } from './dependencies/types.ts'
import { isNonHttpPort } from './images/databases.ts'
import { appendToAccessLog, appendToLog } from './log.ts'
import { listKnownPorts } from './network/container-ports.ts'
import { FAULT_BODY } from './responses.ts'
import { noteLocalPort } from './server-start.ts'
import { connectToShellPort } from './shell/shell.ts'
import { isRunningUnsimulatedProgram } from './shell/unknown.ts'
import type { LoggedRequest } from './web/access-log.ts'
import { serveStaticFile, type WebResponse } from './web/static-files.ts'
import { formatBindError } from './web/stock-servers.ts'

/** The outcome of a connection. `no-response` means that it was accepted but no data was sent back. */
export type ConnectionOutcome = ContainerResponse | 'no-response' | 'refused'

export const isServedByProfile = ({ runs, profile }: ContainerContext['program']): boolean =>
  runs !== 'script' || profile.serves !== undefined

/** A program that is assumed to listen on every port leaves out those that only another container declares. */
const isSiblingPort = (context: ContainerContext, port: number): boolean =>
  context.network?.ports.includes(port) === true && !listKnownPorts(context).includes(port)
/** Whether the program listens on the port when it is healthy, so that no other container can. */
export const ownsPort = (context: ContainerContext, port: number): boolean =>
  context.program.runs === 'behaviour' &&
  getServedHttpStatus(context.program.behaviour, port, '/') !== undefined &&
  !isSiblingPort(context, port)

export function recordBindFailure(context: ContainerContext, { at }: HostClock): ContainerUpdate {
  const { webServer } = context.program
  if (webServer === undefined) return [{}, []]
  const bindFailures = (context.bindFailures ?? 0) + 1
  const [change, effects] = appendToLog(context, {
    at,
    stream: 'stderr',
    text: formatBindError(webServer, bindFailures),
  })
  return [{ ...change, bindFailures }, effects]
}

/** Nothing in such a shell listens, so a request to the user's program need not run it. */
const runsOnlyNodeProcesses = ({ nodeProgram, servers, processes }: ContainerContext['shell']): boolean =>
  nodeProgram !== undefined &&
  servers.length === 0 &&
  processes.every(({ blocked }) => blocked?.on === 'node' || blocked?.on === 'child')

type ConnectionResult = readonly [Partial<ContainerContext>, ConnectionOutcome, readonly Effect[]]

/** Whether the program listens on the port only for clients that call a loopback address. */
export const isLocalPort = ({ program }: ContainerContext, port: number): boolean =>
  program.localPorts?.includes(port) === true

/** @param request Undefined if the client only connects. */
export function handleConnection(
  context: ContainerContext,
  { port, isLoopback }: { readonly port: number; readonly isLoopback: boolean },
  request: LoggedRequest | undefined,
  clock: HostClock,
): ConnectionResult {
  if (!isLoopback && isLocalPort(context, port)) return [{}, 'refused', noteLocalPort(context.config, port)]
  // Nothing has to declare a port that a health check such as `nc -z localhost 33060` uses within the pod.
  const mayBeOpen = isLoopback && request === undefined && context.program.mayHaveOtherPorts
  if (mayBeOpen && listPortGaps(context, port).length > 0) return connectToAssumedPort(context, port, clock)
  const [change, outcome, effects] = connectToProgram(context, port, request, clock)
  if (typeof outcome === 'string') return [change, outcome, effects]
  const response = request?.method === 'HEAD' ? { ...outcome, body: '' } : outcome
  const notes = recordContainerSimulationGap(context.config, listResponseGaps(request, response))
  return [change, response, [...effects, ...notes]]
}

function connectToAssumedPort(context: ContainerContext, port: number, clock: HostClock): ConnectionResult {
  const { program, config } = context
  const behaviour = { ...program.behaviour, serves: [{ port }] }
  const [change, outcome, effects] = connectToProgram(
    { ...context, program: { ...program, behaviour } },
    port,
    undefined,
    clock,
  )
  const gap = { feature: 'undeclared-port', detail: describePortAssumption(port, 'open') } as const
  return [change, outcome, [...effects, ...recordContainerSimulationGap(config, [gap])]]
}

/** Answers a call whose connection a Node.js program has accepted, which may have changed the program's state. */
export function answerForProgram({ faults }: ContainerContext): ConnectionResult {
  if (faults.isPaused) return [{}, 'no-response', []]
  return [{}, { status: undefined, body: undefined, isHealthy: true, callSummary: { isStateful: true } }, []]
}

/** Probes are left out, because the log would otherwise depend on which of them were skipped as idle time. */
export function logRequest(
  context: ContainerContext,
  request: LoggedRequest | undefined,
  response: WebResponse,
  { at }: HostClock,
): ContainerUpdate {
  const { webServer, profile } = context.program
  if (webServer === undefined || profile.logs !== undefined) return [{}, []]
  if (request === undefined || request.isProbe) return [{}, []]
  const { httpStatus } = context.faults
  const sent = httpStatus === undefined ? response : { status: httpStatus, body: FAULT_BODY }
  return appendToAccessLog(context, { at, server: webServer, request, response: sent })
}

function connectToProgram(
  context: ContainerContext,
  port: number,
  request: LoggedRequest | undefined,
  clock: HostClock,
): ConnectionResult {
  if (context.isListenerClosed || isCallingAtStart(context)) return [{}, 'refused', []]
  if (runsOnlyNodeProcesses(context.shell)) return [{}, 'refused', []]
  if (context.faults.isPaused) {
    // The kernel accepts connections on the ports that the program listens on.
    const unpaused = {
      ...context,
      faults: {},
      shell: { ...context.shell, isPaused: false, now: getMonotonicTime(clock) },
    }
    const [, response] = connectToProgram(unpaused, port, request, clock)
    return [{}, response === 'refused' ? response : 'no-response', []]
  }
  const { profile, behaviour } = context.program
  const isUnhealthy =
    (profile.readyAfterMs ?? profile.health) !== undefined &&
    getContainerHealth(behaviour, getContainerAgeMs(context, clock)) !== 'healthy'
  if (isServedByProfile(context.program) || isUnhealthy) return connectByProfile(context, port, request, clock)
  const [shell, result, served] = connectToShellPort(
    getCurrentShellState(context, clock),
    getMonotonicTime(clock),
    port,
    request,
  )
  const [change, shellEffects] = applyShellResult(context, [shell, result], clock)
  const effects = shellEffects as readonly Effect[]
  if (served === 'no-response') return [change, served, effects]
  if (served !== undefined) return [change, { ...served, isHealthy: true }, effects]
  if (!shell.processes.some(isRunningUnsimulatedProgram)) return [change, 'refused', effects]
  const [, outcome, notes] = connectByProfile(context, port, request, clock)
  return [change, outcome, [...effects, ...notes]]
}

function connectByProfile(
  context: ContainerContext,
  port: number,
  request: LoggedRequest | undefined,
  clock: HostClock,
): ConnectionResult {
  if (request?.isWebhookCall) return connectToWebhook(context, port, request, clock)
  const outcome = respondByProfile(context, port, request, clock)
  const notes = recordContainerSimulationGap(context.config, listPortGaps(context, port))
  if (outcome === 'refused') return [{}, outcome, notes]
  return [{}, outcome, [...notes, ...noteAssumedPort(context, port)]]
}

/**
 * Charts often leave the port of a webhook undeclared, so its use is an assumption without a warning. A well-known
 * server that is not in its default configuration may have opened the port too.
 */
function connectToWebhook(
  context: ContainerContext,
  port: number,
  request: LoggedRequest,
  clock: HostClock,
): ConnectionResult {
  const { behaviour, webServer } = context.program
  const { serves: known, ...withoutPorts } = behaviour
  const isUndeclared = listPortGaps(context, port).length > 0
  const mayBeReconfigured = isUndeclared && webServer === undefined && Boolean(known?.length)
  const server = mayBeReconfigured ? { ...context, program: { ...context.program, behaviour: withoutPorts } } : context
  const notes = recordContainerSimulationGap(context.config, listPortGaps(server, port))
  return [{}, respondByProfile(server, port, request, clock), notes]
}

function respondByProfile(
  context: ContainerContext,
  port: number,
  request: LoggedRequest | undefined,
  clock: HostClock,
): ConnectionOutcome {
  const { program } = context
  if (isSiblingPort(context, port)) return 'refused'
  const health = getContainerHealth(program.behaviour, getContainerAgeMs(context, clock))
  const status = getServedHttpStatus(program.behaviour, port, request?.target ?? '/')
  if (health === 'connection-refused' || status === undefined) return 'refused'
  if (health === 'unresponsive') return 'no-response'
  // The kubelet gets no status line from a database. Other requests succeed, because they stand for any client.
  if (request?.isProbe && program.profile.serves === undefined && isNonHttpPort(context.config.image, port))
    return { status: undefined, body: undefined, isHealthy: false }
  if (health !== 'healthy') return { status: 500, body: undefined, isHealthy: false }
  if (request !== undefined && program.webServer?.port === port)
    return { isHealthy: true, ...serveStaticFile(program.webServer, context.shell.files, request) }
  // An image without a built-in profile has been reported as a whole.
  const hasBuiltInPorts = program.behaviour.serves !== undefined && program.profile.serves === undefined
  return { status, body: undefined, isHealthy: true, isAssumed: hasBuiltInPorts && program.role === undefined }
}
