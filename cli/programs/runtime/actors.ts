/** Reports the steps of the program's XState actors. */
import type { AnyActor, AnyMachineSnapshot, InspectionEvent } from 'xstate'
import { emit } from './kernel.ts'

const describedMachines = new WeakSet<object>()
const observedSystems = new WeakSet<object>()

/** Makes every actor system of the program's own copy of XState 5 report to the simulation when its root starts. */
export function observeActors({ Actor }: { Actor?: { prototype: AnyActor } }): void {
  if (Actor === undefined) return
  const { start } = Actor.prototype
  Actor.prototype.start = function (this: AnyActor) {
    if (!observedSystems.has(this.system)) this.system.inspect({ next: reportStep })
    observedSystems.add(this.system)
    return start.call(this)
  }
}

function reportStep(inspection: InspectionEvent): void {
  if (inspection.type !== '@xstate.snapshot' || !('machine' in inspection.snapshot)) return
  const { machine, value, context, status, tags } = inspection.snapshot as AnyMachineSnapshot
  const { sessionId, id } = inspection.actorRef as AnyActor
  const config = describedMachines.has(machine) ? {} : { config: toJson(machine.config) as object }
  describedMachines.add(machine)
  emit({
    type: 'actor',
    sessionId,
    id,
    machineId: machine.id,
    ...config,
    event: toJson(inspection.event) as { type: string },
    value: toJson(value),
    context: toJson(context),
    status,
    tags: [...tags],
  })
}

/** Copies plain data. It calls no getter or `toJSON` of the program, because observing must not change a run. */
function toJson(value: unknown, ancestors: readonly unknown[] = []): unknown {
  if (typeof value === 'function' || typeof value === 'symbol') return undefined
  if (typeof value === 'bigint') return String(value)
  if (typeof value === 'number' && !Number.isFinite(value)) return null
  if (typeof value !== 'object' || value === null) return value
  if (ancestors.includes(value)) return '[Circular]'
  const copy = (child: unknown) => toJson(child, [...ancestors, value])
  if (value instanceof Date) return Date.prototype.toJSON.call(value)
  if (value instanceof Error) return { name: value.name, message: value.message }
  if (Array.isArray(value) || value instanceof Set || value instanceof Map)
    return Array.from(value as Iterable<unknown>, (item) => copy(item) ?? null)
  // An instance of a class, such as a connection pool or an actor, leads to much of the program's heap.
  const prototype = Object.getPrototypeOf(value)
  if (prototype !== null && prototype !== Object.prototype) return `[${prototype.constructor?.name}]`
  const entries = Object.keys(value).map((key) => [key, copy(Object.getOwnPropertyDescriptor(value, key)?.value)])
  return Object.fromEntries(entries.filter(([, child]) => child !== undefined))
}
