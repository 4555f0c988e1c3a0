/** The result of a manifest check as SARIF 2.1.0, which code review tools show beside the manifest's lines. */
import { relative, sep } from 'node:path'
import { pathToFileURL } from 'node:url'
import type { Finding, ManifestCheckReport } from '#testing/check/types'
import { formatFindingDetails } from './format.ts'

function toUri(file: string): string {
  const segments = relative('.', file).split(sep)
  return segments[0] === '..' ? pathToFileURL(file).href : segments.map(encodeURIComponent).join('/')
}

/**
 * @param input Locates findings on objects that no file declares, because GitHub rejects results without a location.
 * @param errors Why the check fails regardless of its findings.
 */
export function formatSarif(
  { findings, suppressed }: ManifestCheckReport,
  input: string,
  errors: readonly string[],
): string {
  const toResult = (finding: Finding) => {
    const { cause, severity, object, file = input, line = 1, experiments, property, verified } = finding
    return {
      ruleId: cause,
      level: severity,
      message: { text: `${object}: ${formatFindingDetails(finding).join('\n')}` },
      locations: [
        {
          physicalLocation: { artifactLocation: { uri: toUri(file) }, region: { startLine: line } },
          logicalLocations: [{ fullyQualifiedName: object, kind: 'resource' }],
        },
      ],
      partialFingerprints: { 'objectAndCause/v1': `${object} ${cause}` },
      properties: { experiments, property, verified },
    }
  }
  const rules = [...new Set(findings.map(({ cause }) => cause))].map((id) => ({
    id,
    shortDescription: { text: id.replaceAll('-', ' ') },
  }))
  const toolExecutionNotifications = errors.map((text) => ({ level: 'error', message: { text } }))
  const run = {
    tool: { driver: { name: 'kube-orrery', rules } },
    invocations: [{ executionSuccessful: errors.length === 0, toolExecutionNotifications }],
    results: findings.map(toResult),
    properties: { suppressed: suppressed.length },
  }
  const log = { $schema: 'https://json.schemastore.org/sarif-2.1.0.json', version: '2.1.0', runs: [run] }
  return `${JSON.stringify(log, undefined, 2)}\n`
}
