/** Runs the tests of `test/reference/verdicts` on the simulator and on a real cluster, and compares their verdicts. */
import { execFile, execFileSync } from 'node:child_process'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import type { Verdict } from '#runtime/public-api/testing'
import {
  type Agreement,
  compareOutcomes,
  formatOutcome,
  type Outcome,
  simulate,
  toOutcome,
  toSimulatedVersion,
  updateRecording,
} from '../reference/verdicts/outcome.ts'
import type { VerdictCase } from '../reference/verdicts/types.ts'
import type { SoakTotals } from './outcome.ts'

const ROOT = fileURLToPath(new URL('../..', import.meta.url))
const RESULTS_FOLDER = join(ROOT, 'orrery-results', 'real-cluster')
const TEST_TIMEOUT_MS = 20 * 60_000

const LABELS: Readonly<Record<Agreement, string>> = {
  same: 'same verdict',
  race: 'declared race',
  design: 'differs by design',
  rights: 'needs more rights',
  unexpected: 'FAIL',
}

export interface RealClusterOptions {
  /** The kubeconfig context. Without one, nothing runs. */
  readonly context: string | undefined
  /** How many tests run on the real cluster at a time. */
  readonly concurrency: number
  /** Whether to save the real verdicts for CI. */
  readonly shouldRecord: boolean
}

interface TimedOutcome {
  readonly outcome: Outcome
  readonly seconds: number
}

interface SimulatedCase {
  readonly testCase: VerdictCase
  readonly simulated: TimedOutcome
}

interface Comparison extends SimulatedCase {
  readonly real: TimedOutcome
  readonly agreement: Agreement
}

/** A declared difference lowers the printed agreement, and counts as neither passed nor failed. */
export async function compareWithRealCluster(
  totals: SoakTotals,
  cases: readonly VerdictCase[],
  options: RealClusterOptions,
): Promise<void> {
  const { context, concurrency, shouldRecord } = options
  if (context === undefined) {
    console.log('SKIPPED on a real cluster: name a disposable one with --context, such as --context kind-kind')
    return
  }
  const serverVersion = readServerVersion(context)
  const version = toSimulatedVersion(serverVersion)
  // Each test is a process of its own, which would otherwise compile the source.
  execFileSync('npm', ['run', 'build', '--', '--code'], { cwd: ROOT })
  mkdirSync(RESULTS_FOLDER, { recursive: true })

  // The simulator goes first, so that it takes no CPU time from a cluster on this machine.
  console.log(`Simulating ${cases.length} tests on Kubernetes ${version}`)
  const pending: SimulatedCase[] = []
  for (const testCase of cases) pending.push({ testCase, simulated: await measure(() => simulate(testCase, version)) })

  console.log(`Running them on ${context} (${serverVersion}), ${concurrency} at a time. Output: ${RESULTS_FOLDER}`)
  const comparisons: Comparison[] = []
  const drain = async (queue: SimulatedCase[]): Promise<void> => {
    for (let next = queue.shift(); next !== undefined; next = queue.shift()) {
      const comparison = await compare(next, context)
      comparisons.push(comparison)
      console.log(`${comparisons.length}/${cases.length} ${formatComparison(comparison)}`)
    }
  }
  const concurrent = pending.filter(({ testCase }) => !testCase.runsAlone)
  await Promise.all(Array.from({ length: concurrency }, () => drain(concurrent)))
  await drain(pending.filter(({ testCase }) => testCase.runsAlone))

  totals.passed += count(comparisons, 'same')
  totals.failed += count(comparisons, 'unexpected')
  console.log(formatSummary(comparisons))
  const outcomes = Object.fromEntries(comparisons.map(({ testCase, real }) => [testCase.name, real.outcome]))
  if (shouldRecord) updateRecording({ serverVersion, outcomes })
}

function readServerVersion(context: string): string {
  const args = ['--context', context, '--request-timeout=30s', 'get', '--raw', '/version']
  return (JSON.parse(execFileSync('kubectl', args, { encoding: 'utf8' })) as { gitVersion: string }).gitVersion
}

async function measure(run: () => Promise<Outcome>): Promise<TimedOutcome> {
  const startedAt = performance.now()
  const outcome = await run()
  return { outcome, seconds: (performance.now() - startedAt) / 1_000 }
}

async function compare({ testCase, simulated }: SimulatedCase, context: string): Promise<Comparison> {
  const real = await measure(() => runOnRealCluster(testCase.name, context))
  const agreement = compareOutcomes(simulated.outcome, real.outcome, testCase.knownDifference?.kind)
  return { testCase, simulated, real, agreement }
}

function runOnRealCluster(name: string, context: string): Promise<Outcome> {
  const args = ['cli/orrery.js', 'test', 'test/reference/verdicts/selected.ts', '--context', context, '--json']
  const env = { ...process.env, ORRERY_VERDICT_CASE: name }
  return new Promise((resolve) => {
    execFile(process.execPath, args, { cwd: ROOT, env, timeout: TEST_TIMEOUT_MS }, (_error, stdout, stderr) => {
      writeFileSync(join(RESULTS_FOLDER, `${name}.txt`), stderr + stdout)
      try {
        const [verdict] = JSON.parse(stdout) as [Verdict]
        resolve(toOutcome(verdict))
      } catch {
        resolve({ status: 'inconclusive', reason: `orrery printed no verdict: ${stderr.trim().split('\n').at(-1)}` })
      }
    })
  })
}

const count = (comparisons: readonly Comparison[], agreement: Agreement): number =>
  comparisons.filter((each) => each.agreement === agreement).length

function formatComparison({ testCase, simulated, real, agreement }: Comparison): string {
  const heading = `${LABELS[agreement]}: ${testCase.name} (simulated ${simulated.seconds.toFixed(1)}s, real ${real.seconds.toFixed(0)}s)`
  if (agreement === 'same') return `${heading}: ${real.outcome.status}`
  const lines = [heading, `Simulated: ${formatOutcome(simulated.outcome)}`, `Real:      ${formatOutcome(real.outcome)}`]
  if (testCase.knownDifference !== undefined) lines.push(`Declared:  ${testCase.knownDifference.reason}`)
  return lines.join('\n  ')
}

function formatSummary(comparisons: readonly Comparison[]): string {
  const lines = [`${count(comparisons, 'same')} of ${comparisons.length} tests have the same verdict.`]
  for (const [agreement, label] of Object.entries(LABELS)) {
    const names = comparisons.filter((each) => each.agreement === agreement).map(({ testCase }) => testCase.name)
    if (agreement !== 'same' && names.length > 0) lines.push(`  ${label} (${names.length}): ${names.join(', ')}`)
  }
  const sumSeconds = (side: 'simulated' | 'real'): number =>
    Math.round(comparisons.reduce((sum, each) => sum + each[side].seconds, 0))
  lines.push(
    `Added up, they took ${sumSeconds('simulated')}s on the simulator and ${sumSeconds('real')}s on the real cluster.`,
  )
  return lines.join('\n')
}
