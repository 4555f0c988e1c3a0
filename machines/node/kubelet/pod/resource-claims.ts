/**
 * A pod's first sandbox waits for its ResourceClaims (`PrepareDynamicResources`). This matters for a pod that names its
 * node, because the scheduler holds the others back.
 */
import {
  findResourceClaimProblem,
  getResourceClaimName,
  hasResourceClaims,
  RESOURCE_CLAIMS,
} from '#api/scheduling/resource-claims'
import type { PodWorkerContext } from './worker.ts'

const toFetchKey = (name: string): string => `${RESOURCE_CLAIMS}/${name}`

const needsResourceClaims = ({ pod, syncSnapshot, features }: PodWorkerContext): boolean =>
  pod.spec.resourceClaims !== undefined && syncSnapshot.sandboxes.length === 0 && hasResourceClaims(features)

export function listResourceClaimKeys(context: PodWorkerContext): string[] {
  if (!needsResourceClaims(context)) return []
  const { pod } = context
  return (pod.spec.resourceClaims ?? []).flatMap((claim) => getResourceClaimName(pod, claim) ?? []).map(toFetchKey)
}

export const getResourceClaimError = (context: PodWorkerContext): string | undefined =>
  needsResourceClaims(context)
    ? findResourceClaimProblem(context.pod, (name) => context.objects[toFetchKey(name)])
    : undefined
