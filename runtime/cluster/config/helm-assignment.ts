/** Checks a value for Helm's `--set`, from a flag, the config file or an option. */

import { stringOf } from '#base/schema'

/** Whether each part has a key. Helm would quote any other part, such as half a password. */
function hasOnlyAssignments(text: string): boolean {
  const parts = text.replaceAll(/\\.|(?<==)\{(?:\\.|[^\\{}])*\},?/gs, (skipped) =>
    skipped.startsWith('{') ? '_,' : '_',
  )
  return parts
    .replace(/,$/, '')
    .split(',')
    .every((part) => /^[^=]+=/.test(part))
}

export const assignmentSchema = stringOf(
  'KEY=VALUE, such as replicaCount=3, with \\, for a comma in the value',
  hasOnlyAssignments,
)
