/** Summarizes the hosts of a trace for the inspector's map. */

import { compareStrings } from '#base/collections/compare'
import type { leaderElectorMachine } from '#client/leader-election/leader-elector'
import { describePodState, type PodState } from '#cluster-core/queries/pod-state'
import type { etcdMachine } from '#control-plane/etcd/member'
import { COMPONENTS } from '#machines/components'
import type { Pod } from '#protocol/objects'
import { isInState } from '#protocol/states'
import { findPodVersion } from '../application/pod-versions.ts'
import { getObjectTable, parseRevision } from '../trace/objects.ts'
import type { ClusterTrace } from '../trace/trace.ts'

export interface ProcessSummary {
  readonly address: string
  readonly status: 'running' | 'leader' | 'paused' | 'down'
}
export interface PodSummary extends PodState {
  readonly key: string
  /** The letter of the pod's template, if its workload has several. */
  readonly version: string | undefined
}
export interface HostSummary {
  /** Empty for the entry that holds unscheduled pods. */
  readonly name: string
  readonly isUp: boolean
  readonly placement: string | undefined
  /** The STATUS column of `kubectl get nodes`; undefined if the host is not a Node. */
  readonly nodeStatus: string | undefined
  readonly partitionedFrom: readonly string[]
  readonly processes: ProcessSummary[]
  readonly pods: PodSummary[]
}

/** Programs have this order on every host, whichever started first. The others follow by name. */
const PROGRAM_ORDER: readonly string[] = [...COMPONENTS.map(({ name }) => name), 'netfilter']
const TRANSIENT_MACHINES = new Set(['host', 'container', 'pod-sandbox', 'traffic'])

export const getProgram = (address: string): string => address.split('/')[0] ?? ''

function compareProcesses(a: string, b: string): number {
  const getRank = (address: string) => PROGRAM_ORDER.indexOf(getProgram(address)) + 1 || PROGRAM_ORDER.length + 1
  return getRank(a) - getRank(b) || Number(a > b) - Number(a < b)
}

export function summarizeHosts(trace: ClusterTrace, step: number): HostSummary[] {
  const {
    hosts = [],
    partitions = [],
    pausedProcesses = [],
  } = trace.topologies.findLast((topology) => topology.step <= step) ?? {}
  const nodes = new Map(getObjectTable(trace, 'nodes', step).rows.map(({ cells }) => [cells.Name ?? '', cells.Status]))
  const summaries = new Map<string, HostSummary>()
  for (const name of new Set([...hosts.map((host) => host.name), ...nodes.keys(), ''])) {
    const { isUp = true, isRemoved, placement } = hosts.find((host) => host.name === name) ?? {}
    if (isRemoved && !nodes.has(name)) continue
    const partitionedFrom = partitions.filter(([from]) => from === name).map(([, to]) => to)
    summaries.set(name, {
      name,
      isUp,
      placement,
      nodeStatus: nodes.get(name),
      partitionedFrom,
      processes: [],
      pods: [],
    })
  }
  const statuses = new Map<string, ProcessSummary['status']>()
  trace.actors.forEach(({ address, process, machine, firstStep, stoppedAt }, id) => {
    if (firstStep > step) return
    const isService = !TRANSIENT_MACHINES.has(machine) && !machine.startsWith('kubectl')
    if (address === process && isService) statuses.set(process, step < stoppedAt ? 'running' : 'down')
    const canLead = step < stoppedAt && (machine === 'etcd' || machine === 'leader-elector')
    if (canLead && trace.getStates(id, step).some(isLeaderState)) statuses.set(process, 'leader')
  })
  for (const [address, status] of [...statuses].sort(([a], [b]) => compareProcesses(a, b)))
    summaries
      .get(address.split('/')[1] ?? '')
      ?.processes.push({ address, status: pausedProcesses.includes(address) ? 'paused' : status })
  for (const revision of trace.listObjects('pods', step).sort((a, b) => compareStrings(a.key, b.key))) {
    const { key } = revision
    const pod = parseRevision(revision) as Pod
    const host = summaries.get(pod.spec.nodeName ?? '') ?? summaries.get('')
    host?.pods.push({ key, ...describePodState(pod), version: findPodVersion(trace, key, step) })
  }
  return [...summaries.values()].filter(
    (host) => host.nodeStatus !== undefined || host.processes.length + host.pods.length > 0,
  )
}

const isLeaderState = (path: string): boolean =>
  isInState<typeof leaderElectorMachine>(path, 'leading') || isInState<typeof etcdMachine>(path, 'serving.role.leader')
