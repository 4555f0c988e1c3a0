/**
 * Compares the verdicts of all front ends with those of an independent oracle, on generated cases. The variable
 * `ORRERY_ORACLE_CASES` selects other cases than the sample, as `first-last`.
 */
import { beforeAll, expect, test, vi } from 'vitest'
import { createTempDirectory } from '#test/unit/cli/helpers'
import { formatScenarioModule } from './case.ts'
import { expectSearch, isAccepted } from './expectations.ts'
import { BOOTING_FRONT_ENDS, type Comparison, compareRunScenario, loadCase } from './front-ends.ts'
import { generateCase, THEME_COUNT } from './generate.ts'
import { RULES } from './oracle.ts'

const range = process.env['ORRERY_ORACLE_CASES']
const [first = 0, last = first] = range?.split('-').map(Number) ?? [0, 2 * THEME_COUNT - 1]
const indexes = Array.from({ length: last - first + 1 }, (_, offset) => first + offset)
const directory = createTempDirectory()
const comparisons: Comparison[] = []

beforeAll(() => {
  const warn = vi.spyOn(console, 'warn').mockImplementation(() => undefined)
  return () => warn.mockRestore()
})

test.each(indexes)('case %i', async (index) => {
  const testCase = generateCase(index)
  const scenario = await loadCase(directory, index, testCase)
  const turn = (index + Math.floor(index / THEME_COUNT)) % BOOTING_FRONT_ENDS.length
  const results = [compareRunScenario(testCase, scenario)]
  for (const frontEnd of BOOTING_FRONT_ENDS.slice(turn, turn + 1)) { const t = process.cpuUsage(); results.push(...(await frontEnd(testCase, scenario))); (globalThis.T ??= [0,0,0,0])[turn] += process.cpuUsage(t).user/1000 }
  comparisons.push(...results)
  const { script, ...options } = testCase
  const disagreements = results
    .filter(({ expected, actual }) => !isAccepted(expected, actual))
    .map(({ frontEnd, expected, actual, output }) =>
      `${frontEnd} reports ${JSON.stringify(actual)}: ${output}\nThe oracle expects ${JSON.stringify(expected.outcomes)}: ${[...expected.rules].join(', ')}`)
  if (disagreements.length > 0)
    expect.fail([...disagreements, JSON.stringify(options), formatScenarioModule(scenario.name, testCase)].join('\n'))
})

test.runIf(indexes.length >= 2 * THEME_COUNT)('the cases reach every rule, and few of them are ambiguous', () => {
  const statuses = comparisons.map(({ expected }) => [...new Set(expected.outcomes.map(({ status }) => status))].join())
  const rules = new Set(comparisons.flatMap(({ expected }) => [...expected.rules]))
  console.log(globalThis.T, process.cpuUsage(), Object.entries(Object.groupBy(statuses, (s) => s)).map(([k, v]) => `${k} ${v.length}`))
  expect(RULES.filter((rule) => !rules.has(rule))).toEqual([])
  for (const status of ['passed', 'failed', 'inconclusive'])
    expect(statuses.filter((each) => each === status).length / statuses.length).toBeGreaterThan(0.1)
  expect(comparisons.filter(({ expected }) => expected.outcomes.length > 1).length / comparisons.length).toBeLessThan(0.1)
})
