/**
 * Monitors the user's controllers, webhook functions and external systems, without changing the run. It reads the
 * trace, which has one record for each step: the `event` that the actor `to` has handled, and the `effects` that
 * followed.
 */

import type { Address } from '#actor-model/contract'
import { formatObjectId } from '#api/assumptions/assumption'
import { capitalize } from '#base/encoding/capitalize'
import type { ControllerContext, ControllerDefinition } from '#client/controller/definition'
import { isConflict } from '#client/errors'
import type { WriteRequestContext } from '#machines/control-plane/kube-apiserver/request/context'
import { isTxnSuccessful } from '#machines/control-plane/kube-apiserver/storage/etcd-requests'
import type { WebhookCall, WebhookResult } from '#machines/control-plane/kube-apiserver/webhooks/types'
import type { ApiRequest } from '#protocol/api'
import type { CacheDelta, InformerCacheChanged, RecordEventMessage, SyncFinished } from '#protocol/cache'
import type { EtcdResponse, TxnReply } from '#protocol/etcd'
import { isExternalRequest } from '#protocol/external-system'
import type { ActorStepSnapshots, TraceRecord, TraceSink } from '#runtime/actor-system/observation/trace'
import type { ResolvedClusterOptions } from '#runtime/cluster-state/options/options'
import type { CoverageCheck } from '../coverage/names.ts'
import { RunEndedError } from '../errors.ts'
import type { WarningAdvice } from '../verdict.ts'

export const MAX_SELF_TRIGGERED_RECONCILES = 100

/** The reconciles of one object by one controller. */
interface ReconcileHistory {
  readonly controller: ControllerDefinition
  /** The changes that have enqueued the object since its last reconcile began. */
  triggers: string[]
  /** The number of consecutive reconciles that only the controller's own writes have triggered. */
  selfTriggers: number
  /**
   * The length of the causal chain (write, reconcile, write, …) that led to the current reconcile. A hot loop has a
   * long chain, whereas independent writes, such as one per timed requeue, have short chains.
   */
  depth: number
  hadConflict: boolean
}

/** Throws when a controller keeps reconciling an object only because of its own writes. */
class HotLoopMonitor {
  /** The user's controllers, keyed by the ID of the machine that runs the work queue. */
  private readonly controllers: ReadonlyMap<string, ControllerDefinition>
  /** The history of each object, keyed by the address of the actor that reconciles the object. */
  private readonly objects = new Map<Address, ReconcileHistory>()
  /** Maps each request to the reconcile that last sent it. The API server sees only the controller's shared client. */
  private readonly requests = new Map<string, ReconcileHistory>()
  /** The controllers' own writes, by the ID that `getChangeId` gives to the resulting change in a cache. */
  private readonly writes = new Map<string, Pick<ReconcileHistory, 'controller' | 'depth'>>()

  constructor(controllers: readonly ControllerDefinition[]) {
    this.controllers = new Map(controllers.map((controller) => [`${controller.name}-controller`, controller]))
  }

  /** Follows a step of an API request, a reconcile or a work queue, to link each write to the reconciles it causes. */
  observe(record: TraceRecord, { before, after }: ActorStepSnapshots): void {
    const { machine, event, to } = record
    if (after === undefined) return
    if (machine === 'api-request' && event.type === 'etcd.response')
      this.recordWrite(before?.context as WriteRequestContext, event as EtcdResponse)
    const reconciled = this.objects.get(to)
    if (reconciled !== undefined) this.trackReconcile(reconciled, record)
    const controller = this.controllers.get(machine)
    if (controller !== undefined) this.trackWorkQueue(controller, record, after.context as ControllerContext)
  }

  /** Remembers which reconcile has sent each API request, and whether its last response was a conflict. */
  private trackReconcile(history: ReconcileHistory, { event, effects }: TraceRecord): void {
    if (event.type === 'api.response') history.hadConflict = isConflict(event)
    for (const effect of effects)
      if (effect.do === 'call' && effect.event.type === 'api.request')
        this.requests.set(getRequestId(effect.event as ApiRequest), history)
  }

  /** Records a write once etcd confirms it. API responses would mislead: a no-op returns another write's version. */
  private recordWrite(context: WriteRequestContext, response: EtcdResponse): void {
    const writer = this.requests.get(getRequestId(context.request))
    if (writer === undefined) return
    const write = { controller: writer.controller, depth: writer.depth }
    for (const id of listChangeIds(context, response)) this.writes.set(id, write)
  }

