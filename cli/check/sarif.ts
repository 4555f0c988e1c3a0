/** The result of a manifest check as SARIF 2.1.0, which code review tools show beside the manifest's lines. */
import { getCauseKey } from '#runtime/manifest-check/change/compare-with-base'
import { FINDINGS_PAGE, findRule } from '#runtime/manifest-check/rules/index'
import type { Diagnostic } from '#runtime/testing/engine/verdict'
import { toRepositoryPath } from '../common/confine.ts'
import { formatFindingDetails, IMAGE_NOTICE } from './format.ts'
import { type CheckSection, listSections } from './sections.ts'
import type { ReportedCheck, ReportedFinding } from './types.ts'

const BASELINE_STATES = { new: 'new', existing: 'unchanged' }

const toUri = (file: string): string => toRepositoryPath(file).split('/').map(encodeURIComponent).join('/')

const notify = (level: string, lines: readonly string[]) => ({ level, message: { text: lines.join('\n') } })

function toNotifications({ kind, title, items, diagnostics }: CheckSection) {
  if (diagnostics === undefined) return [notify('note', [`${title}:`, ...items])]
  const level = kind === 'warnings' ? 'warning' : 'error'
  return diagnostics.map(({ message, details }) => notify(level, [message, ...details]))
}

/**
 * @param input Locates findings on objects that no file declares, because GitHub rejects results without a location.
 * @param runFailures Errors that ended a run, such as the crash of a controller. They are not findings.
 */
export function formatSarif(report: ReportedCheck, input: string, runFailures: readonly Diagnostic[]): string {
  const { status, findings, suppressed } = report
  const toResult = (finding: ReportedFinding) => {
    const { cause, severity, object, file = input, line = 1, experiments, property, verified } = finding
    return {
      ruleId: cause,
      level: severity,
      ...(finding.status && { baselineState: BASELINE_STATES[finding.status] }),
      message: { text: `${object}: ${formatFindingDetails(finding).join('\n')}` },
      locations: [
        {
          physicalLocation: { artifactLocation: { uri: toUri(file) }, region: { startLine: line } },
          logicalLocations: [{ fullyQualifiedName: object, kind: 'resource' }],
        },
      ],
      partialFingerprints: { 'objectAndCause/v1': getCauseKey(finding) },
      properties: { experiments, property, verified },
    }
  }
  const rules = [...new Set(findings.map(({ cause }) => cause))].map((id) => {
    const { summary = "A finding of the user's own experiment.", fix } = findRule(id) ?? {}
    return {
      id,
      shortDescription: { text: summary },
      ...(fix && { help: { text: `${fix} See ${FINDINGS_PAGE}#${id}.` } }),
    }
  })
  const toolExecutionNotifications = [
    // Fixed findings are listed as notes, because GitHub ignores the state `absent` and would keep their alerts open.
    ...listSections(report, 'sarif', runFailures).flatMap(toNotifications),
    notify('note', [IMAGE_NOTICE]),
  ]
  const executionSuccessful = toolExecutionNotifications.every(({ level }) => level !== 'error')
  const run = {
    tool: { driver: { name: 'kube-orrery', rules } },
    invocations: [{ executionSuccessful, toolExecutionNotifications }],
    results: findings.map(toResult),
    properties: { status, suppressed: suppressed.length },
  }
  const log = { $schema: 'https://json.schemastore.org/sarif-2.1.0.json', version: '2.1.0', runs: [run] }
  return `${JSON.stringify(log, undefined, 2)}\n`
}
