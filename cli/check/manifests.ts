/** `orrery check MANIFESTS`: runs the experiments and writes the reports. */

import { type CheckSettings, type ExperimentName, resolveCheckSettings } from '#cluster/options/check-settings'
import { formatSimulatorAssumptions } from '#cluster/queries/assumptions'
import { buildManifestReport, formatExperimentJob, planVerifications } from '#testing/check/report'
import type { Finding, ManifestCheckReport } from '#testing/check/types'
import { EXIT_CODES } from '../errors.ts'
import { activeConfig } from '../input/config.ts'
import type { RunRecording } from '../input/recording-setup.ts'
import { decodeReplayToken } from '../input/token.ts'
import { renderReportPage } from '../inspector/page.ts'
import { replayRecordingToTrace } from '../inspector/report.ts'
import { type JobRunner, type RunnerFlags, withJobRunner } from '../jobs/runner.ts'
import { toClusterOptions } from '../options.ts'
import { findStrictModeErrors, printSimulatorAssumptions, type StrictModeFlag } from '../output/assumptions.ts'
import { writeOutputFile } from '../output/files.ts'
import { printJson, printLine } from '../output/terminal.ts'
import { formatVerdict, saveRecordingForReplay } from '../output/verdict.ts'
import { formatCounts, formatFindingDetails, formatManifestReport, formatSubject } from './format.ts'
import { formatJunit } from './junit.ts'
import type { ManifestJobSetup, RecordedExperiment } from './manifest-jobs.ts'
import { formatSarif } from './sarif.ts'

export interface ManifestCheckFlags extends RunnerFlags, StrictModeFlag {
  readonly experiment?: readonly string[] | undefined
  readonly failOn?: CheckSettings['failOn']
  readonly maxFailedRequests?: number | undefined
  readonly maxOutage?: number | undefined
  readonly timeout?: number | undefined
  readonly verify?: boolean | undefined
  readonly verbose?: boolean | undefined
  readonly json?: boolean | undefined
  readonly junit?: string | undefined
  readonly sarif?: string | undefined
  readonly report?: string | undefined
}

/** Flags override the `check` section of the config file. */
function resolveSettings({
  experiment,
  failOn,
  maxFailedRequests,
  maxOutage,
  timeout,
  verify,
}: ManifestCheckFlags): CheckSettings {
  const settings: CheckSettings = {
    ...activeConfig.values.check,
    ...(experiment && { experiments: experiment as ExperimentName[] }),
    ...(failOn && { failOn }),
    ...(maxFailedRequests !== undefined && { maxFailedRequests }),
    ...(maxOutage !== undefined && { maxOutage: `${maxOutage / 1_000}s` }),
    ...(timeout !== undefined && { timeout }),
    ...(verify === false && { verify }),
  }
  resolveCheckSettings(settings)
  return settings
}

async function runExperiments(runner: JobRunner, setup: ManifestJobSetup, needsTrace: boolean) {
  const batch = runner.open('manifests', setup)
  // Every thread needs its own deployed cluster, so all of them deploy at once.
  const [jobs = []] = await batch.runAll('plan', Array.from({ length: runner.threads }), () => 'Deploying')
  const results = (await batch.runAll('run', jobs, formatExperimentJob)).filter((result) => result !== undefined)
  const verified = await batch.runAll(
    'verify',
    planVerifications(results, setup.settings),
    ({ violation }) => `verifying a patch for ${violation.object}`,
  )
  const report = buildManifestReport(results, verified, setup.settings, !runner.isInterrupted)
  const deployToken =
    needsTrace && report.findings.length === 0
      ? await batch.run('record', { experiment: 'deploy' }, 'Recording')
      : undefined
  return { report, results, deployToken }
}

function getRecording(finding: Finding, results: readonly RecordedExperiment[]): RunRecording {
  const { job, message, evidence, object } = finding
  const recording = decodeReplayToken(results.find((result) => result.job === job)?.token ?? '') as RunRecording
  return {
    ...recording,
    failure: { name: `${job.experiment}: ${object}`, messages: [message, ...evidence], internal: false },
  }
}

/** The page plots every run, and traces the run of the first finding, or else the deployment. */
async function renderPage(
  title: string,
  report: ManifestCheckReport,
  results: readonly RecordedExperiment[],
  recording: RunRecording,
): Promise<string> {
  const { ok, experiments, workloads, findings, assumptions } = report
  const findRun = ({ job }: Finding) => results.findIndex((result) => result.job === job)
  return renderReportPage(title, await replayRecordingToTrace(recording), {
    ok,
    summary: formatCounts(report),
    experiments,
    workloads,
    assumptions: formatSimulatorAssumptions(assumptions),
    findings: findings.map((finding) => ({
      severity: finding.severity,
      verified: finding.verified,
      subject: formatSubject(finding),
      details: formatFindingDetails(finding),
      run: findRun(finding),
    })),
    runs: results.map(({ job, series, measurements, violations, workloads }) => ({
      experiment: job.experiment,
      label: formatExperimentJob(job),
      workloads,
      failedObjects: violations.map(({ object, workload = object }) => workload),
      notes: [...violations, ...measurements].map(({ object, message }) => `${object}: ${message}`),
      series,
    })),
    tracedRun: findings[0] === undefined ? 0 : findRun(findings[0]),
  })
}

/** Checks the manifests loaded from `paths`, prints the result and sets the exit code. */
export async function checkManifestInput(
  paths: readonly string[],
  input: ManifestJobSetup['input'],
  flags: ManifestCheckFlags & Parameters<typeof toClusterOptions>[0],
): Promise<void> {
  const settings = resolveSettings(flags)
  const setup = { input, settings, overrides: toClusterOptions(flags) }
  const {
    report: merged,
    results,
    deployToken,
  } = await withJobRunner(flags, (runner) => runExperiments(runner, setup, flags.report !== undefined))
  const { ok, complete, assumptions } = merged
  const exitCode = complete
    ? findStrictModeErrors(assumptions, flags).length > 0
      ? EXIT_CODES.invalidInput
      : ok
        ? EXIT_CODES.success
        : EXIT_CODES.checkFailed
    : EXIT_CODES.interrupted
  const addReplay = (finding: Finding): Finding => ({
    ...finding,
    replay: saveRecordingForReplay(getRecording(finding, results)),
  })
  const report = {
    ...merged,
    ok: exitCode === EXIT_CODES.success,
    findings: merged.findings.map(addReplay),
    suppressed: flags.json ? merged.suppressed.map(addReplay) : merged.suppressed,
  }
  const errors = [...(complete ? [] : ['the check was interrupted']), ...findStrictModeErrors(assumptions, flags)]
  process.exitCode = exitCode
  if (flags.json) printJson({ ...report, errors })
  else {
    printLine(formatManifestReport(report, flags.verbose))
    printSimulatorAssumptions(assumptions)
    printLine(`${formatVerdict(exitCode)}  ${paths.join(' ')} (${formatCounts(report)})`)
  }
  if (flags.junit !== undefined) writeOutputFile(flags.junit, formatJunit(report, settings, errors), 'xml')
  if (flags.sarif !== undefined) writeOutputFile(flags.sarif, formatSarif(report, paths[0] ?? '.', errors), 'json')
  const [first] = report.findings
  if (flags.report === undefined || !complete || (first ?? deployToken) === undefined) return
  const recording = first ? getRecording(first, results) : (decodeReplayToken(deployToken ?? '') as RunRecording)
  writeOutputFile(flags.report, await renderPage(paths.join(' '), report, results, recording), 'html')
  if (!flags.json) printLine(`  Inspect: ${flags.report}`)
}
