/** A PodDisruptionBudget for the `web` Deployment, and a check that evictions respect it. */
import { type Cluster, getObjectCondition, type PodDisruptionBudget, type PodView } from 'kube-orrery'

export const createWebDisruptionBudget = (spec: { readonly maxUnavailable: number }): PodDisruptionBudget => ({
  apiVersion: 'policy/v1',
  kind: 'PodDisruptionBudget',
  metadata: { name: 'web', namespace: 'default' },
  spec: { ...spec, selector: { matchLabels: { app: 'web' } } },
})

export const getDisruptionsAllowed = (cluster: Cluster): number =>
  cluster.get<PodDisruptionBudget>('poddisruptionbudgets.policy', 'web')?.status?.disruptionsAllowed ?? 0

/**
 * Returns a condition that compares successive versions of the budget's status. Each evicted pod must have been added
 * to `disruptedPods` while disruptions were allowed. Unready pods do not use up the budget.
 */
export function createEvictionBudgetCheck(): (cluster: Cluster) => boolean {
  const granted = new Set<string>()
  const evicted = new Set<string>()
  let previouslyDisrupted: readonly string[] = []
  let allowed = 0
  return (cluster) => {
    const { status } = cluster.get<PodDisruptionBudget>('poddisruptionbudgets.policy', 'web') ?? {}
    const newlyDisrupted = Object.keys(status?.disruptedPods ?? {}).filter(
      (name) => !previouslyDisrupted.includes(name),
    )
    const isWithinBudget = newlyDisrupted.length <= allowed
    for (const name of newlyDisrupted) granted.add(name)
    previouslyDisrupted = Object.keys(status?.disruptedPods ?? {})
    allowed = status?.disruptionsAllowed ?? 0
    const newlyEvicted = cluster.pods().filter((pod) => isEvicted(pod) && !evicted.has(pod.name))
    for (const { name } of newlyEvicted) evicted.add(name)
    return isWithinBudget && newlyEvicted.every((pod) => granted.has(pod.name) || !pod.ready)
  }
}

const isEvicted = (pod: PodView): boolean =>
  getObjectCondition(pod, 'DisruptionTarget')?.reason === 'EvictionByEvictionAPI'
