/** Finds the images that seem to have lost their tag. */

import { parseImageName } from '#api/meta/image-name'
import { getId, getTemplatePod, listContainers } from '#runtime/cluster-state/queries/pod-templates'
import { defineLintRule, type Problem } from '../rule.ts'
import { listStoredWorkloads } from '../view.ts'

/** Returns the registry and the account of an image, or undefined for an official image of Docker Hub. */
function getImageOwner(image: string): string | undefined {
  const { registry, path } = parseImageName(image)
  if (registry === 'docker.io' && path.startsWith('library/')) return undefined
  return [registry, ...path.split('/').slice(0, -1)].join('/')
}

export const untaggedImage = defineLintRule({
  id: 'untagged-image',
  summary:
    "An image has no tag, although another image of the same registry and account is pinned. This happens when its name no longer matches an entry of a kustomization's `images`.",
  severity: 'warning',
  detect(view) {
    const uses = listStoredWorkloads(view).flatMap((workload) =>
      listContainers(getTemplatePod(workload).spec).map(({ name, image = '' }) => ({ workload, name, image })),
    )
    const pinned = uses.filter(({ image }) => parseImageName(image).reference !== 'latest')
    return uses.flatMap(({ workload, image }): Problem | [] => {
      const owner = getImageOwner(image)
      if (owner === undefined || /[:@][^/]*$/.test(image)) return []
      const sibling = pinned.find((each) => getImageOwner(each.image) === owner)
      if (sibling === undefined) return []
      return {
        object: getId(workload),
        detail: image,
        message: `its image ${image} has no tag, so the node pulls latest, although ${sibling.image} is pinned`,
        evidence: [`Container ${sibling.name} of ${getId(sibling.workload)} has the pinned image`],
      }
    })
  },
  fix: 'Give the image a tag. If a kustomization should set it, make the name match the entry of its `images`.',
})
