/** The models of systems/sessions.ts. */
import { assign, setup } from 'xstate'
import { type Command, listCommands, type Reference, type Specification } from './specification.ts'
import type { Sessions } from './systems/sessions.ts'

const LOCK_MS = 300_000
const SESSION_MS = 900_000

const machine = setup({
  types: { context: {} as { user: string | null; isAdmin: boolean; mistakes: number }, events: {} as Command },
  guards: { 'user owns the session': ({ context, event }) => context.user === event.name },
}).createMachine({
  id: 'sessions',
  initial: 'anonymous',
  context: { user: null, isAdmin: false, mistakes: 0 },
  states: {
    anonymous: {
      entry: assign({ user: null, isAdmin: false }),
      on: {
        login: { target: 'active', actions: assign({ user: ({ event }) => event.name, mistakes: 0 }) },
        mistype: [
          { guard: ({ context }) => context.mistakes === 2, target: 'locked', actions: assign({ mistakes: 0 }) },
          { actions: assign({ mistakes: ({ context }) => context.mistakes + 1 }) },
        ],
      },
    },
    locked: { after: { [LOCK_MS]: 'anonymous' } },
    active: {
      after: { [SESSION_MS]: 'anonymous' },
      on: {
        touch: { guard: 'user owns the session', target: 'active', reenter: true },
        elevate: {
          guard: ({ context, event }) => context.user === 'root' && event.name === 'root',
          actions: assign({ isAdmin: true }),
        },
        logout: { guard: 'user owns the session', target: 'anonymous' },
      },
    },
  },
})

class SessionsReference implements Reference {
  private user: string | null = null
  private isAdmin = false
  private isLocked = false
  private mistakes = 0
  private remainingMs = 0

  send({ type, name }: Command): void {
    if (this.user === name) {
      if (type === 'touch') this.remainingMs = SESSION_MS
      if (type === 'elevate' && name === 'root') this.isAdmin = true
      if (type === 'logout') this.end()
    } else if (this.user === null && !this.isLocked) {
      if (type === 'login') this.login(name)
      if (type === 'mistype' && ++this.mistakes === 3) this.lock()
    }
  }

  advance(ms: number): void {
    this.remainingMs -= ms
    if (this.remainingMs <= 0) this.end()
  }

  observe(): unknown {
    return [this.user, this.isAdmin, this.isLocked]
  }

  private login(user: string): void {
    this.user = user
    this.mistakes = 0
    this.remainingMs = SESSION_MS
  }

  private lock(): void {
    this.isLocked = true
    this.mistakes = 0
    this.remainingMs = LOCK_MS
  }

  private end(): void {
    this.user = null
    this.isAdmin = false
    this.isLocked = false
  }
}

export const sessions: Specification<Sessions> = {
  name: 'sessions',
  machine,
  delaysMs: [LOCK_MS, SESSION_MS],
  commands: [
    ...listCommands(['login'], ['root', 'guest']),
    ...listCommands(['mistype']),
    ...listCommands(['touch', 'elevate', 'logout'], ['root', 'guest']),
  ],
  send(system, { type, name }) {
    if (type === 'login') system.login(name, true)
    else if (type === 'mistype') system.login('guest', false)
    else system[type as 'touch' | 'elevate' | 'logout'](name)
  },
  observe: (system) => [system.current(), system.isAdmin(), system.isLocked()],
  expect: ({ value, context }) => [context.user, context.isAdmin, value === 'locked'],
  createReference: () => new SessionsReference(),
}
