/**
 * The fault injection API, `cluster.faults`. A shorthand only builds a fault, so these two calls inject the same one:
 *
 *     faults.powerOff('node-1')
 *     faults.inject({ kind: 'power', host: 'node-1' })
 *
 * Both end in the method `schedule`, which parses the fault, checks that its targets exist, and sends it to the actor
 * system as an operation. The system records operations, so a replay repeats the fault. The injector itself changes
 * nothing in the cluster: `scheduler.ts` receives the operation, and starts and ends the fault. Methods that undo a
 * fault, such as `powerOn`, end in `repair`.
 *
 * A fault's *owner* is `'script'` if the user's test has injected it, and `'generated'` if the simulator has chosen it,
 * at random or in a search. A missing target is an error only in the test's own faults.
 */

import * as v from 'valibot'
import type { Address } from '#actor-model/contract'
import { rejectExtraArguments } from '#actor-model/options/arguments'
import { type DurationText, formatSimulatedTime } from '#actor-model/options/duration'
import { refuseUnknownMembers } from '#actor-model/options/members'
import { parseOptions } from '#actor-model/options/parse'
import { closedObject, oneOf } from '#actor-model/options/schema'
import { UsageError } from '#actor-model/options/usage-error'
import { deepEqual } from '#base/collections/equality'
import { isRecord } from '#base/collections/records'
import { objectKey } from '#protocol/objects'
import type { ActorSystem } from '#runtime/actor-system/actor-system'
import { createSystemResolver, reportRead } from '#runtime/actor-system/handles/reads'
import { listInstances } from '#runtime/cluster-state/names/component-instances'
import type { ComponentName } from '#runtime/cluster-state/names/component-name'
import { parseNodeName } from '#runtime/cluster-state/names/node-name'
import type { NamespaceOptions, ObjectReference } from '#runtime/cluster-state/names/object-name'
import { toPodName } from '#runtime/cluster-state/names/pod-name'
import { SELECTOR_CURES, selectorEntries } from '#runtime/cluster-state/names/selection'
import type { ResolvedClusterOptions } from '#runtime/cluster-state/options/options'
import { type AwaitPrecondition, PreconditionError } from '#runtime/cluster-state/precondition'
import { ObjectReader } from '#runtime/cluster-state/queries/object-reader'
import type { ClusterHosts } from '#runtime/cluster-state/topology/node-membership'
import { FAULT_METHOD_CURES } from './guessed-members.ts'
import { planPowerLoss } from './kinds/hosts.ts'
import { getPeerSide, isHost, type Side } from './kinds/pod-network.ts'
import { isAboutToStart } from './kinds/processes.ts'
import { checkFault, type Fault, type FaultKind, getFaultBehaviour, getTrigger } from './kinds.ts'
import { type FaultInput, isName, normalizeLinkEnd, type PodReference, parseFaultInput } from './names.ts'
import { findWorkloadResource, getNamespace, listMatchingPods, type PodTarget } from './pod-selector.ts'
import {
  type FaultCommand,
  type FaultHandle,
  type FaultOwner,
  type FaultState,
  getStartMs,
  hasTakenEffect,
  listScheduledFaults,
  type ScheduledFault,
} from './schedule.ts'
import { createFaultScheduler } from './scheduler.ts'
import { FAULT_CLIENT } from './senders.ts'
import { isAboutNextHost, isRunning, resolveResourceAlias, UnknownNameError, UnknownObjectError } from './targets.ts'

/** A wait for the target that has timed out wraps the error, to name the random fault. */
const isMissingTarget = (error: unknown): error is Error =>
  error instanceof UnknownNameError || (error instanceof Error && error.cause instanceof UnknownNameError)

/** Judges the names in a script's faults over all runs of a test. */
export interface FaultNameListener {
  /** @param problem Undefined if the cluster has everything that the fault names. */
  onFaultNames(fault: Fault, problem: string | undefined): void
}

/** Whether a fault uses the memory or disk of a node outside its pods. */
const isHostPressure = (fault: Fault): fault is Fault & { readonly host: string } =>
  'quantity' in fault && 'host' in fault

/** Advances simulated time until `isDone` returns true, or by `withinMs`. In an observer, it does nothing. */
type Advance = (isDone: () => boolean, withinMs: number) => void

/** A healthy API server answers in milliseconds. The script must go on if another of its faults holds up the answer. */
const RESPONSE_WAIT_MS = 1_000

