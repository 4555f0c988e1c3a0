/** The default test of a system in memory catches the mutants that are bugs, and passes everything that is correct. */
import { expect, test } from 'vitest'
import { IS_SOAK, sampleRows } from '#test/support/soak'
import { SPECIFICATIONS } from './catalogue.ts'
import { isEquivalent } from './equivalence.ts'
import { listMutants, loadOriginal } from './mutate.ts'
import { withCreateTestModel, withFastCheck, withRunModel } from './tools.ts'

const BUGS = 223
const MIN_CAUGHT = 221
const SAMPLE_PER_SYSTEM = 10

test.each(SPECIFICATIONS)('the correct $name passes with every tool', async (specification) => {
  for (const tool of [withRunModel(), withFastCheck('+1', 1), withCreateTestModel])
    expect(await tool(specification)(loadOriginal(specification))).toBe(true)
})

test('runModel fails the mutants that are bugs, and no others', { timeout: 600_000 }, async () => {
  const results = []
  for (const specification of SPECIFICATIONS) {
    const original = loadOriginal(specification)
    const passes = withRunModel()(specification)
    for (const { description, create } of sampleRows(listMutants(specification), SAMPLE_PER_SYSTEM)) {
      const isBug = !isEquivalent(specification, original, create)
      results.push({ name: `${specification.name}: ${description}`, isBug, hasPassed: await passes(create) })
    }
  }
  const bugs = results.filter(({ isBug }) => isBug)
  const missed = bugs.filter(({ hasPassed }) => hasPassed).map(({ name }) => name)

  expect(results.filter(({ isBug, hasPassed }) => !isBug && !hasPassed)).toEqual([])
  expect(bugs.length).toBeGreaterThanOrEqual(IS_SOAK ? BUGS : 2 * SAMPLE_PER_SYSTEM)
  expect(missed.length, missed.join('\n')).toBeLessThanOrEqual(IS_SOAK ? BUGS - MIN_CAUGHT : 0)
})
