/** Derives the architecture diagram from the requests in a trace. */

import { groupBy } from '#actor-model/base/collections'
import { isContainerRuntimeName } from '#protocol/container-runtimes'
import { EXTERNAL_SYSTEMS_HOST } from '#protocol/external-system'
import { type StatechartView, type StatechartViewNode, shorten } from '#runtime/diagrams/statechart/view'
import { formatVersionSuffix } from '../application/pod-versions.ts'
import { applyRunFilter, getUntilMs, type RunFilter } from '../changes/run-filter.ts'
import { compareNumberedNames, getBoxAddress, HIDDEN_PROGRAMS } from '../summaries/processes.ts'
import type { ClusterTrace, TracedActor, TraceStep } from '../trace/trace.ts'
import { CONTAINER, listActorReplicas, listAddonPods, type Replica } from './architecture-programs.ts'
import { listPodLanes } from './object-lanes.ts'

/** The infrastructure around a cluster is drawn only if a run uses it. */
const INFRASTRUCTURE = new Set(['router', 'storage', 'netfilter', 'log-store'])
const CONTROL_PLANE = 'Control plane'
const API_SERVER = 'kube-apiserver'
const MAX_NODE_FRAMES = 3
const MAX_LISTED_HOSTS = 3
const MAX_LISTED_PODS = 6

/** These servers have no open watch, so they would have no arrow in a run in which their client has nothing to send. */
const STANDING_LINKS = [
  { source: 'cloud-controller-manager', target: 'cloud-api', label: 'calls' },
  { source: 'cluster-autoscaler', target: 'cloud-api', label: 'calls' },
  { source: 'log-agent', target: 'log-store', label: 'ships logs' },
]

type Message = Pick<TraceStep, 'sender' | 'actor' | 'label' | 'isRequest'>

function classifyMessage({ label, isRequest }: Message, receiver: string): string | undefined {
  if (label.startsWith('Msg')) return 'Raft'
  if (label === 'container.start') return 'runs'
  if (receiver === 'netfilter' && label.startsWith('rules.')) return 'writes rules'
  if (label.startsWith('cni.')) return 'CNI config'
  if (label === 'logs.push') return 'ships logs'
  if (label === 'log.follow') return 'tails'
  if (!isRequest) return undefined
  if (receiver === 'cloud-api') return 'calls'
  if (isContainerRuntimeName(receiver)) return 'CRI'
  if (/^(watch |etcd\.Watch)/.test(label)) return 'watch'
  if (/^(get |list |etcd\.Range)/.test(label)) return 'read'
  if (/^(create|update|patch|delete|etcd\.Txn)/.test(label)) return 'write'
  return label.startsWith('probe.') ? 'probes' : ''
}

interface Link {
  readonly client: Replica
  readonly server: Replica
  readonly label: string
}

/** The control plane, a node, or several nodes that are drawn as one. */
interface Frame {
  readonly id: string
  readonly title: string
  readonly hosts: readonly string[]
}

const listHosts = (replicas: readonly Replica[]): string[] => [...new Set(replicas.map(({ host }) => host))]
const formatHosts = (hosts: readonly string[]): string =>
  hosts.length > MAX_LISTED_HOSTS ? `${hosts.length} hosts` : hosts.join(', ')

/** The process `flanneld` also stands for the daemon of kindnet, which routes in the same way. */
const getProgramTitle = ({ topologies }: ClusterTrace, program: string): string =>
  program === 'flanneld' && topologies.at(-1)?.cni === 'kindnet' ? 'kindnetd' : program

const isInUserController = (actor: TracedActor): boolean => getBoxAddress(actor) !== actor.process

/** A component is a user's controller or a program that a host's init system runs, whether or not it did anything. */
function listComponents(trace: ClusterTrace): Replica[] {
  const isService = ({ parent, address, process }: TracedActor): boolean =>
    address === process && trace.actors[parent]?.machine === 'unit'
  const select = (matches: (actor: TracedActor) => boolean): Replica[] =>
    listActorReplicas(trace).filter((_, id) => matches(trace.actors[id] as TracedActor))
  return [...select(isService), ...select(isInUserController)].filter(
    ({ program, host }) =>
      !HIDDEN_PROGRAMS.has(program) && !INFRASTRUCTURE.has(program) && host !== EXTERNAL_SYSTEMS_HOST,
  )
}

function listLinks(trace: ClusterTrace, filter: RunFilter, components: readonly Replica[]): Link[] {
  const { key, hasActor, hasStep } = applyRunFilter(trace, filter)
  const replicas = listActorReplicas(trace)
  const openStreams = trace.actors.flatMap(({ streams = [] }, sender) =>
    streams.map(([server, label]): Message => ({ sender, actor: trace.findActor(server, 0), label, isRequest: true })),
  )
  const steps = trace.steps.filter((_, id) => hasStep(id))
  const identify = (actor: number) => `${replicas[actor]?.program}/${replicas[actor]?.host}`
  const involved = new Set(steps.flatMap(({ sender, actor }) => [identify(sender), identify(actor)]))
  // A watch stays open, so it is drawn whatever the range, but for an object only if its client took part.
  const watches = openStreams.filter(
    ({ sender, actor }) =>
      (hasActor(trace.actors[sender]) || hasActor(trace.actors[actor])) &&
      (key === undefined || involved.has(identify(sender))),
  )
  // A user's controller watches through the shared informers of the controller manager, so it has no stream of its own.
  const controllers = new Set(trace.actors.filter(isInUserController).map(({ component }) => component))
  const controllerWatches = [...controllers].map((source) => ({ source, target: API_SERVER, label: 'watch' }))
  const links = [...STANDING_LINKS, ...controllerWatches].flatMap(({ source, target, label }): Link[] => {
    const server = replicas.find(({ program }) => program === target)
    if (server === undefined) return []
    return components.filter(({ program }) => program === source).map((client) => ({ client, server, label }))
  })
  for (const message of [...watches, ...steps]) {
    const client = replicas[message.sender]
    const server = replicas[message.actor]
    if (!client || !server || HIDDEN_PROGRAMS.has(client.program) || HIDDEN_PROGRAMS.has(server.program)) continue
    const label = classifyMessage(message, server.program)
    if (label === undefined || (client.program === server.program && label !== 'Raft')) continue
    links.push({ client, server, label })
  }
  return links
}