const MOVE_INTO_FAULT = 'move it into the first argument'
const injectOptionsSchema = closedObject(
  { owner: v.optional(oneOf(['script', 'generated']), 'script') },
  { duration: MOVE_INTO_FAULT, start: MOVE_INTO_FAULT, namespace: MOVE_INTO_FAULT },
)

/**
 * Injects faults into a cluster, as `cluster.faults` or as `faults` in a scenario. `inject` takes every kind of fault,
 * and returns a handle whose `stop()` ends the fault. The other methods are shorthands for common faults. See
 * docs/reference/faults.md.
 *
 * Name a component as in `'scheduler'`, which means all of its instances, or as in `'kubelet/node-2'`. Name a node, pod
 * or workload as in `'node-2'` or `'deploy/web'`, or pass the result of a query. Durations are milliseconds, or text
 * such as `'90s'` or `'2d'`.
 *
 * Methods such as `heal` and `powerOn` end only the faults that you injected, and not random ones. If several faults
 * affect one target, the target recovers when the last of them ends.
 *
 * A name that matches nothing usually throws an error. In a test, however, a fault may name a pod or another object
 * that does not exist yet, and a fault with a `start` may name a node that is added later. Such a fault does nothing if
 * its target is missing when it starts. The test is inconclusive if the name matches nothing in any of its runs.
 *
 * @example
 * cluster.faults.partition('node-2')
 * cluster.run('6m')
 * cluster.faults.heal('node-2')
 */
export class FaultInjector {
  static {
    // The error for an unknown member must not suggest these private ones.
    const internal = [
      'advance',
      'awaitPrecondition',
      'awaitStart',
      'check',
      'cluster',
      'createHandle',
      'endScripted',
      'getNameListener',
      'injectForScript',
      'mayMatchElsewhere',
      'repair',
      'repairPods',
      'requireFutureStart',
      'requirePower',
      'requireRunningTarget',
      'resumeProcesses',
      'schedule',
      'send',
      'system',
      'toHost',
      'toLink',
      'toTarget',
    ]
    refuseUnknownMembers(FaultInjector.prototype, 'faults', { cures: FAULT_METHOD_CURES, internal })
  }

  private readonly system: ActorSystem
  private readonly cluster: ClusterHosts
  private readonly getNameListener: () => FaultNameListener | undefined
  private readonly awaitPrecondition: AwaitPrecondition
  private readonly advance: Advance

  /** @internal */
  constructor(
    system: ActorSystem,
    options: ResolvedClusterOptions,
    getNameListener: () => FaultNameListener | undefined,
    awaitPrecondition: AwaitPrecondition,
    advance: Advance,
  ) {
    this.advance = advance
    this.awaitPrecondition = awaitPrecondition
    this.getNameListener = getNameListener
    this.system = system
    this.cluster = { system, options }
    system.faultScheduler ??= createFaultScheduler(options)
  }

  /**
   * Starts a fault, or schedules it if it has a `start`. A fault that starts now takes effect before anything that you
   * do afterwards.
   *
   * The call normally takes no simulated time. The exceptions are a `delete` fault, which waits up to a second for the
   * API server, and a fault on a process that is still starting, which waits for that process.
   *
   * @param options.owner Who chose the fault: your test (`'script'`, the default) or the simulator (`'generated'`). A
   *   `'generated'` fault does nothing if its target is gone, and does not throw.
   * @throws {UsageError} When a field is invalid, `start` is in the past, or the cluster has no such target. Also when
   *   the fault starts now, and needs a node, API server or cloud API that is down.
   * @example
   * const fault = faults.inject({ kind: 'fail-request', verb: 'create', resource: 'pods', status: 500, times: 1 })
   * cluster.runUntil(() => fault.injected === 1)
   */
  inject(fault: FaultInput, options: { readonly owner?: FaultOwner } = {}): FaultHandle {
    rejectExtraArguments('faults.inject(fault, options)', arguments)
    const { owner } = parseOptions(injectOptionsSchema, options, 'faults.inject')
    return this.schedule(fault, owner)
  }

