/** Warnings for deprecated node labels (pkg/api/node/util.go) and for null Pod label selectors. */

import { getOwnProperty } from '#base/collections/own-property'
import type { core } from '#protocol/objects'

const DEPRECATED_NODE_LABELS: Readonly<Record<string, readonly [since: string, name: string]>> = {
  'beta.kubernetes.io/arch': ['v1.14', 'kubernetes.io/arch'],
  'beta.kubernetes.io/os': ['v1.14', 'kubernetes.io/os'],
  'failure-domain.beta.kubernetes.io/region': ['v1.17', 'topology.kubernetes.io/region'],
  'failure-domain.beta.kubernetes.io/zone': ['v1.17', 'topology.kubernetes.io/zone'],
  'beta.kubernetes.io/instance-type': ['v1.17', 'node.kubernetes.io/instance-type'],
}
export const getNodeLabelDeprecationMessage = (label: string): string | undefined => {
  const [since, name] = getOwnProperty(DEPRECATED_NODE_LABELS, label) ?? []
  return since === undefined ? undefined : `deprecated since ${since}; use "${name}" instead`
}
function getKeyWarnings(field: string, label: string): readonly string[] {
  const message = getNodeLabelDeprecationMessage(label)
  return message === undefined ? [] : [`${field}: ${label} is ${message}`]
}

const REQUIRED = 'requiredDuringSchedulingIgnoredDuringExecution'
const PREFERRED = 'preferredDuringSchedulingIgnoredDuringExecution'

export function getNodeLabelWarnings(field: string, spec: core.PodSpec): readonly string[] {
  const selectorWarnings = Object.keys(spec.nodeSelector ?? {}).flatMap((label) => {
    const message = getNodeLabelDeprecationMessage(label)
    return message === undefined ? [] : [`${field}.nodeSelector[${label}]: ${message}`]
  })
  return [
    ...selectorWarnings,
    ...getNodeAffinityWarnings(`${field}.affinity.nodeAffinity`, spec.affinity?.nodeAffinity),
    ...(spec.topologySpreadConstraints ?? []).flatMap((constraint, i) => {
      const childPath = `${field}.topologySpreadConstraints[${i}]`
      return [
        ...getKeyWarnings(`${childPath}.topologyKey`, constraint.topologyKey),
        ...getNullSelectorWarnings(childPath, constraint),
      ]
    }),
  ]
}

/** Upstream lists Pod affinity warnings after all other Pod spec warnings. */
export const getPodAffinityWarnings = (field: string, { affinity }: core.PodSpec): readonly string[] => [
  ...getPodAffinityTermWarnings(`${field}.affinity.podAffinity`, affinity?.podAffinity),
  ...getPodAffinityTermWarnings(`${field}.affinity.podAntiAffinity`, affinity?.podAntiAffinity),
]

const getNullSelectorWarnings = (
  field: string,
  { labelSelector }: { readonly labelSelector?: unknown },
): readonly string[] =>
  labelSelector === undefined ? [`${field}.labelSelector: a null labelSelector results in matching no pod`] : []

/** Ports upstream's `GetWarningsForNodeSelectorTerm`. */
export const getNodeSelectorTermWarnings = (
  field: string,
  { matchExpressions = [] }: core.NodeSelectorTerm,
): readonly string[] =>
  matchExpressions.flatMap(({ key }, i) => getKeyWarnings(`${field}.matchExpressions[${i}].key`, key))

function getNodeAffinityWarnings(field: string, affinity: core.NodeAffinity | undefined): readonly string[] {
  return [
    ...(affinity?.[REQUIRED]?.nodeSelectorTerms ?? []).flatMap((term, i) =>
      getNodeSelectorTermWarnings(`${field}.${REQUIRED}.nodeSelectorTerms[${i}]`, term),
    ),
    ...(affinity?.[PREFERRED] ?? []).flatMap(({ preference }, i) =>
      getNodeSelectorTermWarnings(`${field}.${PREFERRED}[${i}].preference`, preference),
    ),
  ]
}

const getPodAffinityTermWarnings = (field: string, affinity: core.PodAffinity | undefined): readonly string[] => [
  ...(affinity?.[REQUIRED] ?? []).flatMap((term, i) => getNullSelectorWarnings(`${field}.${REQUIRED}[${i}]`, term)),
  ...(affinity?.[PREFERRED] ?? []).flatMap(({ podAffinityTerm }, i) =>
    getNullSelectorWarnings(`${field}.${PREFERRED}[${i}].podAffinityTerm`, podAffinityTerm),
  ),
]
