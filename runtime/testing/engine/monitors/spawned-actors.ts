/**
 * Monitors the user's spawned actors through the trace. The detectors in ../loops end a run in which an actor is in a
 * loop. The rest of this file warns of a call that never succeeds, such as a `fromWatch('configmap')` whose resource is
 * misspelt: the machine may handle the error, and the test would then pass without the work that the call was to do.
 */

import type { EventObject } from 'xstate'
import { capitalize } from '#base/encoding/capitalize'
import { isAlreadyExists, isConflict, isNotFound, isUnavailable } from '#client/errors'
import { parseCommandLine } from '#machines/kubectl/command-line'
import type { ApiRequest, ApiResponse, Status } from '#protocol/api'
import type { KubectlCommandLine, KubectlFinished } from '#protocol/kubectl'
import type { ActorSnapshot } from '#runtime/actor-system/engines/logic'
import { findLogicKind } from '#runtime/actor-system/engines/xstate/actor-kind'
import { isXStateSnapshot } from '#runtime/actor-system/engines/xstate/snapshot'
import { getRootAddress, listSpawnedActors } from '#runtime/actor-system/handles/spawned'
import {
  ACTOR_START_EVENT,
  type ActorStepSnapshots,
  type TraceRecord,
  type TraceSink,
} from '#runtime/actor-system/observation/trace'
import type { ObjectQuery } from '#runtime/cluster-state/diagnosis/missed-changes'
import { getRole } from '#runtime/cluster-state/names/component-name'
import {
  describeUnlistedWatch,
  findWatchProgress,
  formatChildError,
} from '#runtime/inspection/summaries/spawned-actors'
import { createActorLoopSink } from '../loops/actor-loops.ts'
import { WriteLoopDetector } from '../loops/write-loop.ts'
import type { Monitor, RunContext } from '../run-context.ts'
import type { WarningInput } from '../verdict.ts'
import { CodeSelectors } from './code-selectors.ts'
import { FAILING_CODE_ADVICE, hasFailedRequests, listUserControllers } from './user-code.ts'

/** Ends the run if an actor is in a loop by itself. That happens at once, so nothing is left for the run's end. */
export function monitorActorLoops(run: RunContext): undefined {
  observeActors(run, createActorLoopSink)
}

/** Ends the run if two actors or controllers keep answering each other's writes. That, too, happens at once. */
export function monitorWriteLoops(run: RunContext): undefined {
  const controllers = listUserControllers(run.cluster.options.controllers)
  observeActors(run, () => new WriteLoopDetector(controllers).observe, controllers.length > 1)
}

/**
 * Warns of each watch of an actor whose lists were all rejected, of each function or command that always failed, and of
 * each misspelt label selector.
 */
export function monitorActorCalls(run: RunContext): Monitor {
  const problems = new Map<string, WarningInput | undefined>()
  const selectors = new CodeSelectors()
  const recordOutcome: TraceSink = (record, snapshots) => {
    const outcome = findListOutcome(record, snapshots) ?? findCallOutcome(record, snapshots)
    if (outcome === undefined) return
    const { property, failure, emptyLists = [] } = outcome
    for (const list of emptyLists) selectors.onEmptyList(list)
    const hasSucceeded = failure === undefined || (problems.has(property) && problems.get(property) === undefined)
    problems.set(
      property,
      hasSucceeded ? undefined : { id: 'failing-code', property, message: capitalize(failure), ...FAILING_CODE_ADVICE },
    )
  }
  observeActors(run, () => recordOutcome)
  return {
    finish() {
      const isVoid = !hasFailedRequests(run.cluster)
      for (const [property, problem] of problems) run.diagnostics.require(property, problem && { ...problem, isVoid })
      for (const { id, problem } of selectors.check(run)) run.diagnostics.require(id, problem)
    },
  }
}

/**
 * Observes the trace of each cluster of a run once it has a spawned actor. Until then, the run need not pay for one.
 *
 * @param startsAtOnce Whether the sink has work even without an actor.
 */
function observeActors(run: RunContext, createSink: () => TraceSink, startsAtOnce = false): void {
  run.names.forEachCluster(({ system }) => {
    const start = (): void => run.onFinish(system.observers.trace.subscribe(run.guard(createSink())))
    if (startsAtOnce || listSpawnedActors(system).length > 0) return start()
    const unsubscribe = system.observers.operations.subscribe((operation) => {
      if (operation.op !== 'spawn' || operation.supervision === undefined) return
      unsubscribe()
      start()
    })
    run.onFinish(unsubscribe)
  })
}