  /** Parses and checks a fault, and sends it to the fault scheduler. Every injection goes through this method. */
  private schedule(fault: FaultInput, owner: FaultOwner): FaultHandle {
    const parsed = resolveResourceAlias(this.cluster, parseFaultInput(fault, this.cluster))
    this.awaitPrecondition(() => this.requireFutureStart(parsed))
    const trigger = getTrigger(parsed)
    const start = trigger && { ...trigger, request: resolveResourceAlias(this.cluster, trigger.request) }
    const resolved = start === undefined ? parsed : { ...parsed, start }
    const isScripted = owner === 'script'
    if (isScripted) {
      this.awaitStart(resolved)
      const hasTargets = this.check(resolved)
      if (hasTargets && resolved.start === undefined) this.requireRunningTarget(resolved)
    }
    this.send({ type: 'inject', fault: resolved, owner })
    const readEntry = () =>
      listScheduledFaults(this.system).findLast((entry) => entry.original === resolved) as ScheduledFault
    // A fault such as `delete` sends a request of its own, and the test waits for the answer. A fault also follows the
    // watches that it holds, but those never end.
    const isAnswered = () => !readEntry().followed.some(({ client }) => client === FAULT_CLIENT)
    if (isScripted && !isAnswered()) this.advance(isAnswered, RESPONSE_WAIT_MS)
    const awaitsReactions =
      isScripted && readEntry().startedAtMs !== undefined && getFaultBehaviour(resolved).awaitsReactions
    // This runs the events of the present instant, and lets no simulated time pass.
    if (awaitsReactions) this.advance(() => this.system.due !== this.system.now, 0)
    return this.createHandle(readEntry())
  }

  /** Directly after `start` or a restart, a fault would find no process, and so do nothing. */
  private awaitStart(fault: Fault): void {
    if (!('process' in fault) || fault.process === undefined || fault.start !== undefined) return
    const instances = listInstances(this.system, fault.process)
    const hasStarted = () => !instances.some((instance) => isAboutToStart(this.cluster, instance))
    if (!hasStarted()) this.advance(hasStarted, RESPONSE_WAIT_MS)
  }

  /** Returns all faults since power-on in the order of injection, including pending and ended ones. */
  list(): readonly FaultHandle[] {
    rejectExtraArguments('faults.list()', arguments)
    return listScheduledFaults(reportRead(this.system)).map((entry) => this.createHandle(entry))
  }

