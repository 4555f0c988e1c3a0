/**
 * Records a run of a cluster, or of an actor system without Kubernetes, as the plain data of a {@link ClusterTrace}.
 *
 * ```ts
 * const recorder = new TraceRecorder(cluster)
 * cluster.run('30s')
 * const trace = new ClusterTrace().append(recorder.takeChunk())
 * recorder.stop()
 * ```
 *
 * The recorder subscribes to the actor system. `recordDelivery` adds a step for each event that an actor handles, and
 * `recordOperation` adds one for what is done from outside, such as a command or a fault. Everything collects in
 * `pending` until `takeChunk` hands it over, so a viewer can follow a run that is still going on.
 */

import type { AnyStateMachine, StateValue, StateValueMap } from 'xstate'
import { EMBEDDED_STEP_EVENT, getAddressHost } from '#actor-model/contract'
import { checkArguments } from '#actor-model/options/arguments'
import { callbackSchema, openObject } from '#actor-model/options/schema'
import type { SimulatorAssumption } from '#api/assumptions/assumption'
import type { ResourceInfo } from '#api/schema/schema'
import { deepEqual } from '#base/collections/equality'
import { memoizeByIdentity } from '#base/collections/memoize-by-identity'
import { findComponentOfActor } from '#machines/components'
import type { ContainerContext } from '#machines/container/container-context'
import type { TxnRequest } from '#protocol/etcd'
import { type KubectlCommandLine, type KubectlInput, kubectlActor } from '#protocol/kubectl'
import type { ApiObject, Event } from '#protocol/objects'
import type { ActorSystem, EventQueueItem, ExternalOperation, NoteTarget } from '#runtime/actor-system/actor-system'
import { isXStateSnapshot } from '#runtime/actor-system/engines/xstate/snapshot'
import { isSendToSpawnedActor, isSpawnedActor } from '#runtime/actor-system/handles/spawned'
import {
  ACTOR_START_EVENT,
  type ActorStepSnapshots,
  type OperationListener,
  type TraceRecord,
} from '#runtime/actor-system/observation/trace'
import { Simulation } from '#runtime/actor-system/simulation/simulation'
import { getDefaultNamespace } from '#runtime/cluster-state/names/default-namespace'
import type { ClusterHosts } from '#runtime/cluster-state/topology/node-membership'
import { describeStatechart, listActiveStatePaths, listTransitionDefinitions } from '#runtime/diagrams/statechart/model'
import { getAnnouncement } from '#runtime/faults/announcement'
import { getClusterObservers, type Interception } from '#runtime/faults/observers'
import { listRedactedFields } from '../changes/redacted-fields.ts'
import { TemplateHistory } from '../changes/rollbacks.ts'
import { learnNotedSecrets } from '../redaction/noted-secrets.ts'
import { findTestRedactor, omitSecretValues, SecretRedactor } from '../redaction/redact.ts'
import { redactChunk, redactLazyChunk } from '../redaction/redact-chunk.ts'
import { describeCommandError } from '../trace/command-failures.ts'
import { findAffectedPart, findFailedZone, isRepair, shrinksPool, toOutage } from '../trace/outages.ts'
import { RequestTracker } from '../trace/program-requests.ts'
import {
  ClusterTrace,
  type LazyTraceChunk,
  type RecordedTrace,
  type TimelineMarker,
  type TraceChunk,
  type TracedAction,
  type TracedActor,
  type TracedModelStep,
  type TraceStep,
  type TraceStepDetails,
} from '../trace/trace.ts'
import { diffActorContexts } from './abbreviate.ts'
import { CauseTracker } from './causes.ts'
import { createChunkLists, toLazyDetails } from './chunk-lists.ts'
import type { ClusterReaders } from './cluster-readers.ts'
import { EtcdMarkerFinder } from './etcd-markers.ts'
import type { FaultPeriodTracker } from './fault-periods.ts'
import { InstanceMarkerFinder, listDeletedByPool } from './instance-markers.ts'
import {
  findHelmCommand,
  findMessageKind,
  findRequestOutcome,
  formatEventType,
  formatFaultOperation,
  formatMessageLabel,
  formatOperation,
  formatSkip,
  isBackgroundMessage,
  isPlanned,
} from './labels.ts'
import type { ObjectRecorder } from './object-recorder.ts'
import type { ProgramActorRecorder } from './program-actors.ts'
import { SimulationFaultTracker } from './simulation-faults.ts'
import {
  findSlowdownChange,
  type PendingDetails,
  prepareStepDetails,
  serializeDetails,
  toRequestDetails,
} from './step-details.ts'
import { readSystemTopology } from './system-topology.ts'
import { addOpenStreams, endsActor, getComponentName } from './traced-actors.ts'
import { findTrafficResult } from './traffic-results.ts'
import { WaitTracker } from './waits.ts'

