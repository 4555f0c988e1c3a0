import { type TestAPI, test } from 'vitest'
import { fileSummary } from '../file-summary.ts'

/**
 * Returns vitest's `test`, extended so that the file's summary is printed after its last case. It must be called while
 * each file is collected, because vitest forgets the fixtures of earlier files that have shared the process.
 */
export const createSummarizedTest = (): TestAPI<object> =>
  test.extend<{ orreryFileSummary: undefined }>({
    orreryFileSummary: [
      // oxlint-disable-next-line no-empty-pattern -- vitest requires the context to be destructured.
      async ({}, use) => {
        fileSummary.defer()
        await use(undefined)
        fileSummary.finish()
      },
      { scope: 'file', auto: true },
    ],
  })
