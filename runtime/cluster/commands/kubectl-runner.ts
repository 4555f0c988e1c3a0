/**
 * Runs kubectl commands for a test. A transport executes a command, on the simulated cluster or a real one, and
 * `KubectlRunner` adds what a test needs around that.
 *
 * For `kubectl('rollout status deployment/web')`, `run` has `runWithRetries` start the command and advance simulated
 * time until it exits or reaches its time limit. If a random fault makes a request fail, the command resumes at that
 * request. `run` then tells the test what happened: this command counts as a check, while others are reported as
 * reads, or get a warning because they selected no object. `request` sends a single API request in the same way.
 */

import { MAX_DIAGNOSTIC_NOTES_PER_TOPIC } from '#actor-model/contract'
import { parseOptions } from '#actor-model/options/parse'
import { UsageError } from '#actor-model/options/usage-error'
import { findResourceByName } from '#api/schema/schema'
import { formatDuration } from '#base/time/duration'
import { isConflict, isNotFound } from '#client/errors'
import { INGRESSES } from '#machines/addons/ingress/ingresses/routing'
import { notifyStorageWriteListeners } from '#machines/control-plane/kube-apiserver/storage/write-listeners'
import { CommandLineError, parseCommandLine } from '#machines/kubectl/command-line'
import { getKubeconfigRevision } from '#machines/kubectl/kubeconfig'
import { findApiRequest, isAwaitingProcess } from '#machines/kubectl/kubectl'
import { appendFailure, appendOutput, toApiFailure, toConnectionFailure } from '#machines/kubectl/output'
import { listSentSecrets } from '#machines/kubectl/secret-data'
import { DEFAULT_WAIT_TIMEOUT_MS } from '#machines/kubectl/verbs/wait'
import type { ApiRequest, ApiResponse } from '#protocol/api'
import {
  ADMIN_USER,
  type KubectlCommand,
  type KubectlCommandLine,
  type KubectlFailure,
  type KubectlFlow,
  type KubectlRetry,
  type WarnedObject,
} from '#protocol/kubectl'
import type { ApiObject, Deployment } from '#protocol/objects'
import { assertMayAct } from '#runtime/actor-system/engines/reentry'
import { rejectWaitInCondition } from '#runtime/actor-system/handles/reads'
import { getDefaultNamespace } from '#runtime/cluster-state/names/default-namespace'
import { findImpossibleField, findSelectedNode } from '#runtime/cluster-state/names/impossible-fields'
import { type CallRead, reportCall } from '#runtime/cluster-state/queries/reads'
import { getRedactor, listRequestSecrets } from '#runtime/inspection/redaction/cluster-redactor'
import { redactCommandLine } from '#runtime/inspection/redaction/redact-command-line'
import { isRoutineChange } from '../time/idle-time.ts'
import { noteAwaitedAddresses } from '../waits/awaited-addresses.ts'
import { rejectUnmodelled, type WaitTarget } from '../waits/checked-waits.ts'
import { Deadline, listFiredGeneratedFaults } from '../waits/default-limits.ts'
import { awaitQuiet, trackLastChange } from '../waits/quiet.ts'
import { IN_FLIGHT_MS } from '../waits/status-freshness.ts'
import { DEFAULT_WITHIN_MS, type LimitOptions, type ResolvedLimit, resolveLimit } from '../waits/waiting.ts'
import { type AdminRequest, findStoredObject, type RepeatPlan } from './command-effects.ts'
import { describeCommandRead } from './command-read.ts'
import { awaitPrecondition, CommandRetrier } from './command-retry.ts'
import { explainCommandTimeout, explainFailedWaits, findBlocker } from './command-timeout.ts'
import { createCommandError, KubectlError, type KubectlResult, toFailedResult, toResult } from './kubectl-result.ts'
import { requestSchema, resolveRequestTarget, toRequestedVersion } from './request-target.ts'
import { getRolloutExtensionMs } from './rollout-limit.ts'
import { type CommandSelection, findsObject, isCleanup } from './selections.ts'
import type { CommandState, KubectlTransport } from './transport.ts'

/** A command that follows ends after this long without a write or output. It outlasts the minute of a CronJob. */
const QUIET_MS = 90_000

/** Returns how long a command line may run unless its caller sets a limit. */
export const getDefaultLimitMs = ({ argv }: KubectlCommandLine): number =>
  DEFAULT_WITHIN_MS + Math.max(0, parseCommandLine(argv).flags.timeout ?? 0)

