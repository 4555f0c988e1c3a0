/** Runs recorded kubectl cases that need no waiting. `npm run reference -- --only api/kubectl` runs all cases. */
import { join } from 'node:path'
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest'
import { BUNDLED_RECORDINGS_DIR, readJsonFile, readJsonLines } from '#test/reference/recording-files'
import { hasKubectl } from '#test/support/kubectl/session'
import { skipUnlessInstalled } from '#test/support/prerequisites'
import { KubectlCaseRunner, type KubectlFixtures, type RecordedKubectlCase } from './recorded.ts'

const isKubectlInstalled = hasKubectl()
const folder = join(BUNDLED_RECORDINGS_DIR, 'api/kubectl')
const cases = (
  readJsonLines<RecordedKubectlCase & { readonly category: string }>(join(folder, 'cases.jsonl')) ?? []
).filter(({ category }) => ['errors', 'api', 'explain'].includes(category))
let runner: KubectlCaseRunner

beforeAll(async () => {
  if (isKubectlInstalled)
    runner = await KubectlCaseRunner.create(readJsonFile<KubectlFixtures>(join(folder, 'fixtures.json')) ?? {})
})
afterAll(() => {
  if (isKubectlInstalled) runner.end()
})
beforeEach((context) => skipUnlessInstalled(context, 'kubectl v1.32', isKubectlInstalled))

describe('kubectl output matches the recording from a real server', () => {
  test.each(cases.map((testCase) => [testCase.name, testCase] as const))('%s', async (_, testCase) => {
    expect(await runner.runCase(testCase)).toEqual([])
  })
})
