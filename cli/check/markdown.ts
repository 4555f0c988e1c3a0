/** The result of a manifest check as a comment on a pull request. */
import type { Diagnostic } from '#testing/engine/verdict'
import { escapeText, formatComment, formatDetails, formatSection, MAX_ITEMS } from '../output/markdown.ts'
import {
  formatAdvice,
  formatCounts,
  formatFindingDetails,
  formatObjectLocation,
  IMAGE_NOTICE,
  needsAttention,
} from './format.ts'
import { describeChanges, listSections } from './sections.ts'
import type { ReportedCheck, ReportedFinding } from './types.ts'

const MAX_DIFFERENCES_PER_OBJECT = 5

function formatFinding(finding: ReportedFinding): string {
  const { status, severity, cause, message, assumption, evidence } = finding
  const label = status === undefined ? severity : `${status} ${severity}`
  const [, ...details] = formatFindingDetails({ ...finding, evidence: evidence.slice(0, MAX_ITEMS) })
  const lines = [
    `**${label.toUpperCase()}** ${escapeText(`${formatObjectLocation(finding)} [${cause}]`)}\n`,
    `- ${escapeText(message)}`,
    ...(assumption === undefined ? [] : [`- Assumes: ${escapeText(assumption)}`]),
    `- Fix: ${escapeText(formatAdvice(finding))}\n`,
    formatDetails(finding.patch === undefined ? 'Evidence and replay' : 'Evidence, patch and replay', details),
  ]
  return lines.join('\n')
}

/** @param runFailures Errors that ended a run, such as the crash of a controller. They are not findings. */
export function formatMarkdown(report: ReportedCheck, input: string, runFailures: readonly Diagnostic[]): string {
  const { status, findings, assumptions } = report
  const introduction = [
    `Checked ${escapeText(input)}: ${formatCounts(report)}. ${IMAGE_NOTICE}`,
    ...formatSection(describeChanges(report, MAX_DIFFERENCES_PER_OBJECT)),
  ]
  const sections = listSections(report, 'markdown', runFailures)
  const entries = findings.filter(needsAttention).map(formatFinding)
  return formatComment({ command: 'check', status, introduction, entries, sections, assumptions })
}
