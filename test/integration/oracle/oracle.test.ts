/**
 * Compares the verdicts of all front ends with those of an independent oracle, on generated cases. Every case goes
 * through `runScenario`, and must have the same verdict and API writes with all warnings off as with all at `'warn'`,
 * which CI checks for every fourth. The other front ends cost several times as much, so they take turns.
 *
 * `ORRERY_ORACLE_CASES` selects other cases than the sample: one number, or `first-last`. `ORRERY_ORACLE_ALL` sends each
 * case through every front end.
 */
import { beforeAll, expect, test, vi } from 'vitest'
import { createTempDirectory } from '#test/support/cli'
import { IS_SOAK } from '#test/support/soak'
import {
  type Condition,
  createConfigMap,
  createDeployment,
  createService,
  formatScenarioModule,
  type OracleCase,
  type Query,
} from './case.ts'
import { isAccepted } from './expectations.ts'
import { BOOTING_FRONT_ENDS, type Comparison, compareRunScenario, loadCase, playCase } from './front-ends.ts'
import { CYCLE_LENGTH, generateCase, THEME_COUNT } from './generate.ts'
import { RULES, type VoidRule } from './run-judge.ts'

/** CI runs each theme once. Reaching every rule takes two rounds. */
const SAMPLE = [0, (IS_SOAK ? 2 : 1) * THEME_COUNT - 1]
const [first = 0, last = first] = process.env['ORRERY_ORACLE_CASES']?.split('-').map(Number) ?? SAMPLE
const indexes = Array.from({ length: last - first + 1 }, (_, offset) => first + offset)
const IS_SAMPLED = !IS_SOAK && process.env['ORRERY_ORACLE_CASES'] === undefined
/** It has no common divisor with the number of themes, so each theme meets each front end. */
const TURNS = IS_SAMPLED ? 24 : 8
const directory = createTempDirectory()
const comparisons: Comparison[] = []

beforeAll(() => {
  const warn = vi.spyOn(process.stderr, 'write').mockReturnValue(true)
  return () => warn.mockRestore()
})

function selectFrontEnds({ profile, script }: OracleCase, index: number): typeof BOOTING_FRONT_ENDS {
  if (process.env['ORRERY_ORACLE_ALL']) return BOOTING_FRONT_ENDS
  const turn = BOOTING_FRONT_ENDS.slice(index % TURNS, (index % TURNS) + 1)
  const needsSearch = profile !== undefined || script[0]?.type === 'sometimes'
  return turn.length === 0 && needsSearch ? BOOTING_FRONT_ENDS.slice(0, 1) : turn
}

const formatDisagreement = ({ frontEnd, expected, actual, output }: Comparison): string =>
  [
    `${frontEnd} reports ${JSON.stringify(actual)}: ${output}`,
    `The oracle expects ${JSON.stringify(expected.outcomes)}: ${[...expected.rules].join(', ')}`,
  ].join('\n')

test.each(indexes)('case %i', async (index) => {
  const testCase = generateCase(index)
  const scenario = await loadCase(directory, index, testCase)
  const played = playCase(testCase, scenario)
  const results = [compareRunScenario(testCase, played.reported)]
  for (const frontEnd of selectFrontEnds(testCase, index)) results.push(...(await frontEnd(testCase, scenario)))
  comparisons.push(...results)
  const disagreements = results.filter(({ expected, actual }) => !isAccepted(expected, actual)).map(formatDisagreement)
  const description = [
    JSON.stringify({ ...testCase, script: undefined }),
    formatScenarioModule(scenario.name, testCase),
  ]
  if (disagreements.length > 0) expect.fail([...disagreements, ...description].join('\n'))
  if (IS_SAMPLED && index % 4 !== 1) return
  // By default, a warning that proves a check void makes the test inconclusive.
  const warned =
    played.reported.actual.status === 'inconclusive' ? playCase(testCase, scenario, { '*': 'warn' }) : played
  expect(playCase(testCase, scenario, { '*': 'off' }), ['With all warnings off:', ...description].join('\n')).toEqual(
    warned,
  )
})

test('the look-ahead must reach the replacement of a pod on a lost node', async () => {
  const query = { type: 'pods', namespace: 'default', atLeast: 3 } as const
  const script: OracleCase['script'] = [
    { type: 'apply', manifest: createDeployment(2), isCaught: false },
    { type: 'run', ms: 5_000, isCaught: false },
    { type: 'always', condition: { query, isNegated: true, isOptional: false }, throwsIfFalse: false },
    { type: 'powerOff', host: 'node-1' },
  ]
  const testCase = { seed: 1, nodes: 2, seeds: 1, stableFor: 0, schedule: [], script }
  const { expected, actual } = compareRunScenario(
    testCase,
    playCase(testCase, await loadCase(directory, -1, testCase)).reported,
  )
  const failure = { status: 'failed', property: 'always 2' }
  expect([expected.outcomes, actual]).toMatchObject([[failure], failure])
})

