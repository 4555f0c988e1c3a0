import type { core, Pod } from '#protocol/objects'

const hasSucceeded = ({ state }: core.ContainerStatus): boolean => state?.terminated?.exitCode === 0

/**
 * Describes a pod that is not ready only because containers have finished their work, which no view shows as a failure.
 * A pod stops being ready when its first container exits, and its phase becomes `Succeeded` only later.
 */
export function describeCompletion({ metadata, spec, status }: Pod): 'Completed' | 'Partly completed' | undefined {
  if (status?.phase === 'Succeeded') return 'Completed'
  const containers = status?.containerStatuses ?? []
  if (!containers.some(hasSucceeded)) return undefined
  const runsToCompletion = spec.restartPolicy === 'Never' || spec.restartPolicy === 'OnFailure'
  if (!runsToCompletion || status?.phase === 'Failed') return undefined
  if (containers.every(hasSucceeded)) return 'Completed'
  // The rest of the work is still under way, so a deletion or a failing sidecar must stay visible.
  if (metadata.deletionTimestamp !== undefined) return undefined
  const withSidecars = [...(status?.initContainerStatuses ?? []), ...containers]
  const isHealthy = withSidecars.every((container) => container.ready || hasSucceeded(container))
  return isHealthy ? 'Partly completed' : undefined
}
