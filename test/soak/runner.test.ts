import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { createTempDirectory } from '#test/support/cli'
import { formatRepeatCommand, getFirstSeedOfDay, parseSoakOptions, takeTurn } from './options.ts'
import { runParts, type SoakPart } from './run-parts.ts'
import { listSoakOnlyTestsByFile } from './soak-only-tests.ts'

const root = createTempDirectory()

describe('the flags of the soak', () => {
  const knownNames = { only: ['fuzz', 'oracle'], scenario: ['drain'], controller: ['job'], release: ['1.34'], test: [] }
  const parse = (...args: string[]) => parseSoakOptions(args, knownNames)

  test('--quick changes the defaults, and a flag overrides them', () => {
    expect(parse()).toMatchObject({ isQuick: false, numbers: { cases: 100_000, kills: 200 } })
    expect(parse('--quick', '--kills=7')).toMatchObject({ isQuick: true, numbers: { cases: 100, kills: 7 } })
  })

  test('the seeds of one night do not overlap those of the next', () => {
    const { from, schedules } = parse().numbers
    const tonight = getFirstSeedOfDay(Date.parse('2026-03-01T02:17Z'))
    expect(getFirstSeedOfDay(Date.parse('2026-03-02T02:17Z'))).toBeGreaterThanOrEqual(tonight + schedules)
    expect(from).toBeGreaterThan(getFirstSeedOfDay(0))
  })

  test('the command that repeats a part keeps the seeds and the other flags', () => {
    const args = ['--only=oracle,fuzz', '--cases=300']
    const numbers = { ...parse(...args).numbers, from: 7, batch: 8 }
    const repeated = formatRepeatCommand(args, numbers, 'fuzz').replace('npm run soak -- ', '')
    expect(parse(...repeated.split(' '))).toMatchObject({ numbers, names: { only: ['fuzz'] } })
  })

  test('names are separated by commas', () => {
    expect(parse('--only=oracle,fuzz').names).toEqual({ only: ['oracle', 'fuzz'] })
  })

  test.each([
    ['--controller=job,jobs', '--controller jobs: expected one of job'],
    ['--seeds=0', '--seeds 0: expected a positive integer'],
    ['--seeds=many', '--seeds many: expected a positive integer'],
  ])('%s is rejected', (flag, message) => {
    expect(() => parse(flag)).toThrow(message)
  })
})

test('successive turns reach every item', () => {
  expect([0, 1, 2].map((turn) => takeTurn(['a', 'b', 'c'], 2, turn).join(''))).toEqual(['ab', 'ca', 'bc'])
})

test('only the tests that CI leaves out are selected', () => {
  const source = ["test('a', run)", "  test.runIf(IS_SOAK)('b', run)", "test.each(rows)('c', run)"].join('\n')
  const soakFile = join('test', 'integration', 'a.soak.test.ts')
  const ordinaryFile = join('test', 'unit', 'cli', 'b.test.ts')
  for (const file of [soakFile, ordinaryFile]) {
    mkdirSync(dirname(join(root, file)), { recursive: true })
    writeFileSync(join(root, file), source)
  }
  writeFileSync(join(root, 'test', 'unit', 'c.test.ts'), "test('a', run)")
  expect(listSoakOnlyTestsByFile(root)).toEqual([[`${soakFile}:1`], [`${ordinaryFile}:2`]])
})

describe('the summary of the soak', () => {
  const passing: SoakPart = { name: 'passing', quickOmits: 'the rest', run: (totals) => void totals.passed++ }
  const throwing: SoakPart = { name: 'throwing', run: () => Promise.reject(new Error('no such file')) }
  const skipped: SoakPart = { name: 'skipped', run: () => undefined }

  async function run(parts: readonly SoakPart[], isQuick = false) {
    const lines: string[] = []
    const hasPassed = await runParts(parts, {
      isQuick,
      formatRepeat: (part) => `soak ${part}`,
      log: (line) => lines.push(line),
    })
    return { hasPassed, output: lines.join('\n') }
  }

  test('counts an exception as a failure, and includes the parts after it', async () => {
    const { hasPassed, output } = await run([throwing, passing])
    expect(hasPassed).toBe(false)
    expect(output).toContain('FAIL: throwing: Error: no such file')
    expect(output).toMatch(/\n1 passed, 1 failed$/)
  })

  test('says how to repeat the parts that failed', async () => {
    const { output } = await run([throwing, passing])
    expect(output.match(/Repeat: .*/g)).toEqual(['Repeat: soak throwing'])
  })

  test('names a part that checked nothing, which alone is no pass', async () => {
    expect(await run([skipped, passing])).toEqual({
      hasPassed: true,
      output: expect.stringContaining('skipped: SKIPPED'),
    })
    expect((await run([skipped])).hasPassed).toBe(false)
  })

  test('says what the quick size leaves out', async () => {
    expect((await run([passing], true)).output).toContain('Left out: the rest')
    expect((await run([passing])).output).not.toContain('Left out')
  })
})
