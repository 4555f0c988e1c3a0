/** The disk space that images take. Only declared sizes count, because a guess must not fail a pull or evict a pod. */

import { type Effect, send } from '#actor-model/contract'
import { resolveUserProfile } from '#machines/container/behaviour'
import { evictionManagerActor } from '#protocol/kubelet'
import type { ImageUsage } from '#protocol/node-pressure'
import type { ContainerdContext } from './context.ts'

function listImageUsage({ images, behaviours }: ContainerdContext): ImageUsage[] {
  return images.entries().flatMap(([name, { imageRef }]) => {
    const { sizeBytes } = resolveUserProfile(behaviours, name, '', '')
    return sizeBytes === undefined ? [] : [{ name, imageRef, sizeBytes }]
  })
}

export function doImagesFitOnDisk(runtime: ContainerdContext): boolean {
  const usedBytes = listImageUsage(runtime).reduce((sum, { sizeBytes }) => sum + sizeBytes, 0)
  return usedBytes <= (runtime.diskBytes ?? Infinity)
}

/** Tells the eviction manager about the images that take space, if there are any. */
export function reportImageUsage(runtime: ContainerdContext, { hasFilledDisk = false } = {}): Effect[] {
  const images = listImageUsage(runtime)
  if (images.length === 0) return []
  return [send(evictionManagerActor.at(runtime.node), { type: 'usage.imagesChanged', images, hasFilledDisk })]
}
