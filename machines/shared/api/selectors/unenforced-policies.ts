/**
 * Reads the kinds of network policy that the simulator does not enforce: Cilium's, Calico's and those of
 * policy.networking.k8s.io. It finds out only whether such a policy selects a pod, and what sort of rules it has for it.
 * No CRD need have validated these objects, so a policy of another shape selects nothing.
 */
import * as v from 'valibot'
import { deepEqual } from '#base/collections/equality'
import type { ApiObject } from '#protocol/objects'
import { matchesCalicoSelector } from './calico-selector.ts'
import type { PolicyDirection } from './network-policy-rules.ts'
import { matchesLabelSelector } from './selector.ts'

type Labels = Readonly<Record<string, string>>

/** What a policy may know about a pod. */
export interface PolicySubject {
  readonly labels: Labels
  readonly namespace: string
  readonly namespaceLabels: Labels
  readonly serviceAccount: string
  readonly serviceAccountLabels: Labels
}

/**
 * What a policy does to the connections of a pod in one direction. If it `denies`, it can block what other policies
 * allow. If it `isolates`, it blocks what no policy allows. If it only `allows`, it blocks nothing.
 * If it `allows-all`, it also undoes the isolation by other policies.
 */
export type PolicyEffect = 'denies' | 'isolates' | 'allows' | 'allows-all'

const NAMESPACED_KINDS = ['CiliumNetworkPolicy', 'NetworkPolicy']

const listOf = <Item extends v.GenericSchema>(item: Item) => v.nullish(v.array(item), [])

const LABEL_SELECTOR = v.object({
  matchLabels: v.nullish(v.record(v.string(), v.string()), {}),
  matchExpressions: listOf(v.object({ key: v.string(), operator: v.string(), values: listOf(v.string()) })),
})
type LabelSelector = v.InferOutput<typeof LABEL_SELECTOR>

const RULES = listOf(v.record(v.string(), v.unknown()))

const CILIUM_SPEC = v.object({
  endpointSelector: LABEL_SELECTOR,
  ingress: RULES,
  egress: RULES,
  ingressDeny: RULES,
  egressDeny: RULES,
  enableDefaultDeny: v.nullish(v.record(v.string(), v.boolean()), {}),
})

const CALICO_SPEC = v.object({
  selector: v.nullish(v.string(), ''),
  namespaceSelector: v.nullish(v.string(), ''),
  serviceAccountSelector: v.nullish(v.string(), ''),
  types: listOf(v.string()),
  ingress: RULES,
  egress: RULES,
  // These two make a policy apply only to hosts.
  preDNAT: v.nullish(v.literal(false)),
  doNotTrack: v.nullish(v.literal(false)),
})

const ADMIN_SPEC = v.object({
  subject: v.object({
    namespaces: v.nullish(LABEL_SELECTOR),
    pods: v.nullish(v.object({ namespaceSelector: v.nullish(LABEL_SELECTOR, {}), podSelector: LABEL_SELECTOR })),
  }),
  ingress: RULES,
  egress: RULES,
})

/** Returns the effects of the parts of a policy that select the pod in a direction. */
export function listPolicyEffects(policy: ApiObject, pod: PolicySubject, direction: PolicyDirection): PolicyEffect[] {
  // The kind decides, because a policy for the whole cluster is stored in a namespace if its CRD is a placeholder.
  if (NAMESPACED_KINDS.includes(policy.kind) && policy.metadata.namespace !== pod.namespace) return []
  const { spec, specs } = policy as { readonly spec?: unknown; readonly specs?: unknown }
  const [group] = policy.apiVersion.split('/')
  if (group === 'cilium.io') return [spec, specs].flat().flatMap((each) => findCiliumEffect(each, pod, direction) ?? [])
  const findEffect = group === 'policy.networking.k8s.io' ? findAdminEffect : findCalicoEffect
  const effect = findEffect(spec, pod, direction)
  return effect === undefined ? [] : [effect]
}

const addPrefix = (prefix: string, labels: Labels): Labels =>
  Object.fromEntries(Object.entries(labels).map(([key, value]) => [prefix + key, value]))

