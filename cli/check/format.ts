/** Formatting helpers that all report formats of the manifest check share. */

import { stringify } from 'yaml'
import { formatExplanation } from '#runtime/inspection/explanations/format'
import type { Finding, ManifestCheckReport } from '#runtime/manifest-check/types'
import { formatLookAhead } from '#runtime/testing/engine/verdict'
import type { CheckSummary } from '../inspector/protocol.ts'
import { redactSecrets, toSingleLine } from '../output/filter.ts'
import { quoteForShell } from '../output/shell.ts'
import { pluralize } from '../output/terminal.ts'
import type { ReportedCheck, ReportedFinding } from './types.ts'

export const LABEL_WIDTH = 10

/** This holds for every check, so it is not counted among the assumptions about the input. */
export const IMAGE_NOTICE =
  'The check assumed that your images exist. It does not run them, unless you supply their Node.js programs.'

export const addLabel = (label: string, lines: readonly string[]): string[] =>
  lines.flatMap((line) => line.split('\n')).map((line, i) => (i === 0 ? `${label}:` : '').padEnd(LABEL_WIDTH) + line)

export const formatObjectLocation = ({ object, file, line }: Finding): string =>
  file === undefined ? object : `${object} (${file}${line === undefined ? '' : `:${line}`})`

/** What a printed entry of `check.suppress` has where the user must give a reason. */
const REASON_PLACEHOLDER = 'WHY'

/** Whether an entry of `check.suppress` hides an error from `checkTest`. */
export const hasReason = ({ reason = '' }: { readonly reason?: string | undefined }): boolean =>
  !['', REASON_PLACEHOLDER].includes(reason.trim())

type SuppressibleError = Pick<Finding, 'object' | 'detail'> & { readonly cause: string | undefined }

/** Returns the line of `check.suppress` that hides one finding, in the language of the config file. */
function formatSuppression({ object, cause, detail }: SuppressibleError, configFile: string): string {
  // A `detail` with a Secret value would not match once it is redacted, so the entry goes without it.
  const isPrintable = detail !== undefined && redactSecrets(detail) === detail
  const fields = Object.entries({ object, cause, ...(isPrintable && { detail }), reason: REASON_PLACEHOLDER })
  const formatKey = (key: string): string => (configFile.endsWith('.json') ? `"${key}"` : key)
  const entry = `{ ${fields.map(([key, value]) => `${formatKey(key)}: ${JSON.stringify(value)}`).join(', ')} }`
  return /\.ya?ml$/.test(configFile) ? `- ${entry}` : `${entry},`
}

/** Says how to live with errors, which no baseline accepts. */
export function formatSuppressions(errors: readonly SuppressibleError[], configFile: string): string[] {
  if (errors.length === 0) return []
  const lines = new Set(errors.map((error) => `  ${formatSuppression(error, configFile)}`))
  return [`To live with an error, add its line to check.suppress in ${configFile}, with your reason:`, ...lines]
}

export function formatAdvice({ fix, verified, recoversWithFix, awaitsVerification }: ReportedFinding): string {
  if (awaitsVerification) return `${fix} (patch follows)`
  if (verified) return `${fix} (verified)`
  if (recoversWithFix === undefined) return `${fix} (untried)`
  return `${fix} (tried: ${recoversWithFix ? 'it recovers' : 'it stays stuck'})`
}

/**
 * Whether a finding is shown in full. One that the base version already has is only counted, unless it fails the check.
 */
export const needsAttention = ({ status, failsCheck }: ReportedFinding): boolean => status !== 'existing' || failsCheck

/** Replaces the replay commands with `orrery check` commands, for readers without the recordings, as in CI. */
export const withoutRecordings = (report: ReportedCheck): ReportedCheck => ({
  ...report,
  findings: report.findings.map(({ inspect: _, ...finding }) => ({ ...finding, replay: finding.rerun })),
})

/** Secret values are redacted first, because they would not be recognized after shell quoting. */
const formatSetFlags = (values: readonly string[]): string =>
  values.map((value) => `--set ${quoteForShell(redactSecrets(value))}`).join(' ')

