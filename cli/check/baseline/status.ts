/** The lines with which every check says what its baseline has accepted. */

import { groupBy } from '#actor-model/base/collections'
import type { FigureNote } from '#runtime/manifest-check/baseline/figures'
import { DOWNTIME_EXPERIMENTS, formatDowntime } from '#runtime/manifest-check/downtime/table'
import { pluralize } from '../../output/terminal.ts'
import type { BaselineFile } from './file.ts'

function formatFigure({ experiment, before, after }: FigureNote): string {
  const figures = before === undefined ? [after] : [before, after]
  return `${experiment} ${figures.map(formatDowntime).join(' → ')}`
}

/** Returns a heading for each kind of note, with a line for each workload. */
function formatNotes(notes: readonly FigureNote[], updateCommand: string): string[] {
  const headings: Record<FigureNote['kind'], string> = {
    raised: 'The update has raised this downtime:',
    withheld: 'The update has not accepted this downtime, because the workload has an error in that experiment:',
    'too-high': `The baseline allows far more downtime than occurs. To lower it, run "${updateCommand}":`,
    'open-ended': 'This downtime is not compared while the baseline accepts that the operation may never end:',
    missing: `This downtime is not compared until "${updateCommand}" has added it:`,
  }
  return groupBy(notes, ({ kind }) => kind).flatMap((group) => [
    headings[group[0].kind],
    ...groupBy(group, ({ object }) => object).map((row) => `  ${row[0].object}: ${row.map(formatFigure).join(', ')}`),
  ])
}

/** @param updateCommand How the user updates the baseline. */
export function formatBaselineStatus(
  { path, baseline, isWritten, obsolete, vanished, missing, notes }: BaselineFile,
  updateCommand: string,
): string {
  if (baseline === undefined) return `Downtime is not compared until "${updateCommand}" has written ${path}.`
  const untested = baseline.untested.length > 0 ? ` and ${pluralize(baseline.untested.length, 'untested object')}` : ''
  const accepted = pluralize(baseline.warnings.length, 'accepted warning') + untested
  const uncompared = missing.filter((name) => DOWNTIME_EXPERIMENTS.some((each) => each === name))
  const sentences = [
    isWritten ? `Wrote ${path}, with ${accepted}.` : `${path} has ${accepted}.`,
    obsolete > 0 && `${obsolete} no longer ${obsolete === 1 ? 'occurs' : 'occur'}, which "${updateCommand}" prunes.`,
    vanished.length > 0 &&
      `It lists ${vanished.join(', ')}, which your manifests no longer have. If you meant that, run "${updateCommand}".`,
    uncompared.length > 0 && `It lacks ${uncompared.join(', ')}, whose downtime is not compared.`,
  ]
  return [sentences.filter(Boolean).join(' '), ...formatNotes(notes, updateCommand)].join('\n')
}