  /**
   * Kills a component's process, such as `'etcd/cp-2'`, which then restarts by itself. Given `'pod/api'` or
   * `'deployment/web'`, it kills a container of one pod. A machine from `cluster.spawn` starts again from its input
   * after one second.
   */
  crash(target: Address | PodReference, options: NamespaceOptions = {}): void {
    rejectTimingArgument('crash', arguments, 2)
    this.injectForScript({ kind: 'crash', ...this.toTarget(target, options), ...parseMethodOptions('crash', options) })
  }
  /**
   * Stops a component, such as `'scheduler'` or `'kubelet/node-1'`, and keeps it down until `start` is called. If you
   * stop one controller, such as `'deployment-controller'`, the other controllers keep running. The stopped controller
   * stays down even if another controller manager becomes the leader.
   *
   * @throws {UsageError} When the component is unknown.
   */
  stop(process: ComponentName): void {
    rejectTimingArgument('stop', arguments, 1)
    this.injectForScript({ kind: 'stop', process })
  }
  /**
   * Starts a component that was stopped with `stop`. A controller then reconciles every object in its informers'
   * caches.
   */
  start(process: ComponentName): void {
    rejectTimingArgument('start', arguments, 1)
    this.repair({ kind: 'stop', process })
  }
  /** Suspends a process, like SIGSTOP, or the containers of one pod, until `resume` is called. */
  pause(target: Address | PodReference, options: NamespaceOptions = {}): void {
    rejectTimingArgument('pause', arguments, 2)
    this.injectForScript({ kind: 'pause', ...this.toTarget(target, options), ...parseMethodOptions('pause', options) })
  }
  /**
   * Resumes a process that `pause` has suspended, like SIGCONT. Given a pod or a workload, it ends every pause that
   * affects any of those pods.
   */
  resume(target: Address | PodReference, options: NamespaceOptions = {}): void {
    rejectTimingArgument('resume', arguments, 2)
    const input = { kind: 'pause', ...this.toTarget(target, options), ...parseMethodOptions('resume', options) }
    const fault = parseFaultInput(input, this.cluster) as Fault<'pause'>
    if ('pods' in fault) return this.repairPods(fault)
    this.resumeProcesses(fault)
  }
  /**
   * Cuts the power of a node or a control plane machine until `powerOn` is called. Its processes end at once, and disk
   * writes that were not synced can be lost.
   */
  powerOff(node: ObjectReference): void {
    rejectTimingArgument('powerOff', arguments, 1)
    this.injectForScript({ kind: 'power', host: this.toHost('powerOff', node) })
  }
  /**
   * Starts a graceful shutdown. The node becomes NotReady, its kubelet terminates regular pods and then critical ones,
   * and the host powers off. `powerOn` boots it again.
   *
   * @param options.gracePeriod The kubelet's `shutdownGracePeriod`. Default `'30s'`.
   * @param options.criticalPodsGracePeriod The part of it that is reserved for critical pods. Default: a third.
   * @throws {UsageError} When the host is unknown or powered off, or the periods are invalid.
   */
  shutdown(
    node: ObjectReference,
    options: { gracePeriod?: DurationText; criticalPodsGracePeriod?: DurationText } = {},
  ): void {
    rejectTimingArgument('shutdown', arguments, 2)
    const host = this.toHost('shutdown', node)
    this.requirePower(host)
    this.injectForScript({ kind: 'shutdown', host, ...requireOptions('shutdown', options) })
  }
  /**
   * Boots a node again after `powerOff` or `shutdown`. The node stays off if it was removed, or if another fault keeps
   * it off.
   */
  powerOn(node: ObjectReference): void {
    rejectTimingArgument('powerOn', arguments, 1)
    const host = this.toHost('powerOn', node)
    const state = this.system.host(host)
    if (state?.removed) return
    if (state?.up === false) this.endScripted(({ fault }) => isHostPressure(fault) && fault.host === host)
    this.repair({ kind: 'power', host }, ['power', 'shutdown'])
  }
  /**
   * Blocks network traffic between two nodes or pods until `heal` is called.
   *
   * @param from A node such as `'node-1'`, or pods such as `'deployment/web'`. Only one of those pods is cut off.
   * @param to A node, or `'*'` for all others. If `from` names pods, `to` may name pods too. Default `'*'`.
   * @param options.oneWay Blocks only the traffic that `from` sends. Default false.
   */
  partition(from: PodReference, to: PodReference = '*', options: NamespaceOptions & { oneWay?: boolean } = {}): void {
    rejectTimingArgument('partition', arguments, 3)
    const link = this.toLink('partition', from, to)
    this.injectForScript({
      kind: 'partition',
      ...link,
      oneWay: false,
      ...requireOptions('partition', options),
    } as Fault)
  }
  /** Ends a network partition. If `to` is omitted or `'*'`, it ends all of your partitions that cut off `from`. */
  heal(from: PodReference, to: PodReference = '*', options: NamespaceOptions = {}): void {
    rejectTimingArgument('heal', arguments, 3)
    const link = this.toLink('heal', from, to)
    this.repair({ kind: 'partition', ...link, ...parseMethodOptions('heal', options) } as Fault)
    // A partition between pods and a host is a fault of the pods, which the repair of a host does not reach.
    if (to === '*' && 'from' in link)
      this.endScripted(({ fault }) => fault.kind === 'partition' && 'pods' in fault && fault.to === link.from)
  }

  private toHost(method: string, node: ObjectReference): string {
    const { profile } = new ObjectReader(this.system, this.cluster.options)
    return parseNodeName(node, { call: `faults.${method}`, profile })
  }

  /** Returns the fields of a partition that name its two ends. */
  private toLink(method: string, from: PodReference, to: PodReference) {
    const call = `faults.${method}`
    const isOptions = typeof to === 'object' && !isName(to) && !hasSelector(to)
    if (isOptions)
      throw new UsageError(
        `${call} takes its options as the third argument, as in ${method}('deployment/web', '*', { namespace: 'shop' }). ${TIMING_ADVICE}`,
      )
    if (!isName(from) && !hasSelector(from))
      throw new UsageError(
        `${call}: the first argument must name a host, such as 'node-1', or pods, such as 'deployment/web' or { labelSelector: 'app=web' }`,
      )
    const sender = normalizeLinkEnd(call, from, this.cluster)
    return { ...(isHost(sender) ? { from: sender } : { pods: sender }), to: normalizeLinkEnd(call, to, this.cluster) }
  }

  /** Decides whether a name means a process, as `etcd/cp-2` does, or pods, as `deployment/web` does. */
  private toTarget(target: Address | PodReference, options: unknown): { process: Address } | { pods: PodReference } {
    // A component has no namespace. With one, `deploymnt/web` is a misspelt workload, and the error is about its kind.
    const hasNamespace = Object(options).namespace !== undefined
    if (hasNamespace && typeof target === 'string' && target.includes('/')) return { pods: target }
    const isProcess = typeof target === 'string' && findWorkloadResource(this.cluster, target) === undefined
    return isProcess ? { process: target } : { pods: target }
  }

