/**
 * Synchronizes a new pod's AppArmor fields and annotations in both directions, for older kubelets
 * (`applyAppArmorVersionSkew` in pkg/registry/core/pod).
 */

import type { Features } from '#api/versions/features'
import { isEnabled } from '#api/versions/features'
import { getOwnProperty } from '#base/collections/own-property'
import type { ApiRequest } from '#protocol/api'
import type { core, Pod } from '#protocol/objects'

const ANNOTATION_PREFIX = 'container.apparmor.security.beta.kubernetes.io/'
const LOCALHOST_PREFIX = 'localhost/'

type Annotations = Readonly<Record<string, string>>
/** The pod has not been validated yet, so a container list can be missing. */
type Containers = readonly core.Container[] | null | undefined

export function applyAppArmorVersionSkew(pod: Pod, features: Features): Pod {
  const { spec, metadata } = pod
  if (spec === undefined || !usesAppArmor(pod) || spec.os?.name === 'windows') return pod
  const derived = isEnabled(features, 'OmitAppArmorAnnotations') ? {} : deriveAnnotations(pod)
  const annotations = { ...metadata.annotations, ...derived }
  const newMetadata = Object.keys(annotations).length === 0 ? metadata : { ...metadata, annotations }
  const [initContainers, containers] = [spec.initContainers, spec.containers].map((list: Containers) =>
    list?.map((container) =>
      withProfileFromAnnotation(container, spec.securityContext?.appArmorProfile, metadata.annotations),
    ),
  )
  const containerFields = { ...(containers && { containers }), ...(initContainers && { initContainers }) }
  return { ...pod, metadata: newMetadata, spec: { ...spec, ...containerFields } } as Pod
}

/** A fast check, because most pods do not use AppArmor. */
const usesAppArmor = ({ metadata: { annotations }, spec }: Pod): boolean =>
  spec.securityContext?.appArmorProfile !== undefined ||
  anyContainerUsesAppArmor(spec.containers, annotations) ||
  anyContainerUsesAppArmor(spec.initContainers, annotations)

function anyContainerUsesAppArmor(containers: Containers, annotations: Annotations | undefined): boolean {
  for (const { name, securityContext } of containers ?? [])
    if (securityContext?.appArmorProfile !== undefined || annotations?.[ANNOTATION_PREFIX + name] !== undefined)
      return true
  return false
}

function deriveAnnotations({ metadata: { annotations = {} }, spec }: Pod): Annotations {
  const added: Record<string, string> = {}
  for (const { name, securityContext } of [...(spec.initContainers ?? []), ...(spec.containers ?? [])]) {
    const profile = securityContext?.appArmorProfile ?? spec.securityContext?.appArmorProfile
    const text = profile === undefined ? '' : toAnnotationValue(profile)
    if (text !== '' && annotations[ANNOTATION_PREFIX + name] === undefined) added[ANNOTATION_PREFIX + name] = text
  }
  return added
}

function toAnnotationValue({ type, localhostProfile }: core.AppArmorProfile): string {
  if (type === 'Localhost') return localhostProfile === undefined ? '' : LOCALHOST_PREFIX + localhostProfile
  return getOwnProperty({ Unconfined: 'unconfined', RuntimeDefault: 'runtime/default' }, type) ?? ''
}

/** Sets the container's profile from its annotation, unless it has one or the pod-level profile is the same. */
function withProfileFromAnnotation(
  container: core.Container,
  podProfile: core.AppArmorProfile | undefined,
  annotations: Annotations = {},
) {
  const { name, securityContext = {} } = container
  const appArmorProfile = parseProfileAnnotation(annotations[ANNOTATION_PREFIX + name])
  if (securityContext.appArmorProfile !== undefined || appArmorProfile === undefined) return container
  if (podProfile !== undefined && toAnnotationValue(podProfile) === toAnnotationValue(appArmorProfile)) return container
  return { ...container, securityContext: { ...securityContext, appArmorProfile } }
}

/**
 * Warns about deprecated annotations. Uses the request body, because after synchronization the original source is
 * unknown.
 */
export function getAppArmorWarnings({ verb, resource, body }: ApiRequest): readonly string[] {
  if (verb !== 'create' || resource !== 'pods') return []
  const { metadata, spec } = body as Pod
  // The body is not decoded, so an empty YAML value is null.
  const annotations = metadata.annotations ?? {}
  if (spec.os?.name === 'windows') return []
  const { appArmorProfile: podProfile } = spec.securityContext ?? {}
  const annotationOnly = [...(spec.initContainers ?? []), ...spec.containers].filter(({ name, securityContext }) => {
    const text = annotations[ANNOTATION_PREFIX + name]
    return (
      text !== undefined && !securityContext?.appArmorProfile && !(podProfile && toAnnotationValue(podProfile) === text)
    )
  })
  return annotationOnly.map(({ name }) => `metadata.annotations[${ANNOTATION_PREFIX}${name}]: ${DEPRECATION_WARNING}`)
}
const DEPRECATION_WARNING = 'deprecated since v1.30; use the "appArmorProfile" field instead'

function parseProfileAnnotation(text = ''): core.AppArmorProfile | undefined {
  if (text === 'unconfined') return { type: 'Unconfined' }
  if (text === 'runtime/default') return { type: 'RuntimeDefault' }
  if (!text.startsWith(LOCALHOST_PREFIX) || text === LOCALHOST_PREFIX) return undefined
  return { type: 'Localhost', localhostProfile: text.slice(LOCALHOST_PREFIX.length) }
}
