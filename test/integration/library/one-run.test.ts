import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test, vi } from 'vitest'
import { createMachine } from 'xstate'
import { testCommand } from '#cli/commands/test'
import { assertScenario } from '#cli/public-api/vitest/scenario-test'
import { runModel } from '#runtime/testing/model/run-model'
import { createTempDirectory, runCliCommand } from '#test/support/cli'

const directory = createTempDirectory()

test('the message and the diff of a failed case come from its only run', async () => {
  let runs = 0
  const body = () => expect(++runs).toBe(0)
  const error = await assertScenario({ name: 'counts', file: '', options: { nodes: 0 }, body }, {}).catch((e) => e)
  expect(error).toMatchObject({ actual: 1, message: expect.stringContaining('expected 1 to be') })
  expect(runs).toBe(1)
})

test.each([
  ['fails', 'assert.equal(1, 2)', 1],
  ['is inconclusive', '', 2],
])('orrery test runs a scenario that %s once', async (name, check, code) => {
  const countRun = vi.fn()
  vi.stubGlobal('countRun', countRun)
  onTestFinished(() => void vi.unstubAllGlobals())
  const file = join(directory, `${name}.mjs`)
  writeFileSync(file, `export default { name: 's', options: { nodes: 0 }, body({ assert }) { countRun(); ${check} } }`)
  const result = await runCliCommand(testCommand(), file, '--seeds=1', '--faults=none', '--workers=0')
  expect(result.code).toBe(code)
  expect(countRun).toHaveBeenCalledOnce()
})

test('while a path is shrunk, an asynchronous action is silenced only up to its first await', async () => {
  const log = vi.spyOn(console, 'log').mockImplementation(() => undefined)
  onTestFinished(() => log.mockRestore())
  const machine = createMachine({ initial: 'a', states: { a: { on: { stay: 'a', go: 'b' } }, b: {} } })
  const go = vi.fn(async () => {
    console.log('before')
    await Promise.resolve()
    console.log('after')
  })
  const { failures } = await runModel({
    machine,
    setup: () => ({}),
    events: { stay: () => undefined, go },
    states: { a: () => true, b: () => false },
    paths: [[{ type: 'stay' }, { type: 'go' }]],
  })
  console.log('done')
  expect(failures).toMatchObject([{ events: [{ type: 'go' }] }])
  expect(go).toHaveBeenCalledTimes(2)
  expect(log.mock.calls).toEqual([['before'], ['after'], ['after'], ['done']])
})