/** The part of `Cluster` that commands need. */
type RunnerTarget = WaitTarget & {
  readonly assumedWrites: { expectStoredAfter(revision: number): void }
  readonly transports: { readonly kubectl: KubectlTransport }
}

export class KubectlRunner {
  readonly retrier: CommandRetrier
  /** Maps each warning of a command, even a failed one, to its program, verb and objects, until a test has reported it. */
  readonly warnings = new Map<
    string,
    { readonly program: 'kubectl' | 'helm'; readonly verb: string; readonly objects: readonly string[] }
  >()
  /** For each command line that changes the objects that it selects, what it has selected. */
  readonly selections = new Map<string, CommandSelection>()
  /** The nodes that commands have named in `--field-selector`. */
  readonly selectedNodes = new Set<string>()
  /** The number of commands started. A fork continues from it, so that actor addresses stay unique. */
  commandCount: number
  private readonly cluster: RunnerTarget

  constructor(cluster: RunnerTarget, commandCount = 0) {
    this.cluster = cluster
    this.retrier = new CommandRetrier(cluster)
    this.commandCount = commandCount
  }

  private get transport(): KubectlTransport {
    return this.cluster.transports.kubectl
  }

  /** The namespace of the context: that of `config set-context`, else the cluster option `namespace`, else `default`. */
  get namespace(): string {
    return getDefaultNamespace(this.cluster.system)
  }

  /** Gives a user's command line the namespace of the context. The simulator's own commands do not depend on it. */
  withContext(line: KubectlCommandLine): KubectlCommandLine {
    const revision = getKubeconfigRevision(this.cluster.system.notes)
    if (revision >= MAX_DIAGNOSTIC_NOTES_PER_TOPIC && parseCommandLine(line.argv).flags.current)
      throw new CommandLineError(
        `a test can run "kubectl config set-context" at most ${revision} times; use --namespace`,
      )
    const { namespace } = this
    return namespace === 'default' ? line : { ...line, namespace }
  }

  /**
   * Runs a command until it exits.
   *
   * @throws {KubectlError} When the exit code is not 0.
   * @throws {CommandLineError} When the result depends on something that is not simulated.
   */
  run(command: KubectlCommand, options: LimitOptions = {}): KubectlResult {
    if (command.command !== 'line') return this.runWithRetries(command, resolveLimit('kubectl', options))
    const { name, verb, flags } = parseCommandLine(command.argv)
    const within = options.within ?? getDefaultLimitMs(command)
    const requests = new Set<AdminRequest>()
    const limit = { ...resolveLimit('kubectl', { ...options, within }), isDefault: options.within === undefined }
    const run = (): KubectlResult => this.runWithRetries(command, limit, requests)
    const ownLimitMs = options.within === undefined ? undefined : resolveLimit(name, options).withinMs
    const startMs = this.cluster.clock.now
    const reportResult = (result: KubectlResult, description: string, showsTargets = false): void => {
      const describeResult = () => describeCommandRead(this.cluster.reader, getTitle(command), result)
      const hasSelector = flags.selector !== undefined || flags.fieldSelector !== undefined
      const coversNamedNamespace = flags.namespace !== undefined && !hasSelector
      this.reportRead({ startMs, description, describeResult, showsTargets, coversNamedNamespace }, requests)
    }
    const isCheck = verb.isCheck && flags.watch !== false && flags.dryRun !== 'client'
    // For the other verbs, a timeout of 0 means no limit.
    const checksOnce = name === 'wait' && flags.timeout === 0
    if (isCheck && !checksOnce) rejectWaitInCondition(`kubectl ${name}`)
    const revisionBefore = ['apply', 'create'].includes(name) ? this.cluster.reader.revision : undefined
    let result: KubectlResult
    try {
      if (verb.needsContainer) result = awaitPrecondition(this.cluster, run, ownLimitMs)
      else if (name === 'wait' && flags.timeout === undefined) result = this.repeatWait(command, limit, requests)
      else result = run()
    } catch (error) {
      // The script may go on, and assert on the exit code.
      if (error instanceof KubectlError) reportResult(error.result, error.message)
      if (name === 'wait') this.noteFailedWait(requests)
      throw error
    }
    if (revisionBefore !== undefined) this.cluster.assumedWrites.expectStoredAfter(revisionBefore)
    const isQuery = verb.needsContainer || (verb.isReadOnly && !verb.isCheck)
    if (isQuery) reportResult(result, `the output of ${getTitle(command)}`, !verb.needsContainer)
    // A check prints a line for each object. Only a wait for deletion proves something without any.
    const isVacuous = verb.isCheck && result.stdout === '' && flags.for?.toLowerCase() !== 'delete'
    if (isVacuous && verb.isReadOnly) {
      const warning = `"${getTitle(command)}" selected no object, so it checked nothing`
      this.recordWarnings('kubectl', name, [warning])
    }
    if (flags.fieldSelector !== undefined) this.warnOfImpossibleField(name, flags.fieldSelector, requests)
    const node = findSelectedNode(flags.fieldSelector)
    if (node !== undefined) this.selectedNodes.add(node)
    if (!verb.isReadOnly) this.recordSelection(command, result, requests)
    // A drain checks its own effect, so the check counts as coming after it.
    if (isCheck && !isVacuous) this.cluster.clock.checkedWaits++
    if (!verb.isReadOnly) rejectUnmodelled(this.cluster)
    return result
  }