  /** Notes which changes have enqueued each object, and throws when a reconcile starts that completes a hot loop. */
  private trackWorkQueue(
    controller: ControllerDefinition,
    { to, event, effects }: TraceRecord,
    context: ControllerContext,
  ): void {
    const { view } = context
    for (const { key, delta } of listTriggers(controller, event as Partial<InformerCacheChanged>, context))
      this.getOrCreateHistory(controller, `${to}/${key}`).triggers.push(getChangeId(delta))
    for (const effect of effects) {
      if (effect.do !== 'send' || effect.event.type !== 'sync.requested') continue
      if (!this.startReconcile(this.getOrCreateHistory(controller, effect.to))) continue
      const object = view[controller.resource]?.objects.get(effect.to.slice(to.length + 1))
      if (object !== undefined) throw createHotLoopError(controller, formatObjectId(object.kind, object.metadata))
    }
  }

  /**
   * Records the start of a reconcile, and returns whether it completes a hot loop: a chain of
   * `MAX_SELF_TRIGGERED_RECONCILES` reconciles, each triggered only by the controller's own writes.
   */
  private startReconcile(history: ReconcileHistory): boolean {
    const { controller, triggers, hadConflict } = history
    history.triggers = []
    history.hadConflict = false
    if (triggers.length === 0) {
      // A timed requeue resets the chain of self-triggered reconciles, unless it retries a write after a conflict.
      if (!hadConflict) history.depth = 0
      return false
    }
    const ownWrites = triggers.flatMap((id) => this.writes.get(id) ?? []).filter((w) => w.controller === controller)
    const isSelfTriggered = ownWrites.length === triggers.length
    history.selfTriggers = isSelfTriggered ? history.selfTriggers + 1 : 0
    history.depth = isSelfTriggered ? Math.max(...ownWrites.map(({ depth }) => depth)) + 1 : 0
    return Math.min(history.selfTriggers, history.depth) >= MAX_SELF_TRIGGERED_RECONCILES
  }

  private getOrCreateHistory(controller: ControllerDefinition, address: Address): ReconcileHistory {
    const history = this.objects.get(address) ?? {
      controller,
      triggers: [],
      selfTriggers: 0,
      depth: 0,
      hadConflict: false,
    }
    this.objects.set(address, history)
    return history
  }
}

/** Lists the keys that an event makes a controller enqueue, each with the change that is the reason. */
export function listTriggers(
  controller: ControllerDefinition,
  { resource, deltas = [], isInitialList }: Partial<InformerCacheChanged>,
  { view }: ControllerContext,
): { readonly key: string; readonly delta: CacheDelta }[] {
  const isRunning = controller.caches.every((cache) => view[cache.resource] !== undefined)
  if (resource === undefined || !isRunning || isInitialList) return []
  return deltas.flatMap((delta) =>
    controller.mapToKeys(resource, delta, view).flatMap((key) => (typeof key === 'string' ? { key, delta } : [])),
  )
}

/** Identifies a request by its content, which is the same where a reconcile sends it and where etcd answers it. */
const getRequestId = ({ user, verb, resource, namespace, name }: ApiRequest): string =>
  [user.name, verb, resource, namespace, name].join(' ')

/** Identifies a change by its resourceVersion, or a deletion by its UID, since the cache keeps no version for it. */
export const getChangeId = ({ previous, current }: CacheDelta): string =>
  (current === undefined ? previous?.metadata.uid : current.metadata.resourceVersion) ?? ''

/** Lists the IDs under which a write that etcd has answered will appear in caches. */
export function listChangeIds({ current }: WriteRequestContext, response: EtcdResponse): readonly string[] {
  if (!isTxnSuccessful(response)) return []
  const isRemoval = (response.reply as TxnReply).replies.some((reply) => 'deleted' in reply)
  return [String(response.revision), ...(isRemoval ? [current?.metadata.uid ?? ''] : [])]
}

const createHotLoopError = ({ name }: ControllerDefinition, object: string): RunEndedError =>
  new RunEndedError('failed', {
    kind: 'invariant',
    property: `the ${name} controller does not retrigger itself`,
    object,
    message: `the ${name} controller retriggered itself ${MAX_SELF_TRIGGERED_RECONCILES} times in a row on ${object}`,
    details: [
      'Each reconcile writes a new value, such as a counter or a time. Write only when the desired state differs, or add a predicate.',
    ],
  })

export const listUserControllers = (controllers: ResolvedClusterOptions['controllers']): ControllerDefinition[] =>
  controllers
    .map(({ descriptor }) => descriptor)
    .filter((descriptor): descriptor is ControllerDefinition => 'mapToKeys' in descriptor)

