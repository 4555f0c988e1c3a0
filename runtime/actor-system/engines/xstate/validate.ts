/** Lists the actors that a machine declares, and rejects those that have no logic or have a mistake. */

import type { AnyActorLogic, AnyStateMachine, AnyStateNode } from 'xstate'
import { listAllStateNodes } from '#actor-model/base/state-nodes'
import { UnsupportedActorError, UsageError } from '#actor-model/options/usage-error'
import { formatStateLocation } from '../../statechart/unsupported.ts'
import { rejectOtherXStateVersion } from '../../statechart/xstate-version.ts'
import { findMistakes, usesActionHelpers } from '../lint.ts'
import { isActorLogic, isMachine } from './actor-kind.ts'

/** The fields of an invocation or spawn that name its actor. */
export interface ActorNaming {
  readonly id?: unknown
  readonly systemId?: unknown
  readonly src?: unknown
}
export interface DeclaredActor {
  readonly names: readonly string[]
  readonly logic: AnyActorLogic
}

/** Lists the names by which a stub or a handle can select an actor, the most specific first. */
export function listActorNames({ id, systemId, src }: ActorNaming): string[] {
  const isInline = typeof src === 'string' && src.startsWith('xstate.invoke.')
  return [id, systemId, isInline ? undefined : src].filter((name) => typeof name === 'string')
}

/**
 * Lists the actors in `setup`, `invoke` and `spawnChild`, at any depth. What a function spawns is known only when it runs.
 *
 * @throws {UnsupportedActorError} When the logic, or an actor that it declares or invokes, is not logic of XState 5.
 * @throws {UsageError} When one of them is written with `createActionHelpers` and has a mistake.
 */
export function listDeclaredActors(root: unknown): DeclaredActor[] {
  const declared: DeclaredActor[] = []
  const visited = new Set<unknown>()
  const visit = (logic: unknown, names: readonly string[], location: string): void => {
    rejectOtherXStateVersion(logic, location)
    if (!isActorLogic(logic))
      throw new UnsupportedActorError(
        `${location} is not an XState 5 machine or other actor logic. Provide the result of createMachine or fromPromise, for example.`,
      )
    declared.push({ names, logic })
    if (!isMachine(logic) || visited.has(logic)) return
    visited.add(logic)
    const mistakes = usesActionHelpers(logic) ? findMistakes(logic) : []
    if (mistakes.length > 0) throw new UsageError(`Machine ${logic.id} is invalid:\n${mistakes.join('\n')}`)
    const { actors } = logic.implementations
    for (const { naming, where } of listStarts(logic)) {
      const { src } = naming
      const [name, child] = typeof src === 'string' ? [` "${src}"`, actors[src]] : ['', src]
      visit(child, listActorNames(naming), `${where}${name}`)
    }
    for (const [name, child] of Object.entries(actors)) visit(child, [name], `${logic.id}: the actor "${name}"`)
  }
  visit(root, [], 'The actor')
  return declared
}

function listStarts({ id, root, implementations }: AnyStateMachine): { naming: ActorNaming; where: string }[] {
  const nodes = listAllStateNodes(root)
  const invocations = nodes.flatMap((node) =>
    [node.config.invoke ?? []].flat().map(({ src }, index) => ({
      naming: { ...node.invoke[index], src },
      where: `${formatStateLocation(node)}: the invoked actor`,
    })),
  )
  const spawns = [...nodes.flatMap(listActions), ...Object.values(implementations.actions)].filter(isSpawnChild)
  return [...invocations, ...spawns.map((naming) => ({ naming, where: `${id}: the spawned actor` }))]
}

const listActions = ({ entry, exit, always = [], transitions }: AnyStateNode): unknown[] => [
  ...entry,
  ...exit,
  ...[always, ...transitions.values()].flat().flatMap(({ actions }) => actions),
]

const isSpawnChild = (action: unknown): action is ActorNaming =>
  typeof action === 'function' && 'type' in action && action.type === 'xstate.spawnChild'