  /** Like `run`, but returns the result whatever the exit code. */
  attempt(command: KubectlCommand, options?: LimitOptions): KubectlResult {
    try {
      return this.run(command, options)
    } catch (error) {
      if (error instanceof KubectlError) return error.result
      throw error
    }
  }

  /**
   * Runs a command until it exits or reaches its limit. If a random fault makes it fail, the command goes on with the
   * request that failed, so nothing before that request is repeated.
   *
   * @param sent Collects the API requests that the command sends.
   */
  private runWithRetries(command: KubectlCommand, limit: ResolvedLimit, sent?: Set<AdminRequest>): KubectlResult {
    const { transport } = this
    const { clock } = this.cluster
    let commandId = 0
    let pending: { readonly request: ApiRequest | undefined; readonly plan: RepeatPlan | undefined } | undefined
    const findProgress = () => transport.findProgress(commandId)
    // This also notes the command's current request, so it must be called after every step.
    const hasEnded = (): boolean => {
      const progress = findProgress()
      const request = progress && findApiRequest(progress)
      if (request !== undefined) sent?.add(request)
      // The request is still on its way, so the plan sees the objects as they were before it.
      const isNew = request !== pending?.request && request?.options?.preconditions === undefined
      if (isNew) pending = { request, plan: request && transport.planRepeat(request) }
      return this.transport.results.has(commandId)
    }
    const attempt = (withinMs: number): KubectlResult => {
      if (findProgress() === undefined) commandId = this.start(command, true)
      else this.resume(commandId, pending?.plan, withinMs)
      const deadline = new Deadline(this.cluster, { ...limit, withinMs })
      const endsWhenQuiet = () => !hasEnded() && transport.findFollowing(commandId) === 'untilQuiet'
      deadline.advance(() => endsWhenQuiet() || this.transport.results.has(commandId), { every: 'step' })
      if (endsWhenQuiet()) this.followUntilQuiet(commandId, Math.max(0, deadline.atMs - clock.now))
      const extensionMs = limit.isDefault ? this.getLimitExtensionMs(commandId) : 0
      if (extensionMs > 0) clock.advance(hasEnded, { withinMs: extensionMs, every: 'step' })
      const result = this.getResult(commandId) ?? this.interrupt(commandId, withinMs + extensionMs)
      if (command.command === 'line')
        this.recordWarnings('kubectl', parseCommandLine(command.argv).name, result.warnings, result.warnedObjects)
      const hasFailed = result.exitCode !== 0 && findNotSimulated(result) === undefined
      if (!hasFailed) return result
      const explained = explainFailedWaits(this.cluster, result)
      const error = createCommandError(getTitle(command), command, explained, getRedactor(this.cluster))
      error.blocker = findBlocker(this.cluster, result)
      throw error
    }
    try {
      const result = this.retrier.run(attempt, limit)
      // An error from inside the retrier would have too deep a stack to show the script's line.
      const notSimulated = findNotSimulated(result)
      if (notSimulated !== undefined)
        throw new CommandLineError(getRedactor(this.cluster).redactText(notSimulated.message))
      return result
    } finally {
      if (findProgress() !== undefined) transport.stop(commandId)
    }
  }

  /** kubectl accepts `--field-selector status.phase=pending`, so the command is not refused as a query would be. */
  private warnOfImpossibleField(verb: string, fieldSelector: string, requests: Iterable<AdminRequest>): void {
    for (const { resource } of requests) {
      const problem = findImpossibleField(resource, fieldSelector)
      if (problem !== undefined) this.recordWarnings('kubectl', verb, [`in the field selector, ${problem}`])
    }
  }

