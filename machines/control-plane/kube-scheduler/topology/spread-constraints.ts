/** Resolves the topology spread constraints of a pod: its own or the cluster defaults. */

import { findUntoleratedTaint } from '#api/scheduling/tolerations'
import { isEmptyLabelSelector, type Labels, matchesLabelSelector, NO_LABELS } from '#api/selectors/selector'
import { getOwnProperty } from '#base/collections/own-property'
import type { core, LabelSelector, Node, Pod } from '#protocol/objects'
import type { SchedulerSnapshot } from '../cache/cache.ts'
import type { PodInfo } from '../cache/pod-info.ts'
import { matchesRequiredNodeAffinity } from '../framework/node-selector.ts'
import { HOSTNAME_TOPOLOGY_KEY } from './tally.ts'

export interface SpreadConstraint {
  readonly maxSkew: number
  readonly topologyKey: string
  readonly selector: LabelSelector | undefined
  readonly minDomains: number
  readonly honorsAffinity: boolean
  readonly honorsTaints: boolean
}
type UnsatisfiableAction = 'DoNotSchedule' | 'ScheduleAnyway'

const ZONE_LABEL = 'topology.kubernetes.io/zone'
/** The constraints for pods that specify none. */
export interface TopologySpreadDefaults {
  readonly constraints: readonly core.TopologySpreadConstraint[]
  /** True for the system defaults, which also score nodes that lack a topology key. */
  readonly system: boolean
}
/** The system default constraints: soft spreading over nodes and zones. */
export const SYSTEM_SPREAD_DEFAULTS: TopologySpreadDefaults = {
  constraints: [
    { maxSkew: 3, topologyKey: HOSTNAME_TOPOLOGY_KEY, whenUnsatisfiable: 'ScheduleAnyway' },
    { maxSkew: 5, topologyKey: ZONE_LABEL, whenUnsatisfiable: 'ScheduleAnyway' },
  ],
  system: true,
}

/**
 * Returns the pod's constraints for an action. Defaults apply only if the pod specifies no constraints
 * (`getConstraints`).
 */
export function getSpreadConstraints(
  pod: PodInfo,
  action: UnsatisfiableAction,
  snapshot: SchedulerSnapshot,
  defaults: TopologySpreadDefaults = SYSTEM_SPREAD_DEFAULTS,
): readonly SpreadConstraint[] {
  const podConstraints = pod.pod.spec.topologySpreadConstraints ?? []
  if (podConstraints.length > 0)
    return filterByAction(podConstraints, action).map((constraint) => toSpreadConstraint(constraint, pod))
  return filterByAction(defaults.constraints, action).length === 0
    ? []
    : getDefaultConstraints(pod, snapshot, defaults)[action]
}

type ConstraintsByAction = Readonly<Record<UnsatisfiableAction, readonly SpreadConstraint[]>>
/** Default constraints by the owner's selector, so that pods of one owner share them. */
const defaultConstraintCache = new WeakMap<
  object,
  { readonly inputs: DefaultConstraintInputs; readonly constraints: ConstraintsByAction }
>()

function getDefaultConstraints(
  pod: PodInfo,
  snapshot: SchedulerSnapshot,
  defaults: TopologySpreadDefaults,
): ConstraintsByAction {
  const inputs = collectDefaultInputs(pod, snapshot, defaults)
  const { selector } = inputs
  if (selector === undefined) return buildDefaultConstraints(inputs, pod)
  const cached = defaultConstraintCache.get(selector)
  if (cached !== undefined && isSameInputs(cached.inputs, inputs)) return cached.constraints
  const constraints = buildDefaultConstraints(inputs, pod)
  defaultConstraintCache.set(selector, { inputs, constraints })
  return constraints
}

const isSameInputs = (a: DefaultConstraintInputs, b: DefaultConstraintInputs): boolean =>
  a.defaults === b.defaults && a.labels === b.labels && a.kind === b.kind

function buildDefaultConstraints(inputs: DefaultConstraintInputs, pod: PodInfo): ConstraintsByAction {
  const selector = buildDefaultSelector(inputs)
  const build = (action: UnsatisfiableAction) =>
    filterByAction(inputs.defaults.constraints, action).map((constraint) => ({
      ...toSpreadConstraint(constraint, pod),
      selector,
    }))
  return isEmptyLabelSelector(selector)
    ? { DoNotSchedule: [], ScheduleAnyway: [] }
    : { DoNotSchedule: build('DoNotSchedule'), ScheduleAnyway: build('ScheduleAnyway') }
}

