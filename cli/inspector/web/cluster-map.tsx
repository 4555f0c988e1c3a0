/** The boxes of the map: hosts, their processes and their pods. Pods and nodes are shown as the API reports them. */

import type { ComponentChildren } from 'preact'
import { useMemo, useState } from 'preact/hooks'
import { getLoadBalancerAddress } from '#cloud/provider/messages'
import type { CloudLoadBalancerView } from '#cluster-core/queries/cloud-view'
import { isSystemKey } from '#inspection/application/ownership'
import type { Application } from '#inspection/application/types'
import { listChanges } from '#inspection/changes/changes'
import { CLIENT_PLACE, type Flow, KUBECTL_PLACE } from '#inspection/pictures/flows'
import { type HostSummary, type PodSummary, type ProcessSummary, summarizeHosts } from '#inspection/summaries/hosts'
import { getProgram, HIDDEN_PROGRAMS } from '#inspection/summaries/processes'
import { CLOUD_HOST } from '#protocol/cloud'
import { groupBy } from '#runtime/base/collections'
import { getVersionColor } from '#runtime/diagrams/versions'
import { FailureBadge } from './application-map.tsx'
import { SEVERITY_CLASSES, VersionBadge } from './pod-marks.tsx'
import { type PanelProps, showActor, showProcess } from './state.ts'
import { Words } from './words.tsx'

type MapProps = PanelProps & { readonly flow: Flow | undefined; readonly application: Application }
type HostProps = MapProps & { readonly host: HostSummary }

/** With more nodes than this, each is drawn as a small tile, and only a few also get a detailed card. */
const MAX_NODE_CARDS = 8
const CARDS_BESIDE_TILES = 3
const MAX_PODS_PER_CARD = 6
const MAX_UNSCHEDULED_PODS = 2
const POD_SUFFIX_LENGTH = 5
const API_CLIENT_PROGRAMS = new Set(['kube-scheduler', 'kube-controller-manager', 'cloud-controller-manager'])
const NETWORK_PROGRAMS = new Set(['netfilter', 'flanneld', 'calico-node'])
const API_PROGRAMS = ['kube-apiserver', 'etcd']

const runsProgram = (host: HostSummary, ...programs: string[]): boolean =>
  host.processes.some(({ address }) => programs.includes(getProgram(address)))

/** Rates the STATUS of a node. */
export function getStatusClass(status: string): string {
  if (status === 'Ready') return 'good'
  return /NotReady|Unknown/.test(status) ? 'bad' : 'pending'
}

const isPartOfFlow = (flow: Flow | undefined, id: string): boolean =>
  flow !== undefined &&
  (flow.key === id || flow.origin?.id === id || flow.legs.some(({ from, to }) => to.id === id || from.id === id))

/** Whether a process has no problem of its own, and no arrow points to it. */
const isQuiet = ({ host, flow }: HostProps, { address, label: status }: ProcessSummary): boolean =>
  (status === 'running' || !host.isUp) && !isPartOfFlow(flow, address)

/** Returns the attributes of a box that an arrow can point to. */
function getArrowTargetAttributes(flow: Flow | undefined, id: string, className: string) {
  const isOrigin = flow?.origin?.id === id
  return { 'data-place': id, class: `${className} ${isOrigin ? 'origin' : isPartOfFlow(flow, id) ? 'reached' : ''}` }
}