/** The part of a `Cluster` that a recorder reads. */
export type RecordedCluster = ClusterHosts & {
  readonly assumptions: readonly SimulatorAssumption[]
  /** @internal */
  readonly history: { readonly readers: ClusterReaders }
}

/**
 * Records what a cluster or a simulation does while `run` executes, for diagrams and reports.
 *
 * @example
 * const trace = recordTrace(cluster, () => {
 *   cluster.apply(manifests)
 *   cluster.waitForReady()
 * })
 */
export function recordTrace(source: RecordedCluster | Simulation, run: () => void): RecordedTrace {
  checkArguments('recordTrace(source, run)', arguments, [openObject({ system: openObject() }), callbackSchema])
  const recorder = new TraceRecorder(source)
  try {
    run()
    const chunk = recorder.takeChunk()
    return Object.assign(new ClusterTrace().append(chunk), { chunk })
  } finally {
    recorder.stop()
  }
}

/** Helm sends its requests at once, unless it has to wait. */
const HELM_WAIT = "Helm's wait for a hook or a resource"

export interface RecorderOptions {
  /** Whether to record contexts, timers and events other than API requests. Default true. */
  readonly payloads?: boolean
  /** For a replay, the redactor of the original run. */
  readonly redactor?: SecretRedactor | undefined
  /** Whether to keep the events and contexts of steps for `takeLazyChunk`, in place of their details. Default false. */
  readonly defersDetails?: boolean
}

/** Records a cluster or a simulation from its current state until {@link TraceRecorder.stop}. It does not affect the run. */
export class TraceRecorder {
  readonly stop: () => void
  private readonly system: ActorSystem
  /** Without a cluster, no name of an event, machine or host has a special meaning. */
  private readonly cluster: RecordedCluster | undefined
  private readonly readers: ClusterReaders | undefined
  private readonly objects: ObjectRecorder | undefined
  private readonly causes: CauseTracker | undefined
  private readonly waits: WaitTracker | undefined
  private readonly hasPayloads: boolean
  private defersDetails: boolean
  readonly redactor: SecretRedactor
  private readonly actors: TracedActor[] = []
  private readonly actorIds = new Map<string, number>()
  /** The addresses of the actors whose stop has not been recorded yet. */
  private readonly running = new Set<string>()
  private readonly requests = new RequestTracker((address) => this.actors[this.actorIds.get(address) ?? -1]?.process)
  private readonly programActors: ProgramActorRecorder | undefined
  /** A template holds the fields that many steps share; see `addStep`. */
  private readonly templateIds = new Map<string, number>()
  private readonly transitionIds = new Map<string, Map<object, number>>()
  private readonly resourceNames = new Set<string>()
  /** The step of each delivery by its number, and of each fault by the ID of its operation. */
  private readonly stepsByDelivery = new Map<number, number>()
  /** For each step so far, whether it is background work. Its length is the number of steps. */
  private readonly backgroundSteps: boolean[] = []
  /** The first step of the script's latest command without an actor, unless Helm's first request never arrived. */
  private commandStep: number | undefined
  /** The hosts that a command or the autoscaler is removing. They count as removed, so that no stop looks like a failure. */
  private readonly leavingHosts = new Set<string>()
  private readonly instanceMarkers = new InstanceMarkerFinder()
  private readonly etcdMarkers = new EtcdMarkerFinder()
  private readonly faultPeriods: FaultPeriodTracker | SimulationFaultTracker
  private readonly podTemplates = new TemplateHistory()
  /** The lists of the next chunk. */
  private pending = createChunkLists<PendingDetails>()
  /** The unredacted objects before and after each pending update, by the index of its revision. */
  private readonly pendingUpdates = new Map<number, readonly [ApiObject, ApiObject]>()
  private readonly assumptions = new Set<string>()
  private lastTopology: unknown
  private mayHaveNewTopology = false
  /** The actor system's `notes` when the assumptions were last read. New notes may hold a new assumption. */
  private lastNotes: unknown
  /** The receiver of the latest delivery. */
  private lastAddress = ''
  private helmStartStep = -1
  /**
   * The latest step that announces a fault or a planned operation. It is the cause of the messages that carry it out.
   */
  private lastAnnouncement = -1
  /** The first step of what the fault scheduler is applying, and the actor system's step count at that time. */
  private faultStart: { readonly step: number; readonly systemSteps: number } | undefined

