/**
 * CI runs one test of every feature, and the soak runs the repetitions too. A whole file is left to the soak by the name
 * `*.soak.test.ts`, a test by `test.runIf(IS_SOAK)`, and rows of a table by `sampleRows`.
 */
import { sampleEvenly } from './sample-evenly.ts'

export const IS_SOAK = Boolean(process.env['ORRERY_SOAK'])

/**
 * Returns every row in the soak, and otherwise `count` evenly spaced rows, starting with the first. Use it only for
 * repetitions, such as seeds: a row that reaches code which the others do not is a feature, and must run in CI.
 */
export const sampleRows = <const T>(rows: readonly T[], count: number): readonly T[] =>
  IS_SOAK ? rows : sampleEvenly(rows, count)