/** How one list of a `fromWatch` actor, or one call of `fromClient` or `runKubectl`, has ended. */
interface CallOutcome {
  /** Identifies the watch or the function across calls and runs. */
  readonly property: string
  /** The warning for the case that no call succeeds, or undefined for a success. */
  readonly failure: string | undefined
  /** The lists that have found no object. */
  readonly emptyLists?: readonly ObjectQuery[] | undefined
}

function findListOutcome({ to }: TraceRecord, { after }: ActorStepSnapshots): CallOutcome | undefined {
  const watch = findWatchProgress(after)
  if (watch === undefined) return undefined
  const root = getRootAddress(to)
  const property = `${root} lists ${watch.resource}`
  const { resource, filter, hasListed, hasMatched } = watch
  if (hasListed) return { property, failure: undefined, emptyLists: hasMatched ? [] : [{ ...filter, resource }] }
  return watch.listError === undefined ? undefined : { property, failure: describeUnlistedWatch(root, watch) }
}

/** Returns undefined unless the step ends a call, with a success or with an error that suggests a mistake. */
function findCallOutcome({ event }: TraceRecord, { before, after }: ActorStepSnapshots): CallOutcome | undefined {
  if (!isXStateSnapshot(after)) return undefined
  const { status, error } = after.xstate
  if (status !== 'done' && status !== 'error') return undefined
  const { logic, names, root } = after.identity
  const kind = logic && findLogicKind(logic)
  if (kind !== 'client' && kind !== 'kubectl') return undefined
  // One `runKubectl` serves all of a machine's commands, so their verbs tell them apart.
  const name = kind === 'kubectl' ? findKubectlVerb(before) : names.at(-1)
  // Replicas share the name, because a call may rightly succeed only in the leader.
  const property = `every call of "${name}" by the actor ${getRole(root)} failed`
  const { emptyLists } = after.xstate as Pick<CallOutcome, 'emptyLists'>
  if (status === 'done') return { property, failure: undefined, emptyLists }
  if (!suggestsMistake(event, before)) return undefined
  const failure = `Every call of "${name}" by the actor ${getRole(root)} failed. The last error: ${formatChildError(error)}`
  return { property, failure }
}

function findKubectlVerb(snapshot: ActorSnapshot | undefined): string {
  const { command } = (snapshot?.context ?? {}) as { readonly command?: KubectlCommandLine }
  return command === undefined ? 'kubectl' : `kubectl ${parseCommandLine(command.argv).name}`
}

/** Judges a failed call by the event that has ended it, because a function may wrap the API's error in one of its own. */
function suggestsMistake(event: EventObject, call: ActorSnapshot | undefined): boolean {
  const isMistake = (status: Status): boolean => !isExpectedStatus(status) || lacksNamespace(status, call)
  // The function has thrown before its first request.
  if (event.type === ACTOR_START_EVENT) return true
  // A command without a rejected request may give its answer by its exit code, as `wait` and `exec` do.
  if (event.type === 'kubectl.finished')
    return (event as KubectlFinished).failures.some(({ status }) => status !== undefined && isMistake(status))
  // The external system has answered, and either it or the function has thrown.
  if (event.type === 'external.result' || event.type === 'external.exception') return true
  // The connection was lost, or the request has timed out.
  if (event.type !== 'api.response') return false
  const { code, status } = event as ApiResponse
  return code < 300 || status === undefined || isMistake(status)
}

/** Whether a NotFound is about the namespace that a call writes into, and so is no answer about the call's own object. */
function lacksNamespace(status: Status, call: ActorSnapshot | undefined): boolean {
  if (!isNotFound({ status }) || status.details?.kind !== 'namespaces') return false
  const { requests } = (call?.context ?? {}) as { readonly requests?: readonly Pick<ApiRequest, 'resource'>[] }
  if (requests !== undefined) return requests.at(-1)?.resource !== 'namespaces'
  return /^kubectl (create|apply|run)\b/.test(findKubectlVerb(call))
}

/** Whether a correct machine can get this error each time: as the answer to its question, or because of a fault. */
function isExpectedStatus(status: Status): boolean {
  const error = { status }
  // A NotFound that names no object is about the resource, which is misspelt or not installed.
  const isMissingObject = isNotFound(error) && Boolean(status.details?.name)
  const isAnswer = isMissingObject || isAlreadyExists(error) || isConflict(error)
  return isAnswer || isUnavailable(error) || status.isInjected === true
}
