/** The rules for selectors that match no pod, too many pods, or pods without the Service's named port. */

import { formatLabelSelector, isEmptyLabelSelector } from '#api/selectors/selector'
import { deepEqual } from '#base/collections/equality'
import { memoizeByIdentity } from '#base/collections/memoize-by-identity'
import { findNearestName } from '#base/collections/nearest'
import { GATEWAYS } from '#machines/addons/ingress/gateways/gateway-api'
import { isHook } from '#manifests/hooks'
import type { ApiObject, core, Deployment, LabelSelector, Pod, PodDisruptionBudget, Service } from '#protocol/objects'
import { mentionsPort } from '#runtime/cluster-state/queries/configuration'
import type { ObjectHistory } from '#runtime/cluster-state/queries/object-history'
import {
  getArguments,
  getId,
  getPodSelector,
  getTemplatePod,
  selectsPod,
} from '#runtime/cluster-state/queries/pod-templates'
import { getTargetPort, isMetricsPort, listWithoutTargetPort } from '#runtime/cluster-state/queries/ports'
import { getUserProfile } from '#runtime/cluster-state/queries/user-profile'
import type { Reference } from '../rule.ts'
import {
  defineReferenceRule,
  formatAlternatives,
  listPodTemplates,
  listTemplatesIn,
  type PodTemplate,
  type ReferenceOptions,
  TEMPLATE_RESOURCES,
} from './reference.ts'
import { isIntendedWorkload, listLabelsToAdd, listOperatedObjects, wasGranted } from './suppliers.ts'

/** Kubernetes ignores the selector of an ExternalName, and treats an empty one as absent. */
const listServicesWithSelector = (history: ObjectHistory): Service[] =>
  (history.list('services') as Service[]).filter(
    ({ spec }) => spec.type !== 'ExternalName' && Object.keys(spec.selector ?? {}).length > 0,
  )

const listBudgets = (history: ObjectHistory) => history.list('poddisruptionbudgets.policy') as PodDisruptionBudget[]

const listPodVersions = memoizeByIdentity((history: ObjectHistory): readonly Pod[] =>
  TEMPLATE_RESOURCES.flatMap(history.listVersions).map(getTemplatePod),
)

const POD_NAME_LABEL = 'statefulset.kubernetes.io/pod-name'
const POD_INDEX_LABEL = 'apps.kubernetes.io/pod-index'

/** Returns the replica that a selector asks for, which a StatefulSet may not have created yet. */
function getWantedReplica({ workload, pod }: PodTemplate, { matchLabels = {} }: LabelSelector): Pod {
  if (workload.kind !== 'StatefulSet') return pod
  const index = matchLabels[POD_INDEX_LABEL] ?? matchLabels[POD_NAME_LABEL]?.match(/\d+$/)?.[0] ?? '0'
  const labels = {
    ...pod.metadata.labels,
    [POD_INDEX_LABEL]: index,
    [POD_NAME_LABEL]: `${workload.metadata.name}-${index}`,
  }
  return { ...pod, metadata: { ...pod.metadata, labels } }
}

/** Whether an operator, or a program with the permission, may create or label the pods. */
function mayGetPods(history: ObjectHistory, from: ApiObject, { matchLabels }: LabelSelector): boolean {
  const { namespace } = from.metadata
  const labels = matchLabels ?? {}
  const templates = listTemplatesIn(history, namespace)
  const mayLabelItself = ({ pod }: PodTemplate): boolean =>
    listLabelsToAdd(labels, pod).length > 0 &&
    ['patch', 'update'].some((verb) => wasGranted(history, pod, verb, 'pods'))
  if (templates.some(mayLabelItself)) return true
  const isIntended = ({ workload, pod }: PodTemplate): boolean =>
    isIntendedWorkload(from, labels, { object: workload, pods: matchLabels ? [pod] : [] })
  if (templates.some(isIntended)) return false
  const selectsProxies = Object.keys(labels).some((key) => key.endsWith('gateway-name'))
  if (selectsProxies && history.list(GATEWAYS).length > 0) return true
  if (listOperatedObjects(history, namespace).length > 0) return true
  return templates.some(({ pod }) => wasGranted(history, pod, 'create', 'pods'))
}

