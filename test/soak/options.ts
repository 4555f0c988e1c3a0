/** The flags of `npm run soak`. */
import { parseArgs } from 'node:util'

/** No part uses more seeds than this by default. */
const SEEDS_PER_DAY = 10_000
const DAY_MS = 86_400_000

/** Returns the first seed of the full soak, which gets new seeds each day. */
export const getFirstSeedOfDay = (unixMs: number): number => Math.floor(unixMs / DAY_MS) * SEEDS_PER_DAY + 1

/** The defaults of the numeric flags. The quick soak starts after the seeds and cases that CI runs. */
const DEFAULTS = {
  from: { full: getFirstSeedOfDay(Date.now()), quick: 101 },
  batch: { full: getFirstSeedOfDay(Date.now()), quick: 101 },
  runs: { full: 1_000, quick: 1 },
  schedules: { full: 10_000, quick: 6 },
  sequences: { full: 510, quick: 5 },
  seeds: { full: 200, quick: 1 },
  'recovery-seeds': { full: 2_500, quick: 7 },
  cases: { full: 100_000, quick: 100 },
  'real-cases': { full: 50_000, quick: 200 },
  'real-sequences': { full: 100, quick: 3 },
  'oracle-cases': { full: 5_000, quick: 4 },
  'oracle-models': { full: 500, quick: 2 },
  'cause-cases': { full: 300, quick: 2 },
  'picture-cases': { full: 300, quick: 2 },
  'idle-cases': { full: 1_000, quick: 1 },
  kills: { full: 200, quick: 2 },
  searches: { full: 10, quick: 1 },
  concurrency: { full: 8, quick: 8 },
  states: { full: 20_000_000, quick: 100_000 },
}
type NumericFlag = keyof typeof DEFAULTS
const NUMERIC_FLAGS = Object.keys(DEFAULTS) as NumericFlag[]

const NAME_FLAGS = ['only', 'scenario', 'controller', 'release', 'test'] as const
type NameFlag = (typeof NAME_FLAGS)[number]

export interface SoakOptions {
  readonly isQuick: boolean
  /** The kubeconfig context of a real cluster. */
  readonly context: string | undefined
  readonly shouldRecord: boolean
  readonly numbers: Readonly<Record<NumericFlag, number>>
  /** The names that each flag selects. A flag that was not given has no entry. */
  readonly names: Readonly<Partial<Record<NameFlag, readonly string[]>>>
}

/**
 * @param knownNames The names that each flag accepts, as a comma-separated list.
 * @throws {Error} For an unknown flag or name, and for a number that is not a positive integer.
 */
export function parseSoakOptions(args: string[], knownNames: Record<NameFlag, readonly string[]>): SoakOptions {
  const flags: Record<string, { type: 'string' | 'boolean' }> = {
    quick: { type: 'boolean' },
    context: { type: 'string' },
    record: { type: 'boolean' },
  }
  for (const flag of [...NUMERIC_FLAGS, ...NAME_FLAGS]) flags[flag] = { type: 'string' }
  const { values } = parseArgs({ args, options: flags })
  const isQuick = values['quick'] === true

  const numbers = {} as Record<NumericFlag, number>
  for (const flag of NUMERIC_FLAGS) {
    const number = Number(values[flag] ?? DEFAULTS[flag][isQuick ? 'quick' : 'full'])
    if (!Number.isInteger(number) || number < 1)
      throw new Error(`--${flag} ${values[flag]}: expected a positive integer`)
    numbers[flag] = number
  }

  const names: Partial<Record<NameFlag, readonly string[]>> = {}
  for (const flag of NAME_FLAGS) {
    const selected = values[flag]?.toString().split(',')
    if (selected === undefined) continue
    const unknown = selected.find((name) => !knownNames[flag].includes(name))
    if (unknown !== undefined) throw new Error(`--${flag} ${unknown}: expected one of ${knownNames[flag].join(', ')}`)
    names[flag] = selected
  }
  return { isQuick, context: values['context']?.toString(), shouldRecord: values['record'] === true, numbers, names }
}

/** Returns the command that runs one part again with the same arguments and seeds. */
export function formatRepeatCommand(args: readonly string[], numbers: SoakOptions['numbers'], part: string): string {
  const otherFlags = args.join(' ').replaceAll(/--(only|from|batch)[= ]\S+ ?/g, '')
  return `npm run soak -- --only ${part} --from ${numbers.from} --batch ${numbers.batch} ${otherFlags}`.trim()
}

/** Returns `count` consecutive items, wrapping around. Each increment of `turn` selects the next ones. */
export function takeTurn<T>(items: readonly T[], count: number, turn: number): readonly T[] {
  const start = (turn * count) % items.length
  return [...items.slice(start), ...items.slice(0, start)].slice(0, count)
}
