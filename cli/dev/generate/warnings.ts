/** Renders the reference of the warnings from their table. */
import { readFileSync } from 'node:fs'
import { groupBy } from '#actor-model/base/collections'
import { WARNINGS, type WarningDefinition } from '#runtime/cluster/config/warnings'
import { replaceSection } from './section.ts'

export const WARNINGS_PAGE = 'docs/reference/warnings.md'

function renderWarning([id, { meaning, cure, subject }]: readonly [string, WarningDefinition]): string[] {
  const subjectLine =
    subject === undefined
      ? []
      : [`To set the level of this warning for one case only, write \`${id}:\` followed by ${subject}.`]
  return [`### \`${id}\``, meaning, `**Fix:** ${cure}`, ...subjectLine]
}

/** Returns the page with a current list of IDs. The text before that list is written by hand. */
export function renderWarningsReference(): string {
  const groups = groupBy(Object.entries<WarningDefinition>(WARNINGS), ([, { group }]) => group)
  const sections = groups.flatMap((entries) => [`## ${entries[0][1].group}`, ...entries.flatMap(renderWarning)])
  const page = readFileSync(WARNINGS_PAGE, 'utf8')
  return replaceSection(page, 'runtime/cluster/config/warnings.ts', `${sections.join('\n\n')}\n`)
}
