/** The committed step count of one row of the benchmark. */
export interface StepBaseline {
  readonly steps: number
  /** Every rise of the count, oldest first. */
  readonly rises?: readonly { readonly from: number; readonly to: number; readonly reason: string }[]
}

/**
 * Returns the baseline with a new count.
 *
 * @param previous Undefined for a new row.
 * @throws {Error} When the count rises, and `reason` is blank.
 */
export function updateBaseline(previous: StepBaseline | undefined, steps: number, reason = ''): StepBaseline {
  if (previous === undefined || steps <= previous.steps) return { ...previous, steps }
  if (reason.trim() === '')
    throw new Error(
      `The count rises from ${previous.steps} to ${steps} steps. Remove the extra work, or say in ORRERY_STEPS_REASON why it is needed.`,
    )
  return { steps, rises: [...(previous.rises ?? []), { from: previous.steps, to: steps, reason }] }
}
