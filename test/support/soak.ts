/**
 * CI runs one test of every feature, and the soak runs the repetitions too. A whole file is left to the soak by the name
 * `*.soak.test.ts`, a test by `test.runIf(IS_SOAK)`, and rows of a table by the functions below.
 */
import { sampleEvenly } from './sample-evenly.ts'

export const IS_SOAK = Boolean(process.env['ORRERY_SOAK'])

/**
 * Returns every row in the soak, and otherwise `count` evenly spaced rows, starting with the first. Use it only for
 * repetitions, such as seeds: a row that reaches code which the others do not is a feature, and must run in CI.
 */
export const sampleRows = <const T>(rows: readonly T[], count: number): readonly T[] =>
  IS_SOAK ? rows : sampleEvenly(rows, count)

/** Returns its arguments in the soak, and otherwise nothing. Spread it into a table, for the rows that repeat others. */
export const soakRows = <const T>(...rows: readonly T[]): readonly T[] => (IS_SOAK ? rows : [])

/**
 * Returns every row in the soak, and otherwise every `period`th row, starting at `turn`. For two nested tables, pass the
 * index of the outer row as `turn`: CI then runs each row of both, and the soak runs each combination.
 *
 * @param period Default: the number of rows, which selects one.
 */
export const takeTurns = <const T>(rows: readonly T[], turn: number, period = rows.length): readonly T[] =>
  rows.filter((_, index) => IS_SOAK || index % period === turn % period)
