/** What the oracle expects of a case under each kind of front end. */

import { deriveRandom } from '#actor-model/contract'
import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster } from '#runtime/cluster/create'
import type { Fault } from '#runtime/faults/kinds'
import { drawFirstOffsetMs, generateRandomFaults } from '#runtime/faults/random'
import type { OracleCase } from './case.ts'
import { type Expectation, judgeRun, judgeTest, type OracleRun, type Outcome } from './oracle.ts'

const bootedClusters = new Map<string, Cluster>()
const judgedRuns = new WeakMap<OracleCase, Map<string, OracleRun>>()

export function forkCluster({ nodes }: OracleCase, seed: number): Cluster {
  const key = `${nodes} ${seed}`
  const cluster = bootedClusters.get(key) ?? createCluster({ nodes, seed })
  bootedClusters.set(key, cluster)
  return cluster.fork()
}

function getRun(testCase: OracleCase, seed: number, faults: readonly Fault[]): OracleRun {
  const key = JSON.stringify([seed, faults])
  const runs = judgedRuns.get(testCase) ?? new Map<string, OracleRun>()
  const run = runs.get(key) ?? judgeRun(forkCluster(testCase, seed), testCase, faults)
  judgedRuns.set(testCase, runs.set(key, run))
  return run
}

export const expectRun = (testCase: OracleCase, seed: number, faults: readonly Fault[]): Expectation =>
  judgeTest([getRun(testCase, seed, faults)])

export function expectSearch(testCase: OracleCase): Expectation {
  const { profile } = testCase
  const runs = Array.from({ length: testCase.seeds }, (_, index) => {
    const seed = testCase.seed + index
    if (profile === undefined) return getRun(testCase, seed, [])
    const cluster = forkCluster(testCase, seed)
    // The generator reads only the cluster's hosts, which a case does not change.
    const generate = (action: number, fromMs: number, originMs: number): readonly Fault[] => {
      const actionSeed = deriveRandom(seed, action)
      const startMs = fromMs + drawFirstOffsetMs(actionSeed, profile.every)
      return generateRandomFaults(cluster, { ...profile, until: originMs + profile.until }, actionSeed, startMs)
    }
    return judgeRun(cluster, testCase, generate)
  })
  return judgeTest(runs, testCase)
}

export const toSearchOptions = ({ seeds, stableFor, profile }: OracleCase) =>
  ({ seeds, stableFor, faults: profile?.kinds ?? 'none', every: profile?.every, until: profile?.until }) as const

/** A vitest case shows only a message, which has no field for the object. */
export function parseVitestError(message: string | undefined): Outcome {
  if (message === undefined) return { status: 'passed' }
  if (/^(Error: )?INCONCLUSIVE/.test(message)) return { status: 'inconclusive' }
  if (message.includes('since you queried it')) return { status: 'invalid' }
  if (!message.includes('Replay:')) throw new Error(`not a verdict: ${message}`)
  const [property = 'exception'] = /(always|eventually|sometimes) \d+/.exec(message) ?? []
  return { status: 'failed', property }
}

export const isAccepted = ({ outcomes }: Expectation, actual: Outcome): boolean =>
  outcomes.some(
    ({ status, property, object }) =>
      status === actual.status && property === actual.property && (!('object' in actual) || object === actual.object),
  )
