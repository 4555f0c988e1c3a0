/** A model's failure under vitest: its message, its report and its replay. */
import { existsSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { replayCommand } from '#cli/commands/replay'
import { loadTestFile } from '#cli/input/load'
import { testModel } from '#cli/testing'
import { createTempDirectory, runCliCommand } from '#test/unit/cli/helpers'

const file = join(createTempDirectory(), 'note.test.ts')

/** Writes two models with the same ID and cases. The second one has a controller, which a recording cannot contain. */
const writeModels = ({ value = 'wrong', absent = 'note' } = {}): void =>
  writeFileSync(
    file,
    `import { createCluster, defineController } from 'kube-orrery'
import { testModel } from 'kube-orrery/testing'
import { expect, test } from 'vitest'
import { createMachine } from 'xstate'
const machine = createMachine({ id: 'note', initial: 'absent', states: { absent: { on: { create: 'present' } }, present: {} } })
const controller = defineController({ for: { group: 'a.test', kind: 'Note' }, reconcile: () => undefined })
for (const [value, controllers] of [['right', []], ['${value}', [controller]]])
  testModel({
    test,
    machine,
    setup: () => createCluster({ nodes: 0, seed: 5, controllers }),
    events: { create: (c) => c.apply({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'note' }, data: { value } }) },
    states: { absent: (c) => c.object('configmaps', '${absent}') === undefined },
    assertions: { present: (c) => expect(c.object('configmaps', 'note').data).toEqual({ value: 'right' }) },
    stableFor: '1s',
  })`,
  )

/** Runs the cases of the file with the context that vitest would pass, and returns their errors. */
async function runCases(): Promise<(Error | undefined)[]> {
  const tasks: { name: string; file: object; body: (context: object) => Promise<void> }[] = []
  const suite = { filepath: file, tasks }
  for (const model of (await loadTestFile(file)).models)
    testModel({ ...model, test: (name, body) => tasks.push({ name, file: suite, body }) })
  const errors = []
  for (const task of tasks) errors.push(await task.body({ task }).catch((error) => error))
  return errors
}

test('a failure keeps its diff, has a report, and is replayed with the present code', async () => {
  writeModels()
  const [first, firstSummary, error, summary] = await runCases()
  expect([first, firstSummary]).toEqual([undefined, undefined])
  expect(error).toMatchObject({ actual: { value: 'wrong' }, expected: { value: 'right' } })
  const message = error?.message ?? ''
  expect(message).toMatch(/note \(seed 5, at .*1\. create: present.*Replay: .*Inspect: /s)
  expect(summary?.message).toBe(message)
  expect(existsSync(/Inspect: (.*)/.exec(message)?.[1] ?? '')).toBe(true)

  const replay = () => runCliCommand(replayCommand(), ...(/orrery replay (.*)/.exec(message)?.[1]?.split(' ') ?? []))
  const repeated = await replay()
  expect(repeated).toMatchObject({ code: 1, out: expect.stringContaining('1. create: present') })
  expect(repeated.out).not.toContain('diverged')
  writeModels({ value: 'right' })
  expect(await replay()).toMatchObject({ code: 0, out: expect.stringContaining('diverged') })
  writeModels({ value: 'right', absent: 'noet' })
  expect(await replay()).toMatchObject({ code: 2, out: expect.stringContaining('noet never existed') })
})
