/**
 * Makes `MessageChannel` work within the user's program. libuv delivers the messages in a fixed order, but our event
 * loop cannot see that one is waiting, and would take the program for idle. So each use of a port keeps that loop busy
 * for a few turns.
 */
import { MessagePort } from 'node:worker_threads'
import { replace, wrap } from './internals.ts'
import { queueIo, referencedHandles } from './kernel.ts'

/** Closing takes longest: one end closes, the other learns of that, and then it closes too. */
const DELIVERY_TURNS = 3

function stayBusy(turnCount: number): void {
  if (turnCount > 0) queueIo(() => stayBusy(turnCount - 1))
}

function release(this: MessagePort): void {
  referencedHandles.delete(this)
}

export function installMessagePorts(): void {
  const { prototype } = MessagePort
  const { unref } = prototype
  const hasRef: () => boolean = Reflect.get(prototype, 'hasRef')
  for (const name of ['postMessage', 'start', 'close'])
    wrap(prototype, name, (original, args) => {
      stayBusy(DELIVERY_TURNS)
      return original(...args)
    })
  // A port keeps the simulated process alive, but not libuv, which must be able to run dry.
  wrap<MessagePort>(prototype, 'ref', (ref, _, port) => {
    ref()
    const isOpen = hasRef.call(port)
    unref.call(port)
    if (isOpen) referencedHandles.add(port.once('close', release))
    stayBusy(DELIVERY_TURNS)
  })
  replace(prototype, {
    unref(this: MessagePort) {
      release.call(this)
      unref.call(this)
    },
    hasRef(this: MessagePort) {
      return referencedHandles.has(this)
    },
  })
}
