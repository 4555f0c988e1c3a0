/** The models of systems/cache.ts. */
import { assign, setup } from 'xstate'
import { type Command, listCommands, type Reference, type Specification } from './specification.ts'
import type { Cache } from './systems/cache.ts'

const KEYS = ['a', 'b', 'c']

interface Contents {
  /** The least recently used key comes first. */
  readonly keys: readonly string[]
  readonly pins: readonly string[]
}

const without = (keys: readonly string[], key: string | undefined): string[] => keys.filter((each) => each !== key)
const canStore = ({ keys, pins }: Contents, key: string): boolean => keys.includes(key) || pins.length < 2
const pin = ({ pins }: Contents, key: string): string[] => [...without(pins, key), key].sort()

function store({ keys, pins }: Contents, key: string): string[] {
  const hasRoom = keys.includes(key) || keys.length < 2
  const removed = hasRoom ? key : keys.find((each) => !pins.includes(each))
  return [...without(keys, removed), key]
}

const machine = setup({
  types: { context: {} as Contents, events: {} as Command },
  guards: { 'key is cached': ({ context, event }) => context.keys.includes(event.name) },
  actions: { store: assign({ keys: ({ context, event }) => store(context, event.name) }) },
}).createMachine({
  id: 'cache',
  context: { keys: [], pins: [] },
  on: {
    put: { guard: ({ context, event }) => canStore(context, event.name), actions: 'store' },
    get: [{ guard: 'key is cached', actions: 'store', meta: { answer: true } }, { meta: { answer: false } }],
    pin: { guard: 'key is cached', actions: assign({ pins: ({ context, event }) => pin(context, event.name) }) },
    remove: {
      guard: ({ context, event }) => context.keys.includes(event.name) && !context.pins.includes(event.name),
      actions: assign({ keys: ({ context, event }) => without(context.keys, event.name) }),
    },
    unpinAll: { actions: assign({ pins: [] }) },
  },
})

class CacheReference implements Reference {
  keys: readonly string[] = []
  pins: readonly string[] = []

  send({ type, name }: Command): boolean | undefined {
    const isCached = this.keys.includes(name)
    if (type === 'put' && canStore(this, name)) this.keys = store(this, name)
    if (type === 'get' && isCached) this.keys = store(this, name)
    if (type === 'pin' && isCached) this.pins = pin(this, name)
    if (type === 'remove' && !this.pins.includes(name)) this.keys = without(this.keys, name)
    if (type === 'unpinAll') this.pins = []
    return type === 'get' ? isCached : undefined
  }

  advance(): void {}

  observe(): string[] {
    return this.keys.toSorted()
  }
}

export const cache: Specification<Cache> = {
  name: 'cache',
  machine,
  delaysMs: [],
  commands: [...listCommands(['put', 'get', 'pin', 'remove'], KEYS), ...listCommands(['unpinAll'])],
  send: (system, { type, name }) => system[type as 'put' | 'get' | 'pin' | 'remove' | 'unpinAll'](name),
  observe: (system) => KEYS.filter((key) => system.has(key)),
  expect: ({ context }) => context.keys.toSorted(),
  createReference: () => new CacheReference(),
}