test.each([
  ['always', ['cp-1'], 'passed'],
  ['always', ['cp-1', 'node-1'], 'inconclusive'],
  ['assert', ['cp-1'], 'passed'],
  ['assert', ['cp-1', 'node-1'], 'inconclusive'],
] as const)('an %s on the replicas of web with %j off is %s', async (type, hosts, status) => {
  const query = { type: 'replicas', name: 'web', atLeast: 1 } as const
  const script: OracleCase['script'] = [
    { type: 'apply', manifest: createDeployment(1), isCaught: false },
    { type: 'run', ms: 5_000, isCaught: false },
    ...hosts.map((host) => ({ type: 'powerOff', host }) as const),
    // Otherwise the check might also be void for coming too early.
    { type: 'run', ms: 100, isCaught: false },
    { type, condition: { query, isNegated: false, isOptional: false }, throwsIfFalse: false },
    { type: 'endAlways' },
  ]
  const testCase = { seed: 1, nodes: 1, seeds: 1, stableFor: 0, schedule: [], script }
  const scenario = await loadCase(directory, `${type}-${hosts.length}`, testCase)
  const { expected, actual } = compareRunScenario(testCase, playCase(testCase, scenario).reported)
  expect([expected.outcomes, actual]).toEqual([[{ status }], { status }])
})

const toCondition = (query: Query): Condition => ({ query, isNegated: false, isOptional: false })
const NODE_IS_READY = { type: 'assert', condition: toCondition({ type: 'nodeReady', name: 'node-1' }) } as const

test.each<[VoidRule, OracleCase['script']]>([
  [
    'a fault never fires',
    [{ type: 'inject', fault: { kind: 'power', host: 'node-1', start: { after: '1h' } } }, NODE_IS_READY],
  ],
  ['the last assertion is early', [{ type: 'powerOff', host: 'node-1' }, NODE_IS_READY]],
  [
    'the last condition is early',
    [
      { type: 'powerOff', host: 'node-1' },
      { type: 'runUntil', condition: NODE_IS_READY.condition, within: 5_000 },
    ],
  ],
  [
    'the last condition is early',
    [
      { type: 'always', condition: NODE_IS_READY.condition, throwsIfFalse: false },
      { type: 'powerOff', host: 'node-1' },
      { type: 'endAlways' },
    ],
  ],
  [
    'an always has lost its data',
    [
      { type: 'apply', manifest: createService(), isCaught: false },
      { type: 'apply', manifest: createDeployment(1), isCaught: false },
      { type: 'run', ms: 6_000, isCaught: false },
      { type: 'startTraffic' },
      { type: 'always', condition: toCondition({ type: 'recent', periodMs: 2_000 }), throwsIfFalse: false },
      { type: 'run', ms: 3_000, isCaught: false },
      { type: 'stopTraffic' },
      { type: 'run', ms: 4_000, isCaught: false },
      { type: 'scale', replicas: 0, isCaught: false },
      { type: 'endAlways' },
    ],
  ],
])('a case is inconclusive if %s', async (rule, script) => {
  const testCase = { seed: 1, nodes: 1, seeds: 1, schedule: [], script }
  const scenario = await loadCase(directory, `${rule.replaceAll(' ', '-')}-${script.length}`, testCase)
  const { expected, actual } = compareRunScenario(testCase, playCase(testCase, scenario).reported)
  expect([expected.outcomes, actual]).toEqual([[{ status: 'inconclusive' }], { status: 'inconclusive' }])
  expect(expected.rules).toContain(rule)
})

const toAbsence = (name: string): Condition => ({ ...toCondition({ type: 'exists', name }), isNegated: true })
const WRONG_HOST_FAILS = { ...toCondition({ type: 'call', call: 'misspelledRequest' }), isNegated: true }

test.each([
  ['eventually', 'a misspelled name', 'inconclusive', toAbsence('falg')],
  ['runUntil', 'a misspelled name', 'inconclusive', toAbsence('falg')],
  ['always', 'a misspelled name', 'passed', toAbsence('falg')],
  ['eventually', 'an unrelated name', 'passed', toAbsence('lock')],
  ['eventually', 'a misspelled host', 'inconclusive', WRONG_HOST_FAILS],
  ['eventually', 'a starting sender', 'passed', toCondition({ type: 'call', call: 'requestFromWeb' })],
] as const)('%s with %s is %s', async (type, subject, status, condition) => {
  const manifests = [createConfigMap('flag', '1'), createService(), createDeployment(1)]
  const script: OracleCase['script'] = [
    ...manifests.map((manifest) => ({ type: 'apply', manifest, isCaught: false }) as const),
    { type, condition, throwsIfFalse: false, within: 20_000 },
  ]
  const testCase = { seed: 1, nodes: 1, seeds: 1, stableFor: 2_000, schedule: [], script }
  const scenario = await loadCase(directory, `${type}-${subject.replaceAll(' ', '-')}`, testCase)
  const { expected, actual } = compareRunScenario(testCase, playCase(testCase, scenario).reported)
  expect([expected.outcomes, actual]).toEqual([[{ status }], { status }])
})

const usesEveryTheme = indexes.length >= 2 * THEME_COUNT && indexes.some((index) => index % CYCLE_LENGTH === 0)

test.runIf(usesEveryTheme)('the cases reach every rule, and few of them are ambiguous', () => {
  const expectations = comparisons.map(({ expected }) => expected)
  const getShare = (...statuses: readonly string[]): number =>
    expectations.filter(({ outcomes }) => statuses.some((each) => outcomes.every(({ status }) => status === each)))
      .length / expectations.length
  expect(RULES.filter((rule) => !expectations.some(({ rules }) => rules.has(rule)))).toEqual([])
  expect(new Set(comparisons.map(({ frontEnd }) => frontEnd)).size).toBe(7)
  for (const status of ['passed', 'failed', 'inconclusive']) expect(getShare(status), status).toBeGreaterThan(0.1)
  expect(getShare('passed', 'failed', 'inconclusive', 'invalid')).toBeGreaterThan(0.9)
})
