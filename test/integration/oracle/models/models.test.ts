/**
 * Compares the verdicts of generated models with those of an independent judge, path by path. The other ways to run the
 * same paths take turns.
 *
 * `ORRERY_ORACLE_MODELS` selects other models than the sample: one number, or `first-last`. `ORRERY_ORACLE_ALL` sends
 * each model through every front end.
 */
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest'
import { createTempDirectory } from '#test/support/cli'
import { IS_SOAK, sampleRows } from '#test/support/soak'
import type { ModelCase } from './case.ts'
import {
  type EngineResult,
  expectAgreement,
  expectSameWithoutAdvice,
  getJudgement,
  getStatus,
  runEngine,
} from './compare.ts'
import { expectSameInCli, FRONT_ENDS, writeModels } from './front-ends.ts'
import { generateModel, LARGE_MODEL } from './generate.ts'
import { type Judgement, RULES } from './judge.ts'
import { PLANTED_BUGS } from './planted-bugs.ts'

/** CI runs the models 7 to 11, which take the front ends, and a lamp, a crash, a lapse and a gate. */
const CI_MODELS = [2, 7, 8, 9, 10, 11, 14, 17, 21]
const selection = process.env['ORRERY_ORACLE_MODELS']
const isSampled = selection === undefined && !IS_SOAK
const [first = 0, last = first] = selection?.split('-').map(Number) ?? [0, 39]
const indexes = isSampled ? CI_MODELS : Array.from({ length: last - first + 1 }, (_, offset) => first + offset)
/** It has no common divisor with the number of themes, so each theme meets each front end. */
const TURNS = 7
const frontEnds = Object.entries(FRONT_ENDS)
/** These run again without advice, as does the first model that gets each kind of warning. */
const withoutAdvice = sampleRows(indexes, 2)
const seenWarnings = new Set<string | undefined>()
const directory = createTempDirectory()
const results = new Map<number, EngineResult>()

/** In CI, each front end has only one turn. The threads have none, because model-jobs.test.ts compares their jobs. */
function hasTurn(index: number, turn: number): boolean {
  if (process.env['ORRERY_ORACLE_ALL']) return true
  if (isSampled) return index === TURNS + turn
  return index % TURNS === turn
}

async function getResult(index: number): Promise<EngineResult> {
  const result = results.get(index) ?? (await runEngine(generateModel(index)))
  results.set(index, result)
  return result
}

beforeEach(() => void vi.spyOn(process.stderr, 'write').mockReturnValue(true))
afterEach(() => void vi.restoreAllMocks())

describe.each(indexes)('model %i', (index) => {
  const modelCase = generateModel(index)

  test('the judge agrees', async () => expectAgreement(modelCase, await getResult(index)))

  test('advice changes no verdict and no write', async ({ skip }) => {
    const result = await getResult(index)
    const kinds = result.verdict.warnings.map(({ id }) => id.split(':')[0])
    skip(!withoutAdvice.includes(index) && kinds.every((kind) => seenWarnings.has(kind)))
    for (const kind of kinds) seenWarnings.add(kind)
    await expectSameWithoutAdvice(modelCase, result)
  })

  for (const [name, expectSame] of frontEnds.filter((_, turn) => hasTurn(index, turn)))
    test(`each path has the same verdict ${name}`, async () => expectSame(modelCase, await getResult(index), directory))
})

test('the judge agrees on transitions with and without a target', async () => {
  const modelCase: ModelCase = {
    name: 'targets',
    seed: 1,
    features: [{ type: 'note' }],
    within: 5_000,
    stableFor: 2_000,
    lookAhead: 0,
    paths: [['sweep'], ['renew'], ['recover']],
  }
  expectAgreement(modelCase, await runEngine(modelCase))
})

// These models share one command, because each thread loads the simulator.
const onThreads = sampleRows(
  indexes.filter((index) => hasTurn(index, frontEnds.length)),
  1,
)

test.runIf(onThreads.length > 0)('models have the same verdicts on threads', { timeout: 900_000 }, async () => {
  const large = await runEngine(LARGE_MODEL)
  expectAgreement(LARGE_MODEL, large)
  const expected = [large]
  for (const index of onThreads) expected.push(await getResult(index))
  const file = await writeModels(directory, 'threads', [LARGE_MODEL, ...onThreads.map(generateModel)])
  await expectSameInCli(file, expected, '--workers', '2')
})

describe.runIf(selection === undefined)('the sample', () => {
  test.runIf(IS_SOAK)('reaches every rule and every warning', async () => {
    const judgements: Judgement[] = []
    for (const index of indexes)
      for (const { path } of (await getResult(index)).paths) judgements.push(getJudgement(generateModel(index), path))
    expect(new Set(judgements.map(({ rule }) => rule))).toEqual(new Set(RULES))
    const warnings = judgements.flatMap((each) => each.warnings.map((warning) => warning.split(' ')[0]))
    expect(new Set(warnings)).toEqual(new Set(['hold', 'lapse']))
    expect(judgements.flatMap(({ unseen }) => unseen)).not.toEqual([])
  })

  test.each(sampleRows(PLANTED_BUGS, 1))('exposes a runner in which $name', async ({ model, plant }) => {
    const modelCase = generateModel(model)
    const listMisjudged = ({ paths }: EngineResult) =>
      paths.filter(({ path, summary }) => summary.status !== getStatus(getJudgement(modelCase, path)))
    expect(listMisjudged(await getResult(model))).toEqual([])
    plant()
    const result = await runEngine(modelCase)
    expect(listMisjudged(result)).not.toEqual([])
    expect(() => expectAgreement(modelCase, result)).toThrow(/expected/)
  })
})