/** A key in Cilium's selectors may name the source of its label, which for a pod is Kubernetes. */
function omitLabelSources({ matchLabels, matchExpressions }: LabelSelector): LabelSelector {
  const omitSource = (key: string): string => key.replace(/^(?:k8s|any):/, '')
  return {
    matchLabels: Object.fromEntries(Object.entries(matchLabels).map(([key, value]) => [omitSource(key), value])),
    matchExpressions: matchExpressions.map((expression) => ({ ...expression, key: omitSource(expression.key) })),
  }
}

function findCiliumEffect(value: unknown, pod: PolicySubject, direction: PolicyDirection): PolicyEffect | undefined {
  const { success, output: spec } = v.safeParse(CILIUM_SPEC, value)
  const labels = {
    ...pod.labels,
    ...addPrefix('io.cilium.k8s.namespace.labels.', pod.namespaceLabels),
    'io.kubernetes.pod.namespace': pod.namespace,
    'io.cilium.k8s.policy.serviceaccount': pod.serviceAccount,
  }
  if (!success || !matchesLabelSelector(omitLabelSources(spec.endpointSelector), labels)) return undefined
  if (spec[`${direction}Deny`].length > 0) return 'denies'
  if (spec[direction].length === 0) return undefined
  const allowsAll = spec[direction].some(({ fromEntities, toEntities = fromEntities, ...conditions }) => {
    return Array.isArray(toEntities) && toEntities.includes('all') && Object.keys(conditions).length === 0
  })
  if (allowsAll) return 'allows-all'
  return spec.enableDefaultDeny[direction] === false ? 'allows' : 'isolates'
}

/** Without `types`, a policy applies to the directions for which it has rules, or to ingress if it has none. */
function appliesToDirection({ types, ingress, egress }: v.InferOutput<typeof CALICO_SPEC>, direction: PolicyDirection) {
  if (types.length > 0) return types.some((type) => type.toLowerCase() === direction)
  return direction === 'egress' ? egress.length > 0 : ingress.length > 0 || egress.length === 0
}

function findCalicoEffect(value: unknown, pod: PolicySubject, direction: PolicyDirection): PolicyEffect | undefined {
  const { success, output: spec } = v.safeParse(CALICO_SPEC, value)
  if (!success || !appliesToDirection(spec, direction)) return undefined
  const labels = {
    ...pod.labels,
    'projectcalico.org/namespace': pod.namespace,
    'projectcalico.org/orchestrator': 'k8s',
    'projectcalico.org/serviceaccount': pod.serviceAccount,
  }
  const withName = (own: Labels, name: string): Labels => ({ ...own, 'projectcalico.org/name': name })
  const isSelected =
    matchesCalicoSelector(spec.selector, labels) &&
    matchesCalicoSelector(spec.namespaceSelector, withName(pod.namespaceLabels, pod.namespace)) &&
    matchesCalicoSelector(spec.serviceAccountSelector, withName(pod.serviceAccountLabels, pod.serviceAccount))
  if (!isSelected) return undefined
  const rules = spec[direction]
  if (rules.some(({ action }) => action === 'Deny')) return 'denies'
  // Calico prints a rule without conditions with `source: {}` and `destination: {}`.
  const isEmpty = (condition: unknown): boolean => deepEqual(condition, {})
  const allowsAll = rules.some(
    ({ action, ...conditions }) => action === 'Allow' && Object.values(conditions).every(isEmpty),
  )
  return allowsAll ? 'allows-all' : 'isolates'
}

/** These policies do not isolate a pod: a connection that no rule matches is left to the other policies. */
function findAdminEffect(value: unknown, pod: PolicySubject, direction: PolicyDirection): PolicyEffect | undefined {
  const { success, output: spec } = v.safeParse(ADMIN_SPEC, value)
  if (!success || spec[direction].length === 0) return undefined
  const { namespaces, pods } = spec.subject
  const isSelected =
    matchesLabelSelector(namespaces ?? pods?.namespaceSelector, pod.namespaceLabels) &&
    matchesLabelSelector(pods?.podSelector ?? {}, pod.labels)
  if (!isSelected) return undefined
  return spec[direction].some(({ action }) => action === 'Deny') ? 'denies' : 'allows'
}
