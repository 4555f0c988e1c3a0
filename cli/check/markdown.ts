/** The result of a manifest check as a comment on a pull request. */
import type { Diagnostic } from '#runtime/testing/engine/verdict'
import { escapeText, formatCodeBlock, formatComment, formatDetails, formatSection } from '../output/markdown.ts'
import {
  formatAdvice,
  formatCounts,
  formatFindingDetails,
  formatObjectLocation,
  IMAGE_NOTICE,
  needsAttention,
} from './format.ts'
import { formatChangeCounts, formatOmissions, listSections, sortChanges } from './sections.ts'
import type { ReportedCheck, ReportedFinding } from './types.ts'

const MAX_OBJECTS_NAMED = 3

function formatFinding(finding: ReportedFinding): string {
  const { status, severity, cause, message, assumption, replay } = finding
  const label = status === undefined ? severity : `${status} ${severity}`
  const [, ...details] = formatFindingDetails(finding)
  const lines = [
    `**${label.toUpperCase()}** ${escapeText(`${formatObjectLocation(finding)} [${cause}]`)}\n`,
    `- ${escapeText(message)}`,
    ...(assumption === undefined ? [] : [`- Assumes: ${escapeText(assumption)}`]),
    `- Fix: ${escapeText(formatAdvice(finding))}`,
    `- Replay:\n\n${formatCodeBlock([replay])}\n`,
    formatDetails(finding.patch === undefined ? 'Evidence' : 'Evidence and patch', details),
  ]
  return lines.join('\n')
}

/** @param runFailures Errors that ended a run, such as the crash of a controller. They are not findings. */
export function formatMarkdown(report: ReportedCheck, input: string, runFailures: readonly Diagnostic[]): string {
  const { status, findings, assumptions } = report
  const objects = sortChanges(report).map(({ object }) => object)
  const named = objects.slice(0, MAX_OBJECTS_NAMED + 1).fill('…', MAX_OBJECTS_NAMED)
  const change = [formatChangeCounts(report), named.join(', ')].filter(Boolean).join(': ')
  // With the heading and the fold, these three lines are all that a pass without new findings shows.
  const introduction = [
    `Checked ${escapeText(input)}: ${formatCounts(report)}.`,
    ...(change === '' ? [] : [escapeText(change)]),
    [...formatOmissions(report), IMAGE_NOTICE].join(' '),
  ]
  const entries = [
    ...listSections(report, 'markdown', runFailures).flatMap(formatSection),
    ...findings.filter(needsAttention).map(formatFinding),
  ]
  const sections = listSections(report, 'foldedMarkdown')
  return formatComment({ command: 'check', status, introduction, entries, sections, assumptions, isFolded: true })
}
