/**
 * The pod from which a test on a real cluster sends its HTTP requests. The test's queries do not show this pod, but
 * Kubernetes treats it like any other. `describeInterference` finds the objects for which that matters, such as a
 * ResourceQuota that would count it.
 */

import type { NetworkPolicyPeer, NetworkPolicySpec } from 'kubernetes-types/networking/v1.js'
import type { ResourceQuota } from '#api/quota/usage'
import { matchesLabelSelector } from '#api/selectors/selector'
import type { ApiObject, Event, Pod, PodDisruptionBudget } from '#protocol/objects'
import { CLIENT_POD_LABEL } from '../../real-connection/connection.ts'
import { NAMESPACE_VARIABLE } from './script.ts'

type Labels = Readonly<Record<string, string>>

const LABELS = { [CLIENT_POD_LABEL]: 'true' }

export const CLIENT_CONTAINER = 'client'

export const CLIENT_POD_PREFIX = 'orrery-client-'

/** An Event does not have the label that hides its pod. */
export function isClientPodEvent(object: ApiObject): boolean {
  const subject = object.kind === 'Event' ? (object as Event).involvedObject : undefined
  return subject?.kind === 'Pod' && subject.name?.startsWith(CLIENT_POD_PREFIX) === true
}

/**
 * The pod meets the restricted Pod Security Standard, and has no access to the API. It requests no resources, so that
 * on a busy node it slows down, and notices that, instead of starving the server.
 */
export const createClientPod = (name: string, image: string): Pod => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name, labels: LABELS },
  spec: {
    restartPolicy: 'Never',
    terminationGracePeriodSeconds: 1,
    automountServiceAccountToken: false,
    nodeSelector: { 'kubernetes.io/os': 'linux' },
    securityContext: { runAsNonRoot: true, runAsUser: 65_534, seccompProfile: { type: 'RuntimeDefault' } },
    volumes: [{ name: 'tmp', emptyDir: { medium: 'Memory' } }],
    containers: [
      {
        name: CLIENT_CONTAINER,
        image,
        command: ['sh', '-c', 'trap exit TERM; sleep 86400 & wait'],
        env: [{ name: NAMESPACE_VARIABLE, valueFrom: { fieldRef: { fieldPath: 'metadata.namespace' } } }],
        securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } },
        volumeMounts: [{ name: 'tmp', mountPath: '/tmp' }],
      },
    ],
  },
})

/** Says why the pod is not running, and whether waiting could help. */
export function describeStartProblem({ status }: Pod): { readonly text: string; readonly isFinal: boolean } {
  const state = status?.containerStatuses?.find(({ name }) => name === CLIENT_CONTAINER)?.state
  const cause = state?.waiting ?? state?.terminated ?? status?.conditions?.find((each) => each.status === 'False')
  const { reason = status?.phase ?? 'Pending', message } = cause ?? status ?? {}
  const hasEnded = status?.phase === 'Failed' || status?.phase === 'Succeeded'
  return { text: message ? `${reason}: ${message}` : reason, isFinal: hasEnded || /BackOff|Invalid/.test(reason) }
}

/** The resources whose objects `describeInterference` examines. */
export const INTERFERING_RESOURCES = ['resourcequotas', 'poddisruptionbudgets', 'networkpolicies']

/** The simulator's client is no pod. Returns why an object would make the client pod change the outcome of a test. */
export function describeInterference(object: ApiObject, namespaceLabels: Labels): string | undefined {
  const subject = `the ${object.kind} ${object.metadata.name}`
  if (object.kind === 'ResourceQuota' && limitsPods(object as ResourceQuota)) return `${subject} would count that pod`
  const isSelected =
    (object.kind === 'PodDisruptionBudget' && selectsClient((object as PodDisruptionBudget).spec?.selector)) ||
    (object.kind === 'NetworkPolicy' &&
      appliesToClient((object as ApiObject & { spec: NetworkPolicySpec }).spec, namespaceLabels))
  return isSelected ? `${subject} may select that pod` : undefined
}

const selectsClient = (selector: Parameters<typeof matchesLabelSelector>[0]): boolean =>
  selector !== undefined && matchesLabelSelector(selector, LABELS)

const limitsPods = ({ spec }: ResourceQuota): boolean =>
  Object.keys(spec?.hard ?? {}).some((name) => /^(?:count\/|requests\.|limits\.)?(?:pods|cpu|memory)$/.test(name))

function appliesToClient(
  { podSelector, policyTypes = [], ingress = [] }: NetworkPolicySpec,
  namespaceLabels: Labels,
): boolean {
  if (policyTypes.includes('Egress') && selectsClient(podSelector ?? {})) return true
  const peers = ingress.flatMap(({ from = [] }) => from)
  return peers.some((peer) => mayIncludeClient(peer, namespaceLabels))
}

function mayIncludeClient(
  { ipBlock, namespaceSelector, podSelector }: NetworkPolicyPeer,
  namespaceLabels: Labels,
): boolean {
  if (ipBlock !== undefined) return false
  return matchesLabelSelector(namespaceSelector ?? {}, namespaceLabels) && selectsClient(podSelector ?? {})
}
