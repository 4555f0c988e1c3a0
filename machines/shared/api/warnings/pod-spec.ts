/** Warnings for valid but probably unintended Pod spec settings (pkg/api/pod/warnings.go). */
import type { core } from '#protocol/objects'
import type { Features } from '../versions/features.ts'
import {
  getContainerSecurityWarnings,
  getDeprecatedAnnotationWarnings,
  getPodSeccompWarnings,
  type PodAnnotationsWithPath,
} from './annotations.ts'
import { getFractionalByteWarnings } from './fractional-bytes.ts'
import { getNodeLabelWarnings, getPodAffinityWarnings } from './node-labels.ts'
import { getContainerPortWarnings } from './ports.ts'
import { getPodVolumeWarnings } from './volumes.ts'

/** @param annotations The annotations of the Pod or Pod template. */
export const getPodSpecWarnings = (
  field: string,
  spec: core.PodSpec | undefined,
  features: Features,
  annotations?: Readonly<Record<string, string>>,
): readonly string[] =>
  spec === undefined
    ? []
    : collectWarnings(field, spec, { field: `${field.slice(0, -4)}metadata.annotations`, annotations }, features)

const collectWarnings = (
  field: string,
  spec: core.PodSpec,
  podAnnotations: PodAnnotationsWithPath,
  features: Features,
): readonly string[] => [
  ...getNodeLabelWarnings(field, spec),
  ...getDeprecatedAnnotationWarnings(podAnnotations),
  ...getPodVolumeWarnings(`${field}.volumes`, spec.volumes ?? [], features),
  ...findDuplicates(spec.hostAliases, ({ ip }) => ip).map(
    ([i, ip]) => `${field}.hostAliases[${i}].ip: duplicate ip "${ip}"`,
  ),
  ...getPullSecretWarnings(`${field}.imagePullSecrets`, spec.imagePullSecrets),
  ...BYTE_RESOURCES.flatMap((name) => getFractionalByteWarnings(`${field}.overhead`, name, spec.overhead)),
  ...getPodSeccompWarnings(podAnnotations, spec),
  ...(['initContainers', 'containers'] as const).flatMap((kind) =>
    (spec[kind] ?? []).flatMap((container, i) => [
      ...getContainerSecurityWarnings(podAnnotations, spec, container),
      ...getContainerWarnings(`${field}.${kind}[${i}]`, container),
    ]),
  ),
  ...getContainerPortWarnings(field, spec),
  ...((spec.terminationGracePeriodSeconds ?? 0) < 0
    ? [`${field}.terminationGracePeriodSeconds: ${NEGATIVE_GRACE_PERIOD_WARNING}`]
    : []),
  ...getPodAffinityWarnings(field, spec),
]

const BYTE_RESOURCES = ['memory', 'ephemeral-storage']
const NEGATIVE_GRACE_PERIOD_WARNING = 'must be >= 0; negative values are invalid and will be treated as 1'

/** Returns the index and name of each item whose name occurs earlier in the list. */
function findDuplicates<T>(list: readonly T[] | undefined, getName: (item: T) => string | undefined) {
  const seen = new Set<string>()
  const duplicates: (readonly [number, string])[] = []
  for (const [i, item] of (list ?? []).entries()) {
    const name = getName(item) ?? ''
    if (seen.has(name)) duplicates.push([i, name])
    seen.add(name)
  }
  return duplicates
}

function getPullSecretWarnings(field: string, secrets: core.PodSpec['imagePullSecrets']): readonly string[] {
  const duplicates = findDuplicates(secrets, ({ name }) => name).map(
    ([i, name]) => `${field}[${i}].name: duplicate name "${name}"`,
  )
  const empty = (secrets ?? []).flatMap(({ name }, i) => (name ? [] : [`${field}[${i}].name: invalid empty name ""`]))
  return [...duplicates, ...empty]
}

function getContainerWarnings(field: string, { env, resources }: core.Container): readonly string[] {
  const byteWarnings = BYTE_RESOURCES.flatMap((name) =>
    (['limits', 'requests'] as const).flatMap((part) =>
      getFractionalByteWarnings(`${field}.resources.${part}`, name, resources?.[part]),
    ),
  )
  // An environment variable that extends its earlier value with `$(NAME)` is an intentional duplicate.
  const shadowingVars = findDuplicates(env, ({ name }) => name).filter(
    ([i, name]) => env?.[i]?.value?.includes(`$(${name})`) !== true || env[i]?.value === `$(${name})`,
  )
  const envWarnings = shadowingVars.map(
    ([i, name]) => `${field}.env[${i}]: hides previous definition of "${name}", which may be dropped when using apply`,
  )
  return [...byteWarnings, ...envWarnings]
}
