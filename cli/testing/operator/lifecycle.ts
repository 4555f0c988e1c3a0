/** The lifecycle of an operator's process during one run. Its delays are in simulated time. */
import { setup } from 'xstate'

type LifecycleEvent =
  | { readonly type: 'start' }
  /** The process has sent a request. */
  | { readonly type: 'request' }
  /** The process has had nothing to do for the duration of `--quiet-time`. */
  | { readonly type: 'idle' }
  /** Asks for the process to be killed once the current simulation step is over. */
  | { readonly type: 'kill' }
  /** The process has exited or has been killed. */
  | { readonly type: 'ended' }
  /** The run is over. */
  | { readonly type: 'finish' }

/** The states of an operator's process. `OperatorProcess` provides the actions, the guard and the clock. */
export const operatorProcessMachine = setup({
  types: { events: {} as LifecycleEvent },
  actions: {
    'spawn process': () => undefined,
    'send waiting webhook calls': () => undefined,
    'release leader locks': () => undefined,
  },
  guards: { 'downtime is over': () => true },
  delays: { drainDelay: 500, restartDelay: 500 },
}).createMachine({
  id: 'operator-process',
  initial: 'notStarted',
  on: { finish: '.finished' },
  states: {
    notStarted: { on: { start: 'alive' } },
    alive: {
      entry: 'spawn process',
      initial: 'connecting',
      on: { kill: '.terminating', ended: 'draining' },
      states: {
        connecting: { on: { request: 'starting' } },
        starting: { description: 'The operator elects a leader and fills its caches.', on: { idle: 'running' } },
        running: { entry: 'send waiting webhook calls' },
        terminating: {},
      },
    },
    draining: {
      description: 'A renewal that is still on its way must not follow the release of its lock.',
      after: { drainDelay: 'waitingToRestart' },
    },
    waitingToRestart: {
      entry: 'release leader locks',
      after: { restartDelay: [{ guard: 'downtime is over', target: 'alive' }, { target: 'draining' }] },
    },
    finished: { type: 'final' },
  },
})