  constructor(source: RecordedCluster | Simulation, options: RecorderOptions = {}) {
    const { payloads = true, redactor, defersDetails = false } = options
    const { system } = source
    const cluster = source instanceof Simulation ? undefined : source
    const readers = cluster?.history.readers
    this.readers = readers
    this.hasPayloads = payloads
    this.defersDetails = defersDetails
    this.system = system
    this.cluster = cluster
    this.faultPeriods = readers ? new readers.FaultPeriodTracker() : new SimulationFaultTracker()
    this.redactor = redactor ?? readers?.getRedactor(cluster) ?? findTestRedactor() ?? new SecretRedactor()
    this.objects = cluster && readers && new readers.ObjectRecorder(cluster)
    this.causes = this.objects && new CauseTracker(this.objects)
    this.waits = cluster && new WaitTracker()
    this.programActors =
      readers &&
      new readers.ProgramActorRecorder(system, this.redactor, {
        addStatechart: (statechart) => this.pending.statecharts.push(statechart),
        addActor: (...actor) => this.addTracedActor(...actor),
        addStep: (step, details) => this.addStep(step, payloads ? details : {}),
        stopActor: (id) => this.pending.stops.push([id, this.stepCount - 1]),
      })
    this.recordInitialState()
    const stopDeliveries = system.observers.trace.subscribe((record, around) => this.recordDelivery(record, around))
    const stopOperations = system.observers.operations.subscribe((...args) => this.recordOperation(...args))
    const stopInterceptions = getClusterObservers(system).interceptions.subscribe((interception) =>
      this.recordInterception(interception),
    )
    // A cluster's clients report their own failed requests, and its lost heartbeats would bury them.
    const stopUndelivered = cluster
      ? undefined
      : system.observers.undelivered.subscribe((...args) => this.recordUndelivered(...args))
    this.stop = () => {
      stopUndelivered?.()
      stopDeliveries()
      stopOperations()
      stopInterceptions()
    }
  }

  get stepCount(): number {
    return this.backgroundSteps.length
  }

  /** Puts a marker on the timeline at the current simulated time. */
  mark(kind: TimelineMarker['kind'], text: string, verdict?: TimelineMarker['verdict']): void {
    this.catchUp()
    this.addMarker({ kind, text, step: this.addStep({ label: kind }), ...(verdict && { verdict }) })
  }

  /** Records the failure of a kubectl command that its caller has stopped, and which so could not report it. */
  markCommandTimeout(commandId: number, error: string): void {
    const start = this.actors[this.actorIds.get(kubectlActor.at('workstation', commandId)) ?? -1]?.firstStep
    if (start !== undefined) this.recordCommandFailure('kubectl', error, start)
  }

  /** Records that a step of a model begins now. */
  addModelStep(modelStep: Omit<TracedModelStep, 'step' | 'startMs'>): void {
    this.catchUp()
    this.pending.modelSteps.push({
      ...modelStep,
      step: this.addStep({ label: 'model step' }),
      startMs: this.system.now,
    })
  }

  /**
   * Returns everything recorded since the previous call. It is redacted only now, because a later step can show that a
   * text is a credential, or the name of an object.
   */
  takeChunk(): TraceChunk {
    return redactChunk(this.takeUnredactedChunk(), this.redactor)
  }

  /** Like `takeChunk`, for a diagnosis. The caller redacts what it concludes. */
  takeUnredactedChunk(): TraceChunk {
    const chunk = this.takePending()
    return { ...chunk, details: chunk.details.map(serializeDetails) }
  }

  /** Like `takeChunk`, for diagrams, which read the details of few steps. Details are built and redacted when read. */
  takeLazyChunk(): LazyTraceChunk {
    const { details, ...chunk } = this.takePending()
    return redactLazyChunk({ ...chunk, details: toLazyDetails(details) }, this.redactor)
  }

  private takePending() {
    learnNotedSecrets(this.redactor, this.system)
    this.catchUp()
    // A simulation has no heartbeats, so its last delivery may be long before its present time.
    const [lastMs = Infinity] = this.pending.steps.at(-1) ?? []
    if (this.cluster === undefined && lastMs < this.system.now) this.addStep({ label: 'time passes' })
    this.recordFaultPeriods(this.stepCount - 1)
    const { pending } = this
    this.pending = createChunkLists<PendingDetails>()
    // A value may have become known as a credential since it was written.
    const revisions = pending.revisions.map((revision, i) => {
      const update = this.pendingUpdates.get(i)
      const redactedFields = update ? listRedactedFields(...update, this.redactor) : []
      return redactedFields.length > 0 ? { ...revision, redactedFields } : revision
    })
    this.pendingUpdates.clear()
    const { seed, epochMs } = this.system.options
    const isCluster = this.cluster !== undefined
    const defaultNamespace = getDefaultNamespace(this.system)
    const settings = { seed, epochMs, isCluster, ...(defaultNamespace !== 'default' && { defaultNamespace }) }
    return { firstStep: this.stepCount - pending.steps.length, ...settings, ...pending, revisions }
  }