export function ClusterMap(props: MapProps) {
  const { trace, step } = props
  // Later steps of a live trace can give a pod its letter.
  const hosts = useMemo(() => summarizeHosts(trace, step), [trace, step, trace.steps.length])
  const { loadBalancers = [] } = trace.topologies.findLast((topology) => topology.step <= step) ?? {}
  const controlPlanes = hosts.filter((host) => runsProgram(host, ...API_PROGRAMS))
  const workers = hosts.filter((host) => host.name !== '' && !controlPlanes.includes(host))
  const nodes = workers.filter((host) => host.nodeStatus !== undefined || runsProgram(host, 'kubelet'))
  // The host that only installs add-ons is no part of a cluster.
  const others = workers.filter(
    (host) => !nodes.includes(host) && host.processes.some(({ address }) => !HIDDEN_PROGRAMS.has(getProgram(address))),
  )
  const hasVersions = hosts.some(({ pods }) => pods.some(({ version }) => version))
  const unscheduled = hosts.find(({ name }) => name === '')?.pods ?? []
  return (
    <>
      <div class="group outside">
        <Clients {...props} />
        {others.map((host) => (
          <HostCard key={host.name} {...props} host={host}>
            <ProcessChips {...props} processes={host.processes}>
              {host.name === CLOUD_HOST && loadBalancers.map((view) => <LoadBalancerChip {...props} {...view} />)}
            </ProcessChips>
          </HostCard>
        ))}
      </div>
      <div class="group control-plane">
        <h2>
          <span>Control plane</span>
        </h2>
        {controlPlanes.map((host) => (
          <ControlPlaneHost key={host.name} {...props} host={host} nodes={nodes} />
        ))}
      </div>
      <div class="group">
        <div class="nodes-heading">
          <h2>
            <span>Nodes</span>
          </h2>
          {unscheduled.length === 0 && hasVersions && <small class="muted">Letters mark pod templates</small>}
          {unscheduled.length > 0 && (
            <section aria-label="Unscheduled">
              <span class="muted">Unscheduled</span>
              <Pods {...props} pods={unscheduled} limit={MAX_UNSCHEDULED_PODS} />
            </section>
          )}
        </div>
        <Nodes {...props} nodes={nodes} />
      </div>
    </>
  )
}

/** The map of a simulation that is not a cluster. Every actor is a box that shows its state. */
export function SimulationMap(props: MapProps) {
  const { trace, step, flow, select } = props
  const actors = trace.listRunningActors(step)
  const { hosts = [], partitions = [] } = trace.topologies.findLast((topology) => topology.step <= step) ?? {}
  return (
    <div class="group simulation">
      {hosts.map(({ name, isUp }) => {
        const partitionedFrom = partitions.filter(([from]) => from === name).map(([, to]) => to)
        return (
          <HostCard key={name} {...props} host={{ name, isUp, partitionedFrom }}>
            {actors
              .filter((id) => trace.actors[id]?.host === name)
              .map((id) => {
                const address = trace.actors[id]?.address ?? ''
                return (
                  <button
                    key={address}
                    {...getArrowTargetAttributes(flow, address, 'chip')}
                    onClick={() => select(showActor(address))}
                  >
                    {address.replace(`/${name}`, '')} <small>{trace.getStates(id, step).join(', ')}</small>
                  </button>
                )
              })}
          </HostCard>
        )
      })}
    </div>
  )
}

/** kubectl, the senders of requests, and the programs outside the simulation that write to the API. */
function Clients({ trace, flow }: MapProps) {
  const changes = listChanges(trace)
  const names = useMemo(() => {
    const writers = changes.filter(({ host, component }) => host === '' && component !== '')
    const senders = trace.actors.some(({ component }) => component === 'traffic') ? [CLIENT_PLACE] : []
    return [...new Set([KUBECTL_PLACE, ...senders, ...writers.map(({ component }) => component)])]
  }, [changes])
  return (
    <section class="host" aria-label="Clients">
      <h3>
        <span>clients</span>
      </h3>
      <div class="chips">
        {names.map((name) => (
          <span {...getArrowTargetAttributes(flow, name, 'chip')}>{name}</span>
        ))}
      </div>
    </section>
  )
}

type HostCardProps = MapProps & {
  readonly host: Pick<HostSummary, 'name' | 'isUp' | 'partitionedFrom'> & Partial<HostSummary>
  readonly children: ComponentChildren
}

function HostCard({ host, children, ...props }: HostCardProps) {
  const { flow, select } = props
  const { name, isUp, nodeStatus, partitionedFrom, placement } = host
  const key = `nodes//${name}`
  return (
    <section class={`host ${isUp ? '' : 'off'} ${flow?.key === key ? 'reached' : ''}`} aria-label={name}>
      <h3>
        <span {...getArrowTargetAttributes(flow, `host/${name}`, '')} title={placement}>
          {name}
        </span>
        {!isUp && <span class="badge bad power">powered off</span>}
        {nodeStatus && (
          <button class={`badge ${getStatusClass(nodeStatus)}`} onClick={() => select({ object: key })}>
            {nodeStatus}
          </button>
        )}
      </h3>
      <FailureBadge {...props} place={key} />
      {partitionedFrom.length > 0 && (
        <p class="bad">
          <span>
            Cannot reach <Words text={partitionedFrom.join(', ')} />
          </span>
        </p>
      )}
      {children}
    </section>
  )
}

