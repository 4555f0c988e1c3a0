/** After a slow model, vitest names the command that uses all cores. */
import { writeFileSync } from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import os from 'node:os'
import { join } from 'node:path'
import { afterEach, expect, test, vi } from 'vitest'
import { testCommand } from '#cli/commands/test'
import { testModelWithReports } from '#cli/library/vitest/model-test'
import { suggestParallelRun } from '#cli/library/vitest/parallel-hint'
import { loadTestFile } from '#cli/test-files/test-file'
import { createTempDirectory, runCliCommand } from '#test/support/cli'

const filepath = join(createTempDirectory(), 'slow.test.ts')
writeFileSync(
  filepath,
  `import { createCluster } from 'kube-orrery'
  import { testModel } from 'kube-orrery/vitest'
  import { createMachine } from 'xstate'
  testModel({
    machine: createMachine({ id: 'slow', on: { wait: {} } }),
    paths: [1, 100].map((length) => Array(length).fill({ type: 'wait' })),
    setup: () => createCluster({ nodes: 0 }),
    events: { wait() {} },
    states: { '*': (c) => c.exists('namespaces', 'default') },
    stableFor: 0, lookAhead: 0,
  })`,
)

afterEach(() => {
  vi.restoreAllMocks()
  syncBuiltinESMExports()
})

function captureHints(cores: number): () => string[] {
  vi.spyOn(os, 'availableParallelism').mockReturnValue(cores)
  syncBuiltinESMExports()
  const warn = vi.spyOn(console, 'warn').mockImplementation(() => undefined)
  return () => warn.mock.calls.map(String).filter((text) => text.includes('all cores'))
}

/** Runs the model twice as cases of one file, and returns the hints. */
async function runCases({ seconds = 30, cores = 2, overrides = {} }): Promise<string[]> {
  const listHints = captureHints(cores)
  const [model = expect.unreachable()] = (await loadTestFile(filepath)).models
  const task = { file: { filepath, tasks: [] } }
  for (let i = 0; i < 2; i++) {
    const bodies: ((context: object) => Promise<void>)[] = []
    testModelWithReports({ ...model, ...overrides, test: (_, body) => bodies.push(body) })
    vi.spyOn(process, 'uptime').mockReturnValue(seconds).mockReturnValueOnce(0)
    for (const body of bodies) await body({ task })
  }
  return listHints()
}

test('a file gets one hint, whose command passes', async () => {
  const hints = await runCases({})
  expect(hints).toEqual([expect.stringContaining('"slow" took 30s on one core.')])
  const file = hints[0]?.split('run: orrery test ')[1] ?? ''
  expect(await runCliCommand(testCommand(), file, '--workers=0')).toMatchObject({ code: 0 })
})

test.each([
  ['a fast model', { seconds: 29 }],
  ['a single core', { cores: 1 }],
  ['a model that is one job', { overrides: { paths: [[{ type: 'wait' }]] } }],
  [
    'a system without a cluster',
    { overrides: { setup: () => ({ exists: () => true }), lookAhead: undefined, stableFor: undefined } },
  ],
])('%s gets no hint', async (_, options) => {
  expect(await runCases(options)).toEqual([])
})

test('a file with a hook, such as this one, gets no hint', async ({ task }) => {
  const listHints = captureHints(2)
  await suggestParallelRun(task.file, 'slow', 30)
  expect(listHints()).toEqual([])
})
