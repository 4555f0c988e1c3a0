/** A failure here names the private field that a supported version of XState lacks or has changed. */
import { EMPTY } from 'rxjs'
import { describe, expect, test } from 'vitest'
import * as newest from 'xstate'
import * as oldest from 'xstate-oldest'
import {
  type AnnouncedChild,
  ChildReplacement,
  createActorScope,
  evaluateGuard,
  getActiveStates,
  getAsyncKind,
  getTakenTransitions,
  replaceChild,
  type ScopeHost,
  sendToParent,
  setParent,
  toMicrostepTransitions,
  withOwnEvents,
} from '#runtime/actor-system/statechart/xstate-internals'
import { listFiles, readText } from '#test/support/repository-files'

const go = { type: 'go' }
const parent = { id: 'parent' }

/** Starts a machine in an imitated scope that runs every action at once. */
function start(machine: newest.AnyStateMachine, host: Partial<ScopeHost<object>>): newest.AnyMachineSnapshot {
  const self = setParent({ id: 'self', sessionId: 'self' }, parent)
  const scope = createActorScope({
    self,
    execute: ({ exec, info, params }) => exec?.(info, params),
    defer: (action) => action(),
    recordMicrostep: () => undefined,
    nameChild: () => 'generated',
    ...host,
  })
  Object.assign(self, { system: scope.system })
  const snapshot = machine.getInitialSnapshot(scope, undefined)
  expect(snapshot.error).toBeUndefined()
  return snapshot
}

describe.each([
  ['newest', newest],
  ['oldest', oldest as unknown as typeof newest],
])('the %s supported XState', (_, xstate) => {
  const { createMachine, createActor } = xstate
  const door = createMachine({ id: 'door', initial: 'shut', states: { shut: { on: { go: 'open' } }, open: {} } })

  test('keeps the active states in _nodes', () => {
    const snapshot = createActor(door).getSnapshot()
    expect(getActiveStates(snapshot).map(({ id }) => id)).toEqual(['door', 'door.shut'])
    expect(xstate.__unsafe_getAllOwnEventDescriptors(snapshot)).toEqual(['go'])
    expect(xstate.__unsafe_getAllOwnEventDescriptors(withOwnEvents(snapshot, ['knock']))).toEqual(['knock'])
  })

  test('shows _transitions to an inspector', () => {
    const events: newest.InspectionEvent[] = []
    createActor(door, { inspect: (event) => events.push(event) })
      .start()
      .send(go)
    const microsteps = events.filter((event) => event.type === '@xstate.microstep')
    const transitions = microsteps.flatMap(getTakenTransitions)
    expect(transitions.map(({ eventType }) => eventType)).toEqual(['go'])
    expect(microsteps[0]).toEqual(expect.objectContaining(toMicrostepTransitions(transitions)))
  })

  test('reports microsteps through _sendInspectionEvent', () => {
    const sources: string[] = []
    start(createMachine({ ...door.config, entry: xstate.raise(go) }), {
      recordMicrostep: ({ transitions }) => sources.push(...transitions.map(({ source }) => source.id)),
    })
    expect(sources).toEqual(['door.shut'])
  })

  test('sends to _parent through _relay, and delays through the scheduler', () => {
    const calls: unknown[] = []
    const record = (...args: unknown[]) => calls.push(args)
    const entry = [xstate.sendParent(go), xstate.sendParent(go, { delay: 5, id: 'later' }), xstate.cancel('later')]
    start(createMachine({ entry } as never), { relay: record, schedule: record, cancel: record })
    expect(calls).toEqual([[parent, go], [parent, go, 5, 'later'], ['later']])
  })

  test('gives a child its _parent', () => {
    const src = { ...xstate.fromTransition(() => 0, 0), start: (_: unknown, scope: never) => sendToParent(scope, go) }
    expect(
      createActor(createMachine({ ...door.config, invoke: { src } } as never))
        .start()
        .getSnapshot().value,
    ).toBe('open')
  })

  test('names a child with _bookId, announces it, and then needs only _set, _initState and _snapshot', () => {
    const announced: unknown[] = []
    const src = createMachine({ context: () => expect.fail('XState has initialized the child') })
    const createChild = (child: AnnouncedChild): void => {
      announced.push(child.id, child.logic === src, child.options.input, child.options.systemId)
      replaceChild(child, Object.assign(new ChildReplacement(), { system: Reflect.get(child, 'system') }))
    }
    const machine = createMachine({ entry: xstate.spawnChild(src, { input: 1, systemId: 'known' }) })
    const { children } = start(machine, { createChild, defer: () => undefined })
    expect(announced).toEqual(['generated', true, 1, 'known'])
    expect(Object.values(children)).toEqual([expect.any(ChildReplacement)])
  })

  test('evaluates guards in StateNode.next', () => {
    const snapshot = createActor(door).getSnapshot()
    expect(['shut', 'open'].map((state) => evaluateGuard(xstate.stateIn(state), snapshot, go))).toEqual([true, false])
  })

  test('tells kinds of logic apart by _subscription and by internal events', () => {
    const logics = [
      xstate.fromPromise(async () => 1),
      xstate.fromCallback(() => undefined),
      xstate.fromObservable(() => EMPTY),
      xstate.fromEventObservable(() => EMPTY),
      xstate.fromTransition(() => 0, 0),
      door,
    ]
    expect(logics.map(getAsyncKind)).toEqual([
      'promise',
      'callback',
      'observable',
      'event-observable',
      undefined,
      undefined,
    ])
  })
})

test('no other module names a private field of XState', () => {
  const field =
    /\b(_(nodes|transitions|parent|relay|bookId|sendInspectionEvent|initState|subscription|processingStatus)|actionExecutor)\b/
  const files = ['machines', 'runtime', 'cli'].flatMap((folder) => listFiles(folder))
  expect(files.filter((file) => field.test(readText(file)))).toEqual([
    'runtime/actor-system/statechart/xstate-internals.ts',
  ])
})
