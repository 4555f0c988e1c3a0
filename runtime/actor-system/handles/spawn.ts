/** Starts a user's XState logic on any actor system. */

import type { AnyActorLogic } from 'xstate'
import { findSimilarName } from '#actor-model/base/nearest'
import type { ActorSpec, Address } from '#actor-model/contract'
import { UnsupportedActorError } from '#actor-model/options/usage-error'
import type { ActorSystem } from '../actor-system.ts'
import type { ParsedStub } from '../engines/stub-types.ts'
import { toActorReferences } from '../engines/xstate/actor-reference.ts'
import { registerRootLogic } from '../engines/xstate/logic.ts'
import { assertStubFits } from '../engines/xstate/stub.ts'
import { type DeclaredActor, listDeclaredActors } from '../engines/xstate/validate.ts'
import { isSupervised } from '../processes/supervision.ts'
import type { SupervisionSpec } from '../state/state.ts'
import { getAsyncKind } from '../statechart/xstate-internals.ts'
import { ActorHandle, findActorHandle } from './actor-handle.ts'
import { freezePayload } from './freeze.ts'

export interface ProcessOptions {
  readonly host: string
  readonly id?: string | undefined
  readonly systemId?: string | undefined
  readonly standIn?: boolean | undefined
  readonly input?: unknown
  readonly stubs?: Readonly<Record<string, ParsedStub>> | undefined
}

interface SupervisionPolicy {
  supervise(process: ActorSpec): SupervisionSpec
  /** Called with each address that a process without an `id` passes over because it is taken. It may refuse the spawn. */
  checkNamesake(address: Address): void
}

/**
 * Starts a process on a running host, as a recorded operation.
 *
 * @throws {UnsupportedActorError} When an actor has no logic, or a stub is invalid or names no actor.
 */
export function spawnProcess<M extends AnyActorLogic>(
  system: ActorSystem,
  logic: M,
  { host, id, systemId, input, stubs: stubsByName = {} }: ProcessOptions,
  policy?: SupervisionPolicy,
): ActorHandle<M> {
  const declared = [...listDeclaredActors(logic), { names: id === undefined ? [] : [id], logic }]
  const stubs = new Map(Object.entries(freezePayload(stubsByName)))
  for (const [name, stub] of stubs) {
    const problem = findInvalidField(stub) ?? checkAgainstActors(name, stub, declared)
    if (problem !== undefined) throw new UnsupportedActorError(`stubs.${name}: ${problem}`)
  }
  const { id: machineId, key } = registerRootLogic(system.internals, logic, { id, systemId, stubs })
  let address = `${id ?? machineId}/${host}`
  const isTaken = (): boolean => system.peek(address) !== undefined || isSupervised(system.internals, address)
  if (id === undefined)
    for (let number = 2; isTaken(); number++) {
      policy?.checkNamesake(address)
      address = `${machineId}-${number}/${host}`
    }
  const process = { address, machine: key, input: freezePayload(toActorReferences(input)) }
  system.operate({ op: 'spawn', ...process, ...(policy && { supervision: policy.supervise(process) }) })
  return (findActorHandle(system, address) as ActorHandle<M> | undefined) ?? new ActorHandle(system, logic, address)
}

function findInvalidField(stub: ParsedStub): string | undefined {
  const { after, emit = [], repeat, receive } = stub
  if (stub.manual && after > 0) return '"after" does not apply to a manual stub, which the test answers'
  if (typeof emit !== 'function' && !Array.isArray(emit)) return '"emit" must be a list or a function'
  if (receive !== undefined && typeof receive !== 'function') return '"receive" must be a function'
  if (repeat && (stub.emit === undefined || after === 0)) return '"repeat" needs "emit" and "after"'
  return undefined
}

function checkAgainstActors(name: string, stub: ParsedStub, declared: readonly DeclaredActor[]): string | undefined {
  const stubbable = declared.flatMap(({ names, logic }) => {
    const kind = getAsyncKind(logic)
    return kind === undefined ? [] : names.map((actorName) => ({ actorName, kind }))
  })
  const matches = stubbable.filter(({ actorName }) => actorName === name)
  for (const { kind } of matches) assertStubFits(name, stub, kind)
  if (matches.length > 0 || stub.dynamic) return undefined
  if (declared.some(({ names }) => names.includes(name)))
    return 'this actor runs as it is. Only promise, callback and observable actors take stubs.'
  const nearest = findSimilarName(name, new Set(stubbable.map(({ actorName }) => actorName)))
  const suggestion = nearest === undefined ? '.' : `; did you mean "${nearest}"?`
  return `the machine declares no such actor${suggestion} If a function spawns it, as in assign or enqueueActions, add "dynamic: true" to the stub.`
}
