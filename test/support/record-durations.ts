/** `npm run durations`: copies the times of the long test files from the reports of a whole `.ci/run`. */
import { readFileSync, writeFileSync } from 'node:fs'
import type { JsonTestResults } from 'vitest/node'
import { toRepositoryPath } from './sequencer.ts'

const MIN_SECONDS = 3

const readReport = (stage: string): JsonTestResults => JSON.parse(readFileSync(`.ci/reports/${stage}.json`, 'utf8'))

const rows = ['integration', 'e2e', 'real-time']
  .flatMap((stage) => readReport(stage).testResults)
  .flatMap(({ name, startTime, endTime }) => {
    const file = toRepositoryPath(name)
    return file === undefined ? [] : [[file, Math.round((endTime - startTime) / 1_000)] as const]
  })
  .filter(([, seconds]) => seconds >= MIN_SECONDS)
  .sort(([, a], [, b]) => b - a)
writeFileSync('test/support/durations.json', `${JSON.stringify(Object.fromEntries(rows), undefined, 2)}\n`)