  /** kubectl exits with 0 if a selector matches nothing, so a test could "recover" from a deletion that never happened. */
  private recordSelection(command: KubectlCommandLine, result: KubectlResult, requests: Iterable<AdminRequest>): void {
    const { name, flags } = parseCommandLine(command.argv)
    const hasSelector = flags.selector !== undefined || flags.fieldSelector !== undefined
    // The verbs of `rollout` also take a type alone.
    const selectsObjects = hasSelector || flags.all || (name.startsWith('rollout') && flags.filename === undefined)
    if (!selectsObjects || flags.ignoreNotFound) return
    const title = getTitle(command)
    // Only the output is known of a real cluster. It is also empty if `set` finds nothing to change in its objects.
    const hasMatched =
      this.selections.get(title)?.hasMatched === true ||
      !EMPTY_OUTPUTS.includes(result.stdout) ||
      [...requests].some((request) => findsObject(this.cluster.reader, request))
    const { reader } = this.cluster
    const isDryRun = flags.dryRun !== undefined && flags.dryRun !== 'none'
    // The objects of a real cluster are unknown, so any deletion there may be a cleanup.
    const tidiesUp = (): boolean =>
      name === 'delete' && (reader.mirror !== undefined || [...requests].every((each) => isCleanup(reader, each)))
    this.selections.set(title, { verb: name, hasMatched, mayBeEmpty: !hasMatched && (isDryRun || tidiesUp()) })
  }

  /** Runs a `kubectl wait` again if a generated fault may have used up its default timeout. */
  private repeatWait(command: KubectlCommandLine, limit: ResolvedLimit, sent: Set<AdminRequest>): KubectlResult {
    const { cluster } = this
    const timeout = new Deadline(cluster, { withinMs: DEFAULT_WAIT_TIMEOUT_MS, isDefault: true })
    const deadline = new Deadline(cluster, limit)
    let { withinMs } = limit
    for (;;) {
      try {
        return this.runWithRetries(command, { ...limit, withinMs }, sent)
      } catch (error) {
        withinMs = deadline.atMs - cluster.clock.now
        const hasTimedOut = error instanceof KubectlError && error.reason === 'WaitTimeout'
        if (!hasTimedOut || !timeout.isPostponed || withinMs <= 0) throw error
      }
    }
  }

  private noteFailedWait(requests: Iterable<AdminRequest>): void {
    const { reader, system } = this.cluster
    for (const { resource, namespace, name } of requests) {
      if (resource !== 'services' && resource !== INGRESSES) continue
      const isSelected = ({ metadata }: ApiObject): boolean => name === undefined || metadata.name === name
      noteAwaitedAddresses(system, reader.list(resource, namespace || undefined).filter(isSelected))
    }
  }

  private reportRead(call: Omit<CallRead, 'targets'>, requests: Iterable<AdminRequest>): void {
    const targets = [...requests].filter(({ verb, name }) => verb === 'list' || name !== undefined)
    reportCall(this.cluster.system, { ...call, targets })
  }

  /** Ends a command that follows its output, such as `logs -f`, once nothing has changed for `QUIET_MS`. */
  private followUntilQuiet(commandId: number, withinMs: number): void {
    const { clock, reader } = this.cluster
    let seenRevision = reader.revision
    let changeCount = 0
    const findLastChangeMs = trackLastChange(clock, () => {
      // Each kubelet repeats its status every five minutes. If that counted, a few nodes would never be quiet.
      const isRoutine = reader.store !== undefined && reader.listChangesAfter(seenRevision).every(isRoutineChange)
      if (!isRoutine) changeCount = reader.changeCount
      seenRevision = reader.revision
      return `${changeCount} ${this.inspect(commandId).output.stdout.length}`
    })
    // A command that has ended needs no quiet period.
    const findLastActivityMs = (): number => {
      if (this.transport.results.has(commandId)) return clock.now - QUIET_MS
      // Silence during a generated fault does not mean that the output is complete.
      const faultEndsMs = listFiredGeneratedFaults(this.cluster.system).flatMap(({ endsAtMs }) => endsAtMs ?? [])
      return Math.max(findLastChangeMs(), ...faultEndsMs)
    }
    const isQuiet = awaitQuiet(clock, { quietMs: QUIET_MS, withinMs, every: 'step', findLastActivityMs })
    if (isQuiet && !this.transport.results.has(commandId))
      this.transport.results.set(
        commandId,
        this.stopFollowing(commandId, `nothing has changed for ${formatDuration(QUIET_MS)}`),
      )
  }

