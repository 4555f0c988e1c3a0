/** Decides which dependencies a container calls, and what their results mean. */
import { getOwnProperty } from '#base/collections/own-property'
import { parseServiceUrl } from '#base/net/service-url'
import { matchesWildcard } from '#base/wildcard'
import type { DependencyCall, DependencyFailure, FailureCause } from '#protocol/packet'
import { type ContainerDependency, DEPENDENCY_VARIABLE } from '#protocol/workload'
import type { RequestFailure, RequestFinished, RequestResult } from '../network/types.ts'
import type { LoggedRequest } from '../web/access-log.ts'
import type { CallSummary, ResolvedDependency } from './types.ts'

const DEFAULT_TIMEOUT_MS = 5_000

/** @param runsToCompletion Whether the container is that of a Job, an init container, or another that runs once. */
export function resolveDependency(
  entry: string | ContainerDependency,
  variables: Readonly<Record<string, string>>,
  runsToCompletion: boolean,
): ResolvedDependency {
  const dependency: ContainerDependency = typeof entry === 'string' ? { url: entry } : entry
  return {
    ...resolveUrl(dependency.url, variables),
    paths: dependency.paths,
    atStart: dependency.atStart ?? runsToCompletion,
    timeoutMs: dependency.timeoutMs ?? DEFAULT_TIMEOUT_MS,
  }
}

/** A URL that cannot be parsed is named by its variables, because any other part of it may be a password. */
function resolveUrl(
  url: string,
  variables: Readonly<Record<string, string>>,
): Pick<ResolvedDependency, 'destination' | 'target'> {
  const names = Array.from(url.matchAll(DEPENDENCY_VARIABLE), (match) => match[1] as string)
  const unset = names.find((name) => getOwnProperty(variables, name) === undefined)
  if (unset !== undefined)
    return { destination: `$(${unset})`, target: { problem: `the container has no variable ${unset}` } }
  const target = parseServiceUrl(url.replace(DEPENDENCY_VARIABLE, (_, name: string) => variables[name] as string))
  if ('host' in target) return { destination: `${target.host}:${target.port}`, target }
  const destination = names.map((name) => `$(${name})`).join(', ')
  return { destination, target: { problem: `the address ${target.problem}` } }
}

/**
 * Whether a request makes the container call the dependency.
 *
 * @param request Undefined if the client only connects.
 * @param isFromDependent Whether the client makes the request because of its own `dependsOn`.
 */
export function isCalledFor(
  { paths }: Pick<ResolvedDependency, 'paths'>,
  request: Pick<LoggedRequest, 'target' | 'isProbe'> | undefined,
  isFromDependent: boolean,
): boolean {
  if (request === undefined) return paths === undefined && isFromDependent
  if (paths === undefined) return request.isProbe !== true
  // The kubelet adds the slash that the path of a probe lacks.
  const path = request.target.replace(/\?.*/, '').replace(/^\/?/, '/')
  return paths.some((pattern) => matchesWildcard(pattern, path))
}

/** A status such as 404 fails a test's request, but shows that a dependency is up. */
export function findCallFailure({ failure, status }: RequestResult): RequestFailure | undefined {
  return status !== undefined && status < 500 ? undefined : failure
}

/** Formats calls as `web → api → db:5432`. */
export function formatCalls(calls: readonly DependencyCall[]): string {
  const callers = calls.map(({ workload }) => workload.slice(workload.lastIndexOf('/') + 1))
  return [...callers, calls.at(-1)?.destination].join(' → ')
}

/** Returns why a container has not answered, given what has happened to one of its calls. */
export function toDependencyCause(call: DependencyCall, failure: RequestFailure): FailureCause {
  const { hop, reason, policies, object, refusedPort, faultId } = failure
  const last: DependencyFailure = failure.dependency ?? { calls: [], hop, reason, ...(policies && { policies }) }
  const calls = [call, ...last.calls]
  return {
    hop: 'container',
    reason: `${formatCalls(calls)}: ${last.reason}`,
    dependency: { ...last, calls },
    ...(object !== undefined && { object }),
    ...(refusedPort !== undefined && { refusedPort }),
    ...(faultId !== undefined && { faultId }),
  }
}

/** Adds a finished call to the summary of those before it. */
export function addToSummary(
  summary: CallSummary,
  { result, isStateful, endpointCount = 1 }: RequestFinished,
): CallSummary {
  return {
    ...summary,
    // A headless Service has a record for each of its endpoints.
    endpointCount: Math.max(summary.endpointCount ?? 1, endpointCount, result.records.length),
    ...(isStateful && { isStateful }),
    ...(result.delayReason !== undefined && { delayReason: result.delayReason }),
  }
}
