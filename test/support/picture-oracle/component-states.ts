/** The Map and the lanes show each component as the running system had it at that instant. */

import { COMPONENTS } from '#machines/components'
import type { Cluster } from '#runtime/cluster/cluster'
import { createActorLane } from '#runtime/inspection/pictures/component-lanes'
import { selectTimeline } from '#runtime/inspection/pictures/timeline-diagram'
import { getLeadership } from '#runtime/inspection/summaries/component-status'
import { summarizeHosts } from '#runtime/inspection/summaries/hosts'
import { type ClusterTrace, findAtStep } from '#runtime/inspection/trace/trace'
import type { PictureRule } from './types.ts'

/** The label that each process must have, or `running` for one without a role. */
type Sample = Readonly<Record<string, string>>

const ROLE_LABELS = {
  leader: 'leader',
  follower: 'follower',
  preCandidate: 'pre-candidate',
  candidate: 'candidate',
  leading: 'leading',
  standby: 'standby',
}
const TONES = { healthy: 'healthy', standby: 'standby', degraded: 'starting', stopped: 'failed' }

const isDown = (label: string | undefined) => label === 'stopped' || label === 'paused'

function readLabel({ system }: Cluster, address: string): string {
  const snapshot = system.snapshot(address)
  if (snapshot === undefined) return 'stopped'
  if (system.internals.paused.has(address)) return 'paused'
  const value = JSON.stringify(snapshot.value)
  return Object.entries(ROLE_LABELS).find(([state]) => value.includes(`"${state}"`))?.[1] ?? 'running'
}

export const checkComponentStates: PictureRule = (cluster) => {
  const { system } = cluster
  const processes = new Set<string>()
  const samples = new Map<number, Sample>()
  const stopObserving = cluster.clock.addObserver(() => {
    // Observers are not called after every step, so only a finished instant can be found in the trace.
    if (system.due === system.now) return
    const addresses = system.hosts
      .filter((host) => !system.host(host)?.removed)
      .flatMap((host) => COMPONENTS.map(({ name }) => `${name}/${host}`))
    for (const address of addresses) if (system.snapshot(address)) processes.add(address)
    const known = addresses.filter((address) => processes.has(address))
    samples.set(cluster.now, Object.fromEntries(known.map((address) => [address, readLabel(cluster, address)])))
  })
  return (trace) => {
    stopObserving()
    // A fault may follow the last observation of its instant.
    for (const { kind, step } of trace.markers) if (kind === 'fault') samples.delete(trace.getTimeMs(step))
    const texts = [...samples.values()].map((sample) => JSON.stringify(sample))
    const boundaries = [...samples].filter((_, i) => texts[i] !== texts[i - 1] || texts[i] !== texts[i + 1])
    if (boundaries.length === 0) return ['no component was observed']
    return [
      ...boundaries.flatMap(([atMs, sample]) => [...checkInstant(trace, atMs, sample)]),
      ...checkChosenLanes(
        trace,
        boundaries.map(([, sample]) => sample),
      ),
    ]
  }
}

function* checkInstant(trace: ClusterTrace, atMs: number, sample: Sample): Generator<string> {
  const step = trace.findStepAt(atMs)
  const boxes = summarizeHosts(trace, step).flatMap(({ processes }) => processes)
  const members = Object.keys(sample).filter((address) => address.startsWith('etcd/'))
  const hasQuorum = 2 * members.filter((address) => !isDown(sample[address])).length > members.length
  const hasEtcdLeader = hasQuorum && Object.values(sample).includes('leader')
  for (const [address, label] of Object.entries(sample)) {
    const [program = ''] = address.split('/')
    const fact = `${address} is ${label} at ${atMs} ms`
    const box = boxes.find((each) => each.address === address)
    if (box === undefined) {
      yield `${fact}, but the Map has no box for it`
      continue
    }
    if (label !== 'running' && box.label !== label) yield `${fact}, but the Map says ${box.label}`
    const cannotWork = /candidate/i.test(label) || (program === 'kube-apiserver' && !hasEtcdLeader)
    const looksFine = box.health === 'healthy' || box.health === 'standby'
    if (isDown(label) !== (box.health === 'stopped') || (cannotWork && looksFine))
      yield `${fact}, but the Map shows it as ${box.health}`
    const segment = findAtStep(createActorLane(trace, address).segments, step)
    if (!segment?.label.startsWith(box.label) || segment.tone !== TONES[box.health])
      yield `${fact}, but its lane says ${segment?.label} (${segment?.tone})`
    if (label === 'running') continue
    const leadership = getLeadership(trace, program, step)
    const leads = label === 'leading' || (label === 'leader' && hasQuorum)
    if (leadership.leaders.includes(address) !== leads) yield `${fact}, but the Map says ${leadership.label}`
  }
}

/** An etcd member or an API server that changes has a lane without being asked for, and an unchanged cluster has none. */
function* checkChosenLanes(trace: ClusterTrace, samples: readonly Sample[]): Generator<string> {
  const { lanes = [] } = selectTimeline(trace).sections.find(({ title }) => title === 'Components') ?? {}
  const [first = {}] = samples
  const changed = Object.keys(first).filter((address) =>
    samples.some((sample) => address in sample && sample[address] !== first[address]),
  )
  for (const address of changed.filter((each) => /^(etcd|kube-apiserver)\//.test(each)))
    if (!lanes.some(({ actor }) => actor === address)) yield `${address} changes, but has no lane`
  const isQuiet = changed.length === 0 && trace.markers.every(({ kind }) => kind !== 'fault')
  if (isQuiet && lanes.length > 0) yield `no component changes, but ${lanes[0]?.label} has a lane`
}
