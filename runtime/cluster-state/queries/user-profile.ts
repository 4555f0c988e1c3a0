/** Finds the profile that the user has given a container. */

import { getBehaviourAnnotation } from '#api/meta/behaviour-annotation'
import type { ImageBehaviour } from '#api/meta/image-behaviour'
import { parseImageName } from '#api/meta/image-name'
import { toImageProfiles } from '#api/meta/image-profile'
import { resolveUserProfile } from '#machines/container/behaviour'
import type { core, Pod } from '#protocol/objects'
import { getArguments } from './pod-templates.ts'

interface ProfileSource {
  readonly options: { readonly images: readonly ImageBehaviour[] }
}

/** Returns the container's simulated behaviour as far as the user has set it, in image profiles or annotations. */
export function getUserProfile({ options }: ProfileSource, { metadata }: Pod, container: core.Container) {
  const { name, image = '' } = container
  const { registry, path } = parseImageName(image)
  const reference = `${registry}/${path}${/[:@][^/]*$/.exec(image)?.[0] ?? ':latest'}`
  const annotation = getBehaviourAnnotation(metadata.annotations, name)
  return resolveUserProfile(toImageProfiles(options.images), reference, getArguments(container).join(' '), annotation)
}