/** Shows a control plane host's processes in the order of a write: controllers, API server, etcd. */
function ControlPlaneHost({ nodes, ...props }: HostProps & { nodes: readonly HostSummary[] }) {
  const { processes, pods } = props.host
  // Agents that run on every node are collapsed, unless they have a problem or an arrow points to them.
  const isFolded = (process: ProcessSummary) => {
    const program = getProgram(process.address)
    const isAgent = program !== 'kubelet' && nodes.some((node) => runsProgram(node, program))
    return HIDDEN_PROGRAMS.has(program) || (isAgent && isQuiet(props, process))
  }
  const clients = processes.filter(({ address }) => API_CLIENT_PROGRAMS.has(getProgram(address)))
  const servers = API_PROGRAMS.map((program) => processes.filter(({ address }) => getProgram(address) === program))
  const others = processes.filter((process) => ![...clients, ...servers.flat()].includes(process) && !isFolded(process))
  return (
    <HostCard {...props}>
      <div class="tiers">
        {[clients, ...servers].map((tier) => (
          <ProcessChips {...props} processes={tier} />
        ))}
      </div>
      {others.length + pods.length > 0 && (
        <ProcessChips {...props} processes={others}>
          <Pods {...props} pods={pods} limit={MAX_PODS_PER_CARD} />
        </ProcessChips>
      )}
    </HostCard>
  )
}

/** Shows a node's processes, with netfilter and the CNI plugin folded away while they are quiet. */
function NodeProcesses(props: HostProps) {
  const [showsAll, setShowsAll] = useState(false)
  const { processes } = props.host
  const notable = processes.filter((each) => !NETWORK_PROGRAMS.has(getProgram(each.address)) || !isQuiet(props, each))
  const foldedCount = processes.length - notable.length
  return (
    <ProcessChips {...props} processes={showsAll ? processes : notable}>
      {foldedCount > 0 && (
        <button class="link more" aria-expanded={showsAll} onClick={() => setShowsAll(!showsAll)}>
          {showsAll ? 'Show fewer' : `${foldedCount} more`}
        </button>
      )}
    </ProcessChips>
  )
}

function ProcessChips(props: MapProps & { processes: readonly ProcessSummary[]; children?: ComponentChildren }) {
  const { processes, flow, select, children } = props
  const active = [flow?.origin, flow?.mainLeg?.to]
  return (
    <div class="chips">
      {processes.map(({ address, label: status }) => {
        // The box is too narrow for the full name of most controllers.
        const controller = active.find((place) => place?.id === address)?.controller?.replace(/-controller$/, '')
        return (
          <button
            key={address}
            {...getArrowTargetAttributes(flow, address, `chip ${status}`)}
            title={`${address}: ${status}`}
            onClick={() => select(showProcess(address))}
          >
            {getProgram(address)} <small>{controller ?? (status === 'running' ? '' : status)}</small>
          </button>
        )
      })}
      {children}
    </div>
  )
}

function LoadBalancerChip({ service, address, nodes, flow, select }: MapProps & CloudLoadBalancerView) {
  const actor = getLoadBalancerAddress(service)
  const targets = Object.entries(nodes)
  const healthy = targets.filter(([, health]) => health === 'healthy')
  return (
    <button
      {...getArrowTargetAttributes(flow, actor, 'chip')}
      title={[address, ...targets.map(([node, health]) => `${node}: ${health}`)].join('\n')}
      onClick={() => select(showActor(actor))}
    >
      load balancer {service.replace('default/', '')}{' '}
      <small class={healthy.length < targets.length ? 'bad' : 'good'}>
        {healthy.length}/{targets.length} healthy
      </small>
    </button>
  )
}

/** Shortens a name in the middle, because replicas differ only in their ends. */
const PodName = ({ name }: { name: string }) => (
  <span class="name">
    <span class="clip">{name.slice(0, -POD_SUFFIX_LENGTH)}</span>
    {name.slice(-POD_SUFFIX_LENGTH)}
  </span>
)

