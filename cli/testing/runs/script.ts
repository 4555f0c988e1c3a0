/** Records the calls of a scenario with their source lines. Formatting a stack is slow, so only a report does it. */

import { readFileSync } from 'node:fs'
import { relative } from 'node:path'
import { isAssertionError } from '#actor-model/base/assertion'
import type { ApiRequest } from '#protocol/api'
import type { KubectlCommandLine, ManifestObject } from '#protocol/kubectl'
import { isSendToSpawnedActor } from '#runtime/actor-system/handles/spawned'
import { KubectlError } from '#runtime/cluster/commands/kubectl-result'
import { formatFaultOperation } from '#runtime/inspection/recording/labels'
import { redactCommandLine } from '#runtime/inspection/redaction/redact-command-line'
import { RunEndedError } from '#runtime/testing/engine/errors'
import type { TestRun } from '#runtime/testing/engine/run'
import type { Diagnostic } from '#runtime/testing/engine/verdict'
import { filterText } from '../../output/filter.ts'
import { selectCheckLines } from './check-source.ts'
import { listFailureOrigins, MAX_STACK_FRAMES, parseStackFrame, type SourceLine } from './stack-frames.ts'
import type { ScriptStep, TestLine } from './types.ts'

const MAX_LISTED_STEPS = 500
/** Calls are counted before those from one source line are merged, and include the engine's own. */
const MAX_RECORDED_CALLS = 5_000
const MAX_SOURCE_LENGTH = 200
const SECRET_MANIFEST = /\bstringData\b|\bkind\W+Secret\b/

interface Call {
  kind: ScriptStep['kind']
  /** A wait becomes a command when it sends one. */
  readonly beganAsWait: boolean
  readonly startMs: number
  endMs: number
  /** An error that was created in the call. Its stack is formatted when it is first read. */
  readonly origin: Error
  /** Whether the call sends Secret values. If they are never stored, the output filter does not know them. */
  sendsSecret?: boolean
  /** The redacted command line, if the call is a request of Helm. */
  helmLine?: string | undefined
  faultTimesMs?: number[]
  /** The name of the condition that the call declares. */
  condition?: string
  hasFailed?: true
}

/** The exception that has ended a run, and the last call that began before it. */
interface RunEnding {
  readonly error: unknown
  readonly lastCall: Call | undefined
}

/**
 * Observes the commands, calls on actors, faults, waits and conditions of a run.
 *
 * @returns A function that lists them, once the run has ended.
 */
