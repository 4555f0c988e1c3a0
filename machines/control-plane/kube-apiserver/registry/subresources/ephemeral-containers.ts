/**
 * The ephemeralcontainers subresource, which adds debug containers to a running pod (`podEphemeralContainersStrategy`
 * in registry/core/pod/strategy.go).
 */
import type { Pod } from '#protocol/objects'

/** Takes only `spec.ephemeralContainers` from the client's pod, and its UID, which validation compares. */
export function withEphemeralContainers(next: Pod, current: Pod): Pod {
  const { ephemeralContainers } = next.spec
  const { ephemeralContainers: _, ...spec } = current.spec
  const { uid = current.metadata.uid } = next.metadata
  return {
    ...current,
    metadata: uid === current.metadata.uid ? current.metadata : { ...current.metadata, uid },
    spec: ephemeralContainers === undefined ? spec : { ...spec, ephemeralContainers },
  } as Pod
}