/** Healthy system pods are only counted, because they would push the user's pods off the screen. */
function Pods({ pods, limit, flow, selection, select }: MapProps & { pods: readonly PodSummary[]; limit: number }) {
  const [showsAll, setShowsAll] = useState(false)
  const isInvolved = ({ key }: PodSummary) => key === selection.object || isPartOfFlow(flow, key)
  const sorted = pods.toSorted((a, b) => Number(isSystemKey(a.key)) - Number(isSystemKey(b.key)))
  const notable = sorted.filter(({ key, severity }) => !isSystemKey(key) || severity !== 'healthy')
  const chosen = new Set([...new Set([...pods.filter(isInvolved), ...notable])].slice(0, limit))
  const hidden = pods.filter((pod) => !chosen.has(pod))
  const noun = hidden.every(({ key }) => isSystemKey(key)) ? 'system' : 'more'
  return (
    <>
      {(showsAll ? sorted : sorted.filter((pod) => chosen.has(pod))).map(({ key, label, severity, version }) => (
        <button
          key={key}
          {...getArrowTargetAttributes(flow, key, `pod ${SEVERITY_CLASSES[severity]}`)}
          style={version && severity === 'healthy' ? { '--tint': getVersionColor(version) } : {}}
          title={`${key}: ${label}`}
          aria-current={key === selection.object}
          onClick={() => select({ object: key })}
        >
          {version && <VersionBadge version={version} />}
          <PodName name={key.split('/')[2] ?? ''} /> <small class="clip">{label}</small>
        </button>
      ))}
      {hidden.length > 0 && (
        <button class="link more" onClick={() => setShowsAll(!showsAll)}>
          {showsAll ? 'Show fewer' : `${hidden.length} ${noun} pod${hidden.length === 1 ? '' : 's'}`}
        </button>
      )}
    </>
  )
}

function getNodeStatusClass({ isUp, nodeStatus = '', pods }: HostSummary): string {
  const tones = [isUp ? getStatusClass(nodeStatus) : 'bad', ...pods.map(({ severity }) => SEVERITY_CLASSES[severity])]
  return ['bad', 'pending'].find((tone) => tones.includes(tone)) ?? 'good'
}

/** Chooses the nodes to show in detail: those with arrows, then the selected one, then those with a problem. */
function chooseDetailedNodes({ flow, selection }: MapProps, nodes: readonly HostSummary[]): HostSummary[] {
  const involved = [flow?.origin, ...(flow?.legs.map(({ to }) => to) ?? [])].map((place) => place?.host)
  const hasObject = ({ name, pods }: HostSummary, object: string | undefined) =>
    object === `nodes//${name}` || pods.some(({ key }) => key === object)
  const ranked = new Set([
    ...nodes.filter((node) => hasObject(node, selection.object)),
    ...nodes.filter((node) => involved.includes(node.name) || hasObject(node, flow?.key)),
    ...nodes.filter((node) => getNodeStatusClass(node) === 'bad'),
    ...nodes,
  ])
  const chosen = [...ranked].slice(0, CARDS_BESIDE_TILES)
  return nodes.filter((node) => chosen.includes(node))
}

function Nodes({ nodes, ...props }: MapProps & { nodes: readonly HostSummary[] }) {
  const isGrouped = nodes.length > MAX_NODE_CARDS
  const cards = isGrouped ? chooseDetailedNodes(props, nodes) : nodes
  const groups = groupBy(isGrouped ? nodes : [], ({ placement }) => placement)
  return (
    <>
      <div class={isGrouped ? 'nodes sample' : 'nodes'}>
        {cards.map((host) => (
          <HostCard key={host.name} {...props} host={host}>
            {host.placement && (
              <p class="muted clip" title={host.placement}>
                <span>{host.placement}</span>
              </p>
            )}
            <NodeProcesses {...props} host={host} />
            <Pods {...props} pods={host.pods} limit={isGrouped ? CARDS_BESIDE_TILES : MAX_PODS_PER_CARD} />
          </HostCard>
        ))}
      </div>
      {groups.map((members) => (
        <section class="tiles" aria-label={members[0].placement ?? 'All nodes'}>
          <h3>
            <span>{members[0].placement ?? 'All nodes'}</span>
            <small class="muted">
              {members.filter(({ nodeStatus }) => nodeStatus === 'Ready').length}/{members.length} Ready ·{' '}
              {members.reduce((sum, { pods }) => sum + pods.length, 0)} pods
            </small>
          </h3>
          {members.map((host) => (
            <button
              key={host.name}
              class={`tile ${getNodeStatusClass(host)}`}
              data-place={`host/${host.name}`}
              title={`${host.name}: ${host.isUp ? host.nodeStatus : 'powered off'}, ${host.pods.length} pods`}
              aria-current={cards.includes(host)}
              onClick={() => props.select({ object: `nodes//${host.name}` })}
            >
              {host.name.split('-').at(-1)}
            </button>
          ))}
        </section>
      ))}
    </>
  )
}