  private send(event: FaultCommand, system = this.system): void {
    system.operate({ op: 'fault', event })
  }

  /** Returns whether the cluster has everything that the fault names. It throws unless the name may still match. */
  private check(fault: Fault): boolean {
    const listener = this.getNameListener()
    const requireTargets = (): void => checkFault(fault, this.cluster)
    try {
      if (fault.start === undefined) this.awaitPrecondition(requireTargets)
      else requireTargets()
    } catch (error) {
      // The pods may be there by the start. If they are not, the fault has a `problem` then.
      if (error instanceof UnknownNameError && 'pods' in fault && fault.start !== undefined) return false
      // Outside a test, nothing judges the name later, so only the host that joins next may be unknown.
      if (listener === undefined && fault.start !== undefined && isAboutNextHost(error, this.cluster)) return false
      if (listener === undefined || !isMissingTarget(error)) throw error
      if (!this.mayMatchElsewhere(fault, error)) throw error
      listener.onFaultNames(fault, error.message)
      return false
    }
    listener?.onFaultNames(fault, undefined)
    return true
  }

  /** Whether an unknown name may match later or in another run. The test then judges it at its end. */
  private mayMatchElsewhere(fault: Fault, error: Error): boolean {
    if (fault.start !== undefined || error instanceof UnknownObjectError) return true
    // A generated fault may have removed the target, or have kept it from appearing.
    return listScheduledFaults(this.system).some((each) => each.owner === 'generated' && hasTakenEffect(each))
  }

  /**
   * Restores the targets of `fault`, and ends the script's faults of the given kinds on them.
   *
   * @internal
   */
  repair(input: FaultInput, kinds: readonly FaultKind[] = [input.kind]): void {
    const fault = parseFaultInput(input, this.cluster)
    if ('pods' in fault) this.repairPods(fault as Fault & PodTarget)
    else if (this.check(fault)) this.send({ type: 'repair', fault, kinds })
  }

  /** A pause outlasts its process, so it is found by its name. A repair would look only for processes that run. */
  private resumeProcesses(repair: Fault & { readonly process: ComponentName }): void {
    const resumed = listInstances(this.system, repair.process)
    const listPaused = ({ fault }: FaultState): readonly Address[] =>
      fault.kind === 'pause' && 'process' in fault ? listInstances(this.system, fault.process) : []
    const isResumed = (instance: Address): boolean => resumed.includes(instance)
    const isAffected = (state: FaultState): boolean => listPaused(state).some(isResumed)
    if (!this.list().some(isAffected)) this.check(repair)
    this.endScripted((state) => isAffected(state) && listPaused(state).every(isResumed))
    // What remains is a pause of all instances, of which only one is resumed.
    const remains = (state: FaultState) => state.owner === 'script' && state.status === 'active' && isAffected(state)
    if (this.list().some(remains)) this.repair(repair)
  }

  /** Ends the faults of the same kind whose two sides, in either order, share a selector or a pod with the repair's. */
  private repairPods(repair: Fault & PodTarget): void {
    const listPods = (side: PodTarget) => listMatchingPods(side, this.cluster).map(objectKey).map(toPodName)
    const overlaps = (repaired: Side, side: Side, chosen?: readonly string[]): boolean => {
      if (typeof repaired === 'string' || typeof side === 'string') return repaired === '*' || repaired === side
      const affected = chosen ?? listPods(side)
      const isSameSelector = deepEqual(repaired.pods, side.pods) && getNamespace(repaired) === getNamespace(side)
      return isSameSelector || listPods(repaired).some((pod) => affected.includes(pod))
    }
    const peer = getPeerSide(repair)
    const isRepaired = ({ fault, pods }: FaultState): boolean => {
      if (fault.kind !== repair.kind || !('pods' in fault)) return false
      const link = fault as PodTarget
      const connects = (a: Side, b: Side) => overlaps(a, link, pods) && overlaps(b, getPeerSide(link))
      return connects(repair, peer) || connects(peer, repair)
    }
    if (!this.list().some(isRepaired)) this.check(repair)
    this.endScripted(isRepaired)
  }

  private requireFutureStart(fault: Fault): void {
    const { now } = this.system
    const startMs = getStartMs(fault, now) ?? now
    if (startMs < now)
      throw new PreconditionError(
        `${fault.kind}: start is ${formatSimulatedTime(startMs)} after power-on, but it is already ${formatSimulatedTime(now)}; for a delay, write start: { after: '10s' }`,
      )
  }

