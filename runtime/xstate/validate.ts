/** Rejects XState actor logic that cannot run deterministically. */
import type { AnyStateMachine } from 'xstate'
import { listAllStateNodes } from '../compile/nodes.ts'
import { formatStateLocation } from '../compile/unsupported.ts'

/** Thrown for a promise, callback, observable or transition actor, and for an actor that is not provided. */
export class UnsupportedActorError extends Error {
  override name = 'UnsupportedActorError'
}

/** @throws {UnsupportedActorError} Unless the logic, and everything that it declares or invokes, is a state machine. */
export function assertMachineTree(
  logic: unknown,
  location: string,
  visited = new Set<unknown>(),
): asserts logic is AnyStateMachine {
  if (typeof logic !== 'object' || logic === null || !('getInitialSnapshot' in logic))
    throw new UnsupportedActorError(`${location} is not an XState machine. Provide the result of createMachine.`)
  if (!('root' in logic))
    throw new UnsupportedActorError(
      `${location} is not a state machine. Promise, callback and observable actors run outside virtual time, so a ` +
        'run with them could not be forked or replayed. Replace it with a child machine, for example through ' +
        'machine.provide({ actors }): "after" models the delay, "output" the result, and "assign" a reducer.',
    )
  if (visited.has(logic)) return
  visited.add(logic)
  const { id, root, implementations } = logic as AnyStateMachine
  for (const node of listAllStateNodes(root))
    for (const { src } of [node.config.invoke ?? []].flat()) {
      const [name, child] = typeof src === 'string' ? [` "${src}"`, implementations.actors[src]] : ['', src]
      assertMachineTree(child, `${formatStateLocation(node)}: the invoked actor${name}`, visited)
    }
  for (const [name, child] of Object.entries(implementations.actors))
    assertMachineTree(child, `${id}: the actor "${name}"`, visited)
}
