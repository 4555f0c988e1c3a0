/** The actor logic that runs in place of a promise, callback or observable. Its snapshots have the original's shape. */

import type { AnyActorLogic, AnyActorScope, AnyEventObject, EventObject, Snapshot } from 'xstate'
import { UnsupportedActorError } from '#actor-model/options/usage-error'
import { type AsyncActorKind, sendToParent } from '../../statechart/xstate-internals.ts'
import type { ParsedStub } from '../stub-types.ts'

/** The topic of the notes that name the stubs in use. */
export const USED_STUB_TOPIC = 'used-stub'

const DUE = 'stub.due'
export const RESOLVE = 'stub.resolve'
const REJECT = 'stub.reject'
export const EMIT = 'stub.emit'

const FIELDS_BY_KIND: Readonly<Record<AsyncActorKind, readonly string[]>> = {
  promise: ['output', 'error'],
  callback: ['emit', 'repeat', 'receive', 'error'],
  observable: ['emit', 'repeat', 'error'],
  'event-observable': ['emit', 'repeat', 'error'],
}

/** @throws {UnsupportedActorError} When the stub has a field that this kind of actor would ignore. */
export function assertStubFits(name: string, stub: ParsedStub, kind: AsyncActorKind): void {
  const fields = ['after', ...FIELDS_BY_KIND[kind], 'manual', 'dynamic']
  const unfit = Object.entries(stub).find(([field, value]) => value !== undefined && !fields.includes(field))?.[0]
  if (unfit !== undefined)
    throw new UnsupportedActorError(
      `stubs.${name}.${unfit}: does not apply to ${kind} actors. Choose from ${fields.join(', ')}`,
    )
  const answer = FIELDS_BY_KIND[kind].find((field) => Reflect.get(stub, field) !== undefined)
  if (stub.manual && answer !== undefined)
    throw new UnsupportedActorError(
      `stubs.${name}: "${answer}" does not apply to a manual stub, which the test answers`,
    )
}

export const isEventObject = (value: unknown): value is EventObject =>
  typeof value === 'object' && value !== null && 'type' in value && typeof value.type === 'string'

export const isThenable = (value: unknown): boolean => typeof value === 'object' && value !== null && 'then' in value

/** JSON drops the name and message of an `Error`, so the event repeats them for recordings. */
export const createRejectEvent = (value: unknown): AnyEventObject => ({
  type: REJECT,
  value,
  ...(value instanceof Error && { errorFields: { name: value.name, message: value.message } }),
})

const readRejection = ({ value, errorFields }: AnyEventObject): unknown =>
  errorFields === undefined || value instanceof Error ? value : Object.assign(new Error(), value, errorFields)

type StubSnapshot = Snapshot<unknown> & { readonly input: unknown; readonly context?: unknown }

/** With a manual stub, the actor stays active until the test settles it. An exception from a stub's function rejects it. */
export class StubLogic implements AnyActorLogic {
  readonly name: string
  readonly kind: AsyncActorKind
  private readonly stub: ParsedStub | undefined

  constructor(name: string, kind: AsyncActorKind, stub: ParsedStub | undefined) {
    this.name = name
    this.kind = kind
    this.stub = stub?.manual ? undefined : stub
  }

  getInitialSnapshot(scope: AnyActorScope, input: unknown): StubSnapshot {
    if (this.stub !== undefined) schedule(scope, { type: DUE, index: 0 }, this.stub.after)
    return { status: 'active', output: undefined, error: undefined, input }
  }

  transition(snapshot: StubSnapshot, event: AnyEventObject, scope: AnyActorScope): StubSnapshot {
    const { stub } = this
    if (event.type === RESOLVE) return resolve(snapshot, event.value)
    if (event.type === REJECT) throw readRejection(event)
    if (event.type === EMIT) return this.emit(snapshot, event.value, scope)
    if (stub === undefined) return snapshot
    if (event.type === DUE) return this.advance(snapshot, stub, event.index, scope)
    const reply = this.evaluate(stub.receive, event, snapshot.input)
    if (reply !== undefined) schedule(scope, { type: EMIT, value: reply }, stub.after)
    return snapshot
  }

  getPersistedSnapshot(snapshot: StubSnapshot): StubSnapshot {
    return snapshot
  }

  /** Emits the item at `index`, or ends after the last one. */
  private advance(snapshot: StubSnapshot, stub: ParsedStub, index: number, scope: AnyActorScope): StubSnapshot {
    const items = this.evaluate(stub.emit, snapshot.input) ?? []
    if (!Array.isArray(items)) throw new UnsupportedActorError(`stubs.${this.name}.emit: must return a list`)
    if (index < items.length) {
      const next = stub.repeat ? (index + 1) % items.length : index + 1
      schedule(scope, { type: DUE, index: next }, next < items.length ? stub.after : 0)
      return this.emit(snapshot, items[index], scope)
    }
    const error = this.evaluate(stub.error, snapshot.input)
    if (error !== undefined) throw error
    return this.kind === 'callback' ? snapshot : resolve(snapshot, this.evaluate(stub.output, snapshot.input))
  }

  private emit(snapshot: StubSnapshot, value: unknown, scope: AnyActorScope): StubSnapshot {
    if (this.kind === 'observable') return { ...snapshot, context: value }
    if (!isEventObject(value))
      throw new UnsupportedActorError(`stubs.${this.name}: ${this.kind} actors emit events, such as { type: 'tick' }`)
    sendToParent(scope, value)
    return snapshot
  }

  private evaluate(field: unknown, ...args: unknown[]): unknown {
    const value: unknown = typeof field === 'function' ? this.call(() => field(...args)) : field
    if (!isThenable(value)) return value
    throw new UnsupportedActorError(`stubs.${this.name}: gave a promise. Return the value, and use "after" to wait.`)
  }

  private call(stubFunction: () => unknown): unknown {
    try {
      return stubFunction()
    } catch (cause) {
      if (![TypeError, ReferenceError, RangeError].some((type) => cause instanceof type)) throw cause
      const message = `stubs.${this.name}: threw ${cause}. To reject the actor with such an error, give it as "error".`
      throw new UnsupportedActorError(message, { cause })
    }
  }
}

const resolve = (snapshot: StubSnapshot, output: unknown): StubSnapshot => ({
  ...snapshot,
  status: 'done',
  output,
  error: undefined,
  input: undefined,
})

const schedule = ({ self, system }: AnyActorScope, event: AnyEventObject, delayMs = 0): void =>
  system.scheduler.schedule(self, self, event, delayMs, undefined)