  /** Records the objects, hosts and actors that exist before the first step, because a trace can begin at any time. */
  private recordInitialState(): void {
    const { system, cluster } = this
    this.recordWrites(0)
    this.recordTopology(0)
    for (const [address, { incarnation, snapshot, timers }] of system.internals.actors) {
      const actor = this.addActor(address, incarnation.logic.id, incarnation.parent ?? '', incarnation.process)
      this.causes?.addActor(address, incarnation, snapshot.context, this.stepCount)
      this.addStep(
        { actor, label: 'already running', states: listActiveStatePaths(snapshot.value) },
        this.hasPayloads
          ? {
              patches: diffActorContexts(undefined, snapshot.context),
              timers: timers.map(({ key, due }) => [key, due]),
            }
          : {},
      )
    }
    for (const [address, { incarnation, snapshot }] of cluster ? system.internals.actors : []) {
      if (incarnation.logic.id !== 'container') continue
      this.addContainer(address, snapshot.context as ContainerContext, 0)
      this.programActors?.addRunningActors(address, snapshot.context as ContainerContext)
    }
    this.pending.actors = addOpenStreams(this.pending.actors, system)
    this.catchUp()
    this.addMarker({ kind: 'note', text: 'Trace starts', step: this.addStep({ label: 'note' }), isTraceStart: true })
  }

  /** Adds the step in which an actor has handled an event. */
  private recordDelivery(record: TraceRecord, snapshots: ActorStepSnapshots): void {
    const { after, call = 0, process = record.to, transitions = [], incarnation } = snapshots
    const { to, from, event, machine } = record
    this.catchUp()
    const isStart = event.type === ACTOR_START_EVENT
    const actor = isStart ? this.addActor(to, machine, from, process) : (this.actorIds.get(to) ?? -1)
    if (isStart && machine === 'kubectl' && after)
      this.readers?.learnCommand(this.redactor, (after.context as KubectlInput<KubectlCommandLine>).command)
    if (isStart && incarnation) this.causes?.addActor(to, incarnation, after?.context, this.stepCount)
    if (isStart && this.cluster && machine === 'container' && after)
      this.addContainer(to, after.context as ContainerContext, this.stepCount)
    const senderStep = this.stepsByDelivery.get(snapshots.operation ?? record.cause) ?? -1
    const sender = this.actorIds.get(from) ?? -1
    if (this.cluster && after && event.type === EMBEDDED_STEP_EVENT) {
      this.programActors?.recordStep(record, after.context as ContainerContext, { sender, cause: senderStep })
      return
    }
    const resolved = this.causes?.addDelivery(record, snapshots, this.stepCount, senderStep)
    const helmCommand = findHelmCommand(record)
    // Helm is no actor, so nothing else links its later requests to its command.
    const cause = helmCommand?.isStart === false ? this.helmStartStep : (resolved?.cause ?? senderStep)
    if (helmCommand?.isStart) this.commandStep = this.stepCount
    if (helmCommand?.isStart || helmCommand?.undoLine) this.helmStartStep = this.stepCount
    const isBackground = this.cluster && isBackgroundMessage(event)
    const reason = this.readers?.findStatedReason(record, after?.context)
    const { wait, waitingSince } = this.waits?.findWait(record, snapshots, senderStep, cause) ?? {}
    const polledFor = helmCommand?.isStart === false ? HELM_WAIT : resolved?.polledFor
    const client = helmCommand ? 'helm' : this.readers?.findClientName(from)
    const facts = {
      ...this.readers?.findContainerDetails(record, snapshots),
      ...findSlowdownChange(record),
      ...(reason && { reason }),
      ...(waitingSince !== undefined && { waitingSince }),
      ...(resolved?.polledMs !== undefined && { polledMs: resolved.polledMs }),
      ...(client && { client }),
    }
    const step = this.addStep(
      {
        actor,
        sender,
        cause,
        reason: resolved?.reason,
        wait: polledFor ?? wait,
        label: this.cluster ? formatMessageLabel(event) : formatEventType(event.type),
        states: after === undefined ? [] : listStates(after.value),
        transitions: transitions.flatMap((transition) => this.transitionIds.get(machine)?.get(transition) ?? []),
        isRequest: call > 0,
        requestOutcome: this.cluster && findRequestOutcome(event),
        messageKind: this.cluster && findMessageKind(event),
        isBackground: isBackground ?? (from !== to && this.backgroundSteps[cause] === true),
      },
      this.hasPayloads ? prepareStepDetails(record, snapshots, facts) : { ...toRequestDetails(record), ...facts },
    )
    this.stepsByDelivery.set(record.n, step)
    this.lastAddress = to
    this.recordClusterFacts(record, snapshots, step)
    const isStartedFromOutside = isStart && from === ''
    if (isStartedFromOutside && isXStateSnapshot(after)) this.recordSpawn(to, step)
    if (record.crash !== undefined)
      this.addMarker({ step, kind: 'warning', text: `${to} crashed: ${record.crash.split('\n')[0]}` })
  }

