/** The result of a manifest check as JUnit XML: a suite per experiment, and a test case per workload. */
import type { ExperimentName } from '#runtime/cluster/config/check-settings'
import { formatSimulatorAssumptions } from '#runtime/cluster-state/queries/assumptions'
import { type Diagnostic, formatLookAhead } from '#runtime/testing/engine/verdict'
import { formatJunitSuites, type TestCase } from '../output/junit.ts'
import { formatFindingDetails, formatObjectLocation, IMAGE_NOTICE, listFindingsForWorkload } from './format.ts'
import { type CheckSection, listSections, type SectionKind } from './sections.ts'
import type { ReportedCheck, ReportedFinding } from './types.ts'

function formatFinding(finding: ReportedFinding): string {
  const label = [finding.status, finding.severity].filter(Boolean).join(' ')
  return [`${label}: ${formatObjectLocation(finding)}`, ...formatFindingDetails(finding)].join('\n')
}

function listTestCases(report: ReportedCheck, experiment: ExperimentName): TestCase[] {
  const hasPassed = report.experiments.some(({ name, passed }) => name === experiment && passed)
  return report.workloads.map(({ object: name, results: { [experiment]: status } }) => {
    if (status === 'passed' || status === 'down') return { name }
    if (status === 'not-run') return { name, element: 'skipped', message: 'no experiment acted on this object' }
    const untested = report.untested.find((each) => each.experiment === experiment && each.object === name)
    if (status === 'untested') return { name, element: 'skipped', message: `not tested: ${untested?.reason}` }
    const causes = listFindingsForWorkload(report, name, experiment)
    // Without a finding, the run itself has failed.
    if (causes.length === 0) return { name, element: 'failure', message: 'a run failed' }
    const text = causes.map(formatFinding).join('\n\n')
    // A finding that is an error elsewhere may be only a warning in this experiment.
    const failing = causes.find(({ failsCheck, severity }) => failsCheck && (severity === status || !hasPassed))
    return failing
      ? { name, element: 'failure', message: failing.message, text }
      : { name, element: 'system-out', text }
  })
}

const NAME_PREFIXES: Partial<Record<SectionKind, string>> = { inconclusive: 'inconclusive: ', warnings: 'warning: ' }

function toTestCases({ kind, title, items, diagnostics }: CheckSection): TestCase[] {
  if (diagnostics === undefined) return [{ name: title, element: 'system-out', text: items.join('\n') }]
  return diagnostics.map(({ message, details }) => ({
    name: (NAME_PREFIXES[kind] ?? '') + message,
    element: kind === 'warnings' ? 'system-out' : 'error',
    message,
    text: details.join('\n'),
  }))
}

/** Formats the report as JUnit XML. Failed runs and inconclusive results become errors in an extra suite, `check`. */
export function formatJunit(report: ReportedCheck, runFailures: readonly Diagnostic[]): string {
  const suites = new Map<string, TestCase[]>(report.experiments.map(({ name }) => [name, listTestCases(report, name)]))
  const others = listSections(report, 'junit', runFailures).flatMap(toTestCases)
  if (others.length > 0) suites.set('check', others)
  return formatJunitSuites(
    'check',
    suites,
    [...formatLookAhead(report.coverage), IMAGE_NOTICE, ...formatSimulatorAssumptions(report.assumptions)].join('\n'),
  )
}