  /** Ends a command as Ctrl-C would, and returns what it has read. */
  private stopFollowing(commandId: number, reason: string): KubectlResult {
    const { output } = appendOutput(this.transport.stop(commandId), { stderr: `Stopped following: ${reason}.\n` })
    return toResult({ ...output, exitCode: 0 })
  }

  recordWarnings(
    program: 'kubectl' | 'helm',
    verb: string,
    warnings: readonly string[],
    warnedObjects: readonly WarnedObject[] = [],
  ): void {
    for (const warning of warnings) {
      const earlier = this.warnings.get(warning)?.objects ?? []
      const added = warnedObjects.filter((each) => each.warning === warning).map(({ object }) => object)
      this.warnings.set(warning, { program, verb, objects: [...new Set([...earlier, ...added])] })
    }
  }

  private resume(commandId: number, plan: RepeatPlan | undefined, withinMs: number): void {
    const response = plan && this.recoverResponse(plan, withinMs)
    const uid = plan?.toRepeat?.().options?.preconditions?.uid
    const event: KubectlRetry = { type: 'kubectl.retry', ...(response && { response }), ...(uid && { uid }) }
    this.transport.results.delete(commandId)
    this.transport.resume(commandId, event)
  }

  /** Returns what stands for the lost response of a write, if the write has taken effect and must not be repeated. */
  private recoverResponse(plan: RepeatPlan, withinMs: number): ApiResponse | undefined {
    if (plan.hasTakenEffect === undefined) return undefined
    // A write that timed out can still be committed when etcd returns, so a read must succeed first.
    this.requestOnce({ verb: 'get', resource: 'namespaces', name: 'default' }, withinMs)
    this.cluster.clock.run(IN_FLIGHT_MS)
    return plan.hasTakenEffect() ? plan.toRecovered() : undefined
  }

  /** See `Kubectl.request`. */
  requestForScript(given: AdminRequest, options?: LimitOptions): ApiResponse {
    parseOptions(requestSchema, given, 'kubectl.request')
    const { reader } = this.cluster
    const request = resolveRequestTarget(reader, given)
    return toRequestedVersion(reader, request, this.request(request, options))
  }

  /** Sends a request that names its resource in full. The API server answers NotFound if it does not serve it. */
  request(given: AdminRequest, options?: LimitOptions): ApiResponse {
    if (given.verb === 'watch')
      throw new UsageError(
        `kubectl.request cannot watch, because it returns one response; use cluster.watch$('${given.resource}')`,
      )
    if (given.body === undefined && ['create', 'update', 'patch'].includes(given.verb))
      throw new UsageError(`kubectl.request: a request to ${given.verb} ${given.resource} needs the field "body"`)
    const request = this.resolveNamespace(given)
    let plan: RepeatPlan | undefined
    const attempt = (withinMs: number, isRepeat: boolean): ApiResponse => {
      if (!isRepeat || plan === undefined) return this.requestOnce(request, withinMs)
      try {
        return this.recoverResponse(plan, withinMs) ?? this.requestOnce(plan.toRepeat?.() ?? request, withinMs)
      } catch (error) {
        // A terminating object can disappear, or be replaced, just before the repeat arrives.
        if ((isNotFound(error) || isConflict(error)) && plan.hasTakenEffect?.()) return plan.toRecovered()
        throw error
      }
    }
    const startMs = this.cluster.clock.now
    const response = this.retrier.run(attempt, resolveLimit(`kubectl ${request.verb}`, options), () => {
      plan = this.transport.planRepeat(request)
    })
    if (['get', 'list'].includes(request.verb))
      this.reportRead({ startMs, description: 'the response to kubectl.request', showsTargets: true }, [request])
    return response
  }

  /** The API server takes the namespace of a request as given, because a real one has it in the URL. */
  private resolveNamespace({ namespace: given, ...request }: AdminRequest): AdminRequest {
    if (findResourceByName(this.cluster.reader.profile, request.resource)?.namespaced === false) return request
    if (given) return { ...request, namespace: given }
    if (request.verb === 'list') return request
    const inBody = (request.body as Partial<ApiObject> | undefined)?.metadata?.namespace
    return { ...request, namespace: inBody || this.namespace }
  }

