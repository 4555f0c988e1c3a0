/** `orrery run`: runs manifests or scenarios on a new cluster, in virtual time. */

import type { SimulatorAssumption } from '#api/assumptions/assumption'
import type { Cluster } from '#cluster/cluster'
import { createCluster } from '#cluster/create'
import { describeMissingObjects } from '#cluster/install'
import { mergeSimulatorAssumptions } from '#cluster/queries/assumptions'
import type { LogEntry } from '#cluster/queries/logs'
import type { WorkloadStatus } from '#cluster/queries/readiness'
import { ClusterTimeline } from '#inspection/timeline'
import { LOG_STORE_ADDRESS } from '#protocol/logging'
import type { ApiObject } from '#protocol/objects'
import { MachineCrashedError } from '#runtime/actor-system'
import { EXIT_CODES, InvalidInputError, trackRunForCrashReport } from '../errors.ts'
import { getConfiguredProfile, recordCluster, withConfig } from '../input/config.ts'
import { type LoadedInputFiles, type LoadedScenario, loadInputFiles } from '../input/load.ts'
import { readRecording } from '../input/recording.ts'
import { isScenarioReference, type RunRecording, runLoadedScenario } from '../input/recording-setup.ts'
import { listInlineChecks } from '../input/scenario-body.ts'
import { encodeReplayToken } from '../input/token.ts'
import { createReportOption, writeRequestedReport } from '../inspector/report.ts'
import { createCommandWithInputFlags, parseDurationFlag, toClusterOptions } from '../options.ts'
import {
  applyStrictModeExitCode,
  createStrictModeOption,
  findStrictModeErrors,
  printSimulatorAssumptions,
  type StrictModeFlag,
} from '../output/assumptions.ts'
import { formatLogEntry } from '../output/container-logs.ts'
import { openTraceLog } from '../output/log.ts'
import { assertSafeOutputs } from '../output/overwrite.ts'
import { formatResourceTables } from '../output/tables.ts'
import { colorize, formatVirtualTime, ProgressLine, pluralize, printLine } from '../output/terminal.ts'
import { formatTimelineEntry } from '../output/timeline.ts'
import { getExitCode, printFailure, saveRecordingForReplay } from '../output/verdict.ts'
import { evaluateCurrentReadiness, installAndAwaitVerdict, type ReadinessWaitFlags } from '../until.ts'

export const runCommand = () =>
  createCommandWithInputFlags('run')
    .description('apply manifests or run scenarios on a simulated cluster, and show what happened')
    .argument(
      '[paths...]',
      'manifests, folders, kustomizations, Helm charts, - (stdin) or scenario files; none are needed with --from',
    )
    .option(
      '--for <duration>',
      'how long to run in virtual time; with --until, the limit (default: 10m)',
      parseDurationFlag,
    )
    .option('--until <condition>', 'ready (all workloads; the default), quiet, or [namespace/]kind/name[=Condition]')
    .option(
      '--stable-for <duration>',
      'how long a workload must stay ready (default: 1m, longer for slow failures)',
      parseDurationFlag,
    )
    .option('--log <file>', 'write every delivered event to a file, as JSON Lines')
    .option('--quiet', 'do not print the timeline')
    .addOption(createStrictModeOption())
    .addOption(createReportOption())
    .option('--json', 'print the result as JSON')
    .action(async (paths, flags) => {
      if (paths.length === 0 && flags.from === undefined)
        throw new InvalidInputError('nothing to run: pass manifests, a scenario, or a cluster dump with --from')
      assertSafeOutputs({ log: flags.log, report: flags.report }, paths)
      const inputs = await loadInputFiles(paths, getConfiguredProfile(), flags)
      const outcome = inputs.scenarios.length > 0 ? runScenarios(inputs, flags) : runManifests(inputs, flags)
      if (flags.json === true) printLine(JSON.stringify(outcome, undefined, 2))
      process.exitCode = outcome.exitCode
      if (flags.report === undefined) return
      const recording = readRecording(outcome.token)
      const { setting } = recording
      // This process made the recording, so its scenario file is one that the user named.
      await writeRequestedReport(
        flags,
        paths.join(' '),
        recording,
        isScenarioReference(setting) ? setting.scenario.file : undefined,
      )
    })

