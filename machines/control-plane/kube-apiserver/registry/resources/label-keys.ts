/**
 * Applies matchLabelKeys and mismatchLabelKeys to a new pod's affinity terms and spread constraints
 * (`mutatePodAffinity`, `mutateTopologySpreadConstraints`).
 */

import { mergesSpreadLabelKeys, type SelectorWithLabelKeys } from '#api/validation/core/pod/label-keys'
import type { Features } from '#api/versions/features'
import { getOwnProperty } from '#base/collections/own-property'
import type { Pod } from '#protocol/objects'

const REQUIRED = 'requiredDuringSchedulingIgnoredDuringExecution'
const PREFERRED = 'preferredDuringSchedulingIgnoredDuringExecution'

type Labels = Readonly<Record<string, string>>
interface Affinity {
  readonly [REQUIRED]?: readonly SelectorWithLabelKeys[]
  readonly [PREFERRED]?: readonly { readonly podAffinityTerm: SelectorWithLabelKeys }[]
}

/**
 * Merges the pod's values for the listed label keys into each term's selector, so the scheduler can ignore the keys.
 */
export function applyAffinityLabelKeys(pod: Pod): Pod {
  const affinity = pod.spec?.affinity as { podAffinity?: Affinity; podAntiAffinity?: Affinity } | undefined
  if (affinity?.podAffinity === undefined && affinity?.podAntiAffinity === undefined) return pod
  const { labels = {} } = pod.metadata
  const newAffinity = {
    ...affinity,
    ...(affinity.podAffinity === undefined ? {} : { podAffinity: applyToAffinity(affinity.podAffinity, labels) }),
    ...(affinity.podAntiAffinity === undefined
      ? {}
      : { podAntiAffinity: applyToAffinity(affinity.podAntiAffinity, labels) }),
  }
  return { ...pod, spec: { ...pod.spec, affinity: newAffinity } } as Pod
}

/** Does the same for `topologySpreadConstraints`, so that later changes to the pod's labels have no effect on them. */
export function applySpreadLabelKeys(pod: Pod, features: Features): Pod {
  const constraints = pod.spec?.topologySpreadConstraints
  if (constraints === undefined || !mergesSpreadLabelKeys(features)) return pod
  const topologySpreadConstraints = constraints.map((constraint) => applyToTerm(constraint, pod.metadata.labels ?? {}))
  return { ...pod, spec: { ...pod.spec, topologySpreadConstraints } } as Pod
}

function applyToAffinity(affinity: Affinity, labels: Labels): Affinity {
  const [required, preferred] = [affinity[REQUIRED], affinity[PREFERRED]]
  return {
    ...affinity,
    ...(required === undefined ? {} : { [REQUIRED]: required.map((term) => applyToTerm(term, labels)) }),
    ...(preferred === undefined
      ? {}
      : {
          [PREFERRED]: preferred.map((weightedTerm) => ({
            ...weightedTerm,
            podAffinityTerm: applyToTerm(weightedTerm.podAffinityTerm, labels),
          })),
        }),
  }
}

function applyToTerm<T extends SelectorWithLabelKeys>(term: T, labels: Labels): T {
  const { labelSelector, matchLabelKeys = [], mismatchLabelKeys = [] } = term
  const toRequirements = (keys: readonly string[], operator: string) =>
    keys.flatMap((key) =>
      getOwnProperty(labels, key) === undefined ? [] : [{ key, operator, values: [labels[key] as string] }],
    )
  const requirements = [...toRequirements(matchLabelKeys, 'In'), ...toRequirements(mismatchLabelKeys, 'NotIn')]
  if (labelSelector === undefined || requirements.length === 0) return term
  const matchExpressions = [...(labelSelector.matchExpressions ?? []), ...requirements]
  return { ...term, labelSelector: { ...labelSelector, matchExpressions } }
}
