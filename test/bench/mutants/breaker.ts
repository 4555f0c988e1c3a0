/** The models of systems/breaker.ts. */
import { assign, setup } from 'xstate'
import { type Command, listCommands, type Reference, type Specification } from './specification.ts'
import type { Breaker } from './systems/breaker.ts'

const OPEN_MS = 30_000

const machine = setup({
  types: { context: {} as { count: number } },
  actions: { count: assign({ count: ({ context }) => context.count + 1 }), clear: assign({ count: 0 }) },
}).createMachine({
  id: 'breaker',
  initial: 'closed',
  context: { count: 0 },
  states: {
    closed: {
      entry: 'clear',
      on: {
        succeed: { actions: 'clear' },
        fail: [{ guard: ({ context }) => context.count === 2, target: 'open' }, { actions: 'count' }],
      },
    },
    open: { entry: 'clear', after: { [OPEN_MS]: 'halfOpen' }, on: { reset: 'closed' } },
    halfOpen: {
      on: {
        fail: 'open',
        reset: 'closed',
        succeed: [{ guard: ({ context }) => context.count === 1, target: 'closed' }, { actions: 'count' }],
      },
    },
  },
})

class BreakerReference implements Reference {
  private state = 'closed'
  private count = 0
  private remainingMs = 0

  send({ type }: Command): void {
    const { state } = this
    if (type === 'reset') {
      if (state !== 'closed') this.enter('closed')
    } else if (type === 'succeed') {
      if (state === 'closed' || (state === 'halfOpen' && ++this.count === 2)) this.enter('closed')
    } else if (state === 'halfOpen' || (state === 'closed' && ++this.count === 3)) this.enter('open')
  }

  advance(ms: number): void {
    this.remainingMs -= ms
    if (this.state === 'open' && this.remainingMs <= 0) this.enter('halfOpen')
  }

  observe(): string {
    return this.state
  }

  private enter(state: string): void {
    this.state = state
    this.count = 0
    this.remainingMs = OPEN_MS
  }
}

export const breaker: Specification<Breaker> = {
  name: 'breaker',
  machine,
  delaysMs: [OPEN_MS],
  commands: listCommands(['succeed', 'fail', 'reset']),
  send: (system, { type }) => (type === 'reset' ? system.reset() : system.call(type === 'succeed')),
  observe: (system) => system.state(),
  expect: ({ value }) => value,
  createReference: () => new BreakerReference(),
}
