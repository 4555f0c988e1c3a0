/** Derives the architecture diagram from the requests in a trace. */

import { isContainerRuntimeName } from '#protocol/container-runtimes'
import type { StatechartView, StatechartViewNode } from '#runtime/diagrams/statechart/view'
import type { ClusterTrace, TraceStep } from './trace.ts'

/** Processes that are not Kubernetes components. */
export const HIDDEN_PROGRAMS = new Set(['host', 'pod-sandbox', 'addon-installer', 'default-storage-class'])
const GROUPS = [
  ['Control plane', 'kube-apiserver'],
  ['Nodes', 'kubelet'],
] as const

function classifyMessage({ label, isRequest }: TraceStep, receiver: string): string | undefined {
  if (label.startsWith('Msg')) return 'Raft'
  if (label === 'container.start') return 'runs'
  if (receiver === 'netfilter' && label.startsWith('rules.')) return 'writes rules'
  if (label.startsWith('cni.')) return 'CNI config'
  if (label === 'logs.push') return 'ships logs'
  if (label === 'log.follow') return 'tails'
  if (!isRequest) return undefined
  if (isContainerRuntimeName(receiver)) return 'CRI'
  if (/^(watch |etcd\.Watch)/.test(label)) return 'watch'
  if (/^(get |list |etcd\.Range)/.test(label)) return 'read'
  if (/^(create|update|patch|delete|etcd\.Txn)/.test(label)) return 'write'
  return label.startsWith('probe.') ? 'probes' : ''
}

/** Returns one box per program, and an arrow from each client to each server that it used. */
export function createArchitectureView(trace: ClusterTrace): StatechartView {
  const programs = trace.actors.map(({ process }) => process.split('/')[0] ?? '')
  const listHosts = (program: string) => [
    ...new Set(trace.actors.filter((_, id) => programs[id] === program).map(({ host }) => host)),
  ]
  const links = new Map<string, { source: string; target: string; labels: Set<string> }>()
  for (const step of trace.steps) {
    const [source, target] = [programs[step.sender], programs[step.actor]]
    if (source === undefined || target === undefined || HIDDEN_PROGRAMS.has(source) || HIDDEN_PROGRAMS.has(target))
      continue
    const label = classifyMessage(step, target)
    if (label === undefined || (source === target && label !== 'Raft')) continue
    const link = links.get(`${source}>${target}`) ?? { source, target, labels: new Set<string>() }
    links.set(`${source}>${target}`, link)
    if (label !== '') link.labels.add(label)
  }
  const boxes = [...new Set([...links.values()].flatMap(({ source, target }) => [source, target]))].map(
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
      { text: 'Arrows point from client to server, and show only the requests made in this run.', transitions: [] },
    ],
  }
}