  /** Like `request`, but never retries. */
  private requestOnce(request: AdminRequest, withinMs: number): ApiResponse {
    const event = { type: 'api.request', user: ADMIN_USER, ...JSON.parse(JSON.stringify(request)) }
    const secrets = listRequestSecrets(event)
    for (const secret of secrets) notifyStorageWriteListeners(secret)
    const reply = this.transport.request(event, withinMs)
    if (reply?.type === 'api.response' && reply.code < 300) return reply
    const failure = toRequestFailure(reply, withinMs)
    const redactor = getRedactor(this.cluster)
    for (const secret of secrets) redactor.learnObject(secret)
    throw new KubectlError(
      `kubectl ${request.subresource ?? request.verb}`,
      toFailedResult(failure),
      redactor.redactText,
    )
  }

  /** Starts a command without waiting for it. Returns an id for `getResult`. */
  start(command: KubectlCommand, awaitsRetry = false): number {
    // A refused command must not use up an ID, on which the addresses of later commands depend.
    assertMayAct()
    // The output filter must also know the Secrets that are rejected, or sent as a dry run.
    for (const secret of listSentSecrets(command)) notifyStorageWriteListeners(secret)
    const commandId = ++this.commandCount
    this.transport.start(commandId, command, awaitsRetry)
    return commandId
  }

  /** Returns the result of a command started with `start`, or undefined while it is running. */
  getResult(commandId: number): KubectlResult | undefined {
    return this.transport.results.get(commandId)
  }

  /** Returns what a running command has printed so far, and the flow that it is in. */
  inspect(commandId: number): CommandState {
    return this.transport.inspect(commandId)
  }

  /** Returns how much longer a command that has reached its default limit may run. A limit is extended only once. */
  getLimitExtensionMs(commandId: number): number {
    if (this.transport.results.has(commandId)) return 0
    const { reader } = this.cluster
    const { command } = this.inspect(commandId)
    if (command?.command !== 'wait' || command.until.for !== 'rollout') return 0
    const workload = findStoredObject(reader, command)
    return workload?.kind === 'Deployment' ? getRolloutExtensionMs(workload as Deployment) : 0
  }

  /** Ends a command that has reached its limit, so that it acts no more. The result says what it was waiting for. */
  interrupt(commandId: number, withinMs: number): KubectlResult {
    const { cluster } = this
    if (this.inspect(commandId).follows)
      return this.stopFollowing(commandId, `the limit of ${formatDuration(Math.round(withinMs))} was reached`)
    const context = this.transport.stop(commandId)
    const { command, step, remainingPods } = context
    const flow = command?.command === 'line' ? undefined : command
    const goal = isAwaitingProcess({ step }) ? 'the command to exit' : describeGoal(flow)
    const failure = { ...toTimeoutFailure(goal, withinMs), ...(flow?.command === 'wait' && { wait: flow }) }
    const { output } = appendFailure(context, failure)
    return {
      ...toResult({ ...output, exitCode: 1 }),
      details: explainCommandTimeout(cluster, flow, remainingPods),
    }
  }
}

function describeGoal(flow: KubectlFlow | undefined): string {
  if (flow?.command === 'drain') return `the pods to leave ${flow.node}`
  if (flow?.command !== 'wait') return 'a response'
  const goals = {
    delete: 'deletion',
    create: 'creation',
    rollout: 'rollout',
    start: 'start',
    exit: 'exit',
    condition: 'condition',
    jsonpath: 'condition',
  }
  return `the ${goals[flow.until.for]} of ${flow.resource}/${flow.name}`
}

const getTitle = (command: KubectlCommand): string =>
  command.command === 'line' ? redactCommandLine(command) : `kubectl ${command.command}`

/** What a command that changes objects prints if it has selected none. */
const EMPTY_OUTPUTS = ['', 'No resources found\n']

const findNotSimulated = ({ failures }: KubectlResult) => failures?.find(({ reason }) => reason === 'NotSimulated')

const toTimeoutFailure = (awaited: string, withinMs: number): KubectlFailure => ({
  reason: 'WaitTimeout',
  message: `error: timed out after ${formatDuration(Math.round(withinMs))} waiting for ${awaited}; set the option "within" to wait longer`,
})

function toRequestFailure(reply: ReturnType<KubectlTransport['request']>, withinMs: number): KubectlFailure {
  if (reply === undefined) return toTimeoutFailure('a response', withinMs)
  return reply.type === 'call.lost' ? toConnectionFailure(reply) : toApiFailure(reply)
}
