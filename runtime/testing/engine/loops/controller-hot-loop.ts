/**
 * Detects a controller that keeps reconciling an object only because of its own writes, and fails the run.
 *
 * For example, each reconcile of a Thing increments `status.count`. That write changes the Thing, and the change
 * enqueues the Thing again. The run fails at the hundredth such reconcile in a row. A controller that writes after a
 * timed requeue, or that another writer keeps busy, is in no hot loop.
 */

import type { Address } from '#actor-model/contract'
import { formatObjectId } from '#api/assumptions/assumption'
import type { ControllerContext, ControllerDefinition } from '#client/controller/definition'
import { isConflict } from '#client/errors'
import type { ApiRequest } from '#protocol/api'
import type { InformerCacheChanged } from '#protocol/cache'
import type { ActorStepSnapshots, TraceRecord } from '#runtime/actor-system/observation/trace'
import { RunEndedError } from '../errors.ts'
import { findStoredWrite, getChangeId, listTriggers, MAX_SELF_TRIGGERS, type StoredWrite } from './changes.ts'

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
export class ControllerHotLoopDetector {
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
  observe(record: TraceRecord, snapshots: ActorStepSnapshots): void {
    const { machine, to } = record
    const { after } = snapshots
    if (after === undefined) return
    const write = findStoredWrite(record, snapshots)
    if (write !== undefined) this.recordWrite(write)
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

  /** Attributes a write to the reconcile that has requested it, if that belongs to one of the user's controllers. */
  private recordWrite({ context, changeIds }: StoredWrite): void {
    const writer = this.requests.get(getRequestId(context.request))
    if (writer === undefined) return
    const write = { controller: writer.controller, depth: writer.depth }
    for (const id of changeIds) this.writes.set(id, write)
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
   * `MAX_SELF_TRIGGERS` reconciles, each triggered only by the controller's own writes.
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
    return Math.min(history.selfTriggers, history.depth) >= MAX_SELF_TRIGGERS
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

/** Identifies a request by its content, which is the same where a reconcile sends it and where etcd answers it. */
const getRequestId = ({ user, verb, resource, namespace, name }: ApiRequest): string =>
  [user.name, verb, resource, namespace, name].join(' ')

const createHotLoopError = ({ name }: ControllerDefinition, object: string): RunEndedError =>
  new RunEndedError('failed', {
    kind: 'invariant',
    property: `the ${name} controller does not retrigger itself`,
    object,
    message: `the ${name} controller retriggered itself ${MAX_SELF_TRIGGERS} times in a row on ${object}`,
    details: [
      'Each reconcile writes a new value, such as a counter or a time. Write only when the desired state differs, or add a predicate.',
    ],
  })
