/** Summarizes the hosts of a trace for the inspector's map. */

import { getTableColumns } from '#api/printers/columns'
import { buildTableRow } from '#api/printers/rows'
import { compareStrings } from '#base/collections/compare'
import type { Node, Pod } from '#protocol/objects'
import { describePodState, type PodState } from '#runtime/cluster-state/queries/pod-state'
import { isSystemKey } from '../application/ownership.ts'
import { findPodVersion } from '../application/pod-versions.ts'
import { memoizeByTrace, memoizeByTraceItem } from '../trace/memoize.ts'
import { parseRevision } from '../trace/objects.ts'
import { type ClusterTrace, findAtStep, type ObjectRevision } from '../trace/trace.ts'
import { type ComponentStatus, getComponentStatus } from './component-status.ts'
import { listProcesses, skipOpeningSteps } from './processes.ts'

interface ProcessSummary extends ComponentStatus {
  readonly address: string
}
export interface PodSummary extends PodState {
  readonly key: string
  /** Whether the pod is in a namespace of the system, such as `kube-system`. */
  readonly isSystem: boolean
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
  readonly processes: ProcessSummary[]
  readonly pods: PodSummary[]
}

/** Most pods keep their revision when the cursor moves. They also keep their summary, so the Map need not redraw them. */
const summarizePod = memoizeByTraceItem(
  (trace, revision: ObjectRevision): PodSummary => ({
    key: revision.key,
    ...describePodState(parseRevision(revision) as Pod),
    isSystem: isSystemKey(revision.key),
    version: findPodVersion(trace, revision.key, revision.step),
  }),
)

const getLatestSummary = memoizeByTrace((): { step?: number; hosts: readonly HostSummary[] } => ({ hosts: [] }))

/** The summary of the step that was asked for last is kept, because several panes need it. */
export function summarizeHosts(trace: ClusterTrace, step: number): readonly HostSummary[] {
  const latest = getLatestSummary(trace)
  if (latest.step !== step) latest.hosts = readHosts(trace, step)
  latest.step = step
  return latest.hosts
}

function readHosts(trace: ClusterTrace, step: number): HostSummary[] {
  const { hosts = [] } = findAtStep(trace.topologies, step) ?? {}
  const nodes = readNodeStatuses(trace, step)
  const departed = new Set(hosts.filter(({ hasLeft }) => hasLeft).map(({ name }) => name))
  const summaries = new Map<string, HostSummary>()
  for (const name of new Set([...hosts.map((host) => host.name), ...nodes.keys(), ''])) {
    const { isUp = true, isRemoved, placement } = hosts.find((host) => host.name === name) ?? {}
    if (departed.has(name) || (isRemoved && !nodes.has(name))) continue
    summaries.set(name, {
      name,
      isUp,
      placement,
      nodeStatus: nodes.get(name),
      processes: [],
      pods: [],
    })
  }
  for (const { address, host, firstStep } of listProcesses(trace)) {
    if (firstStep > skipOpeningSteps(trace, step)) continue
    const status = getComponentStatus(trace, address, step)
    // A user's controller is no process that a fault could stop.
    const { process = address } = trace.actors[status.actor] ?? {}
    if (process === address) summaries.get(host)?.processes.push({ address, ...status })
  }
  for (const revision of trace.listObjects('pods', step).sort((a, b) => compareStrings(a.key, b.key))) {
    const pod = parseRevision(revision) as Pod
    if (departed.has(pod.spec.nodeName ?? '')) continue
    const host = summaries.get(pod.spec.nodeName ?? '') ?? summaries.get('')
    host?.pods.push(summarizePod(trace, revision))
  }
  return [...summaries.values()].filter(
    (host) => host.nodeStatus !== undefined || host.processes.length + host.pods.length > 0,
  )
}

/** Returns the STATUS column of `kubectl get nodes` by the name of the node, in the order of the names. */
function readNodeStatuses(trace: ClusterTrace, step: number): Map<string, string> {
  const resource = trace.resources.get('nodes')
  if (resource === undefined) return new Map()
  const column = getTableColumns(resource).findIndex(({ name }) => name === 'Status')
  const statuses = new Map<string, string>()
  for (const revision of trace.listObjects('nodes', step).sort((a, b) => compareStrings(a.key, b.key))) {
    const node = parseRevision(revision) as Node
    const { cells } = buildTableRow(resource, node, trace.epochMs + trace.getTimeMs(step))
    statuses.set(node.metadata.name, String(cells[column]))
  }
  return statuses
}