  /** Records what a step means in terms of Kubernetes: its actions, requests, writes and markers. */
  private recordClusterFacts(record: TraceRecord, snapshots: ActorStepSnapshots, step: number): void {
    const { readers } = this
    if (this.objects === undefined || readers === undefined) return
    const { to, event, machine } = record
    const { after } = snapshots
    for (const action of readers.listActions(record, after?.context, (uid) => this.objects?.findPodKey(uid))) {
      const faultId = action.type === 'probe' && action.isFailure && this.causes?.findProbeFault(to)
      this.addAction({ ...action, ...readers.identifyPod(after?.context), step, ...(faultId && { faultId }) })
    }
    if (this.hasPayloads) this.recordActivities(readers, record, snapshots, step)
    this.recordProgramActivity(record, snapshots, step)
    this.recordTrafficResult(record, snapshots, step)
    if (machine === 'etcd' && readers.changesEtcdMembers(snapshots)) this.mayHaveNewTopology = true
    if (readers.mayChangeCloud(record)) this.mayHaveNewTopology = true
    if (event.type === 'etcd.Txn') this.objects.addTransaction(event as TxnRequest, step)
    for (const marker of this.etcdMarkers.list(record, after?.context)) this.addMarker({ ...marker, step })
    for (const host of listDeletedByPool(record)) this.leavingHosts.add(host)
    for (const marker of this.instanceMarkers.list(record)) this.addMarker({ ...marker, step })
    for (const marker of readers.listCommandMarkers(record)) this.addMarker({ ...marker, step })
  }

  private recordSpawn(address: string, step: number): void {
    this.addMarker({ step, kind: 'actor', text: `spawn ${address}`, address })
    // In a simulation, the first process of a host creates it.
    this.recordTopology(step)
  }

  private recordUndelivered({ from, to, event, cause }: EventQueueItem, outcome: string): void {
    this.catchUp()
    const sender = this.actorIds.get(from) ?? -1
    const label = `${formatEventType(event.type)} (${outcome})`
    this.addStep({ sender, cause: this.stepsByDelivery.get(cause) ?? -1, label }, { undeliveredTo: to })
  }

  private recordProgramActivity(record: TraceRecord, snapshots: ActorStepSnapshots, step: number): void {
    const request = this.requests.find(record, !this.hasPayloads)
    if (request !== undefined) this.pending.requests.push({ ...request, step })
    for (const { lane, text } of this.hasPayloads ? [] : this.requests.listOutput(record, snapshots))
      for (const line of text.match(/.+/g) ?? []) this.pending.logLines.push({ step, lane, text: line })
  }

  private recordTrafficResult(record: TraceRecord, snapshots: ActorStepSnapshots, step: number): void {
    const result = findTrafficResult(record, snapshots)
    if (result === undefined) return
    const { failure, ...counted } = result
    this.pending.trafficResults.push({ ...counted, step, ...(failure && this.hasPayloads && { failure }) })
  }

  private addContainer(address: string, context: ContainerContext, step: number): void {
    this.requests.addContainer(address, context)
    const pod = this.objects?.findPodKey(context.podUid)
    if (pod === undefined || !this.hasPayloads) return
    const declared = context.dependencies?.declared ?? []
    const destinations = declared.map(({ destination }) => destination)
    this.pending.containers.push({ step, pod, name: context.config.metadata.name, destinations })
  }

  private recordInterception(interception: Interception): void {
    const { client, faultId, outcome, request, item } = interception
    const senderStep = this.stepsByDelivery.get(item.cause) ?? -1
    if (request.type === 'packet') return this.causes?.addFaultyPacket(faultId, senderStep)
    const action = this.readers?.describeInterception(interception, this.actorIds.get(client) ?? -1)
    if (action === undefined || this.causes === undefined) return
    this.catchUp()
    const cause = this.causes.addInterception(interception, this.stepCount, senderStep)
    const label = `${outcome} by a fault: ${formatMessageLabel(item.event)}`
    const wait = this.waits?.findSenderWait(senderStep, cause)
    const step = this.addStep({ cause, label, wait, isBackground: isBackgroundMessage(request) === true })
    this.addAction({ ...action, step })
  }