/** Charts keep the budget of a component that is turned off. The most similar workloads then have budgets of their own. */
function isSpareBudget(
  history: ObjectHistory,
  { kind, metadata }: ApiObject,
  { matchLabels = {} }: LabelSelector,
): boolean {
  if (kind !== 'PodDisruptionBudget') return false
  const pods = listTemplatesIn(history, metadata.namespace)
    .filter(({ workload }) => ['Deployment', 'StatefulSet'].includes(workload.kind))
    .map(({ pod }) => pod)
  const countMatches = (pod: Pod): number =>
    Object.entries(matchLabels).filter(([key, value]) => pod.metadata.labels?.[key] === value).length
  const mostMatches = Math.max(...pods.map(countMatches))
  const isProtected = (pod: Pod): boolean => listBudgets(history).some((budget) => selectsPod(budget, pod))
  return mostMatches > 0 && pods.filter((pod) => countMatches(pod) === mostMatches).every(isProtected)
}

/** Shows the labels of the nearest workload, as far as the selector is about them. */
function describeNearestLabels(templates: readonly PodTemplate[], selector: LabelSelector): string {
  const keys = [...Object.keys(selector.matchLabels ?? {}), ...(selector.matchExpressions ?? []).map(({ key }) => key)]
  const texts = templates.map(({ pod }) => {
    const { labels = {} } = pod.metadata
    const relevant = Object.entries(labels).filter(([key]) => keys.includes(key))
    return formatLabelSelector({ matchLabels: relevant.length === keys.length ? Object.fromEntries(relevant) : labels })
  })
  const nearest = findNearestName(formatLabelSelector(selector), texts)
  const template = templates.find((_, i) => texts[i] === nearest)
  if (template === undefined) return 'the namespace had no workload'
  return `the pods of ${getId(template.workload)} have ${nearest || 'no labels'}`
}

function findSelectorProblem(history: ObjectHistory, from: Service | PodDisruptionBudget, selector: LabelSelector) {
  const templates = listTemplatesIn(history, from.metadata.namespace)
  // The last templates settle nearly every selector, without reading each version of each pod.
  if (templates.some((each) => selectsPod(from, getWantedReplica(each, selector)))) return undefined
  if (listPodVersions(history).some((pod) => selectsPod(from, pod))) return undefined
  if (mayGetPods(history, from, selector) || isSpareBudget(history, from, selector)) return undefined
  return `no pod or pod template in its namespace ever matched (${describeNearestLabels(templates, selector)})`
}

export const podSelector = defineReferenceRule({
  id: 'selector-mismatch',
  resolve(history) {
    // Monitoring charts add Services to kube-system for the pods of the platform.
    return [...listServicesWithSelector(history), ...listBudgets(history)]
      .map((from) => ({ from, selector: getPodSelector(from) ?? {} }))
      .filter(({ from, selector }) => from.metadata.namespace !== 'kube-system' && !isEmptyLabelSelector(selector))
      .map(({ from, selector }) => ({
        from,
        claim: `selects pods with ${formatLabelSelector(selector)}`,
        problem: findSelectorProblem(history, from, selector),
      }))
  },
  fix: "Make the selector match the labels of the workload's pod template.",
})

/** A hook runs only for a moment, and a workload without replicas not at all. */
const takesRequests = ({ workload }: PodTemplate): boolean =>
  !isHook({ resource: '', object: workload }) && (workload as Deployment).spec.replicas !== 0

const getProgram = ({ image = '', command, args, env, envFrom }: core.Container) => [
  image.replace(/[:@][^/]*$/, ''),
  { command, args, env, envFrom },
]

