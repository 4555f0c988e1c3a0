/** Gives objects the names that they keep from release to release. */

import type { ApiObject } from '#protocol/objects'
import { getArguments, getTemplatePod, listContainers } from '#runtime/cluster-state/queries/pod-templates'

/** A part of a version, a revision, a date or the hash of a commit. */
const VERSION_WORD = /^(?:(?:v|r|rc|rev)?\d.*|[\da-f]{7,})$/
/** A shorter word, such as `s3` or `db`, is no random suffix. */
const MIN_SUFFIX_LENGTH = 4
/** The words with which the name of a Job often ends, although nothing else in the Job has them. */
const COMMON_WORD = /^(?:hooks?|init|setup|install|upgrade|delete|create|patch|cleanup|migrat(?:e|ions?))$/

const splitWords = (text: string): string[] => text.toLowerCase().split(/[^a-z\d]+/)

/** Lists the words that a Job also has outside its name, and that are therefore not random. */
function listKnownWords(job: ApiObject): string[] {
  const { name, labels = {} } = job.metadata
  const texts = listContainers(getTemplatePod(job).spec).flatMap((container) => [
    container.name,
    (container.image ?? '').replace(/[:@][^/]*$/, ''),
    ...getArguments(container),
  ])
  const labelValues = Object.entries(labels).flatMap(([key, value]) => (/version|chart/.test(key) ? [] : value))
  return [...texts, ...labelValues].flatMap((text) => splitWords(String(text).replaceAll(name, '')))
}

const isRenderedByHelm = ({ metadata: { annotations = {} } }: ApiObject): boolean =>
  'helm.sh/hook' in annotations || 'meta.helm.sh/release-name' in annotations

/**
 * Returns an object's name, with `*` in place of what a release changes. A Job cannot be updated, so its name often has
 * a version or a random suffix, as in `migrate-1-4-0`, which becomes `migrate-*`.
 */
export function getStableName(object: ApiObject): string {
  const { name, generateName } = object.metadata
  if (object.kind !== 'Job') return generateName === undefined ? name : `${generateName}*`
  const known = listKnownWords(object)
  const tags = listContainers(getTemplatePod(object).spec).flatMap(({ image = '' }) => {
    const tag = /:v?([^:/@]+)(?:@|$)/.exec(image.replace(/@.*/, ''))?.[1]
    return tag === undefined || !/\d/.test(tag) ? [] : splitWords(tag).join('[-.]')
  })
  let untagged = generateName === undefined ? name : `${generateName}*`
  for (const tag of tags) untagged = untagged.replace(new RegExp(`(?<![a-z\\d])v?${tag}(?![a-z\\d])`), '*')
  const words = untagged.split(/[-.]/)
  const isChanging = (word: string, i: number): boolean => {
    if (VERSION_WORD.test(word)) return true
    if (i === 0 || word.length < MIN_SUFFIX_LENGTH || known.includes(word) || COMMON_WORD.test(word)) return false
    // Helm's `randAlphaNum` often gives only letters.
    return /\d/.test(word) || (i === words.length - 1 && untagged === name && isRenderedByHelm(object))
  }
  return words
    .map((word, i) => (isChanging(word, i) ? '*' : word))
    .join('-')
    .replaceAll(/\*(?:-\*)+/g, '*')
}
