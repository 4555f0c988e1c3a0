/** Finds the node labels that workloads require, and adds nodes that have them. */

import * as v from 'valibot'
import type { Labels } from '#api/selectors/requirement'
import { matchesNodeSelectorTerms } from '#api/selectors/selector'
import { deepEqual } from '#base/collections/equality'
import { findPodSpec, listEntries } from '#manifests/placeholders'
import type { ApiObject, core, PersistentVolume } from '#protocol/objects'
import { labelsSchema } from '#runtime/cluster-state/options/node-options'
import type { ResolvedClusterOptions } from '#runtime/cluster-state/options/options'

/** Returns the labels that no node has, and that the node selector or affinity of a workload or volume requires. */
export function findMissingLabels(object: ApiObject, nodes: readonly ApiObject[]): Labels {
  const { nodeSelector, affinity } = findPodSpec(object) ?? {}
  const isMet = (expression: core.NodeSelectorRequirement) =>
    nodes.some((node) => matchesNodeSelectorTerms([{ matchExpressions: [expression] }], node))
  const selector =
    affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution ??
    (object as PersistentVolume).spec?.nodeAffinity?.required
  const alternatives = listEntries(selector?.nodeSelectorTerms).map(([, term]) =>
    listEntries(term.matchExpressions).map(([, each]) => each),
  )
  const required = [
    ...Object.entries(nodeSelector ?? {}).map(([key, value]) => ({ key, operator: 'In', values: [value] })),
    ...(alternatives.find((each) => each.every(isMet)) ?? alternatives[0] ?? []),
  ] as core.NodeSelectorRequirement[]
  const labels = required
    .filter((each) => ['In', 'Exists'].includes(each.operator) && !isMet(each))
    .map(({ key, values }) => [key, values?.[0] ?? 'true'] as const)
  // Invalid labels are left out, so that the API server rejects the manifest and the error points to its line.
  return Object.fromEntries(labels.filter(([key, value]) => v.is(labelsSchema, { [key]: value })))
}

/**
 * Returns the options that add a group of workers for each set of labels. Sets share a group unless they contradict
 * each other, or replace a label that the nodes have already.
 */
export function addLabelledNodes(
  { nodes: size }: ResolvedClusterOptions,
  nodes: readonly ApiObject[],
  sets: readonly Labels[],
): Pick<ResolvedClusterOptions, 'nodes' | 'labels'> {
  const onlyAdds = (set: Labels) => Object.keys(set).every((key) => !nodes[0]?.metadata.labels?.[key])
  const canShare = (a: Labels, b: Labels) =>
    onlyAdds({ ...a, ...b }) ? deepEqual({ ...a, ...b }, { ...b, ...a }) : deepEqual(a, b)
  const groups: Labels[] = []
  for (const set of sets) {
    const group = groups.find((each) => canShare(each, set))
    if (group === undefined) groups.push({ ...set })
    else Object.assign(group, set)
  }
  const added = groups.flatMap((group) => Array<Labels>('kubernetes.io/hostname' in group ? 1 : size).fill(group))
  const labels = Object.fromEntries(added.map((each, i) => [`node-${size + i + 1}`, each]))
  return { nodes: size + added.length, labels }
}
