/** Renders the reference of the warnings from their table. */
import { groupBy } from '#base/collections/group-by'
import { WARNINGS, type WarningDefinition } from '#cluster/options/warnings'

export const WARNINGS_PAGE = 'docs/reference/warnings.md'

const INTRODUCTION = `# Warnings

<!-- Generated from machines/simulator/cluster/options/warnings.ts by \`npm run docs\`. -->

A warning says that a test may check less than it seems to. It ends with its ID, as in \`[unseen-step:restart]\`.
The option \`warnings\` [makes a warning fail the test, or turns it off](verdicts.md#warnings).

Some IDs have a *subject* after a colon. \`unseen-step:restart\` selects the warning for one event, and \`unseen-step\` for all.`

function renderWarning([id, { meaning, cure, subject }]: readonly [string, WarningDefinition]): string[] {
  const subjectLine = subject === undefined ? [] : [`Subject: ${subject}.`]
  return [`### \`${id}\``, `${meaning} ${cure}`, ...subjectLine]
}

export function renderWarningsReference(): string {
  const groups = groupBy(Object.entries<WarningDefinition>(WARNINGS), ([, { group }]) => group)
  const sections = groups.flatMap((entries) => [`## ${entries[0][1].group}`, ...entries.flatMap(renderWarning)])
  return `${[INTRODUCTION, ...sections].join('\n\n')}\n`
}