  /** The shorthands return no handle. */
  private injectForScript(fault: FaultInput): void {
    this.schedule(fault, 'script')
  }

  /** Without this check, a test could pass although its fault has done nothing. */
  private requireRunningTarget(fault: Fault): void {
    if (isHostPressure(fault)) this.requirePower(fault.host)
    const process = getFaultBehaviour(fault).getRequiredProcess?.(fault)
    if (process === undefined) return
    this.awaitPrecondition(() => {
      if (!isRunning(this.cluster, process))
        throw new PreconditionError(
          `${fault.kind} needs ${process}, which is not running; let simulated time pass until it has started`,
        )
    })
  }

  /** Requires the host to be powered on, unless a generated fault, which the script cannot foresee, turned it off. */
  private requirePower(host: string): void {
    const { target } = planPowerLoss(host)
    const isGenerated = listScheduledFaults(this.system).some(
      ({ owner, effects }) => owner === 'generated' && effects.some(({ effect }) => effect.target === target),
    )
    this.awaitPrecondition(() => {
      const isOff = this.system.hosts.includes(host) && !this.system.isUp(host)
      if (isOff && !isGenerated) throw new PreconditionError(`the host "${host}" is powered off`)
    })
  }

  /** Ends those of the test's own active faults that match. */
  private endScripted(matches: (state: FaultState) => boolean): void {
    for (const handle of this.list())
      if (handle.owner === 'script' && handle.status === 'active' && matches(handle)) handle.stop()
  }

  /** After a snapshot is restored, the fault may be gone and its ID may belong to another. It then counts as ended. */
  private createHandle(initial: ScheduledFault): FaultHandle {
    const { id, original, owner, startsAtMs } = initial
    const getSystem = createSystemResolver(this.system)
    const find = (): ScheduledFault | undefined => {
      const entry = listScheduledFaults(getSystem())[id - 1]
      return entry?.original === original ? entry : undefined
    }
    const handle: FaultHandle = {
      id,
      owner,
      startsAtMs,
      get fault() {
        return find()?.fault ?? original
      },
      get status() {
        return find()?.status ?? 'ended'
      },
      get injected() {
        return find()?.injected ?? 0
      },
      get startedAtMs() {
        return find()?.startedAtMs
      },
      get endsAtMs() {
        return find()?.endsAtMs
      },
      get pods() {
        return find()?.pods
      },
      get problem() {
        return find()?.problem
      },
      stop: (...args: unknown[]) => {
        rejectExtraArguments('fault.stop()', args)
        if (find() !== undefined) this.send({ type: 'end', id }, getSystem())
      },
    }
    return Object.setPrototypeOf(handle, HANDLE_PROTOTYPE)
  }
}

const HANDLE_PROTOTYPE = refuseUnknownMembers({}, 'the handle of a fault')

const TIMING_ADVICE =
  "To give a fault a start or a duration, use faults.inject, as in faults.inject({ kind: 'power', host: 'node-1', duration: '1m' })"

function requireOptions<Options extends object>(method: string, options: Options): Options {
  if (typeof options === 'object') return options
  throw new UsageError(`faults.${method} takes its options as an object. ${TIMING_ADVICE}`)
}

/** Refuses the fields of a fault, such as `duration`, that are no options of its method. */
function parseMethodOptions(method: string, options: NamespaceOptions): NamespaceOptions {
  const unknown = Object.keys(requireOptions(method, options)).find((name) => name !== 'namespace')
  if (unknown === 'count' && (method === 'crash' || method === 'pause'))
    throw new UsageError(
      `faults.${method} has only the option namespace, and no "count". For several pods, use faults.inject, as in faults.inject({ kind: '${method}', pods: 'deployment/web', count: 'all' })`,
    )
  if (unknown !== undefined)
    throw new UsageError(`faults.${method} has only the option namespace, and no "${unknown}". ${TIMING_ADVICE}`)
  return options.namespace === undefined ? {} : { namespace: options.namespace }
}

/** Also true for a synonym of a selector's field, which the schema of the fault refuses with its cure. */
const hasSelector = (value: unknown): boolean =>
  isRecord(value) && Object.keys(value).some((key) => key in selectorEntries || key in SELECTOR_CURES)

/** Where types are not checked, `powerOff('node-1', { duration: '1m' })` would silently last for ever. */
function rejectTimingArgument(method: string, args: IArguments, count: number): void {
  if (args[count] === undefined) return
  throw new UsageError(`faults.${method} acts at once, and takes no further argument. ${TIMING_ADVICE}`)
}
