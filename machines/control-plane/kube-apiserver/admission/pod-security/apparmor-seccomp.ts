/** The Pod Security checks for AppArmor and seccomp profiles (check_appArmorProfile.go, check_seccompProfile_*.go). */
import { quoteGoString } from '#base/encoding/go-format'
import { listAllContainers } from '#client/controller/pod-utils'
import {
  formatPodAndContainers,
  joinQuoted,
  listPodAndContainers,
  type PodOrTemplate,
  type PodSecurityCheck,
  type PodSecurityViolation,
  pluralize,
  type SecurityContextHolder,
  sortUnique,
} from './check.ts'

const isAllowedProfileType = (type: string | undefined): boolean => type === 'RuntimeDefault' || type === 'Localhost'
const isAllowedAnnotationValue = (value: string): boolean =>
  value === 'runtime/default' || value.startsWith('localhost/')

export const appArmorProfileCheck: PodSecurityCheck = {
  findViolation({ spec, metadata }) {
    const getProfileType = ({ securityContext }: SecurityContextHolder) => securityContext?.appArmorProfile?.type
    const offenders = listPodAndContainers(spec).filter(
      (holder) => holder.securityContext?.appArmorProfile && !isAllowedProfileType(getProfileType(holder)),
    )
    const forbiddenAnnotations = Object.entries(metadata.annotations ?? {})
      .filter(
        ([key, value]) =>
          key.startsWith(APP_ARMOR_ANNOTATION_PREFIX) && value !== '' && !isAllowedAnnotationValue(value),
      )
      .map(([key, value]) => `${key}=${quoteGoString(value)}`)
    if (offenders.length + forbiddenAnnotations.length === 0) return undefined
    const values = [
      ...sortUnique(offenders.map((holder) => getProfileType(holder) ?? '')),
      ...forbiddenAnnotations.sort(),
    ]
    const subjects = [
      ...(offenders.length === 0 ? [] : [formatPodAndContainers(offenders)]),
      ...(forbiddenAnnotations.length === 0 ? [] : [pluralize('annotation', forbiddenAnnotations)]),
    ]
    return {
      reason: pluralize('forbidden AppArmor profile', values),
      detail: `${subjects.join(' and ')} must not set AppArmor profile type to ${joinQuoted(values)}`,
    }
  },
}
const APP_ARMOR_ANNOTATION_PREFIX = 'container.apparmor.security.beta.kubernetes.io/'

export const baselineSeccompCheck: PodSecurityCheck = {
  findViolation(pod, minor) {
    if (minor < 19) return checkSeccompAnnotations(pod)
    const offenders = listPodAndContainers(pod.spec).filter(isUnconfined)
    return offenders.length === 0 ? undefined : createUnconfinedViolation(offenders)
  },
}

/** Before v1.19, seccomp profiles were set by annotations instead of fields. */
function checkSeccompAnnotations({
  spec,
  metadata: { annotations = {} },
}: Required<PodOrTemplate>): PodSecurityViolation | undefined {
  const keys = [
    `${SECCOMP_ANNOTATION_PREFIX}pod`,
    ...listAllContainers(spec).map(({ name }) => `container.${SECCOMP_ANNOTATION_PREFIX}${name}`),
  ]
  const isForbidden = (value: string | undefined) =>
    value !== undefined && value !== 'docker/default' && !isAllowedAnnotationValue(value)
  const offenders = sortUnique(
    keys
      .filter((key) => isForbidden(annotations[key]))
      .map((key) => `${key}=${quoteGoString(annotations[key] as string)}`),
  )
  if (offenders.length === 0) return undefined
  return { reason: 'seccompProfile', detail: `forbidden ${pluralize('annotation', offenders)} ${offenders.join(', ')}` }
}
const SECCOMP_ANNOTATION_PREFIX = 'seccomp.security.alpha.kubernetes.io/'

const getSeccompProfile = ({ securityContext }: SecurityContextHolder) => securityContext?.seccompProfile
const isUnconfined = (holder: SecurityContextHolder): boolean =>
  getSeccompProfile(holder) !== undefined && !isAllowedProfileType(getSeccompProfile(holder)?.type)
const createUnconfinedViolation = (offenders: readonly SecurityContextHolder[]) => {
  const types = joinQuoted(sortUnique(offenders.map((holder) => getSeccompProfile(holder)?.type ?? '')))
  return {
    reason: 'seccompProfile',
    detail: `${formatPodAndContainers(offenders)} must not set securityContext.seccompProfile.type to ${types}`,
  }
}

/** The restricted level requires an explicit seccomp profile, on the Pod or on every container. */
export const restrictedSeccompCheck: PodSecurityCheck = {
  sinceMinorVersion: 19,
  replaces: baselineSeccompCheck,
  findViolation({ spec }) {
    const offenders = listPodAndContainers(spec).filter(isUnconfined)
    if (offenders.length > 0) return createUnconfinedViolation(offenders)
    const unsetContainers = listAllContainers(spec).filter((holder) => getSeccompProfile(holder) === undefined)
    if (getSeccompProfile(spec as SecurityContextHolder) !== undefined || unsetContainers.length === 0) return undefined
    const detail = `pod or ${formatPodAndContainers(unsetContainers)} must set securityContext.seccompProfile.type to "RuntimeDefault" or "Localhost"`
    return { reason: 'seccompProfile', detail }
  },
}
