/** Keeps scenarios and models quiet about the problems that a team has accepted in its baseline. */

import { mergeWarningLevels, type WarningLevels } from '#runtime/cluster/config/warnings'
import { toAcceptedLevels } from '#runtime/testing/engine/warnings/lint'
import { InvalidInputError } from '../../common/errors.ts'
import type { ConfigFile } from '../../input/config.ts'
import { readBaseline } from './file.ts'
import { getBaselinePath } from './path.ts'

/** Returns the `warnings` of a config file, with an entry for each problem that its baseline accepts. */
export function readWarningLevels({ file, values }: ConfigFile): WarningLevels | undefined {
  try {
    const accepted = toAcceptedLevels(readBaseline(getBaselinePath(file), true)?.warnings ?? [])
    return Object.keys(accepted).length === 0 ? values.warnings : mergeWarningLevels(accepted, values.warnings)
  } catch (error) {
    // The check reports an invalid baseline. Until it is repaired, it accepts nothing.
    if (error instanceof InvalidInputError) return values.warnings
    throw error
  }
}