export function recordScript(run: TestRun): () => ScriptStep[] {
  const { cluster } = run
  const calls: Call[] = []
  let depth = 0
  let outer: Call | undefined
  const begin = (kind: Call['kind']): Call | undefined => {
    if (calls.length >= MAX_RECORDED_CALLS) return undefined
    const call = {
      kind,
      beganAsWait: kind === 'wait',
      startMs: cluster.clock.now,
      endMs: cluster.clock.now,
      origin: captureStack(),
    }
    calls.push(call)
    return call
  }
  const observe = <T extends object>(target: T, kind: Call['kind'], names: readonly (keyof T & string)[]): void =>
    wrapMethods(target, names, (invoke, args) => {
      if (depth === 0) outer = begin(kind)
      // A scenario's command is retried inside a wait, which is therefore shown as a command.
      else if (kind === 'command' && outer?.kind === 'wait') outer.kind = kind
      if (outer !== undefined && kind === 'command') {
        outer.sendsSecret ||= args.some(containsSecret)
        outer.helmLine ??= (args[0] as Partial<ApiRequest> | undefined)?.helmCommand?.line
      }
      if (outer !== undefined && depth === 0 && kind === 'condition') outer.condition = String(args[0])
      depth++
      try {
        return invoke()
      } finally {
        depth--
        if (outer !== undefined) outer.endMs = cluster.clock.now
      }
    })
  const faultMethods = Object.getOwnPropertyNames(Object.getPrototypeOf(cluster.faults))
  observe(cluster.kubectl.runner, 'command', ['start', 'run', 'attempt', 'request'])
  observe(cluster, 'command', ['addNode', 'removeNode'])
  observe(cluster, 'actor', ['spawn'])
  cluster.system.observers.operations.subscribe((operation, atMs) => {
    if (depth === 0 && isSendToSpawnedActor(cluster.system, operation)) begin('actor')
    // While time passes, the faults are those of the schedule, even if a call has let it pass.
    const isByCall = depth > 0 && !cluster.clock.isStepping && formatFaultOperation(operation) !== undefined
    if (isByCall && outer?.kind === 'fault') outer.faultTimesMs = [...(outer.faultTimesMs ?? []), atMs]
  })
  observe(cluster.etcd, 'command', ['removeMember'])
  observe(
    cluster.faults,
    'fault',
    faultMethods.filter((name) => name !== 'constructor' && name !== 'list') as (keyof typeof cluster.faults)[],
  )
  observe(cluster.clock, 'wait', ['run', 'advance'])
  observe(run.conditions, 'condition', ['always', 'eventually', 'sometimes', 'checkAtEnd'])
  let ending: RunEnding | undefined
  wrapMethods(run, ['end'], (invoke, [error]) => {
    ending ??= { error, lastCall: outer }
    return invoke()
  })
  const listCalls = (): (Call & SourceLine)[] => {
    const merged = mergeCalls(calls)
    const [failure] = run.diagnostics.toResult().failures ?? []
    const failed = failure && findFailedCall(calls, failure, ending)
    const place = failed && findCaller(failed.origin)
    if (failed === undefined || place === undefined) return merged
    const listed = merged.findLast(({ file, line }) => file === place.file && line === place.line)
    if (listed === undefined) merged.push({ ...failed, ...place, hasFailed: true })
    else listed.hasFailed = true
    return merged
  }
  return () =>
    listCalls().map(({ origin, beganAsWait, condition, file, line, sendsSecret = false, helmLine, ...call }) => {
      const isFailedCheck = call.hasFailed && (call.kind === 'condition' || call.kind === 'wait')
      const source =
        sendsSecret && helmLine !== undefined
          ? filterText(helmLine)
          : readSource({ file, line }, isFailedCheck ? 'statement' : 'line', sendsSecret)
      return { ...call, location: formatSourceLine({ file, line }), source }
    })
}

const formatSourceLine = ({ file, line }: SourceLine): string => `${relative(process.cwd(), file)}:${line}`

/** Returns the user's code that has thrown `error`, or else the condition that it reports, located at its first read. */
export function findFailedLine(error: unknown): TestLine | undefined {
  const [caller] = listFailureOrigins(error).flatMap((origin) => findCaller(origin) ?? [])
  if (caller === undefined) return undefined
  // The output filter does not know the values of a Secret that a failed command has never stored.
  const maySendSecret = error instanceof KubectlError
  let extent: SourceExtent = isAssertionError(error) ? 'statement' : 'line'
  if (error instanceof RunEndedError) extent = 'function'
  return { location: formatSourceLine(caller), source: readSource(caller, extent, maySendSecret) }
}

/** Returns undefined if no single line has failed, as when a built-in invariant is violated. */
function findFailedCall(
  calls: readonly Call[],
  { kind, property, atMs }: Diagnostic,
  ending: RunEnding | undefined,
): Call | undefined {
  // A condition can fail during any later call, so the stack of its error does not lead to it.
  const declarations = calls.filter(({ condition }) => condition === property)
  const lines = new Set(declarations.map(({ origin }) => JSON.stringify(findCaller(origin))))
  if (lines.size === 1) return declarations.at(-1)
  if (ending === undefined) return undefined
  // The stack of such an error may be too short to reach the script.
  if (kind === 'wait' || kind === 'command') return ending.lastCall
  if (kind !== 'assertion' || !(ending.error instanceof Error)) return undefined
  return { kind: 'condition', beganAsWait: false, startMs: atMs, endMs: atMs, origin: ending.error }
}