/** The control plane comes first. The last frame has all the nodes that remain. */
function listFrames(trace: ClusterTrace, shownHosts: readonly string[], maxNodeFrames: number): Frame[] {
  const findHosts = (name: string) =>
    listHosts(listActorReplicas(trace).filter(({ program }) => program === name)).sort(compareNumberedNames)
  const controlPlane = findHosts(API_SERVER)
  const nodes = findHosts('kubelet').filter((host) => !controlPlane.includes(host) && shownHosts.includes(host))
  const nodeFrames = groupBy(nodes, (host) => Math.min(nodes.indexOf(host), maxNodeFrames - 1)).map((hosts) => ({
    id: `node:${hosts[0]}`,
    title: hosts.length === 1 ? `Node: ${hosts[0]}` : `${hosts.length} nodes`,
    hosts,
  }))
  return [
    { id: CONTROL_PLANE, title: `${CONTROL_PLANE}: ${formatHosts(controlPlane)}`, hosts: controlPlane },
    ...nodeFrames,
  ]
}

/** Lists the pods that are on a node at the end of the time range, each with the program of its box. */
function listPods(trace: ClusterTrace, filter: RunFilter) {
  const { hasObject } = applyRunFilter(trace, { object: filter.object, namespace: filter.namespace })
  const toMs = getUntilMs(filter)
  const addons = new Map<string | undefined, string>(listAddonPods(trace).map(({ key, program }) => [key, program]))
  return listPodLanes(trace).flatMap(({ label, detail: host, object, segments }) => {
    const state = segments.find(({ startMs, endMs }) => startMs <= toMs && toMs <= endMs)
    if (state === undefined || host === undefined || !hasObject(object)) return []
    return { program: addons.get(object) ?? CONTAINER, host, label: label + formatVersionSuffix(state.version) }
  })
}

/**
 * Returns the control plane and then the nodes, with a box for each program, each add-on and each node's other pods,
 * and an arrow from each client to each server that it used.
 *
 * @param isSlide Saves room: all nodes share one frame, and their pods are only counted.
 */
export function createArchitectureView(trace: ClusterTrace, filter: RunFilter = {}, isSlide = false): StatechartView {
  const isWholeCluster = (filter.object ?? filter.actors) === undefined
  const components = isWholeCluster ? listComponents(trace) : []
  const links = listLinks(trace, filter, components)
  const pods = listPods(trace, filter)
  // A pod that started before the trace has no request that would join it to its runtime.
  for (const client of components.filter(({ program }) => isContainerRuntimeName(program))) {
    for (const server of pods.filter(({ host }) => host === client.host)) links.push({ client, server, label: 'runs' })
  }
  const replicas = [...components, ...links.flatMap(({ client, server }) => [client, server])]
  const frames = listFrames(trace, listHosts(replicas), isSlide ? 1 : MAX_NODE_FRAMES)
  const findFrame = ({ host }: Replica) => frames.find(({ hosts }) => hosts.includes(host))?.id
  const getId = (replica: Replica) => `${findFrame(replica) ?? ''}/${replica.program}`
  const boxes = groupBy(replicas, getId).map((members): StatechartViewNode => {
    const [first] = members
    const box = { id: getId(first), kind: 'state', parent: findFrame(first) } as const
    if (first.program !== CONTAINER)
      return {
        ...box,
        title: getProgramTitle(trace, first.program),
        body: box.parent === undefined ? [formatHosts(listHosts(members))] : [],
      }
    const names = pods.filter((pod) => getId(pod) === box.id).map(({ label }) => label)
    if (isSlide) return { ...box, title: `Pods (${names.length})`, body: [] }
    return { ...box, title: 'Pods', body: shorten(names.sort(), MAX_LISTED_PODS) }
  })
  const groups = frames
    .filter(({ id }) => boxes.some(({ parent }) => parent === id))
    .map(({ id, title }): StatechartViewNode => ({ id, kind: 'group', parent: undefined, title, body: [] }))
  const rank = ({ client }: Link) => frames.findIndex(({ hosts }) => hosts.includes(client.host))
  links.sort((a, b) => rank(a) - rank(b))
  const edges = groupBy(links, ({ client, server }) => `${getId(client)}>${getId(server)}`).map((group) => {
    const [{ client, server }] = group
    const labels = new Set(group.map(({ label }) => label).filter(Boolean))
    // The API server faces the nodes, and has the rest of the control plane behind it.
    const leadsToControlPlane = findFrame(server) === CONTROL_PLANE || server.program === 'load-balancer'
    const pointsBack = leadsToControlPlane && (findFrame(client) !== CONTROL_PLANE || client.program === API_SERVER)
    return {
      source: getId(client),
      target: getId(server),
      labels: [[...labels].sort().join(', ')],
      transitions: [],
      pointsBack,
    }
  })
  const text = 'Arrows point from client to server, and show the watches and requests between components in this run.'
  return {
    title: 'Cluster architecture',
    focus: '',
    nodes: [...groups, ...boxes],
    edges,
    notes: [{ text, transitions: [] }],
  }
}
