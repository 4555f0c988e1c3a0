/** `orrery why`: why something happened to an object, or why it is not happening. */

import type { Cluster } from '#cluster/cluster'
import { createCluster } from '#cluster/create'
import { SchedulingAttemptRecorder } from '#cluster/queries/explain-scheduling'
import { explainObject } from '#inspection/explanations/explain'
import { formatExplanation } from '#inspection/explanations/format'
import { type CausalMessage, listCausalMessages } from '#inspection/explanations/messages'
import { resolveObjectKey } from '#inspection/explanations/subject'
import { traceRecording } from '#inspection/replay'
import type { ClusterTrace } from '#inspection/trace'
import { formatVirtualTime } from '#runtime/options/duration'
import type { Recording } from '#runtime/record'
import { getErrorMessage, InvalidInputError, trackRunForCrashReport } from '../errors.ts'
import { applyManifestInput } from '../input/apply-manifests.ts'
import { getConfiguredProfile, recordCluster, withConfig } from '../input/config.ts'
import { loadInputFiles } from '../input/load.ts'
import { isManifestFile } from '../input/manifests.ts'
import { readRecording } from '../input/recording.ts'
import { createClusterForReplay } from '../input/recording-setup.ts'
import { createScenarioSetup, ScenarioRunner } from '../input/run-scenario.ts'
import { isRecordingArgument } from '../inspector/run-input.ts'
import {
  CLUSTER_FLAG_NAMES,
  createCommandWithClusterFlags,
  parseDurationFlag,
  rejectFlags,
  toClusterOptions,
} from '../options.ts'
import { formatSchedulingExplanation } from '../output/scheduling-explanation.ts'
import { colorize, printErrorLine, printJson, printLine } from '../output/terminal.ts'

export const whyCommand = () =>
  createCommandWithClusterFlags('why')
    .argument('<subject>', 'kind/name, namespace/kind/name, or the address of an actor')
    .argument('[paths...]', 'manifests, a scenario, or a recording and the scenario file if it needs one')
    .option('--replay <token>', 'explain a recorded run; the same as passing it as the first path')
    .option(
      '--for <duration>',
      'how long to run after applying manifests (default: 1m) or after a scenario (default: 0s)',
      parseDurationFlag,
    )
    .option('--messages', 'show the chain of messages instead; for a pod, also its scheduling attempts')
    .option('--json', 'print the result as JSON')
    .action(async (subject, paths, flags, command) => {
      const [first = '', ...others] = paths
      const [token, files] = isRecordingArgument(first) && !flags.replay ? [first, others] : [flags.replay, paths]
      if (token !== undefined)
        rejectFlags(command, [...CLUSTER_FLAG_NAMES, 'for'], 'cannot change a recorded run; remove it')
      const run = token === undefined ? await runInput(files, flags) : await loadRecordedRun(token, files)
      if (flags.messages === true) return printMessages(run, subject, flags.json === true)
      const explanation = explainObject(traceRun(run), subject)
      if (flags.json === true) printJson(explanation)
      else printLine(formatExplanation(explanation))
    }) as never

interface RecordedRun {
  /** As it was when the recording began. Tracing advances it to the end. */
  readonly cluster: Cluster
  readonly recording: Recording
}

type WhyFlags = Parameters<typeof toClusterOptions>[0] & { readonly for?: number }

async function runInput(paths: readonly string[], flags: WhyFlags): Promise<RecordedRun> {
  if (paths.length === 0 && flags.from === undefined)
    throw new InvalidInputError('nothing to explain: pass manifests, a scenario, a recording, or a dump with --from')
  const { manifests, scenarios } = await loadInputFiles(paths, getConfiguredProfile(toClusterOptions(flags)))
  const [scenario] = scenarios
  if (scenario === undefined) {
    const cluster = createCluster(withConfig(toClusterOptions(flags)))
    trackRunForCrashReport(() => recordCluster(cluster))
    applyManifestInput(cluster, { manifests })
    cluster.run(flags.for ?? 60_000)
    return toRecordedRun(cluster)
  }
  if (scenarios.length > 1) printErrorLine(`Using the first of ${scenarios.length} scenarios: ${scenario.name}`)
  const setup = createScenarioSetup(scenario, toClusterOptions(flags), { kind: 'once', runAfterMs: flags.for })
  return toRecordedRun(new ScenarioRunner(scenario, setup).run().cluster)
}

const toRecordedRun = (finished: Cluster): RecordedRun => ({
  cluster: finished.rewindToStart(),
  recording: finished.recording,
})

async function loadRecordedRun(token: string, paths: readonly string[]): Promise<RecordedRun> {
  if (paths.length > 1 || paths.some(isManifestFile))
    throw new InvalidInputError('a recording takes one scenario file at most, and no manifests')
  const recording = readRecording(token)
  return { cluster: await createClusterForReplay(recording.setting, paths[0]), recording }
}

function traceRun({ cluster, recording }: RecordedRun): ClusterTrace {
  try {
    return traceRecording(cluster, recording)
  } catch (error) {
    throw new InvalidInputError(
      `the run cannot be replayed: ${getErrorMessage(error)}. It needs deterministic code, and the kube-orrery version and the scenario options that produced it.`,
    )
  }
}

function printMessages(run: RecordedRun, subject: string, isJson: boolean): void {
  const name = subject.split('/').at(-1)
  const recorder = new SchedulingAttemptRecorder(run.cluster.system, (key) => key.endsWith(`/${name}`))
  const trace = traceRun(run)
  const chain = listCausalMessages(trace, subject)
  const isActor = trace.findActor(subject, Infinity) >= 0
  const [resource, namespace = ''] = isActor ? [] : resolveObjectKey(trace, subject).split('/')
  const attempts = recorder.attempts.filter(({ explanation }) => explanation.pod === `${namespace}/${name}`)
  if (isJson) return printJson(resource === 'pods' ? { chain, attempts } : chain)
  for (const message of chain) printLine(formatMessage(message))
  if (chain.length === 0)
    printLine(`no messages are listed for ${subject}: it has had no changes, or only routine ones`)
  if (resource !== 'pods') return
  printLine('')
  for (const { at, explanation, node } of attempts) {
    printLine(colorize('dim', `scheduling attempt at ${formatVirtualTime(at)}:`))
    printLine(formatSchedulingExplanation(explanation, node).join('\n'))
  }
  // If the scheduler never attempted the pod, it is explained against the final state.
  if (attempts.length === 0 && run.cluster.exists('pod', name ?? '', namespace))
    printLine(formatSchedulingExplanation(run.cluster.explain(`${namespace}/pod/${name}`)).join('\n'))
}

function formatMessage({ step, at, from, to, label, left, entered }: CausalMessage): string {
  const position = colorize('dim', `${`#${step}`.padStart(8)} ${formatVirtualTime(at).padStart(10)}`)
  const participants = from === to || from === '' ? to : `${from} → ${to}`
  const transition = [left, entered].filter(({ length }) => length > 0).map((states) => states.join(', '))
  return `${position}  ${participants && `${participants}: `}${colorize('bold', label)}  ${transition.join(' → ')}`.trimEnd()
}
