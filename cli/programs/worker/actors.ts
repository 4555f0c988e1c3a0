/**
 * Reports the steps of the XState actors inside the user's Node.js program to the simulation, so that tests and the
 * inspector can show them. The program needs no change: when it loads XState 5, `Actor.start` is patched to subscribe
 * to XState's inspection events. Each snapshot of a machine is then sent as plain data, with its event and transitions.
 */

import type { AnyActor, AnyMachineSnapshot, AnyStateMachine, AnyTransitionDefinition, InspectionEvent } from 'xstate'
import { getTakenTransitions } from '#runtime/actor-system/statechart/xstate-internals'
import { findOtherXStateVersion, formatOtherXStateVersion } from '#runtime/actor-system/statechart/xstate-version'
import { toMachineConfig } from '#runtime/diagrams/statechart/machine-config'
import { listTransitionDefinitions } from '#runtime/diagrams/statechart/model'
import { requireBuiltin, wrap } from './internals.ts'
import { emit } from './kernel.ts'

/** Under Node, XState's ES module only exports what this CommonJS file does. The second form is that of XState 4. */
const XSTATE_FILE = /\/xstate((\.development)?\.cjs|\/lib\/index)\.js$/

const machineIds = new WeakMap<object, string>()
/** The configurations of the machines with each ID, as JSON. */
const configsById = new Map<string, string[]>()
/** The transitions that each actor has taken since its last snapshot. */
const takenTransitions = new WeakMap<object, AnyTransitionDefinition[]>()
const observedSystems = new WeakSet<object>()
let hasWarned = false

export function installActors(): void {
  // `load` evaluates a CommonJS file, both for `require` and for `import`.
  const { prototype } = requireBuiltin<{ Module: { prototype: object } }>('internal/modules/cjs/loader').Module
  wrap<NodeJS.Module>(prototype, 'load', (load, args, module) => {
    load(...args)
    if (XSTATE_FILE.test(module.filename)) observeActors(module.exports)
  })
}

/** Makes every actor system of the program's own copy of XState 5 report to the simulation when its root starts. */
function observeActors(xstate: Partial<Record<'Actor' | 'Interpreter', { prototype: AnyActor }>>): void {
  const prototype = (xstate.Actor ?? xstate.Interpreter)?.prototype
  if (prototype === undefined) return
  const { start } = prototype
  prototype.start = function (this: AnyActor, ...args) {
    // In XState 4, an actor's logic is its `machine`.
    const version = findOtherXStateVersion(this.logic ?? Reflect.get(this, 'machine'))
    if (version === undefined) observeSystem(this.system)
    else warnOfOtherVersion(version)
    return start.apply(this, args)
  }
}

function observeSystem(system: AnyActor['system']): void {
  if (!observedSystems.has(system)) system.inspect({ next: reportStep })
  observedSystems.add(system)
}

/** The program itself works with any version, so it is not refused. */
function warnOfOtherVersion(version: number): void {
  if (hasWarned) return
  hasWarned = true
  const subject = 'Tests cannot see its actors. One of them'
  emit({ type: 'warning', text: formatOtherXStateVersion(subject, version) })
}

/** Different machines with one ID, such as the default `(machine)`, get a number. A machine is described only once. */
function identifyMachine(machine: AnyStateMachine): { machineId: string; config?: object } {
  const known = machineIds.get(machine)
  if (known !== undefined) return { machineId: known }
  const config = toJson(toMachineConfig(machine.root)) as object
  const json = JSON.stringify(config)
  const configs = configsById.get(machine.id) ?? []
  const isNew = !configs.includes(json)
  if (isNew) configsById.set(machine.id, [...configs, json])
  const index = isNew ? configs.length : configs.indexOf(json)
  const machineId = index === 0 ? machine.id : `${machine.id}-${index + 1}`
  machineIds.set(machine, machineId)
  return isNew ? { machineId, config } : { machineId }
}

function takeTransitionIds(actor: object, machine: AnyStateMachine): number[] {
  const taken = takenTransitions.get(actor) ?? []
  takenTransitions.delete(actor)
  const all = taken.length === 0 ? [] : listTransitionDefinitions(machine)
  return taken.map((transition) => all.indexOf(transition)).filter((id) => id >= 0)
}

function reportStep(inspection: InspectionEvent): void {
  const { actorRef } = inspection
  if (inspection.type === '@xstate.microstep')
    takenTransitions.set(actorRef, [...(takenTransitions.get(actorRef) ?? []), ...getTakenTransitions(inspection)])
  if (inspection.type !== '@xstate.snapshot' || !('machine' in inspection.snapshot)) return
  const { machine, value, context, status, tags } = inspection.snapshot as AnyMachineSnapshot
  const { sessionId, id } = actorRef as AnyActor
  emit({
    type: 'actor',
    sessionId,
    id,
    ...identifyMachine(machine),
    transitions: takeTransitionIds(actorRef, machine),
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
