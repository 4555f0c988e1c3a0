import { expect, test } from 'vitest'
import { compileMachine } from '#runtime/actor-system/engines/compile/compile'
import { createTestContext, testMachineSetup } from '#test/support/fixtures/compile'

const createLampMachine = () =>
  testMachineSetup.createMachine({
    id: 'lamp',
    context: createTestContext,
    initial: 'off',
    states: {
      off: { on: { go: 'on.where' } },
      on: {
        initial: 'dim',
        on: { back: 'off' },
        states: { dim: { on: { up: 'bright' } }, bright: {}, where: { type: 'history' } },
      },
    },
  })

const configurationAfter = (...types: string[]) => {
  const compiled = compileMachine(createLampMachine())
  let { snapshot } = compiled.start({ count: 0 })
  for (const type of types) snapshot = compiled.step(snapshot, { type }).snapshot
  return snapshot.configuration
}

test('equal configurations have the same key across machine instances', () => {
  expect(configurationAfter('go', 'back').key).toBe(configurationAfter('go', 'back', 'go', 'back').key)
})

test('configurations that differ only in history have different keys', () => {
  const [dim, bright] = [configurationAfter('go', 'back'), configurationAfter('go', 'up', 'back')]
  expect(dim.value).toEqual(bright.value)
  expect(dim.key).not.toBe(bright.key)
})

test('configurations are cached and their state values are frozen', () => {
  const compiled = compileMachine(createLampMachine())
  const { snapshot } = compiled.start({ count: 0 })
  const [a, b] = [compiled.step(snapshot, { type: 'go' }), compiled.step(snapshot, { type: 'go' })]
  expect(a.snapshot.configuration).toBe(b.snapshot.configuration)
  expect(Object.isFrozen(a.snapshot.value)).toBe(true)
})
