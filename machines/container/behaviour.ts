/** Resolves a container's behaviour from its pod's annotation, the `images` option and the built-in profiles. */

import { parseBehaviourAnnotation } from '#api/meta/behaviour-annotation'
import { getOwnProperty } from '#base/collections/own-property'
import { matchesWildcard } from '#base/wildcard'
import type { AddonImageBehaviour, ContainerHealth, ImageProfile } from '#protocol/workload'
import { findImageFacts } from './images/lookup.ts'
import { parseStressCommand } from './stress.ts'

/** An image behaviour with defaults filled in. */
export type ResolvedImageBehaviour = Required<
  Pick<ImageProfile, 'pull' | 'readyAfterMs' | 'startMs' | 'onTerm' | 'requestMs'>
> &
  AddonImageBehaviour

const DEFAULT_BEHAVIOUR: ResolvedImageBehaviour = {
  image: '*',
  pull: 'available',
  startMs: 0,
  readyAfterMs: 0,
  onTerm: { afterMs: 10, code: 0 },
  requestMs: 1,
}

/**
 * Merges all sources of a container's profile. Each field comes from the first source that sets it.
 *
 * @param image The fully qualified image reference.
 * @param command The command and arguments joined by spaces; empty if the pod specifies none.
 * @param inferred What the rest of the pod spec implies.
 */
export function resolveImageBehaviour(
  behaviours: readonly ImageProfile[],
  image: string,
  command = '',
  annotation = '',
  inferred: Partial<ImageProfile> = {},
): ResolvedImageBehaviour {
  const sources = [
    resolveUserProfile(behaviours, image, command, annotation),
    parseStressCommand(image, command),
    inferred,
    findImageFacts(image).profile,
    DEFAULT_BEHAVIOUR,
  ]
  return Object.assign({}, ...sources.reverse())
}

/** Returns only the fields that the user has set: in the annotation, or else in the first matching entry of `behaviours`. */
export function resolveUserProfile(
  behaviours: readonly ImageProfile[],
  image: string,
  command: string,
  annotation: string,
): Partial<ImageProfile> {
  const matching = behaviours.filter((behaviour) => matchesImageBehaviour(behaviour, image, command))
  return Object.assign({}, ...matching.reverse(), parseBehaviourAnnotation(annotation))
}

/** Whether a behaviour applies to an image and command. Its pattern may omit the tag, `docker.io/` and `library/`. */
export function matchesImageBehaviour(
  { image: pattern, command: commandPattern }: Pick<ImageProfile, 'image' | 'command'>,
  image: string,
  command: string,
): boolean {
  const shortName = image.replace(/^docker\.io\/(?:library\/)?/, '')
  return (
    [image, shortName].some(
      (name) => matchesWildcard(pattern, name) || matchesWildcard(pattern, name.replace(/[:@][^/]*$/, '')),
    ) &&
    (commandPattern === undefined || matchesWildcard(commandPattern, command))
  )
}

export const closesListenerOnTerm = ({ closesOnTerm, onTerm = 'ignored' }: Partial<ImageProfile>): boolean =>
  closesOnTerm === 'if-termAfter' ? onTerm !== 'ignored' : closesOnTerm === true

/** Returns a container's health `ageMs` after it started. */
export function getContainerHealth(
  { health = [], readyAfterMs }: ResolvedImageBehaviour,
  ageMs: number,
): ContainerHealth {
  if (ageMs < readyAfterMs) return 'connection-refused'
  let current: ContainerHealth = 'healthy'
  for (const { afterMs, is } of health) if (ageMs >= afterMs) current = is
  return current
}

/** Returns the time from `ageMs` until a container's health can next change, or Infinity. */
export function getTimeToHealthChangeMs({ health = [], readyAfterMs }: ResolvedImageBehaviour, ageMs: number): number {
  const changesMs = [readyAfterMs, ...health.map(({ afterMs }) => afterMs)]
  return Math.min(...changesMs.filter((afterMs) => afterMs > ageMs)) - ageMs
}

/** Returns the status of an HTTP request, or undefined if the container does not listen on the port. */
export function getServedHttpStatus(
  { serves }: ResolvedImageBehaviour,
  port: number,
  target: string,
): number | undefined {
  if (serves === undefined) return 200
  // The annotation has an entry for each path of a port.
  const entries = serves.filter((candidate) => candidate.port === port)
  if (entries.length === 0) return undefined
  const [path = ''] = target.split('?', 1)
  const statuses = [
    ...entries.map(({ paths }) => getOwnProperty(paths, target)),
    ...entries.map(({ paths }) => getOwnProperty(paths, path)),
    ...entries.map(({ status }) => status),
  ]
  return statuses.find((status) => status !== undefined) ?? 200
}
