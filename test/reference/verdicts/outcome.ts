/** Reduces a verdict to what the simulator and a real cluster must agree on, and compares the two. */
import { readFileSync, writeFileSync } from 'node:fs'
import { KUBERNETES_VERSIONS, type KubernetesVersion } from '#api/versions/releases'
import { runModel, type Verdict, type VerdictStatus } from '#runtime/public-api/testing'
import { executeScenario } from '#runtime/testing/scenario/scenario'
import { createTest } from './cases.ts'
import type { KnownDifference, VerdictCase } from './types.ts'

export interface Outcome {
  readonly status: VerdictStatus
  /** What has failed first, or why the test is inconclusive. */
  readonly reason?: string
}

interface Recording {
  /** The version of the real API server, such as `v1.34.3`. */
  readonly serverVersion: string
  readonly outcomes: Readonly<Record<string, Outcome>>
}

const RECORDING_FILE = new URL('./recorded.json', import.meta.url)

export const readRecording = (): Recording => JSON.parse(readFileSync(RECORDING_FILE, 'utf8')) as Recording

/** Keeps the recorded outcomes of other tests if they come from the same version. */
export function updateRecording({ serverVersion, outcomes }: Recording): void {
  const previous = readRecording()
  const kept = previous.serverVersion === serverVersion ? previous.outcomes : {}
  const entries = Object.entries({ ...kept, ...outcomes }).sort(([a], [b]) => a.localeCompare(b))
  writeFileSync(
    RECORDING_FILE,
    `${JSON.stringify({ serverVersion, outcomes: Object.fromEntries(entries) }, null, 2)}\n`,
  )
}

/** @throws When the simulator does not have the release of the server. */
export function toSimulatedVersion(serverVersion: string): KubernetesVersion {
  const version = KUBERNETES_VERSIONS.find((each) => serverVersion.startsWith(`v${each}.`))
  if (version === undefined)
    throw new Error(`the cluster runs ${serverVersion}; use one of ${KUBERNETES_VERSIONS.join(', ')}`)
  return version
}

export async function simulate(testCase: VerdictCase, kubernetesVersion: KubernetesVersion): Promise<Outcome> {
  const test = createTest(testCase, { nodes: 2, kubernetesVersion })
  // Only the verdict is compared, so a scenario's failure is not replayed for an explanation.
  return toOutcome('body' in test ? executeScenario(test) : await runModel(test))
}

export function toOutcome({ status, failures, inconclusive }: Verdict): Outcome {
  const first = failures[0] ?? inconclusive[0]
  if (first === undefined) return { status }
  // The message of a condition or wait has times in it. That of an assertion or command tells what was found.
  const isWait = ['always', 'eventually', 'wait'].includes(first.kind)
  if (status === 'failed' && isWait) return { status, reason: `${first.kind}: ${first.property}` }
  return { status, reason: first.message }
}

export const formatOutcome = ({ status, reason }: Outcome): string =>
  reason === undefined ? status : `${status} (${reason})`

export type Agreement = 'same' | 'unexpected' | KnownDifference['kind']

/** Two outcomes are the same if both have passed, or have failed for the same reason. */
export function compareOutcomes(simulated: Outcome, real: Outcome, known?: KnownDifference['kind']): Agreement {
  if (simulated.status === 'inconclusive') return 'unexpected'
  // A test that needs more rights must be refused, and no other difference excuses a missing verdict.
  if (known === 'rights') return real.status === 'inconclusive' ? known : 'unexpected'
  if (real.status === 'inconclusive') return 'unexpected'
  if (simulated.status !== real.status) return known ?? 'unexpected'
  if (simulated.reason === real.reason) return 'same'
  return known === 'race' ? known : 'unexpected'
}
