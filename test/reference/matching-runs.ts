/**
 * The parameters of the runs with which searches have ended. CI tries such a run first, and so saves the runs that led to
 * it. If the run no longer matches, the whole search follows, so an outdated entry only costs time.
 * `npm run reference -- --update` rewrites the file.
 */
import { readFileSync, writeFileSync } from 'node:fs'
import type { MatchingRuns } from './family.ts'

const FILE = new URL('matching-runs.json', import.meta.url)

/** Returns the runs by `area/family`. */
export const readMatchingRuns = (): Readonly<Record<string, MatchingRuns>> => JSON.parse(readFileSync(FILE, 'utf8'))

export function writeMatchingRuns(key: string, runs: MatchingRuns): void {
  const entries = Object.entries({ ...readMatchingRuns(), [key]: runs })
    .filter(([, ofFamily]) => Object.keys(ofFamily).length > 0)
    .sort(([a], [b]) => (a < b ? -1 : 1))
  writeFileSync(FILE, `${JSON.stringify(Object.fromEntries(entries), null, 2)}\n`)
}
