import { setImmediate } from 'node:timers/promises'
import { expect, onTestFinished, test } from 'vitest'
import { type AnyActorRef, createMachine } from 'xstate'
import { ActorUsageError } from '#actor-model/options/usage-error'
import { ActorSystem } from '#runtime/actor-system/actor-system'
import { createInterpretedLogic } from '#runtime/actor-system/engines/logic'
import { createSimulation } from '#runtime/actor-system/simulation/simulation'

/** Takes the unhandled rejections away from the test runner until the test ends. */
function collectRejections(): unknown[] {
  const rejections: unknown[] = []
  const listeners = process.listeners('unhandledRejection')
  process.removeAllListeners('unhandledRejection').on('unhandledRejection', (error) => rejections.push(error))
  onTestFinished(() => {
    process.removeAllListeners('unhandledRejection')
    for (const listener of listeners) process.on('unhandledRejection', listener)
  })
  return rejections
}

test.for<[string, (self: AnyActorRef, system: AnyActorRef['system']) => unknown, string]>([
  ['self.send', (self) => self.send({ type: 'late' }), 'outside an action'],
  ['self.getSnapshot', (self) => self.getSnapshot(), 'outside an action'],
  ['self.system.get', (self) => self.system.get('order'), 'outside an action'],
  ['a send through system.get', (_, system) => system.get('order').send({ type: 'late' }), 'outside an action'],
  ['self.subscribe', (self) => self.subscribe({}), 'cannot subscribe'],
  ['system.inspect', (_, system) => system.inspect({}), 'called system.inspect'],
])('the refusal of %s in a promise reaches the test once, in spite of a catch', async ([, use, message]) => {
  const rejections = collectRejections()
  const order = createMachine({
    entry: ({ self, system }) =>
      void Promise.resolve()
        .then(() => use(self, system))
        .catch(() => undefined),
  })
  for (const seed of [1, 2]) createSimulation({ seed }).spawn(order, { systemId: 'order' })
  await setImmediate()
  expect(rejections).toEqual([expect.any(ActorUsageError)])
  expect(String(rejections[0])).toContain(message)
})

test('a refusal that is caught in the step of any machine, such as that of a webhook, reaches the caller', () => {
  const other = createSimulation()
  const machine = createMachine({
    id: 'webhook',
    context: () => {
      expect(() => other.run(1)).toThrow('advanced time')
      return {}
    },
  })
  const system = new ActorSystem(new Map([['webhook', createInterpretedLogic(machine)]]))
  expect(() => system.spawn('webhook/a', 'webhook', {})).toThrow(ActorUsageError)
})