interface RunFlags extends ReadinessWaitFlags, StrictModeFlag {
  readonly nodes?: number
  readonly fakeNodes?: number
  readonly metricsServer?: true
  readonly controlPlanes?: number
  readonly etcd?: number
  readonly seed?: number
  readonly schedulerConfig?: string
  readonly from?: readonly ApiObject[]
  readonly log?: string
  readonly quiet?: true
  readonly json?: true
}
interface RunReport {
  /** The contents of the log store, if the cluster has one. */
  readonly logs?: readonly LogEntry[]
  readonly ok: boolean
  readonly exitCode: number
  /** False when the run had no workload or condition to check. */
  readonly checked: boolean
  readonly warnings: readonly string[]
  readonly workloads: readonly WorkloadStatus[]
  readonly assumptions: readonly SimulatorAssumption[]
  readonly failures: readonly string[]
  readonly virtualMs: number
  readonly deliveries: number
  readonly token: string
}
interface RunResult extends Pick<RunReport, 'checked' | 'warnings'> {
  readonly assumptions: readonly SimulatorAssumption[]
  readonly recording: RunRecording
  readonly workloads: readonly WorkloadStatus[]
  /** What was checked, for the PASS line. */
  readonly summary: string
}

function runManifests(input: LoadedInputFiles, flags: RunFlags): RunReport {
  const cluster = createCluster(withConfig(toClusterOptions(flags)))
  trackRunForCrashReport(() => recordCluster(cluster))
  const observer = observeRun(cluster, flags)
  const { workloads, problems, assumptions, unchecked } = installAndAwaitVerdict(cluster, input, flags)
  observer.stop()
  const ready = `${workloads.filter((workload) => workload.ready).length} of ${pluralize(workloads.length, 'workload')} ready`
  const summary = flags.until === undefined ? ready : `until ${flags.until}: ${ready}`
  const failure = { name: summary, messages: problems, internal: false }
  const recording = { ...recordCluster(cluster), ...(problems.length === 0 ? {} : { failure }) }
  const awaitsObject = flags.until?.includes('/') === true
  const checked = awaitsObject || workloads.some(({ object }) => !unchecked.has(object))
  const warnings = [...unchecked].map(([object, reason]) => `${object} was not checked: ${reason}`)
  warnings.push(...describeMissingObjects(cluster, input.manifests))
  return reportRun(cluster, { recording, workloads, summary, assumptions, checked, warnings }, flags)
}

function runScenarios({ scenarios }: LoadedInputFiles, flags: RunFlags): RunReport {
  if (flags.until !== undefined)
    throw new InvalidInputError('--until applies to manifests; in a scenario, use eventually or cluster.waitForReady')
  const outcomes = scenarios.map((scenario) => runAndReportScenario(scenario, flags))
  const worst = outcomes.reduce((a, b) => (a.exitCode > b.exitCode ? a : b))
  const assumptions = mergeSimulatorAssumptions(...outcomes.map((outcome) => outcome.assumptions))
  const checked = outcomes.every((outcome) => outcome.checked)
  return { ...worst, checked, assumptions, failures: outcomes.flatMap(({ failures }) => failures) }
}

