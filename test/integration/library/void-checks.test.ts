/** A void check makes a test inconclusive in every runner, and a level for its ID applies there instead. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { stripVTControlCharacters } from 'node:util'
import { expect, onTestFinished, test, vi } from 'vitest'
import { createMachine } from 'xstate'
import { replayCommand } from '#cli/commands/replay'
import { runCommand } from '#cli/commands/run'
import { testCommand } from '#cli/commands/test'
import { matchers } from '#cli/public-api/vitest/all-matchers'
import { testModelWithReports } from '#cli/public-api/vitest/model-test'
import { assertScenario } from '#cli/public-api/vitest/scenario-test'
import { listPathScenarios } from '#cli/testing/test-files/model-scenarios'
import type { Cluster } from '#runtime/cluster/cluster'
import { CONFIGURED_WARNINGS } from '#runtime/cluster/config/warnings'
import { createCluster } from '#runtime/cluster/create'
import { runTaskSync } from '#runtime/testing/engine/task'
import { addWarnings, judge, type RunResult } from '#runtime/testing/engine/verdict'
import { runModel } from '#runtime/testing/model/run-model'
import { runScenario, type ScenarioBody, scenario } from '#runtime/testing/scenario/scenario'
import { checkScenario } from '#runtime/testing/search/seeds'
import { exploreFaults } from '#runtime/testing/search/systematic/explore-faults'
import { createTempDirectory, runCliCommand } from '#test/support/cli'

expect.extend(matchers)
const directory = createTempDirectory()
function write(name: string, text: string): string {
  writeFileSync(join(directory, name), text)
  return join(directory, name)
}

const options = { nodes: 0 }
const SHORT = { stableFor: 0, lookAhead: 0 } as const
const VOID = { status: 'inconclusive', inconclusive: [{ id: 'constant-condition:absent' }] }
const REPORT = /^.*"absent" read nothing from the cluster.* would miss every change.*\n {2}Fix: query the cluster/

const body: ScenarioBody = ({ cluster, always, kubectl }) => {
  const isAbsent = !cluster.exists('deployment/web')
  always('absent', () => isAbsent)
  kubectl('create deployment web --image=nginx')
}
const constant = scenario('s', options, body, { lookAhead: 0 })
const hasNoFlag = (c: Cluster): boolean => !c.exists('configmap', 'flag')

function silenceWarnings(): void {
  const warn = vi.spyOn(process.stderr, 'write').mockReturnValue(true)
  onTestFinished(() => warn.mockRestore())
}

test('in runScenario', () => {
  expect(runScenario(constant)).toMatchObject(VOID)
  expect(runScenario(constant, { warnings: { 'constant-condition': 'warn' } }).status).toBe('passed')
})

test('in a search of seeds, unless one seed makes the check', () => {
  const search = { faults: 'none', seeds: 2 } as const
  expect(checkScenario(constant, search)).toMatchObject(VOID)
  const mixed: ScenarioBody = ({ cluster, always }) => {
    const isFirst = cluster.system.seed === 1
    always('absent', (c) => isFirst || hasNoFlag(c))
  }
  expect(checkScenario(scenario('s', options, mixed, { lookAhead: 0 }), search).status).toBe('passed')
})

test('in a systematic search', () => {
  expect(exploreFaults(constant, { controllers: ['deployment'], budget: 1 })).toMatchObject(VOID)
})

test('in a case of a test runner, whose first three lines say what to do', async () => {
  const error = await assertScenario({ name: 's', file: 'a.ts', options, body }, SHORT).catch((thrown) => thrown)
  const [heading, ...lines] = stripVTControlCharacters(error.message).split('\n')
  expect(heading).toBe('INCONCLUSIVE  s')
  expect(lines.join('\n')).toMatch(REPORT)
})

test('in a matcher, which leaves the verdict to a scenario around it, or else to the config file', () => {
  silenceWarnings()
  const isFine = true
  const check = (cluster: Cluster) => expect(cluster).toAlwaysSatisfy(() => isFine, SHORT)
  expect(() => check(createCluster(options))).toThrow(/read nothing from the cluster.*\n {2}Fix:/)
  check(createCluster({ ...options, [CONFIGURED_WARNINGS]: { 'constant-condition': 'warn' } } as typeof options))
  const around = scenario('s', options, ({ cluster }) => check(cluster))
  expect(runScenario(around).status).toBe('inconclusive')
  expect(runScenario(around, { warnings: { '*': 'warn' } }).status).toBe('passed')
})

const isAbsent = true
const model = {
  machine: createMachine({ id: 'm', initial: 'absent', states: { absent: { on: { a: 'a', b: 'b' } }, a: {}, b: {} } }),
  setup: () => createCluster(options),
  events: { a() {}, b() {} },
  states: { absent: () => isAbsent, a: hasNoFlag, b: hasNoFlag },
  warnings: { 'unseen-step': 'off' },
  ...SHORT,
} as const

test('in a model, whose last case has the verdict', async () => {
  silenceWarnings()
  expect(await runModel(model)).toMatchObject(VOID)
  const cases: (() => Promise<void>)[] = []
  testModelWithReports({ ...model, test: (_, run) => cases.push(run) })
  const outcomes = await Promise.allSettled(cases.map((run) => run()))
  expect(outcomes.map(({ status }) => status)).toEqual(['fulfilled', 'fulfilled', 'fulfilled', 'rejected'])
})

test('in the last path of a model for an operator', () => {
  const statuses = listPathScenarios(model).map((path) => {
    const result: RunResult = runTaskSync(path.createSystemUnderTest(() => undefined).run({})).result
    return addWarnings(judge([result]), path.finishPath([result]), path.warnings).status
  })
  expect(statuses).toEqual(['passed', 'passed', 'inconclusive'])
})

const toScenarioFile = (condition: string): string => `export default { name: 's', options: { nodes: 0 },
  body({ cluster, always, kubectl }) {
    const isAbsent = !cluster.exists('configmap', 'flag')
    always('absent', ${condition})
    kubectl('create configmap flag')
  } }`
const toModelFile = (condition: string): string => `import { createMachine } from 'xstate'
  const isAbsent = true
  export const model = { machine: createMachine({ id: 'm', initial: 'a', states: { a: { on: { add: 'b' } }, b: {} } }),
    cluster: { nodes: 0 }, events: { add: (c) => void c.kubectl('create configmap flag') }, always: { absent: ${condition} },
    states: { a: (c) => !c.exists('configmap', 'flag'), b: (c) => c.exists('configmap', 'flag') }, stableFor: 0, lookAhead: 0 }`

test.each([
  ['a scenario in orrery run', runCommand, toScenarioFile, []],
  ['a scenario in orrery test', testCommand, toScenarioFile, ['--faults=none', '--seeds=2']],
  ['a model in orrery test', testCommand, toModelFile, []],
])('in %s, and in the replay of a failure that the void check hides', async (title, command, toFile, flags) => {
  const name = title.replaceAll(' ', '-')
  const sound = write(`${name}-sound.mjs`, toFile("(c) => !c.exists('configmap', 'flag')"))
  const edited = write(`${name}.mjs`, toFile('() => isAbsent'))
  const reported = { code: 2, out: expect.stringMatching(new RegExp(REPORT, 'm')) }
  expect(await runCliCommand(command(), edited, ...flags)).toMatchObject(reported)
  const config = write('config.yaml', 'warnings: { constant-condition: warn }')
  expect((await runCliCommand(command(), edited, ...flags, '--config', config)).code).toBe(0)
  const failed = await runCliCommand(command(), sound, ...flags)
  const recording = /orrery replay (\S+)/.exec(failed.out)?.[1] as string
  expect(await runCliCommand(replayCommand(), recording, edited)).toMatchObject(reported)
})