/** Ports need no declaration, so any other sign that the pod serves the port counts. */
function mayServe(pod: Pod, port: number, server: Pod, options: ReferenceOptions): boolean {
  return pod.spec.containers.some((container) => {
    const { serves, program } = getUserProfile({ options }, pod, container)
    if (serves !== undefined) return serves.some((each) => each.port === port)
    // The requests to a program that runs show whether it listens.
    if (program !== undefined) return true
    const isSameProgram = deepEqual(pod.spec.containers.map(getProgram), server.spec.containers.map(getProgram))
    return isSameProgram || getArguments(container).some((text) => mentionsPort(text, port))
  })
}

function listExtraBackends(history: ObjectHistory, service: Service, options: ReferenceOptions): Reference[] {
  const selected = listPodTemplates(history).filter((each) => selectsPod(service, each.pod) && takesRequests(each))
  return (service.spec.ports ?? []).flatMap((port) => {
    const targetPort = getTargetPort(port)
    // A pod without a named port does not become an endpoint.
    if (typeof targetPort === 'string' || isMetricsPort(port)) return []
    const extras = listWithoutTargetPort(selected, port, ({ workload }) => workload)
    return extras.flatMap(({ workload, pod }) => {
      const server = selected.find((each) => !extras.includes(each) && history.haveCoexisted(each.workload, workload))
      if (server === undefined || !history.haveCoexisted(service, workload)) return []
      if (mayServe(pod, targetPort, server.pod, options)) return []
      return {
        from: service,
        claim: `also sends requests to port ${targetPort} of ${getId(workload)}`,
        problem: `that workload does not declare the port, unlike ${getId(server.workload)}`,
      }
    })
  })
}

export const sharedSelector = defineReferenceRule({
  id: 'broad-selector',
  resolve: (history, options) =>
    listServicesWithSelector(history)
      .filter(({ spec }) => spec.clusterIP !== 'None')
      .flatMap((service) => listExtraBackends(history, service, options)),
  fix: 'Narrow the selector with a label that only the serving pods have, or declare the port as a containerPort.',
})

/** Kubernetes looks for a named port in the containers and in the sidecars (`FindPort`). */
const listPortNames = ({ spec: { containers, initContainers = [] } }: Pod): string[] =>
  [...containers, ...initContainers.filter(({ restartPolicy }) => restartPolicy === 'Always')]
    .flatMap(({ ports = [] }) => ports)
    .flatMap(({ name }) => name ?? [])

/** The webhooks of Istio, Linkerd and Dapr add sidecars with these ports. The simulator does not run those webhooks. */
const INJECTED_PORT_NAME = /^(http-envoy-prom|linkerd-(admin|proxy)|dapr-(http|grpc|internal|metrics))$/

function listNamedTargetPorts(history: ObjectHistory, service: Service): Reference[] {
  return (service.spec.ports ?? []).flatMap((port) => {
    const name = getTargetPort(port)
    if (typeof name !== 'string' || isMetricsPort(port) || INJECTED_PORT_NAME.test(name)) return []
    const reference = { from: service, claim: `forwards port ${port.port} to the targetPort "${name}"` }
    const resolved = { ...reference, problem: undefined }
    const servesPort = (pod: Pod): boolean => selectsPod(service, pod) && listPortNames(pod).includes(name)
    // The last templates settle nearly every port, without reading each version of each pod.
    if (listPodTemplates(history).some(({ pod }) => servesPort(pod))) return resolved
    const selected = listPodVersions(history).filter((pod) => selectsPod(service, pod))
    // `podSelector` reports a selector that matches nothing.
    if (selected.length === 0) return []
    if (selected.some(servesPort) || mayGetPods(history, service, getPodSelector(service) ?? {})) return resolved
    const alternatives = formatAlternatives('port names', name, selected.flatMap(listPortNames))
    return { ...reference, problem: `no pod that it selects ever had a port of that name ${alternatives}` }
  })
}

export const namedTargetPort = defineReferenceRule({
  id: 'port-not-served',
  resolve: (history) =>
    listServicesWithSelector(history)
      // The clients of a headless Service connect to the pods themselves, on any port.
      .filter(({ spec }) => spec.clusterIP !== 'None')
      .flatMap((service) => listNamedTargetPorts(history, service)),
  fix: "Give that name to a port of the container, or set the Service's targetPort to the port's number.",
})
