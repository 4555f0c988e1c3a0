/** Reads and writes the snapshot of how many states and transitions the model of each built-in machine reaches. */
import { join } from 'node:path'
import type { AnyStateMachine } from 'xstate'
import type { MachineModel } from '#runtime/public-api/testing'

export const COVERAGE_SNAPSHOT = join(import.meta.dirname, 'built-in-coverage.md')

/** The rows of the snapshot's table, by the ID of their machine. */
export type CoverageRows = ReadonlyMap<string, string>

export function renderCoverageRow({ logic, coverage, unreachedReasons }: MachineModel<AnyStateMachine>): string {
  const { states, transitions } = coverage
  const reasons = Object.entries(unreachedReasons).map(([state, reason]) => `\`${state}\`: ${reason}`)
  return `| \`${logic.id}\` | ${states.reached}/${states.total} | ${transitions.reached}/${transitions.total} | ${reasons.join(' ')} |`
}

export function renderCoverageSnapshot(rows: CoverageRows): string {
  return `# Models of the built-in machines

This snapshot of \`built-in.test.ts\` counts the states and transitions that the generated paths of each machine reach by default.

| Machine | States reached | Transitions reached | States not reached |
|---|---|---|---|
${[...rows.values()].sort().join('\n')}
`
}

export function parseCoverageSnapshot(snapshot: string): CoverageRows {
  return new Map([...snapshot.matchAll(/^\| `([^`]+)` \|.*/gm)].map(([row, id = '']) => [id, row]))
}

/**
 * Describes each machine that has more unreached transitions than the snapshot records. Comparing the reached ones
 * instead would report the deletion of a transition as a fall.
 */
export function describeCoverageFalls(recorded: CoverageRows, measured: CoverageRows): string[] {
  const falls: string[] = []
  for (const [id, row] of measured) {
    const recordedRow = recorded.get(id)
    if (recordedRow === undefined) continue
    const before = parseTransitionCounts(recordedRow)
    const after = parseTransitionCounts(row)
    if (countUnreached(after) > countUnreached(before))
      falls.push(`The model coverage of ${id} fell from ${before} to ${after} transitions.`)
  }
  return falls
}

/** Returns the cell of a row that counts the transitions, such as `8/9`. */
function parseTransitionCounts(row: string): string {
  const counts = /^\| `[^`]+` \| \d+\/\d+ \| (\d+\/\d+) \|/.exec(row)?.[1]
  if (counts === undefined) throw new Error(`${COVERAGE_SNAPSHOT}: invalid row: ${row}`)
  return counts
}

function countUnreached(counts: string): number {
  const [reached, total] = counts.split('/')
  return Number(total) - Number(reached)
}
