import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { replayCommand } from '#cli/commands/replay'
import { testCommand } from '#cli/commands/test'
import { createTempDirectory, runCliCommand } from '#test/support/cli'
import { IS_SOAK } from '#test/support/soak'

const directory = createTempDirectory()
const CUSTOM_CONTROLLER_SCENARIO = 'docs/examples/custom-controller/scenario.ts'

/** @param recording A token or a file. */
async function expectTwoKeepers(recording: string): Promise<void> {
  const replayed = await runCliCommand(replayCommand(), recording, CUSTOM_CONTROLLER_SCENARIO)
  expect(replayed).toMatchObject({ code: 1, out: expect.stringContaining('always: no lighthouse has two keepers') })
  expect(replayed.out).toMatch(/fault +hold watches of/)
  const keepers = replayed.out.match(/^default +(\w+)-keeper-\w+/gm)?.map((row) => row.replace(/-\w+$/, ''))
  expect(keepers, 'one lighthouse has two keepers').toHaveLength(new Set(keepers).size + 1)
}

// In CI, the next test makes this search, and the oracle of verdicts replays tokens.
test.runIf(IS_SOAK)(
  'finds the deliberate race, shrinks it and replays it from its token',
  async () => {
    const { out, code } = await runCliCommand(
      testCommand() as never,
      CUSTOM_CONTROLLER_SCENARIO,
      '--json',
      '--seeds',
      '5',
    )
    expect(code).toBe(1)
    const [buggy, fixed] = JSON.parse(out)
    expect(fixed).toMatchObject({ status: 'passed', coverage: { runs: 1 + 16 + 5, points: { tried: 16, total: 16 } } })
    expect(buggy.failures).toMatchObject([
      { property: 'no lighthouse has two keepers', faults: [{ kind: 'stale-cache' }] },
    ])
    await expectTwoKeepers(buggy.failures[0].token)
  },
  600_000,
)

test('prints a short failure report that ends with a replay command, which shows the race', async () => {
  const { out } = await runCliCommand(testCommand() as never, CUSTOM_CONTROLLER_SCENARIO, '--seed', '2', '--seeds', '1')
  expect(out).toMatch(/^FAIL {2}lighthouse controller with generated pod names \(seed 2, at [\d.]+s\)\n {2}always: /m)
  expect(out).toMatch(
    /Reduced to 1 of \d+ faults?\n +hold the watch events for \S+\/pods for 7s at request 1 of: update /m,
  )
  expect(out).toContain('16 of 16 fault points, 16 injected faults, 16 hit your code')
  expect(out.match(/Fault points: .*only the first call.*--systematic/g)).toHaveLength(1)
  expect(out).toMatch(/^ {2}Replay: {2}orrery replay \S+\.json docs\/examples\/custom-controller\/scenario\.ts$/m)
  await expectTwoKeepers(/orrery replay (\S+)/.exec(out)?.[1] ?? '')
})

test('reports an error in the scenario code with its file and line', async () => {
  const file = join(directory, 'wrong.mjs')
  writeFileSync(
    file,
    "export default {\n  name: 'wrong', options: { nodes: 0 },\n  body: () => {\n    missing.call()\n  },\n}\n",
  )
  expect(await runCliCommand(testCommand() as never, file)).toMatchObject({
    code: 2,
    err: expect.stringMatching(/wrong\.mjs:4: missing is not defined/),
  })
})
