/** The lanes of a sequence diagram have one order: clients, the control plane, other components, and the nodes. */
import { compareStrings } from '#base/collections/compare'
import { CONTAINER_RUNTIME_NAMES } from '#protocol/container-runtimes'
import type { SequenceDiagram } from '#runtime/diagrams/sequence'
import type { Change } from '../../changes/types.ts'
import type { ClusterTrace } from '../../trace/trace.ts'

export const API_SERVER = 'kube-apiserver'
export const CLIENT_LANE = 'client'
export const CONTAINER_LANE = 'container'
export const OUTSIDE_LANE = 'outside'
export const NODE_COMPONENTS = [
  'kube-proxy',
  'flanneld',
  'calico-node',
  'netfilter',
  'kubelet',
  ...CONTAINER_RUNTIME_NAMES,
]

export const USER_LANES = ['kubectl', 'helm', 'operator', 'external client']
/** These are in the order in which they act on a new workload. The other controllers follow by name. */
const CONTROL_PLANE_LANES = [
  'etcd',
  API_SERVER,
  'cronjob-controller',
  'deployment-controller',
  'replicaset-controller',
  'statefulset-controller',
  'daemonset-controller',
  'job-controller',
  'kube-scheduler',
]
const CONTROLLER_MANAGERS = new Set(['kube-controller-manager', 'cloud-controller-manager'])
const NODE_LANES = [...NODE_COMPONENTS, CONTAINER_LANE, 'coredns', 'pod']

/** Returns the lane of a component's replica on a host. */
export type LaneResolver = (replica: Pick<Change, 'component' | 'host'>) => string

/** Lists the components of those lanes that name a replica, such as `etcd` for `etcd/cp-1`. */
export const listReplicated = (lanes: readonly string[]): string[] => [
  ...new Set(lanes.flatMap((lane) => lane.split('/').slice(0, -1))),
]

export const createLaneResolver =
  (replicated: readonly string[]): LaneResolver =>
  ({ component, host }) =>
    replicated.includes(component) ? `${component}/${host}` : component

const getComponent = (lane: string): string => lane.split('/')[0] ?? ''

/** Orders and groups lanes. Add-ons, pods and the user's actors keep the order in which they appear. */
export function arrangeLanes(trace: ClusterTrace, lanes: readonly string[]): Pick<SequenceDiagram, 'lanes' | 'groups'> {
  if (!trace.isCluster) return { lanes }
  const listLanesOf = (components: readonly string[]): string[] =>
    [...new Set(components)].flatMap((component) => {
      const replicas = lanes.filter((lane) => getComponent(lane) === component)
      return component === 'pod' ? replicas : replicas.sort(compareStrings)
    })
  const controllers = trace.actors
    .filter(({ process }) => CONTROLLER_MANAGERS.has(getComponent(process)))
    .map(({ component }) => component)
    .sort(compareStrings)
  const users = listLanesOf(USER_LANES)
  const controlPlane = listLanesOf([...CONTROL_PLANE_LANES, ...controllers])
  const nodes = listLanesOf(NODE_LANES)
  const placed = new Set([...users, ...controlPlane, ...nodes])
  const groups = [
    { title: 'control plane', lanes: controlPlane },
    { title: 'nodes', lanes: nodes },
  ]
  return {
    lanes: [...users, ...controlPlane, ...lanes.filter((lane) => !placed.has(lane)), ...nodes],
    groups: groups.filter((group) => group.lanes.length > 0),
  }
}
