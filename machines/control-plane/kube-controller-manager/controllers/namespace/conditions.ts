/** Computes the conditions of a terminating namespace (pkg/controller/namespace/deletion/status_condition_utils.go). */
import { formatRfc3339 } from '#base/time/time'
import type { core } from '#protocol/objects'

type Condition = core.NamespaceCondition

/** The result of one pass of deleting a namespace's content. */
export interface NamespaceContentDeletionOutcome {
  /** The error message if resource discovery failed. */
  readonly discoveryError?: string
  /** The number of remaining objects, by `plural.group`. */
  readonly remaining: Readonly<Record<string, number>>
  /** The number of remaining objects, by finalizer. */
  readonly finalizers: Readonly<Record<string, number>>
  readonly failures: readonly string[]
}

interface DesiredCondition {
  readonly type: string
  readonly status: 'True' | 'False'
  readonly reason: string
  readonly message: string
}
const falseCondition = (type: string, reason: string, message: string): DesiredCondition => ({
  type,
  status: 'False',
  reason,
  message,
})
const trueCondition = (type: string, reason: string, message: string): DesiredCondition => ({
  type,
  status: 'True',
  reason,
  message,
})

const getDesiredConditions = ({
  discoveryError,
  remaining,
  finalizers,
  failures,
}: NamespaceContentDeletionOutcome): readonly DesiredCondition[] => [
  discoveryError === undefined
    ? falseCondition(
        'NamespaceDeletionDiscoveryFailure',
        'ResourcesDiscovered',
        'All resources successfully discovered',
      )
    : trueCondition('NamespaceDeletionDiscoveryFailure', 'DiscoveryFailed', discoveryError),
  falseCondition(
    'NamespaceDeletionGroupVersionParsingFailure',
    'ParsedGroupVersions',
    'All legacy kube types successfully parsed',
  ),
  failures.length === 0
    ? falseCondition(
        'NamespaceDeletionContentFailure',
        'ContentDeleted',
        'All content successfully deleted, may be waiting on finalization',
      )
    : trueCondition(
        'NamespaceDeletionContentFailure',
        'ContentDeletionFailed',
        `Failed to delete all resource types, ${failures.length} remaining: ${[...failures].sort().join(', ')}`,
      ),
  isEmpty(remaining)
    ? falseCondition('NamespaceContentRemaining', 'ContentRemoved', 'All content successfully removed')
    : trueCondition(
        'NamespaceContentRemaining',
        'SomeResourcesRemain',
        `Some resources are remaining: ${formatCounts(remaining, (name, count) => `${name} has ${count} resource instances`)}`,
      ),
  isEmpty(finalizers)
    ? falseCondition(
        'NamespaceFinalizersRemaining',
        'ContentHasNoFinalizers',
        'All content-preserving finalizers finished',
      )
    : trueCondition(
        'NamespaceFinalizersRemaining',
        'SomeFinalizersRemain',
        `Some content in the namespace has finalizers remaining: ${formatCounts(finalizers, (name, count) => `${name} in ${count} resource instances`)}`,
      ),
]

/** Returns the new conditions, or `undefined` if `current` is up to date. */
export function computeNamespaceConditions(
  current: readonly Condition[] | undefined,
  outcome: NamespaceContentDeletionOutcome,
  at: number,
): readonly Condition[] | undefined {
  let changed = false
  const next = [...(current ?? [])]
  for (const desired of getDesiredConditions(outcome)) {
    const index = next.findIndex(({ type }) => type === desired.type)
    const old = next[index]
    if (old?.status === desired.status && old.message === desired.message && old.reason === desired.reason) continue
    changed = true
    const lastTransitionTime = old?.status === desired.status ? old.lastTransitionTime : formatRfc3339(at)
    const condition: Condition = { ...desired, ...(lastTransitionTime === undefined ? {} : { lastTransitionTime }) }
    if (index < 0) next.push(condition)
    else next[index] = condition
  }
  return changed ? next : undefined
}

const isEmpty = (counts: Readonly<Record<string, number>>): boolean => Object.keys(counts).length === 0
const formatCounts = (
  counts: Readonly<Record<string, number>>,
  format: (name: string, count: number) => string,
): string =>
  Object.entries(counts)
    .map(([name, count]) => format(name, count))
    .sort()
    .join(', ')