  private addAction(action: TracedAction): void {
    this.addResource(this.objects?.profile.resources.find(({ name }) => action.key.startsWith(`${name}/`)))
    this.pending.actions.push(action)
  }

  private recordActivities(
    readers: ClusterReaders,
    record: TraceRecord,
    snapshots: ActorStepSnapshots,
    step: number,
  ): void {
    const { epochMs } = this.system.internals.options
    for (const activity of readers.listActivities(record, snapshots, (uid) => this.objects?.findPodKey(uid), epochMs))
      this.pending.activities.push({ ...activity, ...readers.identifyPod(snapshots.after?.context), step })
  }

  /**
   * Records what the runtime does not report to observers: applied writes, assumptions and stopped actors.
   *
   * @param applied An operation that has been applied but has no step yet. The actors that it has ended are left out.
   */
  private catchUp(applied?: ExternalOperation): void {
    const { actors } = this.system.internals
    if (this.lastAddress.startsWith('etcd/')) this.recordWrites(this.stepCount - 1)
    if (this.mayHaveNewTopology) this.recordTopology(this.stepCount - 1)
    this.mayHaveNewTopology = false
    if (this.system.notes !== this.lastNotes) this.recordAssumptions()
    const checkStopped = (address: string): void => {
      if (actors.has(address) || !this.running.has(address)) return
      const id = this.actorIds.get(address) ?? -1
      if (applied !== undefined && endsActor(applied, this.actors[id] as TracedActor)) return
      this.running.delete(address)
      this.pending.stops.push([id, this.stepCount - 1])
      this.causes?.removeActor(address, this.stepCount - 1)
    }
    checkStopped(this.lastAddress)
    if (this.running.size !== actors.size) for (const address of this.running) checkStopped(address)
    this.programActors?.stopEndedActors(this.lastAddress)
  }

  /** Records what a test or the fault scheduler does to the actor system from outside. */
  private recordOperation(...[operation, atMs, { id, isScheduled }]: Parameters<OperationListener>): void {
    this.readers?.learnOperation(this.redactor, operation)
    if (operation.op === 'skip') return this.recordSkip(atMs, operation.toMs)
    if (operation.op === 'note' && operation.failedCommand !== undefined)
      return this.recordCommandFailure(operation.failedCommand, operation.text)
    if (operation.op === 'command') return this.recordCommand(operation.line)
    if (operation.op === 'note') return this.recordNote(operation.text, operation.target)
    if (operation.op === 'call' && findHelmCommand(operation)?.isStart) this.commandStep = undefined
    if (operation.op === 'send' && !isScheduled && isSendToSpawnedActor(this.system, operation))
      return this.recordSend(operation.event.type, operation.to, id)
    if (!isScheduled) this.faultStart = undefined
    const text = formatFaultOperation(operation)
    // An announced fault takes effect through the messages that the scheduler sends right after the announcement.
    const isMessage =
      operation.op === 'send' || (operation.op === 'call' && operation.from === this.readers?.FAULT_CLIENT)
    const isAnnounced = isScheduled && isMessage && this.lastAnnouncement === this.stepCount - 1
    if (text !== undefined) this.stepsByDelivery.set(id, this.recordFault(text, operation))
    else if (isPlanned(operation)) this.stepsByDelivery.set(id, this.recordPlannedOperation(operation, isScheduled))
    else this.stepsByDelivery.set(id, isAnnounced ? this.lastAnnouncement : -1)
  }

  private recordSend(type: string, address: string, operationId: number): void {
    const text = `send ${type} to ${address}`
    this.catchUp()
    this.addMarker({ step: this.addStep({ label: text }), kind: 'actor', text, address })
    this.stepsByDelivery.delete(operationId)
  }

  private recordNote(text: string, target: NoteTarget): void {
    this.catchUp()
    this.addMarker({ step: this.addStep({ label: 'note' }), kind: 'note', text, target })
  }

  private recordCommand(line: string): void {
    this.catchUp()
    this.commandStep = this.addStep({ label: line })
    this.addMarker({ step: this.commandStep, kind: 'command', text: line })
  }

  /** @param isOrdered Whether the actor of the latest step has ordered the operation, and not a command. */
  private recordPlannedOperation(operation: ExternalOperation, isOrdered: boolean): number {
    const cause = isOrdered ? this.stepsByDelivery.get(this.system.counts.count) : this.commandStep
    this.catchUp(operation)
    const outage = toOutage(operation)
    if (outage?.isOver === false) for (const host of outage.hosts) this.leavingHosts.add(host)
    const step = this.addStep({ label: formatOperation(operation) ?? '', cause: cause ?? -1 })
    // The new host's instance is created by the message that follows.
    if (isOrdered) this.lastAnnouncement = step
    this.recordTopology(step)
    this.catchUp()
    return step
  }

