/** What the control plane lacks, in the words of a report. These are facts about a run, and need not be causes. */

import { formatSimulatedTime } from '#actor-model/options/duration'
import type { ClusterTrace } from '../trace/trace.ts'
import { getComponentStatus, getLeadership, isElected, isInstalled, listStatusSteps } from './component-status.ts'
import { listProcesses, type TracedProcess } from './processes.ts'

const API_SERVER = 'kube-apiserver'

interface ProgramOutage {
  readonly program: string
  /** The program, or those of its replicas that are affected. */
  readonly subject: string
  /** Completes "has" or "had", as `no leader` does. */
  readonly lack: string
}

const listControlPlaneProcesses = (trace: ClusterTrace): TracedProcess[] =>
  listProcesses(trace).filter((process) => isElected(process) || process.program === API_SERVER)

/** Lists the outages at a step. That of etcd comes first, because the other programs depend on it. */
function listOutages(trace: ClusterTrace, step: number): ProgramOutage[] {
  const installed = listControlPlaneProcesses(trace).filter((process) => isInstalled(trace, process, step))
  const outages: ProgramOutage[] = []
  for (const [program, replicas] of Map.groupBy(installed, (process) => process.program)) {
    const outage =
      program === API_SERVER ? findApiServerOutage(trace, replicas, step) : findLeaderOutage(trace, program, step)
    if (outage !== undefined) outages.push(outage)
  }
  const getRank = ({ program }: ProgramOutage): number => [API_SERVER, 'etcd'].indexOf(program)
  return outages.sort((a, b) => getRank(b) - getRank(a))
}

function findLeaderOutage(trace: ClusterTrace, program: string, step: number): ProgramOutage | undefined {
  const { leaders, lostQuorum } = getLeadership(trace, program, step)
  if (leaders.length > 0) return undefined
  if (lostQuorum === undefined) return { program, subject: program, lack: 'no leader' }
  const { available, voters } = lostQuorum
  return { program, subject: program, lack: `no quorum (${available} of ${voters} members available)` }
}

function findApiServerOutage(
  trace: ClusterTrace,
  replicas: readonly TracedProcess[],
  step: number,
): ProgramOutage | undefined {
  const statuses = replicas.map(({ address, host }) => ({ host, ...getComponentStatus(trace, address, step) }))
  // Without this fact, the other components would seem to have lost their leaders by themselves.
  if (statuses.every(({ health }) => health === 'stopped'))
    return { program: API_SERVER, subject: API_SERVER, lack: 'no running replica' }
  const hosts = statuses.filter(({ problem }) => problem === 'no etcd').map(({ host }) => host)
  if (hosts.length === 0) return undefined
  return { program: API_SERVER, subject: `${API_SERVER} on ${hosts.join(', ')}`, lack: 'no etcd' }
}

/** Describes the outages at a step, one per line, as in `kube-scheduler has no leader`. A first election is none. */
export function describeOutages(
  trace: ClusterTrace,
  step: number,
  isInFirstElection: (program: string) => boolean,
): string[] {
  return listOutages(trace, step)
    .filter(({ program }) => !isInFirstElection(program))
    .map(({ subject, lack }) => `${subject} has ${lack}`)
}

/**
 * Describes the last outage of each program that works again at `endStep`, with its times.
 *
 * @param sinceMs The simulated time of the first fault. An outage that began before it is an election of the boot.
 */
export function describeEarlierOutages(trace: ClusterTrace, sinceMs: number, endStep: number): string[] {
  const addresses = listControlPlaneProcesses(trace).map(({ address }) => address)
  const steps = listStatusSteps(trace, addresses).filter((step) => step <= endStep)
  const open = new Map<string, { readonly outage: ProgramOutage; readonly startMs: number }[]>()
  const ended = new Map<string, string>()
  for (const step of steps) {
    const nowMs = trace.getTimeMs(step)
    const outages = listOutages(trace, step)
    for (const outage of outages) open.getOrInsert(outage.program, []).push({ outage, startMs: nowMs })
    for (const [program, phases] of open) {
      if (outages.some((outage) => outage.program === program)) continue
      open.delete(program)
      if (phases.some(({ startMs }) => startMs < sinceMs)) continue
      const text = describeLongestPhase(phases, nowMs)
      if (text !== undefined) ended.set(program, text)
    }
  }
  return [...ended].filter(([program]) => !open.has(program)).map(([, text]) => text)
}

/** An outage has phases: a lost quorum is followed by an election, and a start by a wait for etcd. */
function describeLongestPhase(
  samples: readonly { readonly outage: ProgramOutage; readonly startMs: number }[],
  endMs: number,
): string | undefined {
  const texts = samples.map(({ outage, startMs }) => ({ text: `${outage.subject} had ${outage.lack}`, startMs }))
  const starts = texts.filter(({ text }, i) => text !== texts[i - 1]?.text)
  const phases = starts.map((phase, i) => ({ ...phase, endMs: starts[i + 1]?.startMs ?? endMs }))
  const [longest] = phases.sort((a, b) => b.endMs - b.startMs - (a.endMs - a.startMs))
  if (longest === undefined || longest.endMs === longest.startMs) return undefined
  return `${longest.text} from ${formatSimulatedTime(longest.startMs)} to ${formatSimulatedTime(longest.endMs)}`
}
