/** The other ways to run a model's paths. Each must repeat the result of `runEngine` to the millisecond. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { expect } from 'vitest'
import { replayCommand } from '#cli/commands/replay'
import { testCommand } from '#cli/commands/test'
import { importModule } from '#cli/input/import-module'
import { testModelWithReports } from '#cli/public-api/vitest/model-test'
import { replayModelPath } from '#cli/testing/runs/recorded-model'
import type { Diagnostic, Verdict } from '#runtime/testing/engine/verdict'
import { runCliCommand } from '#test/support/cli'
import { buildModel } from './build.ts'
import type { ModelCase, RunLog } from './case.ts'
import { type EngineResult, runEngine, summarize } from './compare.ts'

type FrontEnd = (modelCase: ModelCase, expected: EngineResult, directory: string) => Promise<void>
type Report = Omit<Verdict, 'failures'> & { readonly failures: readonly (Diagnostic & { readonly token: string })[] }

const BUILD_FILE = fileURLToPath(new URL('build.ts', import.meta.url))

export const FRONT_ENDS: Readonly<Record<string, FrontEnd>> = {
  async alone(modelCase, { paths }) {
    for (const expected of paths)
      expect((await runEngine({ ...modelCase, paths: [expected.path] })).paths).toEqual([expected])
  },

  async 'in reverse order'(modelCase, { paths }) {
    const reversed = paths.toReversed()
    expect((await runEngine({ ...modelCase, paths: reversed.map(({ path }) => path) })).paths).toEqual(reversed)
  },

  async 'in vitest'(modelCase, { verdict, paths }) {
    const runs: RunLog[] = []
    const bodies: (() => Promise<void>)[] = []
    testModelWithReports({ ...buildModel(modelCase, { runs }), test: (_name, body) => bodies.push(body) })
    const statuses: string[] = []
    for (const body of bodies) statuses.push(await body().then(() => 'passed', parseError))
    expect(statuses).toEqual([...paths.map(({ summary }) => summary.status), verdict.status])
    for (const { log } of paths) expect(runs).toContainEqual(log)
  },

  async 'in the CLI'(modelCase, expected, directory) {
    await expectSameInCli(await writeModels(directory, modelCase.name, [modelCase]), [expected])
  },

  // `orrery test` gives tokens only for shrunk failures, so this starts from the content of a recording.
  async 'in a replay'(modelCase, { paths }, directory) {
    const { name } = modelCase
    const file = await writeModels(directory, name, [modelCase])
    for (const { eventKeys, summary } of paths) {
      const { verdict } = await replayModelPath({ kind: 'model', file, name, events: eventKeys }, file)
      expect(summarize(verdict)).toEqual(summary)
    }
  },
}

/** Returns `failed` for the report of a failure or a reference to one, and otherwise the unexpected message. */
const parseError = ({ message }: Error): string => (/Replay:|has the report/.test(message) ? 'failed' : message)

/** Writes a module that exports the models, and returns its path. */
export async function writeModels(directory: string, name: string, cases: readonly ModelCase[]): Promise<string> {
  // The CLI keeps a module that is loaded in this way, and would otherwise transpile it for each command.
  await importModule(BUILD_FILE)
  const file = join(directory, `${name}.mjs`)
  const lines = [
    `import { buildModel } from ${JSON.stringify(BUILD_FILE)}`,
    `export default ${JSON.stringify(cases)}.map((each) => buildModel(each))`,
  ]
  writeFileSync(file, lines.join('\n'))
  return file
}

/** Runs `orrery test` on a file of models, and `orrery replay` on each failure. */
export async function expectSameInCli(file: string, expected: readonly EngineResult[], ...flags: readonly string[]) {
  const verdicts = expected.map(({ verdict }) => verdict)
  const { code, out, err } = await runCliCommand(testCommand(), file, '--json', ...flags)
  expect(code, err).toBe(verdicts.every(({ ok }) => ok) ? 0 : 1)
  const reports = JSON.parse(out) as Report[]
  const listWarnings = ({ warnings }: Pick<Verdict, 'warnings'>) => warnings.map(({ message }) => message)
  expect(reports.map(summarize)).toEqual(verdicts.map(summarize))
  expect(reports.map(listWarnings)).toEqual(verdicts.map(listWarnings))
  for (const { token, property, atMs } of reports.flatMap(({ failures }) => failures)) {
    const replay = await runCliCommand(replayCommand(), token, file, '--json')
    expect(replay.code, replay.err).toBe(1)
    // A thread and this process load the model in different ways, and so number an assertion's line differently.
    const withoutLine = (name: string): string => name.replace(/:\d+$/, '')
    const { failures } = JSON.parse(replay.out) as Report
    expect(failures.map((each) => [withoutLine(each.property), each.atMs])).toEqual([[withoutLine(property), atMs]])
  }
}