const filterByAction = (constraints: readonly core.TopologySpreadConstraint[], action: UnsatisfiableAction) =>
  constraints.filter(({ whenUnsatisfiable }) => whenUnsatisfiable === action)

function toSpreadConstraint(constraint: core.TopologySpreadConstraint, { labels }: PodInfo): SpreadConstraint {
  const { maxSkew, topologyKey, labelSelector, matchLabelKeys = [], minDomains = 1 } = constraint
  const { nodeAffinityPolicy = 'Honor', nodeTaintsPolicy = 'Ignore' } = constraint
  const matched = matchLabelKeys.flatMap((key) => {
    const value = getOwnProperty(labels, key)
    return value === undefined ? [] : [{ key, operator: 'In', values: [value] }]
  })
  const matchExpressions = [...(labelSelector?.matchExpressions ?? []), ...matched]
  const selector = matched.length === 0 ? labelSelector : { ...labelSelector, matchExpressions }
  const [honorsAffinity, honorsTaints] = [nodeAffinityPolicy === 'Honor', nodeTaintsPolicy === 'Honor']
  return { maxSkew, topologyKey, selector, minDomains, honorsAffinity, honorsTaints }
}

interface DefaultConstraintInputs {
  readonly defaults: TopologySpreadDefaults
  /** The merged selectors of the Services that select the pod. */
  readonly labels: Labels
  /** The resource name of the pod's controller. */
  readonly kind: string | undefined
  readonly selector: object | undefined
}
function collectDefaultInputs(
  { pod, namespace, labels }: PodInfo,
  { services, owners }: SchedulerSnapshot,
  defaults: TopologySpreadDefaults,
): DefaultConstraintInputs {
  let matchLabels = NO_LABELS
  services.get(namespace)?.forEach(({ spec }) => {
    if (spec.selector !== undefined && matchesLabelSelector({ matchLabels: spec.selector }, labels))
      matchLabels = matchLabels === NO_LABELS ? spec.selector : { ...matchLabels, ...spec.selector }
  })
  const owner = pod.metadata.ownerReferences?.find(({ controller }) => controller === true)
  const kind = owner && getOwnProperty(getOwnProperty(OWNER_RESOURCES, owner.apiVersion), owner.kind)
  const ownerObject = kind === undefined ? undefined : owners.get([kind, namespace, owner?.name].join('/'))
  const selector = (ownerObject as { spec?: { selector?: object } } | undefined)?.spec?.selector
  return { defaults, labels: matchLabels, kind, selector }
}

export const listTopologyKeys = (constraints: readonly SpreadConstraint[]): readonly string[] =>
  constraints.map(({ topologyKey }) => topologyKey).sort()

/** Combines the selectors of the pod's Services and its controller (`helper.DefaultSelector`). */
function buildDefaultSelector({ labels, kind, selector = {} }: DefaultConstraintInputs): LabelSelector {
  if (kind === undefined) return { matchLabels: labels }
  if (kind === 'replicationcontrollers') return { matchLabels: { ...labels, ...selector } }
  return intersectSelectors({ matchLabels: labels }, selector as LabelSelector)
}
const OWNER_RESOURCES: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  'apps/v1': { ReplicaSet: 'replicasets.apps', StatefulSet: 'statefulsets.apps' },
  v1: { ReplicationController: 'replicationcontrollers' },
}

/** Returns a selector that requires both. If their label values conflict, it matches nothing. */
function intersectSelectors(a: LabelSelector, b: LabelSelector): LabelSelector {
  const requirements = Object.entries(b.matchLabels ?? {}).map(([key, value]) => ({
    key,
    operator: 'In',
    values: [value],
  }))
  return {
    ...a,
    matchExpressions: [...(a.matchExpressions ?? []), ...requirements, ...(b.matchExpressions ?? [])],
  }
}

/** Checks a node against the constraint's `nodeAffinityPolicy` and `nodeTaintsPolicy`. */
export function matchNodeInclusionPolicies(
  { honorsAffinity, honorsTaints }: SpreadConstraint,
  pod: Pod,
  node: Node,
): boolean {
  if (honorsAffinity && !matchesRequiredNodeAffinity(pod, node)) return false
  return !honorsTaints || findUntoleratedTaint(pod.spec.tolerations, node.spec?.taints ?? []) === undefined
}
