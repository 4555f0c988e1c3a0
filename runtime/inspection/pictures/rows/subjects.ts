/**
 * Reads the subject of an event in a sequence diagram, which is the API object that the event is about. An event's
 * `key` names it as `resource/namespace/name`, such as `deployments.apps/default/web`.
 */

import type { ApiObject, Deployment } from '#protocol/objects'
import type { Condition } from '#runtime/cluster-state/queries/views'
import { parseRevision } from '../../trace/objects.ts'
import { type ClusterTrace, findLastAtMost } from '../../trace/trace.ts'
import type { SequenceEvent } from './types.ts'

type Subject = Pick<SequenceEvent, 'key'>

const NODE_LEASES = 'leases.coordination.k8s.io/kube-node-lease/'
const WORKLOADS = new Set([
  'deployments.apps',
  'replicasets.apps',
  'statefulsets.apps',
  'daemonsets.apps',
  'jobs.batch',
  'cronjobs.batch',
])

export const getResource = ({ key }: Subject): string => key.split('/')[0] ?? ''
export const getName = ({ key }: Subject): string => key.split('/')[2] ?? ''
export const isAboutPod = (event: Subject): boolean => getResource(event) === 'pods'
export const isAboutWorkload = (event: Subject): boolean => WORKLOADS.has(getResource(event))
export const isAboutSlice = (event: Subject): boolean => getResource(event) === 'endpointslices.discovery.k8s.io'
export const isAboutBudget = (event: Subject): boolean => getResource(event) === 'poddisruptionbudgets.policy'
export const isAboutAutoscaler = (event: Subject): boolean =>
  getResource(event) === 'horizontalpodautoscalers.autoscaling'
export const isAboutLease = (event: Subject): boolean => getResource(event) === 'leases.coordination.k8s.io'
export const isIntervention = ({ kind }: SequenceEvent): boolean => kind === 'command' || kind === 'fault'

/** Returns the object as the event left it or, if it is gone, as it last was. */
export function readSubject(
  trace: ClusterTrace,
  event: Pick<SequenceEvent, 'key' | 'step' | 'revision'>,
): ApiObject | undefined {
  const history = trace.objects.get(event.key) ?? []
  const index = findLastAtMost(history, event.step, ({ step }) => step)
  const stored = [event.revision, history[index], history[index - 1]].find((each) => each?.json !== undefined)
  return stored && parseRevision(stored)
}

export const readPreviousSubject = (trace: ClusterTrace, { key, step }: SequenceEvent): ApiObject | undefined =>
  readSubject(trace, { key, step: step - 1 })

export const isInDeletedNamespace = (trace: ClusterTrace, { key, step }: SequenceEvent): boolean =>
  readSubject(trace, { key: `namespaces//${key.split('/')[1]}`, step })?.metadata.deletionTimestamp !== undefined

export const usesRecreate = (trace: ClusterTrace, event: Pick<SequenceEvent, 'key' | 'step'>): boolean =>
  getResource(event) === 'deployments.apps' &&
  (readSubject(trace, event) as Deployment | undefined)?.spec.strategy?.type === 'Recreate'

export function listConditions(object: ApiObject | undefined): readonly Condition[] {
  const { status } = (object ?? {}) as { status?: { conditions?: unknown } }
  return Array.isArray(status?.conditions) ? status.conditions.filter(Boolean) : []
}

/** Replicas are of one family, and so are all nodes, and their Leases. */
export function getFamily(trace: ClusterTrace, event: SequenceEvent): string {
  const resource = getResource(event)
  if (resource === 'nodes' || event.key.startsWith(NODE_LEASES)) return resource
  const owner = isAboutPod(event) ? readSubject(trace, event)?.metadata.ownerReferences?.[0]?.uid : undefined
  return owner ?? event.key
}