/** Says how to apply the patch of a rendered object. */
export function formatPatchInstructions({ placement, patch }: ReportedFinding): string[] {
  if (placement === undefined) return []
  if (placement.kind === 'kustomize') return [`under patches in ${placement.kustomization}, for ${patch?.object}`]
  if (placement.kind === 'rendered') return [`in the values or patches with which ${placement.renderedBy} renders it`]
  const { set, missing, related, alsoChanges } = placement
  return [
    set.length > 0 && formatSetFlags(set),
    alsoChanges.length > 0 && `That also changes ${alsoChanges.join(', ')}, which was not tested.`,
    missing.length > 0 &&
      `No value of the chart was found that sets ${missing.join(' or ')} like this; change the template.`,
    related.length > 0 && `${formatSetFlags(related)} changes the field in another way, which was not tested.`,
  ].filter((line) => line !== false)
}

export const formatPatch = ({ patch }: Finding): string[] =>
  patch === undefined
    ? []
    : [`for ${patch.object}`, stringify(patch.patch, { aliasDuplicateObjects: false, lineWidth: 0 }).trimEnd()]

/** The message, followed by everything else that is known about a finding. */
export function formatFindingDetails(finding: ReportedFinding): string[] {
  const { message, experiments, evidence, explanation, assumption, seed, replay, inspect } = finding
  return [
    message,
    ...addLabel('Seen in', [`${experiments.join(', ')} (seed ${seed})`]),
    ...addLabel('Evidence', evidence.map(toSingleLine)),
    ...addLabel('Why', explanation === undefined ? [] : [formatExplanation(explanation)]),
    ...addLabel('Assumes', assumption === undefined ? [] : [assumption]),
    ...addLabel('Fix', [formatAdvice(finding)]),
    ...addLabel('Add', finding.addition === undefined ? [] : [finding.addition]),
    ...addLabel('Patch', formatPatch(finding)),
    ...addLabel('Apply', formatPatchInstructions(finding)),
    ...addLabel('See', finding.reference === undefined ? [] : [finding.reference]),
    ...addLabel('Replay', [replay]),
    ...addLabel('Inspect', inspect === undefined ? [] : [inspect]),
  ]
}

/** Lists an experiment's findings for the workload `row`, or all of its findings if none names that workload. */
export function listFindingsForWorkload(
  { findings }: ReportedCheck,
  row: string,
  experiment: string,
): ReportedFinding[] {
  const candidates = findings.filter(({ experiments }) => experiments.some((name) => name === experiment))
  // A merged finding names only the first workload that it affects.
  const own = candidates.filter(({ object, workload }) => object === row || workload === row)
  return own.length > 0 ? own : candidates
}

export const listTableRows = (report: ReportedCheck): CheckSummary['workloads'] =>
  report.workloads.map(({ object, results }) => {
    const cells = Object.entries(results).map(([experiment, status]) => {
      const findings =
        status === 'error' || status === 'warning' ? listFindingsForWorkload(report, object, experiment) : []
      return [experiment, findings.length > 0 && !findings.some(needsAttention) ? 'existing' : status]
    })
    return { object, results: Object.fromEntries(cells) }
  })

/** Counts the findings, warnings and runs. If timers were left, it also says how far the deployment was followed. */
export function formatCounts(report: ManifestCheckReport): string {
  const { findings, suppressed, fixed, base, experiments, coverage, warnings } = report
  const added = findings.filter(({ status }) => status !== 'existing')
  const count = (name: Finding['severity']): number => added.filter(({ severity }) => severity === name).length
  const counts =
    base === undefined
      ? [pluralize(count('error'), 'error'), pluralize(count('warning') + warnings.length, 'warning')]
      : [
          pluralize(count('error'), 'new error'),
          pluralize(count('warning'), 'new warning'),
          `${findings.length - added.length} existing`,
          `${fixed.length} fixed`,
          // Only findings are compared with the base.
          ...(warnings.length > 0 ? [pluralize(warnings.length, 'other warning')] : []),
        ]
  const failedWarnings = report.failures.filter(({ id }) => id !== undefined)
  if (failedWarnings.length > 0) counts.push(`${pluralize(failedWarnings.length, 'warning')} set to fail`)
  if (base === undefined && added.length < findings.length) counts.push(`${findings.length - added.length} accepted`)
  if (suppressed.length > 0) counts.push(`${suppressed.length} suppressed`)
  const used = experiments.filter(({ runs }) => runs > 0)
  const total = used.reduce((sum, { runs }) => sum + runs, 0)
  const summary = `${counts.join(', ')} in ${pluralize(total, 'run')} of ${pluralize(used.length, 'experiment')}`
  return [summary, ...(coverage.pending.length === 0 ? [] : formatLookAhead(coverage))].join('; ')
}
