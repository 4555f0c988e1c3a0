/**
 * Compares the profiles of the option `images` with the containers of pods and pod templates, to find and explain a
 * profile that matches none. A profile describes how the containers with a certain image and command behave.
 */

import { distance } from 'fastest-levenshtein'
import { findSimilarName } from '#actor-model/contract'
import type { ImageBehaviour } from '#api/meta/image-behaviour'
import { parseImageName } from '#api/meta/image-name'
import type { ApiProfile } from '#api/schema/schema'
import { matchesImageBehaviour } from '#machines/container/behaviour'
import { readUnvalidatedManifests } from '#manifests/manifests'
import type { ApiObject, core, Secret } from '#protocol/objects'
import { getHelmProgram } from '#runtime/cluster/helm/program'
import { decodeRelease } from '#runtime/cluster/helm/storage'
import { getArguments, getId, getTemplatePod, listContainers } from '#runtime/cluster-state/queries/pod-templates'
import { RELEASE_SECRET_TYPE } from '#runtime/cluster-state/queries/release-view'

export const TEMPLATE_RESOURCES = [
  'cronjobs.batch',
  'jobs.batch',
  'deployments.apps',
  'statefulsets.apps',
  'daemonsets.apps',
  'replicasets.apps',
  'replicationcontrollers',
  'podtemplates',
]

/** A container of a pod or of a pod template. */
interface ImageUse {
  readonly object: ApiObject
  readonly image: string
  readonly command: string
}

export function listImageUses(object: ApiObject): ImageUse[] {
  // A PodTemplate has its template at the top level.
  const spec = (object as { readonly template?: core.PodTemplateSpec }).template?.spec ?? getTemplatePod(object).spec
  return [...listContainers(spec), ...(spec.ephemeralContainers ?? [])].map((container) => ({
    object,
    image: container.image ?? '',
    command: getArguments(container).join(' '),
  }))
}

/** Lists the containers of Helm's hooks. Until a hook runs, only the Secret of its release has it. */
export function listHookImageUses(secrets: readonly Secret[], api: ApiProfile): ImageUse[] {
  const releases = secrets.filter(({ type }) => type === RELEASE_SECRET_TYPE)
  // All versions of a Secret have the same hooks.
  return [...new Map(releases.map((secret) => [secret.metadata.uid, secret])).values()].flatMap((secret) => {
    try {
      const { hooks = [], namespace } = decodeRelease(secret, getHelmProgram())
      return hooks
        .flatMap(({ manifest }) => readUnvalidatedManifests(manifest, api, namespace))
        .filter(({ resource }) => resource === 'pods' || TEMPLATE_RESOURCES.includes(resource))
        .flatMap(({ object }) => listImageUses(object))
    } catch {
      // Anyone can create such a Secret, and nothing validates a hook before it runs.
      return []
    }
  })
}

export const findImageUse = (profile: ImageBehaviour, uses: readonly ImageUse[]): ImageUse | undefined =>
  uses.find(({ image, command }) => matchesImageBehaviour(profile, parseImageName(image).full, command))

/** Returns a sentence about what a profile that matches nothing may have meant, or `''` if no image is similar. */
export function suggestImage(
  profile: ImageBehaviour,
  profiles: readonly ImageBehaviour[],
  uses: readonly ImageUse[],
): string {
  if (findImageUse({ image: profile.image }, uses)) return 'The image matches, but the command does not.'
  const images = listImagesWithoutProfile(profiles, uses)
  if (images.length === 0 && uses.length > 0) return 'Every container matches another entry of `images`.'
  const image = findSimilarImage(profile, images)
  return image === undefined ? '' : `Did you mean ${image}?`
}

/** Whether a profile without a match looks like a typo of a container's image or command, and not merely unused. */
export function hasSimilarImage(
  profile: ImageBehaviour,
  profiles: readonly ImageBehaviour[],
  uses: readonly ImageUse[],
): boolean {
  if (findImageUse({ image: profile.image }, uses)) return true
  return findSimilarImage(profile, listImagesWithoutProfile(profiles, uses)) !== undefined
}

/**
 * Whether no container has the repository of a profile, and one has the same name elsewhere or the name with a typo. This
 * is stricter than `hasSimilarImage`, because tests share their options: `api-worker` may be meant for another test.
 */
export function isMisspeltImage(
  profile: ImageBehaviour,
  profiles: readonly ImageBehaviour[],
  uses: readonly ImageUse[],
): boolean {
  const repository = profile.image.replace(/[:@][^/]*$/, '')
  if (findImageUse({ image: repository }, uses)) return false
  const name = getBaseName(repository)
  return listImagesWithoutProfile(profiles, uses).some((image) => isTypo(name, getBaseName(image)))
}

/** The end of a name such as `shard-2`, `web-v2` or `zone-b`, which tells the members of a family apart. */
const MEMBER_SUFFIX = /(?:[-_]?v?\d+|[-_][a-z])$/

function isTypo(a: string, b: string): boolean {
  if (a === b) return true
  if (a.replace(MEMBER_SUFFIX, '') === b.replace(MEMBER_SUFFIX, '')) return false
  const edits = distance(a, b)
  const hasSwappedLetters = edits === 2 && [...a].sort().join() === [...b].sort().join()
  if (hasSwappedLetters) return true
  // One letter is all that tells `api` from `app`, or `mysql` from `mssql`.
  const length = Math.max(a.length, b.length)
  if (edits === 1) return a.length !== b.length || length > 5
  return edits === 2 && length >= 10
}

/** Lists the images that a misspelled profile may have meant: those that no profile other than `*` matches. */
function listImagesWithoutProfile(profiles: readonly ImageBehaviour[], uses: readonly ImageUse[]): string[] {
  const hasProfile = (use: ImageUse) => profiles.some((each) => each.image !== '*' && findImageUse(each, [use]))
  return uses.filter((use) => !hasProfile(use)).map(({ image }) => image)
}

function findSimilarImage(profile: ImageBehaviour, images: readonly string[]): string | undefined {
  const similar = findSimilarName(getBaseName(profile.image), images.map(getBaseName))
  return images.find((each) => getBaseName(each) === similar)
}

/** Shortens `ghcr.io/acme/web:1` to `web`, because a common registry or tag would make unrelated images look alike. */
const getBaseName = (image: string): string => parseImageName(image).path.replace(/.*\//, '')

/** Says why the user's program in a profile has never run, although the profile matches this container. */
export function explainUnstartedProgram({ object, command }: ImageUse): string {
  if (object.kind !== 'Pod')
    return `${getId(object)} names the program's image, but had no such pod. Wait until one runs.`
  return `the container of ${getId(object)} did not reach it${command && ` with the command "${command}"`}. Start it with node or npm start, and wait until the pod runs.`
}
