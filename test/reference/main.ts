/**
 * `npm run reference`: replays recordings of the real components and prints how many match. For the repository's own
 * recordings it exits 1 if the unmatched ones are not exactly the known failures.
 */
import { Command } from '@commander-js/extra-typings'
import { discoverFamilies, familyKey } from './families.ts'
import type { FamilyResult, UnmatchedRecording } from './family.ts'
import { compareWithKnownFailures, readKnownFailures, writeKnownFailures } from './known-failures.ts'
import { writeMatchingRuns } from './matching-runs.ts'
import { BUNDLED_RECORDINGS_DIR, getRecordingsDir } from './recording-files.ts'

type Score = Pick<FamilyResult, 'matched' | 'firstRun' | 'total'>

const command = new Command('reference')
  .description("Replays the recordings in $ORRERY_REFERENCE, by default the repository's own.")
  .option(
    '--only <names...>',
    'only families whose area/family contains one of the names, from the start of a segment',
    [''],
  )
  .option('--skip-slow', 'leave out families that run in real time (api/kubectl, node/kubelet/cli)')
  .option('--misses', 'show how each unmatched recording differs')
  .option('--all', 'with --misses, show every difference in full')
  .option('--json', 'print JSON')
  .option('--update', 'rewrite known-failures.json and matching-runs.json for the selected families')
  .parse()
const options = command.opts()
const usesBundledRecordings = getRecordingsDir() === BUNDLED_RECORDINGS_DIR
const { families, supportingFiles } = discoverFamilies(getRecordingsDir())
// A name starts a segment, so that `faults` does not select `api/defaults`.
const isRequested = (key: string): boolean => options.only.some((name) => `/${key}`.includes(`/${name}`))
const selected = families.filter((family) => isRequested(familyKey(family)) && !(options.skipSlow && family.isSlow))
if (selected.length === 0)
  command.error(`No recordings in ${getRecordingsDir()} match "${options.only.join(' ')}".`, { exitCode: 2 })
if (options.update && !usesBundledRecordings)
  command.error("--update applies to the repository's own recordings. Unset ORRERY_REFERENCE.", { exitCode: 2 })

const results: FamilyResult[] = []
for (const family of selected) {
  const result = await family.run({ skipSearch: [] })
  if (result.total === 0) continue
  results.push(result)
  if (!options.json) printScore(familyKey(result), result)
  if (!options.json && options.misses) process.stdout.write(result.misses.map(formatMiss).join(''))
  if (usesBundledRecordings && family.isSlow !== true) checkKnownFailures(result)
  if (options.update) writeMatchingRuns(familyKey(result), result.matchingRuns)
}
if (options.json) {
  const scores = results.map(({ misses, matchingRuns: _, ...score }) => ({
    ...score,
    unmatched: misses.map(({ name }) => name),
  }))
  process.stdout.write(`${JSON.stringify({ families: scores, supportingFiles })}\n`)
} else printSummary()

function checkKnownFailures(result: FamilyResult): void {
  const [known, key] = [readKnownFailures(), familyKey(result)]
  const { regressions, fixed } = compareWithKnownFailures(result, known[key] ?? [])
  for (const { name } of regressions) process.stderr.write(`NEW FAILURE  ${key}: ${name}\n`)
  for (const name of fixed) process.stderr.write(`FIXED  ${key}: ${name}\n`)
  if (regressions.length + fixed.length === 0) return
  if (options.update) writeKnownFailures({ ...known, [key]: result.misses.map(({ name }) => name) })
  else process.exitCode = 1
}

function printSummary(): void {
  // The per-plugin families look at the scheduler's cases a second time.
  const distinct = results.filter((result) => !familyKey(result).startsWith('scheduler/plugins/'))
  process.stdout.write('\n')
  for (const area of new Set(distinct.map((result) => result.area)))
    printScore(area, sumScores(distinct.filter((result) => result.area === area)))
  printScore('total', sumScores(distinct))
  process.stdout.write(`${supportingFiles.length} supporting files hold no cases; --json lists them.\n`)
}

function sumScores(scores: readonly Score[]): Score {
  const sum = (field: keyof Score): number => scores.reduce((count, score) => count + score[field], 0)
  return { matched: sum('matched'), firstRun: sum('firstRun'), total: sum('total') }
}

function printScore(label: string, { matched, firstRun, total }: Score): void {
  process.stdout.write(`${label}: matched ${matched} of ${total}, ${firstRun} in the first run\n`)
}

function formatMiss({ name, differences }: UnmatchedRecording): string {
  const shown = options.all ? differences : differences.slice(0, 5).map((text) => text.slice(0, 400))
  const lines = shown.map((text) => `    ${text}\n`)
  const rest = differences.length - lines.length
  return `  ${name}\n${lines.join('')}${rest > 0 ? `    and ${rest} more\n` : ''}`
}
