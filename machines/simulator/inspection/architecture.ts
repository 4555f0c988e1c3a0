/** Derives the architecture diagram from the requests in a trace. */

import { isContainerRuntimeName } from '#protocol/container-runtimes'
import { EXTERNAL_SYSTEMS_HOST } from '#protocol/external-system'
import type { StatechartView, StatechartViewNode } from '#runtime/diagrams/statechart/view'
import { applyRunFilter, type RunFilter } from './run-filter.ts'
import type { ClusterTrace, TraceStep } from './trace.ts'

/** Processes that are not Kubernetes components. */
export const HIDDEN_PROGRAMS = new Set([
  'host',
  'pod-sandbox',
  'addon-installer',
  'ingress-installer',
  'kwokctl',
  'default-storage-class',
])
/** The infrastructure around a cluster is drawn only if a run uses it. */
const INFRASTRUCTURE = new Set(['router', 'storage', 'netfilter', 'log-store'])
const GROUPS = [
  ['Control plane', 'kube-apiserver'],
  ['Nodes', 'kubelet'],
] as const

/** These servers have no open watch, so they would have no arrow in a run in which their client has nothing to send. */
const STANDING_LINKS = [
  { source: 'cloud-controller-manager', target: 'cloud-api', label: 'calls' },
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

/** A component is a program that the init system of a host runs, whether or not it did anything. */
const listComponents = ({ actors }: ClusterTrace): string[] =>
  actors.flatMap(({ parent, address, process, host }) => {
    const [program = ''] = process.split('/')
    const isUnit = address === process && actors[parent]?.machine === 'unit'
    const isInfrastructure = INFRASTRUCTURE.has(program) || host === EXTERNAL_SYSTEMS_HOST
    return isUnit && !HIDDEN_PROGRAMS.has(program) && !isInfrastructure ? program : []
  })

/** Returns one box per program, and an arrow from each client to each server that it used. */
export function createArchitectureView(trace: ClusterTrace, filter: RunFilter = {}): StatechartView {
  const { key, hasActor, hasStep } = applyRunFilter(trace, filter)
  const programs = trace.actors.map(({ process }) => process.split('/')[0] ?? '')
  const listHosts = (program: string) => [
    ...new Set(trace.actors.filter((_, id) => programs[id] === program).map(({ host }) => host)),
  ]
  const links = new Map<string, { source: string; target: string; labels: Set<string> }>()
  const openStreams = trace.actors.flatMap(({ streams = [] }, sender) =>
    streams.map(([server, label]): Message => ({ sender, actor: trace.findActor(server, 0), label, isRequest: true })),
  )
  const steps = trace.steps.filter((_, id) => hasStep(id))
  const involved = new Set(steps.flatMap(({ sender, actor }) => [programs[sender], programs[actor]]))
  // A watch stays open, so it is drawn whatever the range, but for an object only if its client took part.
  const watches = openStreams.filter(
    ({ sender, actor }) =>
      (hasActor(trace.actors[sender]) || hasActor(trace.actors[actor])) &&
      (key === undefined || involved.has(programs[sender])),
  )
  const idle = (key ?? filter.actors) === undefined ? listComponents(trace) : []
  for (const { source, target, label } of STANDING_LINKS)
    if (idle.includes(source) && programs.includes(target))
      links.set(`${source}>${target}`, { source, target, labels: new Set([label]) })
  for (const step of [...watches, ...steps]) {
    const [source, target] = [programs[step.sender], programs[step.actor]]
    if (source === undefined || target === undefined || HIDDEN_PROGRAMS.has(source) || HIDDEN_PROGRAMS.has(target))
      continue
    const label = classifyMessage(step, target)
    if (label === undefined || (source === target && label !== 'Raft')) continue
    const link = links.get(`${source}>${target}`) ?? { source, target, labels: new Set<string>() }
    links.set(`${source}>${target}`, link)
    if (label !== '') link.labels.add(label)
  }
  const boxes = [...new Set([...[...links.values()].flatMap(({ source, target }) => [source, target]), ...idle])].map(
    (program): StatechartViewNode => {
      const hosts = listHosts(program).sort()
      const parent = GROUPS.find(([, member]) => listHosts(member).includes(hosts.at(-1) ?? ''))?.[0]
      return {
        id: program,
        kind: 'state',
        parent,
        title: program,
        body: [hosts.length > 3 ? `${hosts.length} hosts` : hosts.join(', ')],
      }
    },
  )
  const groups = GROUPS.filter(([id]) => boxes.some(({ parent }) => parent === id)).map(
    ([id]): StatechartViewNode => ({ id, kind: 'group', parent: undefined, title: id, body: [] }),
  )
  return {
    title: 'Cluster architecture',
    focus: '',
    nodes: [...groups, ...boxes],
    edges: [...links.values()].map((link) => ({
      ...link,
      labels: [[...link.labels].sort().join(', ')],
      transitions: [],
    })),
    notes: [
      {
        text: 'Arrows point from client to server, and show the watches and the requests of this run.',
        transitions: [],
      },
    ],
  }
}

/**
 * Makes the view small enough for one slide. A group names the hosts that its members share, and the API server has
 * the rest of the control plane on the side away from the nodes.
 */
export function compactArchitectureView(view: StatechartView): StatechartView {
  const findNode = (id: string | undefined) => view.nodes.find((node) => node.id === id)
  const getHosts = (group: string | undefined) => findNode(GROUPS.find(([id]) => id === group)?.[1])?.body[0]
  const nodes = view.nodes.map((node) => {
    if (node.kind === 'group') return { ...node, title: [node.title, getHosts(node.id)].filter(Boolean).join(': ') }
    return { ...node, body: node.body.filter((hosts) => hosts !== getHosts(node.parent)) }
  })
  const edges = view.edges.map((edge) => {
    const isWithinGroup = findNode(edge.source)?.parent === findNode(edge.target)?.parent
    return isWithinGroup && edge.target === 'kube-apiserver' ? { ...edge, pointsBack: true } : edge
  })
  return { ...view, nodes, edges }
}
