/** Which moves of a machine its main flow has to draw. */
import { isSideTransition } from '#runtime/diagrams/statechart/labels'
import {
  isWithinState,
  listSideStates,
  type Statechart,
  type StatechartTransition,
} from '#runtime/diagrams/statechart/model'
import { isReachable, type StatechartView, type StatechartViewNode } from '#runtime/diagrams/statechart/view'

/** The moves that have no arrow although no request has failed, each with its occasion. The inspector remarks on them. */
export const UNDRAWN_MOVES: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  etcd: { 'follower > candidate': 'Leadership is transferred.' },
  'api-request': {
    'authenticating > done': 'The request is rejected.',
    'authorizing > done': 'The request is rejected.',
    'buildingObject > done': 'The request is rejected.',
    'admitting > done': 'The request is rejected.',
    'validating > done': 'The request is rejected, or changes nothing.',
    'admitting > buildingObject': 'The object was stale, so the request is built again.',
    'validating > buildingObject': 'The object was stale, so the request is built again.',
    'committing > buildingObject': 'The object was stale, so the request is built again.',
  },
  'definition-deletion': { 'markingTerminating > removingFinalizer': 'The CRD was never established.' },
  'attach-detach-operation': { 'requesting > finished': 'The volume is already detached.' },
  deployment: {
    'finishing > recreating': 'A rollback scales up an existing ReplicaSet.',
    'preparing > idle': 'The selector is empty.',
  },
  'garbage-attempt': { 'starting > done': 'The object has no owners.' },
  'horizontal-pod-autoscaler': {
    'gettingScale > syncingStatus': 'The target has no replicas or no selector.',
    'idle > syncingStatus': 'The kind of the target is unknown.',
  },
  'namespace-deletion': {
    'discovering > idle': 'There is nothing to do.',
    'finalizing > idle': 'The last box has no arrow back.',
  },
  'node-health': {
    'healthy > unreachable': 'Someone else has changed the Ready condition.',
    'notReady > unreachable': 'Someone else has changed the Ready condition.',
    'marking > healthy': 'Someone else has changed the Ready condition.',
    'markingUnknown > healthy': 'Someone else has changed the Ready condition.',
    'markingUnknown > notReady': 'Someone else has changed the Ready condition.',
    'notReady > marking': 'A pod is still ready.',
    'unreachable > marking': 'A pod is still ready.',
    'marking > notReady': 'The pods are marked.',
    'notReady > markingUnknown': 'A node with a problem falls silent.',
    'unreachable > notReady': 'The kubelet returns with a problem.',
  },
  'persistent-volume-claim': { 'requestingProvisioning > idle': 'The last box has no arrow back.' },
  'persistent-volume': {
    'deleting > idle': 'The last box has no arrow back.',
    'unbinding > updatingStatus': 'The last box has no arrow back.',
    'evaluating > unbinding': 'The claim is bound to another volume.',
    'reclaiming > updatingStatus': 'No plugin can reclaim the volume.',
  },
  'expanding-claim': { 'deciding > idle': 'Only the shared statechart has this move.' },
  'pod-eviction': { 'ended > marking': 'The eviction is requested again.' },
  'csi-claim': { 'writing > callingDriver': 'Only the shared statechart has this move.' },
  'csi-volume': { 'writing > callingDriver': 'Only the shared statechart has this move.' },
  'csi-attachment': {
    'callingDriver > done': 'Only the shared statechart has this move.',
    'idle > done': 'There is nothing to do.',
  },
  'csi-expansion': {
    'callingDriver > done': 'Only the shared statechart has this move.',
    'idle > callingDriver': 'The claim is already marked.',
    'idle > done': 'There is nothing to do.',
  },
  scheduler: {
    'filtering > idle': 'There are no nodes, or the pod no longer needs one.',
    'permitting > idle': 'A plugin rejects the pod.',
  },
  'pod-worker': {
    'mounting > idle': 'The pod is deleted while it waits for a volume.',
    'starting > pulling': 'The pod has another container.',
  },
  container: {
    'created > deleted': 'The container never started.',
    'starting > deleted': 'The container is removed by force.',
    'running > deleted': 'The container is removed by force.',
    'stopping > deleted': 'The container is removed by force.',
    'starting > exited': 'The executable is missing.',
  },
  'cloud-node': { 'idle > synced': 'There is nothing to do.' },
  'cloud-node-lifecycle-controller': {
    'checkingExistence > choosingNode': 'There is nothing to do.',
    'deletingNode > choosingNode': 'The last box has no arrow back.',
  },
}

export const findBox = ({ nodes }: StatechartView, path: string) =>
  nodes.find(({ ownedStates }) => ownedStates?.includes(path))

export const isOnSidePath = (statechart: Statechart, path: string): boolean =>
  listSideStates(statechart).some((state) => isWithinState(path, state.path))

export const formatMove = (source: StatechartViewNode, target: StatechartViewNode): string =>
  `${source.state?.name} > ${target.state?.name}`

/** Returns whether a transition handles an error. For a response, that is any branch after the one for success. */
export function handlesError({ states, transitions }: Statechart, transition: StatechartTransition): boolean {
  const { id, source, trigger } = transition
  if (isSideTransition(transition) || trigger.includes('request timeout')) return true
  if (trigger !== 'api.response') return false
  const isInherited = states.some(({ parent }) => parent === source)
  if (isInherited || transition.guard === 'else') return true
  return transitions.some((other) => other.id < id && other.source === source && other.guard === 'request succeeded')
}

/** Returns whether arrows lead from one box to another, through none but optional boxes. */
export function isDrawn(flow: StatechartView, source: StatechartViewNode, target: StatechartViewNode): boolean {
  const passable = [source, ...flow.nodes.filter(({ isOptional }) => isOptional)].map(({ id }) => id)
  return isReachable(
    flow.edges.filter((edge) => passable.includes(edge.source)),
    source.id,
    target.id,
  )
}