function runAndReportScenario(scenario: LoadedScenario, flags: RunFlags): RunReport {
  let observer: RunObserver | undefined
  if (flags.json !== true) printLine(colorize('bold', scenario.name))
  const observe = (startedCluster: Cluster): void => void (observer = observeRun(startedCluster, flags))
  const result = runLoadedScenario(scenario, toClusterOptions(flags), {
    observe,
    runAfterMs: flags.for,
  })
  observer?.stop()
  const { cluster, recording, conditions, seen } = result
  const checks = conditions > 0 ? [pluralize(conditions, 'condition')] : listInlineChecks(scenario.body, result)
  const unseen = Object.keys(seen)
    .filter((name) => !seen[name])
    .map((name) => `  sometimes: ${name} (not true in this run; orrery check enforces it)`)
  const summary = [`${scenario.name} (${checks.join(', ')})`, ...unseen].join('\n')
  const workloads = flags.json === true ? listFinalWorkloads(cluster, flags) : []
  const { assumptions } = cluster
  const checked = checks.length > 0 || recording.failure !== undefined
  return reportRun(cluster, { recording, workloads, summary, assumptions, checked, warnings: [] }, flags)
}

/** Workloads do not decide a scenario's verdict, so a machine that crashes after its end must not either. */
function listFinalWorkloads(cluster: Cluster, flags: RunFlags): readonly WorkloadStatus[] {
  try {
    return evaluateCurrentReadiness(cluster, flags).workloads
  } catch (error) {
    if (!(error instanceof MachineCrashedError)) throw error
    return evaluateCurrentReadiness(cluster, { stableFor: 0 }).workloads
  }
}

interface RunObserver {
  readonly stop: () => void
}

function observeRun(cluster: Cluster, flags: RunFlags): RunObserver {
  const log = flags.log === undefined ? undefined : openTraceLog(flags.log)
  const stopLogging = log === undefined ? undefined : cluster.system.observe(log.sink)
  const progress = new ProgressLine()
  const timeline = new ClusterTimeline(cluster, (entry) => {
    progress.done()
    if (flags.quiet !== true && flags.json !== true) printLine(formatTimelineEntry(entry))
  })
  const stopProgress = cluster.addObserver(() =>
    progress.show(`${formatVirtualTime(cluster.now)}  ${cluster.system.counts.count} steps`),
  )
  return {
    stop: () => {
      timeline.stop()
      stopProgress()
      progress.done()
      stopLogging?.()
      log?.close()
    },
  }
}

function reportRun(
  cluster: Cluster,
  { recording, workloads, summary, assumptions, checked, warnings }: RunResult,
  flags: RunFlags,
): RunReport {
  const { count } = cluster.system.counts
  const exitCode = applyStrictModeExitCode(getExitCode(recording), assumptions, flags)
  const ok = exitCode === EXIT_CODES.success
  const logs = cluster.state(LOG_STORE_ADDRESS) === undefined ? undefined : cluster.searchLogs()
  if (flags.json !== true) {
    if (flags.quiet !== true) for (const entry of logs ?? []) printLine(formatLogEntry(entry))
    printLine(
      formatResourceTables(cluster, ['deployments', 'statefulsets', 'daemonsets', 'jobs', 'pods', 'services', 'nodes']),
    )
    printLine(colorize('dim', `${formatVirtualTime(cluster.now)} of virtual time, ${count} steps`))
    printSimulatorAssumptions(assumptions, flags)
    for (const warning of warnings) printLine(`${colorize('yellow', 'WARN')}  ${warning}`)
    printFailure(recording)
    if (ok)
      printLine(
        checked ? `${colorize('green', 'PASS')}  ${summary}` : `${colorize('yellow', 'DONE')}  nothing was checked`,
      )
    if (recording.failure !== undefined) printLine(`  Replay:  ${saveRecordingForReplay(recording)}`)
  }
  const failures = [...(recording.failure?.messages ?? []), ...findStrictModeErrors(assumptions, flags)]
  return {
    ok,
    exitCode,
    checked,
    warnings,
    workloads,
    assumptions,
    failures,
    virtualMs: cluster.now,
    deliveries: count,
    ...(logs && { logs }),
    token: encodeReplayToken(recording),
  }
}
