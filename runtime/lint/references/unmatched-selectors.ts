/**
 * Finds the selectors of NetworkPolicies, ServiceMonitors and scheduling rules that match nothing. Kubernetes ignores such a rule
 * without an error, and no request or disruption need show that.
 */

import { listPolicyRules } from '#api/selectors/network-policy-rules'
import { formatLabelSelector, type Labels, matchesLabelSelector } from '#api/selectors/selector'
import { memoizeByIdentity } from '#base/collections/memoize-by-identity'
import type { NetworkPolicyObject } from '#protocol/cni'
import type { ApiObject, LabelSelector, Pod, Service } from '#protocol/objects'
import { isEvidentTypo } from '#runtime/cluster-state/queries/misspelt-hosts'
import { getId, getTemplatePod } from '#runtime/cluster-state/queries/pod-templates'
import { hasPodTemplate } from '#runtime/cluster-state/queries/settings'
import { defineLintRule } from '../rule.ts'
import { listWorkingObjects, type ManifestView } from '../view.ts'
import { readServiceMonitor } from './service-monitors.ts'
import { listCustomHistory, mayActIn, mayCreatePods } from './suppliers.ts'

interface ExaminedSelector {
  readonly owner: ApiObject
  /** Such as `podSelector` or `podAntiAffinity`. */
  readonly field: string
  readonly selector: string
  readonly isMatched: boolean
  /** The labels that the selector would match but for a typo. */
  readonly nearest?: string | undefined
}

/** The objects that a selector may match. */
interface SelectableObjects {
  readonly pods: readonly Pod[]
  readonly namespaces: readonly ApiObject[]
}

interface SelectorUse {
  readonly field: string
  readonly selector: LabelSelector | undefined
  readonly candidates: readonly ApiObject[]
  /** Whether the selector may rightly be meant for something outside the manifests. */
  readonly mayBeForeign: boolean
}

/** Returns the labels that `wanted` asks for, if each differs from them by at most a typo in its key or its value. */
function findNearLabels(wanted: Labels, labels: Labels = {}): Labels | undefined {
  const found = Object.entries(wanted).map(([wantedKey, wantedValue = '']) =>
    Object.entries(labels).find(([key, value = '']) =>
      key === wantedKey ? isEvidentTypo(wantedValue, value) : value === wantedValue && isEvidentTypo(wantedKey, key),
    ),
  )
  return found.every((each) => each !== undefined) ? Object.fromEntries(found) : undefined
}

function examine(owner: ApiObject, { field, selector, candidates, mayBeForeign }: SelectorUse) {
  if (selector?.matchLabels === undefined || selector.matchExpressions?.length) return []
  const examined = { owner, field, selector: formatLabelSelector(selector) }
  if (candidates.some(({ metadata }) => matchesLabelSelector(selector, metadata.labels)))
    return { ...examined, isMatched: true }
  const { matchLabels } = selector
  const near = candidates.map(({ metadata }) => findNearLabels(matchLabels, metadata.labels)).find(Boolean)
  if (Object.keys(matchLabels).length === 0 || (near === undefined && mayBeForeign)) return []
  const nearest = near && formatLabelSelector({ matchLabels: near })
  return { ...examined, isMatched: false, nearest }
}

const listPodsBeside = ({ metadata }: ApiObject, { pods }: SelectableObjects): Pod[] =>
  pods.filter((pod) => pod.metadata.namespace === metadata.namespace)

function examinePolicySelectors(policy: NetworkPolicyObject, all: SelectableObjects): ExaminedSelector[] {
  const pods = listPodsBeside(policy, all)
  const ofPeers = [...listPolicyRules(policy, 'ingress'), ...listPolicyRules(policy, 'egress')].flatMap(
    ({ direction, peers }) =>
      peers.map(({ podSelector, namespaceSelector }): SelectorUse => {
        const common = { field: `${direction} rule`, mayBeForeign: true }
        if (namespaceSelector === undefined) return { ...common, selector: podSelector, candidates: pods }
        return { ...common, selector: namespaceSelector, candidates: all.namespaces }
      }),
  )
  const selector = policy.spec?.podSelector
  // A label with the value "true" is one that pods opt in with, such as the solver pods of cert-manager.
  const mayBeForeign = pods.length === 0 || Object.values(selector?.matchLabels ?? {}).includes('true')
  const own = { field: 'podSelector', selector, candidates: pods, mayBeForeign }
  return [own, ...ofPeers].flatMap((use) => examine(policy, use))
}

