/** Replays recorded commands with the real kubectl against a live simulated cluster and compares the output. */
import { join } from 'node:path'
import { KubectlCaseRunner, type KubectlFixtures, type RecordedKubectlCase } from '#test/e2e/kubectl/recorded'
import { hasKubectl } from '#test/support/kubectl/session'
import { type RecordingFamily, type ReplayOutcome, summarizeOutcomes } from '../family.ts'
import { readJsonFile, readJsonLines } from '../recording-files.ts'

export const kubectlFamily: RecordingFamily = {
  area: 'api',
  family: 'kubectl',
  isSlow: true,
  async replay(folder) {
    const cases = readJsonLines<RecordedKubectlCase & { readonly sharedNamespace?: true }>(
      join(folder, 'api/kubectl/cases.jsonl'),
    )
    const fixtures = readJsonFile<KubectlFixtures>(join(folder, 'api/kubectl/fixtures.json'))
    if (cases === undefined) return undefined
    if (fixtures === undefined) throw new Error('api/kubectl/fixtures.json is missing')
    if (!hasKubectl()) throw new Error('kubectl v1.32 is not on the PATH')
    const environment = await KubectlCaseRunner.create(fixtures)
    const outcomes: ReplayOutcome[] = []
    // Read-only cases run first, because the other cases leave objects behind.
    for (const testCase of cases.toSorted(
      (a, b) => Number(b.sharedNamespace ?? false) - Number(a.sharedNamespace ?? false),
    ))
      outcomes.push({ name: testCase.name, differences: await environment.runCase(testCase) })
    environment.end()
    return summarizeOutcomes('api', 'kubectl', outcomes)
  },
}
