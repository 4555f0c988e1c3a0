import { getLoadBalancerAddress } from '#cloud/provider/messages'
import type { CloudLoadBalancerView } from '#cluster/queries/cloud-view'
import { type HostSummary, summarizeHosts } from '#inspection/hosts'
import { usePaging } from './paged.tsx'
import { type PanelProps, showActor, showObject } from './state.ts'

/** The hosts with their processes and pods. Pods and node conditions are shown as the API reports them. */
export function ClusterMap({ trace, step, select }: PanelProps) {
  const hosts = summarizeHosts(trace, step)
  const { loadBalancers = [] } = trace.topologies.findLast((topology) => topology.step <= step) ?? {}
  const isNode = (host: HostSummary) => host.name === '' || host.nodeStatus !== undefined
  const [nodes, more] = usePaging(
    hosts
      .filter((host) => isNode(host) && !isControlPlane(host))
      .sort((a, b) => Number(b.name === '') - Number(a.name === '')),
    100,
  )
  const renderCards = (group: HostSummary[]) => (
    <div class="cards">
      {group.map((host) => (
        <HostCard key={host.name} host={host} select={select} />
      ))}
    </div>
  )
  return (
    <div class="scroll padded">
      <h2>Control plane</h2>
      {renderCards(hosts.filter(isControlPlane))}
      {loadBalancers.length > 0 && (
        <>
          <h2>Load balancers</h2>
          <div class="cards">
            {loadBalancers.map((loadBalancer) => (
              <LoadBalancerCard key={loadBalancer.service} {...loadBalancer} select={select} />
            ))}
          </div>
        </>
      )}
      <h2>Nodes</h2>
      {renderCards(nodes)}
      {more}
      <h2>Infrastructure</h2>
      {renderCards(hosts.filter((host) => !isNode(host) && !isControlPlane(host)))}
    </div>
  )
}

const isControlPlane = ({ name }: HostSummary): boolean => /^(cp-\d+|lb)$/.test(name)

function getTone(status: string): string {
  if (/^(running|leader|ready|completed|healthy)$/i.test(status)) return 'good'
  return /down|unhealthy|NotReady|Err|BackOff|Failed|Killed|Evicted|Unknown/.test(status) ? 'bad' : 'pending'
}

function LoadBalancerCard({ service, address, nodes, select }: Pick<PanelProps, 'select'> & CloudLoadBalancerView) {
  const [targets, more] = usePaging(Object.entries(nodes), 12)
  return (
    <section class="card" aria-label={`Load balancer ${service}`}>
      <h3>
        <span class="clip">{service}</span>
        <button class="badge" onClick={() => select(showActor(getLoadBalancerAddress(service)))}>
          statechart
        </button>
      </h3>
      <p class="clip" title={address}>
        {address}
      </p>
      {targets.map(([node, health]) => (
        <button key={node} class="row" onClick={() => select(showObject(`nodes//${node}`))}>
          <span class="clip">{node}</span>
          <span class={getTone(health)}>{health}</span>
        </button>
      ))}
      {more}
    </section>
  )
}

function HostCard({ host, select }: Pick<PanelProps, 'select'> & { host: HostSummary }) {
  const { name, isUp, nodeStatus, partitionedFrom, processes } = host
  // Healthy system pods would push the user's pods off the screen.
  const folded = host.pods.filter(({ key, status }) => key.startsWith('pods/kube-') && status === 'Running')
  const [pods, more] = usePaging(
    host.pods.filter((pod) => !folded.includes(pod)),
    12,
  )
  const renderPod = ({ key, status }: HostSummary['pods'][number]) => (
    <button key={key} class="row" title={key} onClick={() => select(showObject(key))}>
      <span class="clip">{key.split('/')[2]}</span>
      <span class={getTone(status)}>{status}</span>
    </button>
  )
  return (
    <section class={isUp ? 'card' : 'card off'} aria-label={name || 'Unscheduled'}>
      <h3>
        <span class="clip">{name || 'Unscheduled'}</span>
        {!isUp && <span class="badge bad">powered off</span>}
        {nodeStatus && (
          <button class={`badge ${getTone(nodeStatus)}`} onClick={() => select(showObject(`nodes//${name}`))}>
            {nodeStatus}
          </button>
        )}
      </h3>
      {host.placement && <p>{host.placement}</p>}
      {partitionedFrom.length > 0 && <p class="bad">Cannot reach {partitionedFrom.join(', ')}</p>}
      <div class="chips">
        {processes.map(({ address, status }) => (
          <button key={address} onClick={() => select(showActor(address))}>
            <i class={`status ${getTone(status)}`} />
            {address.replace(`/${name}`, '')}{' '}
            {status !== 'running' && <b class={status === 'leader' ? 'command' : getTone(status)}>{status}</b>}
          </button>
        ))}
      </div>
      {pods.map(renderPod)}
      {more}
      {folded.length > 0 && (
        <details>
          <summary class="muted">Running system pods: {folded.length}</summary>
          {folded.map(renderPod)}
        </details>
      )}
    </section>
  )
}
