/** One state of a cluster, and what a condition returns in it. */

import { type ApiObject, type Deployment, type Node, type Pod } from '#protocol/objects'
import type { FaultOwner } from '#runtime/faults/schedule'
import type { Condition, Query } from './case.ts'

export interface State {
  readonly atMs: number
  /** By `Kind/namespace/name`, or `Kind/name` without a namespace. */
  readonly objects: ReadonlyMap<string, ApiObject>
  readonly hostsUp: readonly string[]
  /** The nodes whose heartbeats cannot reach the control plane. */
  readonly silentNodes: readonly string[]
  /** A frozen control plane has all its processes, but one of them is paused. A recovering one has not written yet. */
  readonly controlPlane: 'writing' | 'recovering' | 'frozen' | 'down'
  readonly lastWriteMs: number
  /** Whether the controllers cannot update a status, while a fault of the script is in force. */
  readonly isStatusFrozen: boolean
  /** Whether a request fault of the script has not matched a request so far. */
  readonly hasUnmatchedFault: boolean
  /** Whether each fault of the script, as JSON, has acted so far. */
  readonly scriptFaults: ReadonlyMap<string, boolean>
  /** The number of faults that have started so far. */
  readonly startedFaults: number
  /** Whether a fault of the script is waiting for its time. */
  readonly hasScheduledFault: boolean
  /** The owners of the active faults that have a duration. */
  readonly timedFaults: readonly FaultOwner[]
  /** The state of the Deployment controller's actor for `web`, without its substates. */
  readonly actorState: string | undefined
  /** When a request of the traffic last finished, and when one last failed. */
  readonly lastResultMs: number
  readonly lastFailureMs: number
}

/** Returns the key of the object that a query names. */
export function getObjectKey(query: Query): string | undefined {
  switch (query.type) {
    case 'exists':
    case 'data':
      return `ConfigMap/default/${query.name}`
    case 'nodeReady':
      return `Node/${query.name}`
    case 'replicas':
      return `Deployment/default/${query.name}`
    case 'actor':
      return 'Deployment/default/web'
    default:
      return undefined
  }
}

/** Returns the key of the object that must exist at some time for a query to check something. */
export function getRequiredKey(query: Query): string | undefined {
  if (query.type === 'pods') return `Namespace/${query.namespace}`
  if (query.type !== 'call') return getObjectKey(query)
  if (query.call === 'misspelledRequest') return 'Service/default/wbe'
  return query.call.startsWith('request') ? 'Service/default/web' : undefined
}

export const isNodeReady = ({ objects }: State, name: string): boolean =>
  ((objects.get(`Node/${name}`) as Node | undefined)?.status?.conditions ?? []).some(
    ({ type, status }) => type === 'Ready' && status === 'True',
  )

/** Whether a pod of the case is on a silent node, and has not been evicted yet. */
export const hasStrandedPod = ({ objects, silentNodes }: State): boolean =>
  silentNodes.length > 0 &&
  [...objects].some(([key, object]) => {
    const { metadata, spec } = object as Pod
    return key.startsWith('Pod/default/') && !metadata.deletionTimestamp && silentNodes.includes(spec.nodeName ?? '')
  })

/** Whether the condition reads a period in which no request has finished. */
export const lacksData = ({ query }: Condition, { atMs, lastResultMs }: State): boolean =>
  query.type === 'recent' && lastResultMs <= atMs - query.periodMs

/** An exception counts as false here. */
export function evaluate(condition: Condition, state: State): boolean | undefined {
  if (lacksData(condition, state)) return undefined
  const value = evaluateExpression(condition, state)
  if (condition.block === undefined) return value
  if (value !== true) return false
  return condition.block === 'passes' ? true : undefined
}

export const countAvailableReplicas = ({ objects }: State, name = 'web'): number =>
  (objects.get(`Deployment/default/${name}`) as Deployment | undefined)?.status?.availableReplicas ?? 0

/** Returns the state in which a frozen status of `web` counts only the ready pods whose nodes are on. */
export function correctStatus(state: State): State {
  const key = 'Deployment/default/web'
  const web = state.objects.get(key) as Deployment | undefined
  if (!state.isStatusFrozen || web === undefined) return state
  const pods = [...state.objects].filter(([id]) => id.startsWith('Pod/default/')).map(([, pod]) => pod as Pod)
  const isAvailable = ({ metadata, spec, status }: Pod): boolean =>
    metadata.deletionTimestamp === undefined &&
    state.hostsUp.includes(spec.nodeName ?? '') &&
    (status?.conditions ?? []).some((condition) => condition.type === 'Ready' && condition.status === 'True')
  const corrected = { ...web, status: { availableReplicas: pods.filter(isAvailable).length } }
  return { ...state, objects: new Map(state.objects).set(key, corrected) }
}

function evaluateExpression({ query, isNegated, isOptional }: Condition, state: State): boolean | undefined {
  const key = getObjectKey(query)
  const object = state.objects.get(key ?? '')
  if (isOptional && query.type !== 'exists' && key !== undefined && object === undefined) return undefined
  return evaluateQuery(query, object, state) !== isNegated
}

function evaluateQuery(query: Query, object: ApiObject | undefined, state: State): boolean {
  switch (query.type) {
    case 'exists':
      return object !== undefined
    case 'data':
      return (object as { readonly data?: { readonly value: string } } | undefined)?.data?.value === query.value
    case 'nodeReady':
      return isNodeReady(state, query.name)
    case 'replicas':
      return countAvailableReplicas(state, query.name) >= query.atLeast
    case 'pods':
      return (
        [...state.objects.keys()].filter((key) => key.startsWith(`Pod/${query.namespace}/`)).length >= query.atLeast
      )
    case 'power':
      return state.hostsUp.includes(query.host)
    case 'time':
      return state.atMs >= query.fromMs && state.atMs < query.toMs
    case 'actor':
      return state.actorState === query.state
    case 'call':
      return query.call !== 'misspelledRequest' && countAvailableReplicas(state) > 0
    case 'recent':
      return state.lastFailureMs <= state.atMs - query.periodMs
  }
}