/** Monitors the controllers and webhook functions of a cluster and of its forks. */
export class UserCodeMonitor {
  private readonly controllers: readonly ControllerDefinition[]
  private readonly webhooks: readonly string[]
  /** Whether each external system has been called, by name. */
  private readonly externalSystems: Map<string, boolean>
  /** The last error of each function that was called, or undefined if any of its calls has succeeded. */
  private readonly errors = new Map<string, string | undefined>()
  /** The names of the controllers, by the id of the machine that reconciles an object. */
  private readonly reconcilers: ReadonlyMap<string, string>

  constructor({ controllers, webhooks, externalSystems }: ResolvedClusterOptions) {
    this.externalSystems = new Map(externalSystems.map(({ name }) => [name, false]))
    this.controllers = listUserControllers(controllers)
    this.webhooks = Object.keys({ ...webhooks?.admission, ...webhooks?.conversion })
    this.reconcilers = new Map(this.controllers.map(({ object, name }) => [object, name]))
  }

  /** Returns a trace observer that throws when a controller hot-loops, or undefined if there is no user code. */
  createSink(): TraceSink | undefined {
    if (this.controllers.length === 0 && this.webhooks.length === 0) return undefined
    const hotLoops = new HotLoopMonitor(this.controllers)
    return (record, snapshots) => {
      if (isExternalRequest(record.event)) this.externalSystems.set(record.event.system, true)
      this.recordCall(record, snapshots)
      hotLoops.observe(record, snapshots)
    }
  }

  /** Checks that each controller, webhook and external system was called, and that no function always threw. */
  checkCalls(): readonly CoverageCheck[] {
    const checkUse = (name: string, property: string, wasCalled: boolean, fix: string): CoverageCheck => {
      const why = 'That code never ran, so the test says nothing about it.'
      return {
        id: property,
        problem: wasCalled
          ? undefined
          : { id: `unused-code:${name}`, property, message: `${capitalize(property)}.`, why, fix },
      }
    }
    const checkSuccess = ([description, error]: readonly [string, string | undefined]): CoverageCheck => {
      const property = `every ${description} threw`
      if (error === undefined) return { id: property, problem: undefined }
      return {
        id: property,
        problem: { id: 'failing-code', property, message: `${capitalize(property)}: ${error}`, ...FAILING_CODE_ADVICE },
      }
    }
    return [
      ...this.controllers.map(({ name, resource }) =>
        checkUse(
          name,
          `the ${name} controller reconciled nothing`,
          this.errors.has(formatReconcile(name)),
          `create or change ${resource} in the test, and install the CRD of each kind that the controller watches.`,
        ),
      ),
      ...this.webhooks.map((name) =>
        checkUse(
          name,
          `the webhook ${name} was never called`,
          this.errors.has(formatWebhookCall(name)),
          'check the rules of its webhook configuration, and create an object that they match.',
        ),
      ),
      ...[...this.externalSystems].map(([name, wasCalled]) =>
        checkUse(
          name,
          `the external system ${name} was never called`,
          wasCalled,
          'call the system from a reconcile function, or remove it from the test.',
        ),
      ),
      ...[...this.errors].map(checkSuccess),
    ]
  }

  /** Records whether a call of a webhook function or a reconcile has returned or thrown, if this step ends one. */
  private recordCall({ machine, effects }: TraceRecord, { after }: ActorStepSnapshots): void {
    const controller = this.reconcilers.get(machine)
    if (controller === undefined && machine !== 'webhook-call') return
    const sent = effects.flatMap((effect) => (effect.do === 'send' ? [effect.event] : []))
    const result = sent.find((event): event is WebhookResult => event.type === 'webhook.result')
    if (result?.isFunctionError || result?.body !== undefined)
      this.recordOutcome(formatWebhookCall((after?.context as WebhookCall | undefined)?.webhook.name), result.error)
    const finished = sent.find((event): event is SyncFinished => event.type === 'sync.finished')
    if (controller === undefined || finished === undefined || finished.outcome === 'gone') return
    const events = sent.filter((event): event is RecordEventMessage => event.type === 'event.record')
    const failure = finished.outcome === 'failed' ? events.find(({ reason }) => reason === 'ReconcileError') : undefined
    this.recordOutcome(formatReconcile(controller), failure?.message)
  }

  /** Keeps the latest error of a function, unless a call has returned: only one that always throws is reported. */
  private recordOutcome(description: string, error: string | undefined): void {
    const hasReturned = this.errors.has(description) && this.errors.get(description) === undefined
    if (!hasReturned) this.errors.set(description, error)
  }
}

const formatWebhookCall = (webhook = ''): string => `call of the webhook ${webhook}`
const formatReconcile = (controller: string): string => `reconcile of the ${controller} controller`

export const FAILING_CODE_ADVICE: WarningAdvice = {
  why: 'That code never succeeded, so the test ran without the work that the code is meant to do.',
  fix: 'correct the cause of that error.',
}
