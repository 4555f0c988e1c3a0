/** Runs the API fuzzer at full size, printing progress and each distinct failure when it is first found. */
import type { KubernetesVersion } from '#api/versions/releases'
import { createBaseCluster } from '../integration/fuzz/corpus.ts'
import {
  ASPECTS,
  type Aspect,
  findDifference,
  startRealServer,
  startSimulatedServer,
  toRealRelease,
} from '../integration/fuzz/differential.ts'
import { BATCH_SIZE, Fuzzer, formatFailure } from '../integration/fuzz/fuzzer.ts'
import { explainUnavailable, isIsolated, runIsolated } from '../support/real-kubernetes.ts'
import { type SoakTotals, ThrottledLogger } from './outcome.ts'

/** @param cases Rounded up to whole batches. */
export function runFuzzer(outcome: SoakTotals, cases: number, firstBatch: number): void {
  const fuzzer = new Fuzzer(createBaseCluster())
  const progress = new ThrottledLogger()
  const summarize = (): string =>
    `fuzz: ${fuzzer.cases} of ${cases} cases, ${Math.round((100 * fuzzer.accepted) / fuzzer.cases)}% accepted, ${fuzzer.failures.size} distinct failures`
  for (let index = 0; index * BATCH_SIZE < cases; index++) {
    const printed = fuzzer.failures.size
    fuzzer.runBatch(firstBatch + index)
    for (const failure of [...fuzzer.failures.values()].slice(printed)) console.log(formatFailure(failure))
    progress.log(summarize)
  }
  console.log(summarize())
  const failed = [...fuzzer.failures.values()].reduce((sum, { count }) => sum + count, 0)
  outcome.failed += failed
  outcome.passed += fuzzer.cases - failed
}

/**
 * Returns whether this process can start the API server of `release`. Otherwise it prints why they are skipped, or runs
 * that part of the soak in a loopback-only namespace and counts the result.
 */
function canRunHere(totals: SoakTotals, release: string, args: readonly string[]): boolean {
  const reason = explainUnavailable(release)
  if (reason !== undefined) console.log(`SKIPPED on real Kubernetes ${release}: ${reason}`)
  else if (isIsolated()) return true
  else totals[runIsolated([...process.argv.slice(1), ...args]) === 0 ? 'passed' : 'failed']++
  return false
}

const REQUIRED_AGREEMENT = 0.999

/**
 * Compares the simulator with the real server of a release. It prints each request that only one of them accepts, as a
 * line that `test/integration/fuzz/record.ts` can add to the regression tests.
 */
export async function compareWithRealApiServer(
  outcome: SoakTotals,
  version: KubernetesVersion,
  cases: number,
  firstBatch: number,
): Promise<void> {
  const release = toRealRelease(version)
  if (!canRunHere(outcome, release, ['--only', 'real-api', '--release', version])) return
  const { server: simulated, profile } = await startSimulatedServer(version)
  const { server: real, stop } = await startRealServer(release, profile)
  const differences: Aspect[] = []
  const count = (aspect: Aspect): number => differences.filter((each) => each === aspect).length
  const progress = new ThrottledLogger()
  let total = 0
  const summarize = (): string =>
    `real ${release}: ${total} cases; differences in ${ASPECTS.map((aspect) => `${aspect}: ${count(aspect)}`).join(', ')}`
  for (let batch = firstBatch; total < cases; batch++) {
    for (const request of real.generateBatch(profile, batch)) {
      const [expected, actual] = await Promise.all([real.answer(request), simulated.answer(request)])
      const aspect = findDifference(expected, actual)
      total++
      if (aspect !== undefined) differences.push(aspect)
      if (aspect === 'acceptance')
        console.log(
          JSON.stringify({ request, real: expected.message ?? 'accepted', simulated: actual.message ?? 'accepted' }),
        )
    }
    progress.log(summarize)
  }
  stop()
  const agreement = 1 - count('acceptance') / total
  console.log(`${summarize()}\n${(100 * agreement).toFixed(3)}% agree on acceptance`)
  outcome[agreement >= REQUIRED_AGREEMENT ? 'passed' : 'failed']++
}
