/** The checks of the restricted Pod Security Standard (policy/check_*.go). */
import { isEnabled } from '#api/versions/features'
import { listAllContainers } from '#client/controller/pod-utils'
import type { core } from '#protocol/objects'
import { restrictedSeccompCheck } from './apparmor-seccomp.ts'
import { baselineCapabilitiesCheck, baselineProcMountCheck, hostPathVolumesCheck, procMountCheck } from './baseline.ts'
import {
  formatPodAndContainers,
  joinQuoted,
  listPodAndContainers,
  type PodSecurityCheck,
  pluralize,
  sortUnique,
  withUserNamespaceExemption,
} from './check.ts'

/** Exempts Windows Pods from a Linux-only check, from v1.25 on. */
const withWindowsExemption = (check: PodSecurityCheck): PodSecurityCheck => ({
  ...check,
  findViolation: (pod, minor, features) =>
    minor >= 25 && pod.spec.os?.name === 'windows' ? undefined : check.findViolation(pod, minor, features),
})

const allowPrivilegeEscalationCheck: PodSecurityCheck = {
  sinceMinorVersion: 8,
  findViolation({ spec }) {
    const offenders = listAllContainers(spec).filter(
      (container) => container.securityContext?.allowPrivilegeEscalation !== false,
    )
    if (offenders.length === 0) return undefined
    const detail = `${formatPodAndContainers(offenders)} must set securityContext.allowPrivilegeEscalation=false`
    return { reason: 'allowPrivilegeEscalation != false', detail }
  },
}

const restrictedCapabilitiesCheck: PodSecurityCheck = {
  sinceMinorVersion: 22,
  replaces: baselineCapabilitiesCheck,
  findViolation({ spec }) {
    const containers = listAllContainers(spec).map(({ name, securityContext }) => {
      const { add = [], drop = [] } = securityContext?.capabilities ?? {}
      return {
        name,
        forbidden: add.filter((capability) => capability !== 'NET_BIND_SERVICE'),
        dropsAll: drop.includes('ALL'),
      }
    })
    const [missingDropAll, addingForbidden] = [
      containers.filter((container) => !container.dropsAll),
      containers.filter(({ forbidden }) => forbidden.length),
    ]
    const added = joinQuoted(sortUnique(addingForbidden.flatMap(({ forbidden }) => forbidden)))
    const details = [
      ...(missingDropAll.length === 0
        ? []
        : [`${formatPodAndContainers(missingDropAll)} must set securityContext.capabilities.drop=["ALL"]`]),
      ...(addingForbidden.length === 0
        ? []
        : [`${formatPodAndContainers(addingForbidden)} must not include ${added} in securityContext.capabilities.add`]),
    ]
    return details.length === 0 ? undefined : { reason: 'unrestricted capabilities', detail: details.join('; ') }
  },
}

const ALLOWED_VOLUME_TYPES =
  'configMap csi downwardAPI emptyDir ephemeral persistentVolumeClaim projected secret'.split(' ')
/** Returns the name of a volume's source field. Like upstream, it reports image volumes as `unknown`. */
const getVolumeType = (volume: core.Volume): string =>
  Object.keys(volume).find((key) => key !== 'name' && key !== 'image') ?? 'unknown'
const restrictedVolumesCheck: PodSecurityCheck = {
  replaces: hostPathVolumesCheck,
  findViolation({ spec }, _, features) {
    const isAllowed = (volume: core.Volume): boolean =>
      ALLOWED_VOLUME_TYPES.includes(getVolumeType(volume)) ||
      ('image' in volume && isEnabled(features, 'RestrictedImageVolumes'))
    const offenders = (spec.volumes ?? []).filter((volume) => !isAllowed(volume))
    if (offenders.length === 0) return undefined
    const types = sortUnique(offenders.map(getVolumeType))
    const subject = `${pluralize('volume', offenders)} ${joinQuoted(offenders.map(({ name }) => name))} ${offenders.length === 1 ? 'uses' : 'use'}`
    const detail = `${subject} ${pluralize('restricted volume type', types)} ${joinQuoted(types)}`
    return { reason: 'restricted volume types', detail }
  },
}

const runAsNonRootCheck: PodSecurityCheck = {
  findViolation({ spec }) {
    const reason = 'runAsNonRoot != true'
    const offenders = listPodAndContainers(spec).filter(
      ({ securityContext }) => securityContext?.runAsNonRoot === false,
    )
    if (offenders.length > 0)
      return { reason, detail: `${formatPodAndContainers(offenders)} must not set securityContext.runAsNonRoot=false` }
    const unsetContainers = listAllContainers(spec).filter(
      ({ securityContext }) => securityContext?.runAsNonRoot === undefined,
    )
    if (spec.securityContext?.runAsNonRoot === true || unsetContainers.length === 0) return undefined
    return {
      reason,
      detail: `pod or ${formatPodAndContainers(unsetContainers)} must set securityContext.runAsNonRoot=true`,
    }
  },
}

const runAsUserCheck: PodSecurityCheck = {
  sinceMinorVersion: 23,
  findViolation({ spec }) {
    const offenders = listPodAndContainers(spec).filter(({ securityContext }) => securityContext?.runAsUser === 0)
    return offenders.length === 0
      ? undefined
      : { reason: 'runAsUser=0', detail: `${formatPodAndContainers(offenders)} must not set runAsUser=0` }
  },
}

/** The restricted checks in reporting order. They follow the baseline checks that they do not override. */
export const POD_SECURITY_RESTRICTED_CHECKS: readonly PodSecurityCheck[] = [
  withWindowsExemption(allowPrivilegeEscalationCheck),
  withWindowsExemption(restrictedCapabilitiesCheck),
  { ...procMountCheck, sinceMinorVersion: 35, replaces: baselineProcMountCheck },
  restrictedVolumesCheck,
  withUserNamespaceExemption(runAsNonRootCheck),
  withUserNamespaceExemption(runAsUserCheck),
  withWindowsExemption(restrictedSeccompCheck),
]
