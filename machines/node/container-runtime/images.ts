/** Simulated image metadata, pull durations and lookup of images on a node. */

import type { SortedMap } from '#actor-model/base/sorted-map'
import { hashString } from '#actor-model/contract'
import { parseImageName } from '#api/meta/image-name'
import { resolveImageBehaviour } from '#machines/container/behaviour'
import type { Image } from '#protocol/cri'
import type { ImageProfile } from '#protocol/workload'
import { IMAGE_PULL_BYTES_PER_MS, IMAGE_PULL_OVERHEAD_MS } from './containerd/timings.ts'

/** Used when no behaviour sets the image's size. */
const DEFAULT_IMAGE_SIZE_BYTES = 50_000_000

/** Returns the metadata of a simulated image. It is memoized by name because many containers share an image. */
export function getSimulatedImage(name: string, behaviours: readonly ImageProfile[]): Image {
  const images = imageCache.getOrInsertComputed(behaviours, () => new Map<string, Image>())
  return images.getOrInsertComputed(name, () => createImage(name, behaviours))
}
const imageCache = new WeakMap<readonly ImageProfile[], Map<string, Image>>()

function createImage(name: string, behaviours: readonly ImageProfile[]): Image {
  const { full, registry, path } = parseImageName(name)
  const { sizeBytes = DEFAULT_IMAGE_SIZE_BYTES, user } = resolveImageBehaviour(behaviours, full)
  const digest = `sha256:${computeFakeDigest(full, 'manifest')}`
  return {
    id: `sha256:${computeFakeDigest(full, 'config')}`,
    imageRef: `${registry}/${path}@${digest}`,
    repoTags: [full],
    sizeBytes,
    ...(user === undefined ? {} : { user: String(user) }),
  }
}

/** Returns the time in ms to download and unpack an image. */
export function getImagePullDurationMs(name: string, behaviours: readonly ImageProfile[]): number {
  const { sizeBytes = DEFAULT_IMAGE_SIZE_BYTES, pullMs: configuredMs } = resolveImageBehaviour(
    behaviours,
    parseImageName(name).full,
  )
  return configuredMs ?? IMAGE_PULL_OVERHEAD_MS + Math.ceil(sizeBytes / IMAGE_PULL_BYTES_PER_MS)
}

/** Finds an image on the node by short name, full name, digest or ID. Preloaded images are always present. */
export function findImage(
  images: SortedMap<Image>,
  behaviours: readonly ImageProfile[],
  name: string,
): Image | undefined {
  const { full } = parseImageName(name)
  const image = images.get(full)
  if (image !== undefined) return image
  if (name.includes('@') || name.startsWith('sha256:')) {
    return images.values().find(({ id, imageRef }) => id === name || imageRef === name)
  }
  return resolveImageBehaviour(behaviours, full).preloaded === true ? getSimulatedImage(full, behaviours) : undefined
}

/** Returns 64 hexadecimal digits derived deterministically from `text` and `labels`. This is not SHA-256. */
function computeFakeDigest(text: string, ...labels: readonly (string | number)[]): string {
  return [1, 2, 3, 4, 5, 6, 7, 8]
    .map((i) =>
      hashString(`${i} ${labels.join(' ')} ${text}`)
        .toString(16)
        .padStart(8, '0'),
    )
    .join('')
}
