/**
 * Finds the optional references that read nothing, because their ConfigMap, Secret or key has another name. An optional
 * object may rightly be absent, so a reference is reported only if the manifests have a similar one that nothing uses.
 */

import { listUsedVolumes } from '#api/storage/used-volumes'
import { listScalars } from '#base/collections/scalars'
import { listProjections } from '#machines/node/kubelet/pod/references'
import { findGeneratedSecret } from '#manifests/generated-secrets'
import { getKeys } from '#manifests/placeholders'
import type { ApiObject, core } from '#protocol/objects'
import { isEvidentTypo } from '#runtime/cluster-state/queries/misspelt-hosts'
import { getTemplatePod, listContainers } from '#runtime/cluster-state/queries/pod-templates'
import { hasPodTemplate } from '#runtime/cluster-state/queries/settings'
import type { ManifestView } from '../view.ts'

interface Source {
  readonly kind: 'ConfigMap' | 'Secret'
  readonly name: string
  readonly keys: readonly string[]
}
interface SourceReference extends Source {
  readonly isOptional: boolean
}
interface Definition extends Source {
  /** The ConfigMap or Secret, or the custom resource from which an operator makes the Secret. */
  readonly object: ApiObject
}

function listSourceReferences(spec: core.PodSpec): SourceReference[] {
  const toReferences = (kind: Source['kind'], selector?: Partial<core.SecretKeySelector>): SourceReference[] =>
    selector?.name
      ? [{ kind, name: selector.name, keys: selector.key ? [selector.key] : [], isOptional: !!selector.optional }]
      : []
  const ofVariables = listContainers(spec).flatMap(({ env = [], envFrom = [] }) => [
    ...envFrom.flatMap((each) => toReferences('ConfigMap', each.configMapRef)),
    ...envFrom.flatMap((each) => toReferences('Secret', each.secretRef)),
    ...env.flatMap(({ valueFrom }) => toReferences('ConfigMap', valueFrom?.configMapKeyRef)),
    ...env.flatMap(({ valueFrom }) => toReferences('Secret', valueFrom?.secretKeyRef)),
  ])
  const ofVolumes = listUsedVolumes(spec)
    .flatMap(listProjections)
    .map(
      ({ kind, name, items, optional }): SourceReference => ({
        kind: kind === 'secret' ? 'Secret' : 'ConfigMap',
        name,
        keys: items.map(({ key }) => key),
        isOptional: optional,
      }),
    )
  return [...ofVariables, ...ofVolumes]
}

function toDefinitions(object: ApiObject): Definition[] {
  const { kind, metadata } = object
  if (kind === 'ConfigMap' || kind === 'Secret') return [{ kind, name: metadata.name, keys: getKeys(object), object }]
  const secret = findGeneratedSecret(object)
  return secret ? [{ kind: 'Secret', name: secret.name, keys: secret.keys, object }] : []
}

/** The words that say what kind of thing a name is, and not which one. */
const GENERIC_WORD = /^(secrets?|config(map)?s?|cm|env|settings|credentials|creds)$/
/** The keys that unrelated objects have in common. */
const GENERIC_KEY = /^(password|username|token|tls\.(crt|key)|ca\.crt)$/

const listWords = (name: string): string[] => name.toLowerCase().split(/[-_.]/)

const getStem = (name: string): string =>
  listWords(name)
    .filter((word) => !GENERIC_WORD.test(word))
    .join()

/** Whether the names differ only by a typo, by their case, by their separators or by generic words. */
const isRespelling = (from: string, to: string): boolean =>
  (getStem(from) !== '' && getStem(from) === getStem(to)) || isEvidentTypo(from.toLowerCase(), to.toLowerCase())

/** Whether one name respells or extends the other. `web-dashboard` extends `web`, but not `web-config`. */
function isRenaming(from: string, to: string): boolean {
  const [shorter = '', longer = ''] = [from, to].sort((a, b) => a.length - b.length)
  const isExtension = getStem(shorter) !== '' && listWords(shorter).every((word) => listWords(longer).includes(word))
  return isExtension || isRespelling(from, to)
}

const EFFECT = 'The reference is optional, so the pod starts without these settings'

export function checkOptionalReferences({ objects, reader }: ManifestView, workload: ApiObject) {
  const optional = listSourceReferences(getTemplatePod(workload).spec).filter(({ isOptional }) => isOptional)
  if (optional.length === 0) return []
  const { namespace } = workload.metadata
  const neighbours = objects.filter(({ metadata }) => metadata.namespace === namespace)
  const definitions = neighbours.flatMap(toDefinitions)
  const references = neighbours
    .filter(hasPodTemplate)
    .flatMap((each) => listSourceReferences(getTemplatePod(each).spec))
  // An Ingress names its certificate, and a custom resource may name anything.
  const otherUses = neighbours
    .filter((each) => toDefinitions(each).length === 0)
    .flatMap((each) =>
      listScalars(hasPodTemplate(each) ? getTemplatePod(each).spec.imagePullSecrets : Object(each).spec),
    )
  const isUnused = ({ kind, name }: Definition): boolean =>
    !references.some((each) => each.kind === kind && each.name === name) && !otherUses.includes(name)
  return optional.flatMap(({ kind, name, keys }) => {
    const isSame = (each: Source): boolean => each.kind === kind && each.name === name
    const source = definitions.find(isSame)
    if (source !== undefined) {
      const read = references.filter(isSame).flatMap((each) => each.keys)
      const unread = source.keys.filter((key) => !read.includes(key))
      // A pod that imports the whole object may read any key, so a key with other words is no evidence then.
      const isImported = references.some((each) => isSame(each) && each.keys.length === 0)
      const isMeant = isImported ? isRespelling : isRenaming
      return keys
        .filter((key) => !source.keys.includes(key))
        .flatMap((actual) => {
          const intended = unread.find((key) => isMeant(actual, key))
          return intended ? { field: `optional key of ${kind} ${name}`, actual, intended, effect: EFFECT } : []
        })
    }
    if (reader.find(`${kind.toLowerCase()}s`, name, namespace) !== undefined) return []
    const isSuccessor = (each: Definition): boolean =>
      each.object.metadata.name === name ||
      isRenaming(name, each.name) ||
      (keys.some((key) => !GENERIC_KEY.test(key)) && keys.every((key) => each.keys.includes(key)))
    const intended = definitions.find((each) => each.kind === kind && isSuccessor(each) && isUnused(each))
    return intended ? [{ field: `optional ${kind}`, actual: name, intended: intended.name, effect: EFFECT }] : []
  })
}