  private recordCommandFailure(line: string, error: string, cause = this.commandStep): void {
    const [program = ''] = line.split(' ')
    this.catchUp()
    const step = this.addStep({ label: 'warning' })
    this.addMarker({
      step,
      kind: 'warning',
      ...describeCommandError(program, error),
      ...(cause !== undefined && { cause }),
    })
  }

  private recordSkip(atMs: number, toMs: number): void {
    this.catchUp()
    const step = this.addStep({ atMs, label: 'skip', isBackground: true })
    this.addMarker({ step, kind: 'skip', text: formatSkip(toMs - atMs), toMs })
  }

  private recordFault(text: string, operation: ExternalOperation): number {
    this.catchUp(operation)
    const step = this.addStep({ label: text })
    this.causes?.absences.addFault(operation, step)
    if (operation.op === 'restoreDisks' && this.objects) this.objects.restoreStep = step
    if (['fault', 'fillDisk', 'freeDisk'].includes(operation.op)) this.lastAnnouncement = step
    const { faultId, isEnd, isContinuation } = (operation.op === 'fault' && getAnnouncement(operation.event)) || {}
    const outage = toOutage(operation)
    const affected = findAffectedPart(operation)
    const isScaleDown = shrinksPool(operation)
    if (isScaleDown) for (const host of outage?.hosts ?? []) this.leavingHosts.add(host)
    const systemSteps = this.system.counts.steps
    if (this.faultStart?.systemSteps !== systemSteps) this.faultStart = { step, systemSteps }
    this.addMarker({
      step,
      kind: 'fault',
      text,
      ...(this.faultStart.step < step && { partOf: this.faultStart.step }),
      ...findFailedZone(operation),
      ...(affected && { affected }),
      ...(isRepair(operation, this.system.options.diskMs) && { endsFault: true }),
      ...(outage && { outage }),
      ...(isScaleDown && { isScaleDown }),
      ...(isContinuation && { isContinuation }),
      ...(faultId && (isEnd ? { endedFaultId: faultId } : { faultId })),
    })
    this.recordTopology(step)
    this.catchUp()
    return step
  }

  private recordFaultPeriods(step: number): void {
    for (const change of this.faultPeriods.takeChanges(this.system, step)) this.pending.faults.push(change)
  }

  private recordAssumptions(): void {
    this.lastNotes = this.system.notes
    for (const assumption of this.cluster?.assumptions ?? []) {
      const text = `${this.readers?.formatSimulationGapOccurrence(assumption)}: ${assumption.assumed}`
      if (!this.assumptions.has(text)) this.addMarker({ step: this.stepCount - 1, kind: 'assumption', text })
      this.assumptions.add(text)
    }
  }

  private recordWrites(step: number): void {
    if (this.objects === undefined) return
    for (const { resource, object, previous, ...revision } of this.objects.takeWrites()) {
      if (object !== undefined) this.redactor.learnObject(object)
      this.addResource(resource)
      const isUpdate = previous !== undefined && object !== undefined
      if (isUpdate) this.pendingUpdates.set(this.pending.revisions.length, [previous, object])
      const restoresTemplate = isUpdate && this.podTemplates.addUpdate(previous, object)
      this.pending.revisions.push({
        ...revision,
        step,
        ...(object && { json: JSON.stringify(omitSecretValues(object)) }),
        ...(restoresTemplate && { restoresTemplate }),
      })
      const isEventWrittenInRun =
        resource.name === 'events' && object !== undefined && step !== 0 && !revision.isRestored
      if (!isEventWrittenInRun) continue
      const { type, involvedObject, reason, message } = object as Event
      const text = `${involvedObject?.kind} ${involvedObject?.name}: ${reason}: ${message}`
      this.addMarker({ step, kind: type === 'Warning' ? 'warning' : 'event', text, cause: revision.cause })
    }
  }

  private recordTopology(step: number): void {
    const topology =
      (this.cluster && this.readers?.readTopology(this.cluster, this.leavingHosts)) ?? readSystemTopology(this.system)
    if (deepEqual(topology, this.lastTopology)) return
    this.lastTopology = topology
    this.pending.topologies.push({ step, ...topology })
  }

