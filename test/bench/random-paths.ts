/** The `model-200` row: random paths through the rollout model, with the default stability window. */
import { createRolloutModel, formatDiagnostics, runModel } from '#machines/testing'

/** Returns milliseconds of CPU time over all threads, which is the time on one core. */
export async function measureRandomPaths(
  count: number,
  length: number,
  allowUnreached: readonly string[] = [],
): Promise<number> {
  const start = process.cpuUsage()
  const verdict = await runModel({ ...createRolloutModel(), paths: 'random', count, length, allowUnreached })
  if (!verdict.ok) throw new Error(formatDiagnostics(verdict))
  if (verdict.coverage.runs !== count) throw new Error(`only ${verdict.coverage.runs} paths ran`)
  const { user, system } = process.cpuUsage(start)
  return (user + system) / 1_000
}