/** Locates the user's calls. Those in a row from one line are merged, because a function such as `apply` makes several. */
function mergeCalls(calls: readonly Call[]): (Call & SourceLine)[] {
  const merged: (Call & SourceLine)[] = []
  for (const call of calls) {
    const caller = findCaller(call.origin)
    if (caller === undefined) continue
    const last = merged.at(-1)
    const continuesLast = last?.file === caller.file && last.line === caller.line
    if (continuesLast && (call.beganAsWait || last.kind === call.kind)) {
      if (last.kind === 'wait') last.kind = call.kind
      last.endMs = call.endMs
      if (call.faultTimesMs) last.faultTimesMs = [...(last.faultTimesMs ?? []), ...call.faultTimesMs]
      last.sendsSecret ||= call.sendsSecret ?? false
    } else if (merged.length < MAX_LISTED_STEPS) merged.push({ ...call, ...caller })
    else break
  }
  return merged
}

/** Recognizes a command or an API request with the content of a Secret. */
function containsSecret(argument: unknown): boolean {
  const command = Object(argument) as Partial<ApiRequest> & { readonly objects?: readonly ManifestObject[] }
  if (Reflect.get(command, 'command') === 'line') {
    const line = argument as KubectlCommandLine
    return redactCommandLine(line) !== line.text || SECRET_MANIFEST.test(line.stdin ?? '')
  }
  // Every Helm command writes the release's Secret, and the output filter learns a chart's Secrets from the plan.
  if (command.helmCommand !== undefined) return command.helmCommand.hasCredentials
  if (command.resource === 'secrets') return command.body !== undefined
  return command.objects?.some(({ object }) => object.kind === 'Secret') === true
}

function wrapMethods(
  target: object,
  names: readonly string[],
  around: (invoke: () => unknown, args: readonly unknown[]) => unknown,
): void {
  for (const name of names) {
    const method: unknown = Reflect.get(target, name)
    if (typeof method !== 'function') continue
    const value = (...args: unknown[]) => around(() => method.apply(target, args), args)
    Object.defineProperty(target, name, { value, configurable: true })
  }
}

function captureStack(): Error {
  const { stackTraceLimit } = Error
  Error.stackTraceLimit = MAX_STACK_FRAMES
  const error = new Error('caller')
  Error.stackTraceLimit = stackTraceLimit
  return error
}

/**
 * Finds the innermost frame of the user's code. It reads the text of the stack, because loaders apply their source maps
 * only to that. The engine's own calls, such as those of the settle period, have no such frame above `runTest`.
 */
function findCaller({ stack = '' }: Error): SourceLine | undefined {
  for (const frame of stack.split('\n')) {
    const place = parseStackFrame(frame)
    if (place?.owner === 'user') return { file: place.file, line: place.line }
    if (place?.owner === 'package' && /\bat runTest\b/.test(frame)) return undefined
  }
  return undefined
}

/** How much of the source a report shows. Only a failed check has several lines, because a command may send a Secret. */
type SourceExtent = 'line' | 'statement' | 'function'

/** Reads the source at a place for the report. A line that may contain Secret values is cut at its first string. */
function readSource({ file, line }: SourceLine, extent: SourceExtent, sendsSecret: boolean): string {
  const cutSecret = (text: string): string =>
    sendsSecret || SECRET_MANIFEST.test(text) ? text.replace(/['"`].*/, '…') : text
  const shorten = (text: string): string =>
    text.length > MAX_SOURCE_LENGTH ? `${text.slice(0, MAX_SOURCE_LENGTH)}…` : text
  try {
    const lines = readFileSync(file, 'utf8').split('\n')
    const isOneLine = extent === 'line' || sendsSecret
    const selected = isOneLine
      ? [(lines[line - 1] ?? '').trim()]
      : selectCheckLines(lines, line - 1, extent === 'function')
    return selected.map((text) => shorten(filterText(cutSecret(text)))).join('\n')
  } catch {
    return '(source not available)'
  }
}