/** A required affinity is left out, because its pod does not start, which is a finding of its own. */
function examineSchedulingSelectors(workload: ApiObject, all: SelectableObjects): ExaminedSelector[] {
  const { affinity: { podAffinity, podAntiAffinity } = {}, topologySpreadConstraints = [] } =
    getTemplatePod(workload).spec
  const listPreferred = (rules: typeof podAffinity) =>
    (rules?.preferredDuringSchedulingIgnoredDuringExecution ?? []).map(({ podAffinityTerm }) => podAffinityTerm)
  const termsByField = {
    podAffinity: listPreferred(podAffinity),
    podAntiAffinity: [
      ...listPreferred(podAntiAffinity),
      ...(podAntiAffinity?.requiredDuringSchedulingIgnoredDuringExecution ?? []),
    ],
  }
  const candidates = listPodsBeside(workload, all)
  const ofAffinities = Object.entries(termsByField).flatMap(([field, terms]) =>
    terms
      .filter(({ namespaces, namespaceSelector }) => !namespaces?.length && namespaceSelector === undefined)
      .map(({ labelSelector }) => ({ field, selector: labelSelector, candidates, mayBeForeign: true })),
  )
  const ofConstraints = topologySpreadConstraints.map(({ labelSelector }) => {
    return { field: 'topologySpreadConstraint', selector: labelSelector, candidates, mayBeForeign: false }
  })
  return [...ofAffinities, ...ofConstraints].flatMap((use) => examine(workload, use))
}

function examineMonitorSelectors(object: ApiObject, services: readonly Service[]): ExaminedSelector[] {
  const monitor = readServiceMonitor(object, services)
  if (monitor === undefined) return []
  const { selector, candidates, mayBeForeign } = monitor
  return [examine(object, { field: 'selector', selector, candidates, mayBeForeign })].flat()
}

/** Returns the pod of a template, with the labels that the API server adds to that of a Job. */
function getLabelledPod(workload: ApiObject): Pod {
  const pod = getTemplatePod(workload)
  if (workload.kind !== 'Job') return pod
  const { name = '' } = workload.metadata
  const labels = { 'job-name': name, 'batch.kubernetes.io/job-name': name, ...pod.metadata.labels }
  return { ...pod, metadata: { ...pod.metadata, labels } }
}

function examineSelectors(view: ManifestView, list: (resource: string) => readonly ApiObject[]): ExaminedSelector[] {
  const pods = [...(list('pods') as Pod[]), ...view.workloads.map(getLabelledPod)]
  const all = { pods, namespaces: list('namespaces') }
  const services = list('services') as Service[]
  return listWorkingObjects(view).flatMap((object) => {
    if (hasPodTemplate(object)) return examineSchedulingSelectors(object, all)
    const isPolicy = object.kind === 'NetworkPolicy' && object.apiVersion === 'networking.k8s.io/v1'
    return isPolicy
      ? examinePolicySelectors(object as NetworkPolicyObject, all)
      : examineMonitorSelectors(object, services)
  })
}

/** A test may change labels on purpose, so any version may match. The present ones settle nearly every selector. */
const listSelectors = memoizeByIdentity((view: ManifestView): readonly ExaminedSelector[] => {
  const { reader, history } = view
  const selectors = examineSelectors(view, reader.list)
  if (selectors.every(({ isMatched }) => isMatched)) return selectors
  return examineSelectors(view, (resource) => [...reader.list(resource), ...history.listVersions(resource)])
})

const identify = ({ owner, field, selector }: Omit<ExaminedSelector, 'isMatched'>) => ({
  object: getId(owner),
  detail: `${field} ${selector}`,
})

const SELECTOR_FIXES: Readonly<Record<string, string>> = {
  ServiceMonitor: 'Make the selector match the labels in the metadata of the Service, and not those of its pods.',
}

export const unmatchedSelector = defineLintRule({
  id: 'unmatched-selector',
  summary:
    'A selector of a NetworkPolicy, a ServiceMonitor, a pod affinity or a topology spread constraint matches nothing, so the rule has no effect. A selector that may be meant for pods outside your manifests is reported only if it looks misspelt.',
  severity: 'warning',
  warning: 'broken-reference',
  listSound: (view) => listSelectors(view).flatMap((each) => (each.isMatched ? identify(each) : [])),
  detect(view) {
    const hasOperator = ({ metadata }: ApiObject) =>
      listCustomHistory(view.reader).some((each) => mayCreatePods(each) && mayActIn(each, metadata.namespace))
    return listSelectors(view)
      .filter(({ owner, isMatched, nearest }) => !isMatched && (nearest !== undefined || !hasOperator(owner)))
      .map(({ owner, field, selector, nearest }) => ({
        ...identify({ owner, field, selector }),
        message: `its ${field} selects ${selector}, which matches nothing`,
        evidence: [
          nearest
            ? `The nearest labels are ${nearest}`
            : `No ${owner.kind === 'ServiceMonitor' ? 'Service' : 'pod or pod template'} in its namespace has these labels`,
        ],
        assumption: 'The selector is not meant for something outside your manifests.',
        fix: nearest ? `Change the selector to ${nearest}.` : SELECTOR_FIXES[owner.kind],
      }))
  },
  fix: "Make the selector match the labels of the workload's pod template, or remove the rule.",
})
