import { expect, test } from 'vitest'
import { compareObservations } from './compare.ts'
import type { Observations } from './recording.ts'

const NOTHING: Observations = { series: {}, commands: {}, lost: {} }
const listVerdicts = (real: Observations, runs: readonly Observations[]): string =>
  compareObservations(real, runs)
    .map(({ text, isIgnored }) => (isIgnored ? 'ignored' : text.split(' ')[0]))
    .join()

/** Parses series in the notation of the differences, such as `true false@10`. */
function observe(fields: Readonly<Record<string, string>>): Observations {
  const parseChange = (change: string) => {
    const [value = '', seconds = -1] = change.split('@')
    return [Number(seconds), value] as const
  }
  const entries = Object.entries(fields).map(([key, text]) => [key, text.split(' ').map(parseChange)] as const)
  return { ...NOTHING, series: Object.fromEntries(entries) }
}

test.each([
  ['ready', 'a b@10', ['a b@13'], ''],
  ['ready', 'a b@10', ['a b@13.1'], 'TIME'],
  ['ready', 'a b@10', ['a b@7'], ''],
  ['ready', 'a b@10', ['a b@6.9'], 'TIME'],
  ['ready', 'a b@10', ['a b@0', 'a b@20', 'a'], ''],
  ['ready', 'a', ['b'], 'OUTCOME'],
  ['ready', 'a b@4.1 c@10', ['a c@10'], ''],
  ['ready', 'a b@4 c@10', ['a c@10'], 'ORDER'],
  ['ready', 'a b@9 a@10', ['a'], 'ORDER'],
  ['state', 'a b@9 a@10', ['a'], ''],
  ['ready', '3 2@9 1@10', ['3 1@10'], ''],
  ['ready', '3 0@9 1@10', ['3 1@10'], 'ORDER'],
])('%s: "%s" against %j gives "%s"', (field, real, runs, expected) => {
  const read = (text: string) => observe({ [`web ${field}`]: text })
  expect(listVerdicts(read(real), runs.map(read))).toBe(expected)
})

test('a pod that is missing, extra or late counts once', () => {
  const createdAt = (seconds: number) => observe({ 'db+1 life': `exists@${seconds}`, 'db+1 restarts': `0@${seconds}` })
  expect(listVerdicts(createdAt(1), [NOTHING])).toBe('OUTCOME')
  expect(listVerdicts(NOTHING, [createdAt(1)])).toBe('OUTCOME')
  expect(listVerdicts(createdAt(1), [createdAt(9)])).toBe('TIME,ignored')
})

test.each([
  [0, 0, ''],
  [0, 1, 'LOSS'],
  [1, 0, 'LOSS'],
  [1, 11, ''],
  [1, 12, 'LOSS'],
  [100, 80, ''],
  [100, 79, 'LOSS'],
])('%i lost requests against %i give "%s"', (real, simulated, expected) => {
  expect(listVerdicts({ ...NOTHING, lost: { web: real } }, [{ ...NOTHING, lost: { web: simulated } }])).toBe(expected)
})

test('a command must have its real result with some seed', () => {
  const succeeds: Observations = { ...NOTHING, commands: { drain: 'ok' } }
  const fails: Observations = { ...NOTHING, commands: { drain: 'fails' } }
  expect(listVerdicts(succeeds, [fails])).toBe('OUTCOME')
  expect(listVerdicts(succeeds, [fails, succeeds])).toBe('')
})
