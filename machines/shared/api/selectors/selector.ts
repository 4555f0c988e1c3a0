/**
 * Matches `metav1.LabelSelector` objects, label and field selector strings (k8s.io/apimachinery/pkg/labels,
 * pkg/fields), and node selector terms.
 */

import { compareKeys } from '#base/collections/compare'
import { getOwnProperty } from '#base/collections/own-property'
import type { core, LabelSelector, Node } from '#protocol/objects'
import { type LabelRequirement, type Labels, matchesLabelRequirement, type SelectorOperator } from './requirement.ts'

export { type FieldSelectorTerm, parseFieldSelector } from './field-query.ts'
export { parseLabelSelector } from './label-query.ts'
export {
  type LabelRequirement,
  type Labels,
  matchesLabelRequirements,
  parseInt64,
} from './requirement.ts'

/** Whether `labels` contains every key-value pair of `selector`. An empty selector matches everything. */
export function matchesLabelSet(selector: Labels, labels: Labels | undefined): boolean {
  for (const key of Object.keys(selector))
    if (getOwnProperty(labels, key) !== getOwnProperty(selector, key)) return false
  return true
}

/** An empty selector matches everything and a missing one matches nothing (`metav1.LabelSelectorAsSelector`). */
export function matchesLabelSelector(selector: LabelSelector | undefined, labels: Labels | undefined): boolean {
  if (selector === undefined || selector === null) return false
  if (selector.matchLabels !== undefined && !matchesLabelSet(selector.matchLabels, labels)) return false
  const { matchExpressions } = selector
  if (!matchExpressions) return true
  return matchExpressions.every(({ key, operator, values = [] }) =>
    matchesLabelRequirement({ key, operator: operator as SelectorOperator, values }, labels),
  )
}

/**
 * Whether any term matches the node (nodeaffinity in component-helpers). An empty term matches nothing, and
 * `matchFields` supports only `metadata.name`.
 */
export function matchesNodeSelectorTerms(
  terms: readonly core.NodeSelectorTerm[],
  node: { metadata: { name?: string; labels?: Labels } },
): boolean {
  return terms.some((term) => matchesNodeSelectorTerm(term, node))
}
export function matchesNodeSelectorAndAffinity({ nodeSelector, affinity }: core.PodSpec, node: Node): boolean {
  if (nodeSelector !== undefined && !matchesLabelSet(nodeSelector, node.metadata.labels)) return false
  const required = affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution
  return required === undefined || matchesNodeSelectorTerms(required.nodeSelectorTerms, node)
}
export function matchesNodeSelectorTerm(
  { matchExpressions = [], matchFields = [] }: core.NodeSelectorTerm,
  { metadata }: { metadata: { name?: string; labels?: Labels } },
): boolean {
  if (matchExpressions.length === 0 && matchFields.length === 0) return false
  return (
    matchExpressions.every((requirement) =>
      matchesLabelRequirement(toRequirement(requirement), metadata.labels ?? {}),
    ) &&
    matchFields.every((requirement) =>
      matchesLabelRequirement(toRequirement(requirement), { 'metadata.name': metadata.name ?? '' }),
    )
  )
}

export const toRequirement = ({ key, operator, values = [] }: core.NodeSelectorRequirement): LabelRequirement => ({
  key,
  operator: operator as SelectorOperator,
  values,
})

/**
 * Formats a selector sorted by key, such as `app=web,!legacy,tier in (a,b)` (`labels.Selector.String`). An empty
 * selector gives `''`.
 */
export function formatLabelSelector(selector: LabelSelector | undefined): string {
  const exact = Object.entries(selector?.matchLabels ?? {}).map(([key, value]) => [key, `${key}=${value}`] as const)
  const sets = (selector?.matchExpressions ?? []).map(
    ({ key, operator, values = [] }) => [key, formatExpression(key, operator, values)] as const,
  )
  return [...exact, ...sets]
    .sort(compareKeys)
    .map(([, text]) => text)
    .join(',')
}

function formatExpression(key: string, operator: string, values: readonly string[]): string {
  if (operator === 'Exists') return key
  if (operator === 'DoesNotExist') return `!${key}`
  return `${key} ${operator === 'In' ? 'in' : 'notin'} (${[...values].sort().join(',')})`
}

/** Formats a selector like Go's `%v`, which calls the generated `LabelSelector.String`. */
export function formatSelectorAsGoStruct(selector: LabelSelector | undefined): string {
  if (selector === undefined) return 'nil'
  const labels = Object.entries(selector.matchLabels ?? {}).sort(compareKeys)
  const expressions = (selector.matchExpressions ?? []).map(
    ({ key, operator, values = [] }) =>
      `LabelSelectorRequirement{Key:${key},Operator:${operator},Values:[${values.join(' ')}],},`,
  )
  const map = labels.map(([key, value]) => `${key}: ${value},`).join('')
  return `&LabelSelector{MatchLabels:map[string]string{${map}},MatchExpressions:[]LabelSelectorRequirement{${expressions.join('')}},}`
}

export const NO_LABELS: Labels = {}

/** Returns whether a selector has no requirements and therefore matches everything (`labels.Selector.Empty`). */
export const isEmptyLabelSelector = ({ matchLabels, matchExpressions }: LabelSelector): boolean =>
  Object.keys(matchLabels ?? {}).length === 0 && (matchExpressions ?? []).length === 0