  private addResource(resource: ResourceInfo | undefined): void {
    if (resource === undefined || this.resourceNames.has(resource.name)) return
    this.resourceNames.add(resource.name)
    // No view needs the schemas, and that of a CRD is circular, which JSON cannot hold.
    const { storageSchema, ...description } = resource
    this.pending.resources.push({ ...description, schema: {} })
  }

  /** Adds an actor to the trace and returns its ID. The actors inside a container's program are added only this way. */
  private addTracedActor(address: string, machine: string, parentAddress: string, process: string): number {
    const parent = this.actorIds.get(parentAddress) ?? -1
    const runtime = machine === 'pod-sandbox' ? this.cluster?.options.runtime : undefined
    const component = this.cluster ? (runtime ?? getComponentName(address, process, this.actors[parent])) : address
    const actor = {
      address,
      machine,
      host: getAddressHost(address),
      process,
      component,
      parent,
      firstStep: this.stepCount,
      ...(this.cluster && isSpawnedActor(this.system, process) && { isSpawned: true as const }),
    }
    const id = this.actors.push(actor) - 1
    this.pending.actors.push(actor)
    return id
  }

  /** Adds an actor of the actor system, which `catchUp` then watches. */
  private addActor(address: string, machine: string, parentAddress: string, process: string): number {
    const id = this.addTracedActor(address, machine, parentAddress, process)
    this.actorIds.set(address, id)
    this.running.add(address)
    // Built-in machines never change an event or a context. The user's code may, even after it has sent the value to
    // one of them, so from now on the details of every actor are built at once.
    if (this.system.internals.logics.get(machine)?.hasUserCode) this.defersDetails = false
    this.addStatechart(machine)
    // A component's picture shows its main flow and opens its parts, even if none of them runs during the trace.
    const component = this.hasPayloads && address === process ? findComponentOfActor(process) : undefined
    if (component?.main) for (const part of [component.main, ...component.parts]) this.addStatechart(part.machine)
    for (const { worker } of component?.parts ?? []) if (worker) this.addStatechart(worker.machine)
    return id
  }

  private addStatechart(machine: string): void {
    const definition = this.system.machine(machine)
    if (definition === undefined || this.transitionIds.has(machine)) return
    const { statechart, transitionIds } = describeMachine(definition)
    this.transitionIds.set(machine, transitionIds)
    this.pending.statecharts.push({ ...statechart, id: machine })
  }

  /**
   * Adds a step and returns its index. To keep a trace small, the fields that repeat are stored once, as a template,
   * and the cause is stored as a distance.
   */
  private addStep(step: Partial<TraceStep>, details: TraceStepDetails | (() => TraceStepDetails) = {}): number {
    const { atMs = this.system.now, actor = -1, sender = -1, cause = -1, reason, requestOutcome, messageKind } = step
    const { label = '', states = [], transitions = [], isRequest = false, isBackground = false, wait } = step
    const key = `${label}\n${states}\n${transitions}\n${isRequest}\n${isBackground}\n${reason}\n${requestOutcome}\n${messageKind}\n${wait}`
    let templateId = this.templateIds.get(key)
    if (templateId === undefined) {
      templateId = this.templateIds.size
      this.templateIds.set(key, templateId)
      const optional = {
        ...(reason && { reason }),
        ...(wait && { wait }),
        ...(requestOutcome && { requestOutcome }),
        ...(messageKind && { messageKind }),
      }
      this.pending.templates.push({ label, states, transitions, isRequest, isBackground, ...optional })
    }
    this.recordFaultPeriods(this.stepCount)
    this.waits?.addStep(atMs, cause)
    this.pending.steps.push([atMs, actor, sender, cause < 0 ? 0 : this.stepCount - cause, templateId])
    if (typeof details !== 'function') this.pending.details.push(JSON.stringify(details))
    else this.pending.details.push(this.defersDetails ? details : serializeDetails(details))
    return this.backgroundSteps.push(isBackground) - 1
  }

  private addMarker(marker: TimelineMarker): void {
    if (marker.outage?.kind === 'alarm') this.causes?.absences.setEtcdAlarm(!marker.outage.isOver, marker.step)
    this.pending.markers.push(marker)
  }
}

/** Each failure is explained from a trace of its own, and traces share most of their machines. */
const describeMachine = memoizeByIdentity((machine: AnyStateMachine) => ({
  statechart: describeStatechart(machine),
  transitionIds: new Map<object, number>(listTransitionDefinitions(machine).map((transition, i) => [transition, i])),
}))

/** All snapshots of a compiled machine in the same states share their value. */
const listNestedStates = memoizeByIdentity((value: StateValueMap) => listActiveStatePaths(value))
const listStates = (value: StateValue): readonly string[] =>
  typeof value === 'string' ? listActiveStatePaths(value) : listNestedStates(value)
