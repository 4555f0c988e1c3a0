import { readFileSync, writeFileSync } from 'node:fs'
import { expect } from 'vitest'

/** The committed count of one row: its steps, or the bytes that a step allocates. */
export interface StepBaseline {
  readonly count: number
  /** Every rise of the count, oldest first. */
  readonly rises?: readonly { readonly from: number; readonly to: number; readonly reason: string }[]
}

/**
 * Returns the baseline with a new count.
 *
 * @param previous Undefined for a new row.
 * @throws {Error} When the count rises, and `reason` is blank.
 */
export function updateBaseline(previous: StepBaseline | undefined, count: number, reason = ''): StepBaseline {
  if (previous === undefined || count <= previous.count) return { ...previous, count }
  if (reason.trim() === '')
    throw new Error(
      `The count rises from ${previous.count} to ${count}. Remove the extra work, or say in ORRERY_STEPS_REASON why it is needed.`,
    )
  return { count, rises: [...(previous.rises ?? []), { from: previous.count, to: count, reason }] }
}

/** Requires a count to be within the factor `tolerance` of the one in `file`. `ORRERY_UPDATE_STEPS` stores it first. */
export function expectCommittedCount(file: URL, name: string, count: number, tolerance: number): void {
  const committed = JSON.parse(readFileSync(file, 'utf8')) as Record<string, StepBaseline>
  if (process.env.ORRERY_UPDATE_STEPS) {
    committed[name] = updateBaseline(committed[name], count, process.env.ORRERY_STEPS_REASON)
    writeFileSync(file, `${JSON.stringify(committed, undefined, 2)}\n`)
  }
  const expected = committed[name]?.count ?? 0
  expect(count, `${name}: the simulator does more work`).toBeLessThan(expected * tolerance)
  expect(count, `${name}: commit the gain, so that it is kept`).toBeGreaterThan(expected / tolerance)
}
