/** Refuses code that would not run as in XState, and says what to write in its place. */
import type { AnyStateMachine } from 'xstate'
import type { Address } from '#actor-model/contract'
import { type AsyncActorKind, getAsyncKind } from '../../statechart/xstate-internals.ts'
import { refuse, refuseAtAnyTime } from '../reentry.ts'
import type { ActorIdentity } from './snapshot.ts'
import { listDeclaredActors } from './validate.ts'

/**
 * Lists every stub that the tree lacks, so that one edit is enough.
 *
 * @param rootMachine The machine at the root of the actor's tree.
 */
export function refuseMissingStub(actor: ActorIdentity, kind: AsyncActorKind, rootMachine: AnyStateMachine): never {
  const declared = listDeclaredActors(rootMachine)
  // One stub serves every actor of a name, unless those are of different kinds.
  const chooseName = (names: readonly string[]): string | undefined => {
    const namesakes = declared.filter((other) => other.names.at(-1) === names.at(-1))
    const kinds = new Set(namesakes.flatMap(({ logic }) => getAsyncKind(logic) ?? []))
    return kinds.size > 1 ? names[0] : names.at(-1)
  }
  const name = chooseName(actor.names) as string
  const isDeclared = declared.some(({ names }) => names.includes(name))
  const lines = new Map([[name, formatStub(name, kind, !isDeclared)]])
  for (const { names, logic } of declared) {
    const otherName = chooseName(names)
    const otherKind = getAsyncKind(logic)
    if (otherName === undefined || otherKind === undefined || lines.has(otherName)) continue
    // An entry of `setup` is declared once more by each invocation, which may have a stub under its id.
    const isInvoked =
      names.length === 1 && declared.some((other) => other.names.length > 1 && other.names.at(-1) === otherName)
    const isStubbed = names.some((each) => actor.stubs?.has(each))
    if (!isInvoked && !isStubbed) lines.set(otherName, formatStub(otherName, otherKind, false))
  }
  const isSpawnedByValue = !isDeclared && actor.parent !== undefined
  refuse(
    [
      `${actor.root} started the ${kind} actor "${name}", which has no stub. ` +
        'The simulator never calls the function of such an actor, even one from machine.provide, so a stub must supply its result. Pass this option to spawn, and fill in the answers:',
      '  stubs: {',
      ...lines.values(),
      '  }',
      ...(isSpawnedByValue
        ? [
            `If such actors get varying ids, add their logic to setup({ actors }), write spawn('name'), and stub that name.`,
          ]
        : []),
      'With { manual: true }, the test answers through the handle, or never. To run the real code, use loadProgram.',
    ].join('\n'),
  )
}

/** The stub has a delay, because a machine that retries at once would otherwise keep time from advancing. */
function formatStub(name: string, kind: AsyncActorKind, isDynamic: boolean): string {
  const answer = kind === 'promise' ? 'output: (input) => undefined' : 'emit: []'
  return `    ${JSON.stringify(name)}: { after: '100ms', ${answer}${isDynamic ? ', dynamic: true' : ''} },`
}

export function refuseAsyncAction(self: Address, name: string): never {
  refuse(
    `${self} reached the async action "${name}", which cannot run in simulated time. ` +
      'Name it in setup and replace it with machine.provide({ actions }), or invoke a promise actor with a stub.',
  )
}

export function refuseReadAfterSend(self: Address, receiver: Address): never {
  refuse(
    `${self} read the snapshot of ${receiver} after sending it an event, which that actor handles only after this step. ` +
      'Read the snapshot first, or let the receiver answer with an event or through onSnapshot.',
  )
}

export function refuseReadOfStoppedActor(self: Address, stopped: Address, field: string): never {
  refuseAtAnyTime(
    `${self} read "${field}" from the snapshot of ${stopped}, which was stopped and has only a status. ` +
      'Copy the value into the context before the actor is stopped, or use event.output in onDone.',
  )
}

export function refuseOverlappingTimer(self: Address, id: string): never {
  refuse(
    `${self} delayed a second event with the id "${id}". XState would deliver both, but the simulator keeps only one timer for each id. ` +
      `To replace the first event, add cancel('${id}') before the second. To keep both, give them different ids or none.`,
  )
}

/** A write to a frozen object throws a plain TypeError. These are its words in V8, SpiderMonkey and JavaScriptCore. */
const FROZEN_WRITE = /read[ -]?only|not extensible|(cannot|unable to) delete property|can't be deleted/i

/** @throws {ActorUsageError} When a machine threw `error` because it tried to change frozen data. */
export function refuseIfMutation(owner: string, error: unknown): void {
  if (!(error instanceof TypeError && FROZEN_WRITE.test(error.message))) return
  refuse(
    `${owner} mutates the context or other frozen data: ${error.message}. ` +
      'The simulator shares contexts, input and events between copies of a run, so a change in place would affect the other copies. ' +
      'Work on a copy: use toSorted instead of sort, or [...items, item] instead of push. To keep the copy, return it from assign.',
    { cause: error },
  )
}
