/** What each row of the Map needs room for at any time of a trace, so that no box moves with the cursor. */
import { isSystemKey } from '#inspection/application/ownership'
import { listNodeLanes } from '#inspection/pictures/object-lanes'
import {
  collectFaultTargets,
  compareNumberedNames,
  HIDDEN_PROGRAMS,
  isPlumbingProcess,
  listProcesses,
  NODE_PROGRAMS,
  type TracedProcess,
} from '#inspection/summaries/processes'
import { listLives, parseRevision } from '#inspection/trace/objects'
import type { ClusterTrace } from '#inspection/trace/trace'
import type { Pod } from '#protocol/objects'
import { groupBy } from '#runtime/base/collections'

/** These are in the order of a write. */
export const CONTROL_PLANE_PROGRAMS = ['kube-scheduler', 'kube-controller-manager', 'kube-apiserver', 'etcd']

export interface HostPlan {
  readonly name: string
  readonly role: 'control-plane' | 'node' | 'other'
  /** The processes that have a column, because every host of this role runs them. */
  readonly columns: readonly TracedProcess[]
  readonly extras: readonly TracedProcess[]
  /** The largest number of pods that the row shows at once. */
  readonly podCount: number
  /** Whether the host is ever anything but a ready Node. */
  readonly hasTrouble: boolean
  readonly placement: string | undefined
}

export interface MapPlan {
  readonly hosts: readonly HostPlan[]
  readonly foldedProcessCount: number
  /** The Services that ever have a cloud load balancer. */
  readonly loadBalancers: readonly string[]
}

function countPeakPods(trace: ClusterTrace, showsPlumbing: boolean): Map<string, number> {
  const lives = listLives(trace, 'pods').filter(({ key }) => showsPlumbing || !isSystemKey(key))
  const changes = lives.flatMap(({ revisions, lastObject }) => {
    const host = (lastObject as Pod).spec.nodeName ?? ''
    const binding = revisions.find((revision) => (parseRevision(revision) as Pod | undefined)?.spec.nodeName)
    const deletion = revisions.find(({ json }) => json === undefined)
    if (binding === undefined) return []
    return [
      { host, step: binding.step, delta: 1 },
      { host, step: deletion?.step ?? trace.steps.length, delta: -1 },
    ]
  })
  const counts = new Map<string, number>()
  const peaks = new Map<string, number>()
  for (const { host, delta } of changes.sort((a, b) => a.step - b.step)) {
    const count = (counts.get(host) ?? 0) + delta
    counts.set(host, count)
    peaks.set(host, Math.max(count, peaks.get(host) ?? 0))
  }
  return peaks
}

function findRole(name: string, processes: readonly TracedProcess[], isNode: boolean): HostPlan['role'] {
  // A host whose join has failed may never have started a process.
  if (/^cp-\d+$/.test(name)) return 'control-plane'
  if (processes.some(({ program }) => CONTROL_PLANE_PROGRAMS.includes(program))) return 'control-plane'
  return isNode || processes.some(({ program }) => program === 'kubelet') ? 'node' : 'other'
}

export function planMap(trace: ClusterTrace, showsPlumbing: boolean): MapPlan {
  const all = listProcesses(trace).filter(({ program }) => !HIDDEN_PROGRAMS.has(program))
  const processesByHost = new Map(groupBy(all, ({ host }) => host).map((group) => [group[0].host, group]))
  const lanes = new Map(listNodeLanes(trace).map((lane) => [lane.label, lane]))
  const peaks = countPeakPods(trace, showsPlumbing)
  const placements = new Map(trace.topologies.flatMap(({ hosts }) => hosts.map((host) => [host.name, host.placement])))
  const names = [...new Set([...processesByHost.keys(), ...lanes.keys()])].sort(compareNumberedNames)
  const hosts = names.map((name): HostPlan => {
    const processes = processesByHost.get(name) ?? []
    const role = findRole(name, processes, trace.objects.has(`nodes//${name}`))
    const programs = role === 'control-plane' ? CONTROL_PLANE_PROGRAMS : NODE_PROGRAMS
    const columns = programs.flatMap((program) => processes.filter((process) => process.program === program))
    const isShown = (process: TracedProcess): boolean => {
      if (showsPlumbing || collectFaultTargets(trace).has(process.address)) return true
      return !isPlumbingProcess(process) && !NODE_PROGRAMS.includes(process.program)
    }
    return {
      name,
      role,
      columns,
      extras: processes.filter((process) => !columns.includes(process) && isShown(process)),
      podCount: peaks.get(name) ?? 0,
      hasTrouble: lanes.get(name)?.segments.some(({ tone }) => tone !== 'healthy') ?? false,
      placement: placements.get(name),
    }
  })
  const services = trace.topologies.flatMap(({ loadBalancers = [] }) => loadBalancers.map(({ service }) => service))
  return {
    hosts: hosts.filter(({ role, extras, hasTrouble }) => role !== 'other' || extras.length > 0 || hasTrouble),
    foldedProcessCount: all.length - hosts.flatMap(({ columns, extras }) => [...columns, ...extras]).length,
    loadBalancers: [...new Set(services)],
  }
}
