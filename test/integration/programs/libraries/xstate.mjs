import { assign, createActor, createMachine, fromPromise } from 'xstate'

const child = createMachine({
  id: 'child',
  initial: 'waiting',
  states: { waiting: { after: { 1000: 'done' } }, done: {} },
})
const onDone = { target: 'loaded', actions: assign({ count: ({ event }) => event.output }) }
const parent = createMachine({
  id: 'parent',
  context: { count: 0 },
  invoke: { src: child },
  initial: 'loading',
  states: { loading: { invoke: { src: fromPromise(async () => 7), onDone } }, loaded: {} },
})
createActor(parent, { inspect: ({ type }) => type === '@xstate.actor' && console.log('actor') }).start()
