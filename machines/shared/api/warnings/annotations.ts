/** Warnings for Pod annotations that fields have replaced (pkg/api/pod/warnings.go). */

import { getOwnProperty } from '#base/collections/own-property'
import type { core } from '#protocol/objects'

const DEPRECATED_ANNOTATIONS: Readonly<Record<string, string>> = {
  'scheduler.alpha.kubernetes.io/critical-pod': 'non-functional in v1.16+; use the "priorityClassName" field instead',
  'security.alpha.kubernetes.io/sysctls': 'non-functional in v1.11+; use the "sysctls" field instead',
  'security.alpha.kubernetes.io/unsafe-sysctls': 'non-functional in v1.11+; use the "sysctls" field instead',
}
const SECCOMP_MESSAGE = 'non-functional in v1.27+; use the "seccompProfile" field instead'
const APP_ARMOR_MESSAGE = 'deprecated since v1.30; use the "appArmorProfile" field instead'

/** The annotations of a Pod or Pod template, and their field path. */
export interface PodAnnotationsWithPath {
  readonly field: string
  readonly annotations: Readonly<Record<string, string>> | undefined
}
type SecurityProfiles = { readonly seccompProfile?: unknown; readonly appArmorProfile?: unknown } | undefined

const warnIfAnnotated = (
  { field, annotations }: PodAnnotationsWithPath,
  key: string,
  reason: string,
): readonly string[] => (getOwnProperty(annotations, key) === undefined ? [] : [`${field}[${key}]: ${reason}`])

export const getDeprecatedAnnotationWarnings = (podAnnotations: PodAnnotationsWithPath): readonly string[] =>
  podAnnotations.annotations === undefined
    ? []
    : Object.keys(DEPRECATED_ANNOTATIONS).flatMap((key) =>
        warnIfAnnotated(podAnnotations, key, getOwnProperty(DEPRECATED_ANNOTATIONS, key) as string),
      )

export const getPodSeccompWarnings = (
  podAnnotations: PodAnnotationsWithPath,
  { securityContext }: core.PodSpec,
): readonly string[] =>
  (securityContext as SecurityProfiles)?.seccompProfile === undefined
    ? warnIfAnnotated(podAnnotations, 'seccomp.security.alpha.kubernetes.io/pod', SECCOMP_MESSAGE)
    : []

/**
 * Warns about a container's seccomp and AppArmor annotations. Only templates get the AppArmor warning, because the API
 * server copies a Pod's annotation to the field.
 */
export function getContainerSecurityWarnings(
  podAnnotations: PodAnnotationsWithPath,
  pod: core.PodSpec,
  container: core.Container,
): readonly string[] {
  if (podAnnotations.annotations === undefined) return []
  const [containerContext, podContext] = [
    container.securityContext as SecurityProfiles,
    pod.securityContext as SecurityProfiles,
  ]
  const isTemplate = podAnnotations.field !== 'metadata.annotations'
  const hasAppArmorProfile =
    containerContext?.appArmorProfile !== undefined || podContext?.appArmorProfile !== undefined
  const seccomp = `container.seccomp.security.alpha.kubernetes.io/${container.name}`
  const appArmor = `container.apparmor.security.beta.kubernetes.io/${container.name}`
  return [
    ...(containerContext?.seccompProfile === undefined
      ? warnIfAnnotated(podAnnotations, seccomp, SECCOMP_MESSAGE)
      : []),
    ...(isTemplate && !hasAppArmorProfile ? warnIfAnnotated(podAnnotations, appArmor, APP_ARMOR_MESSAGE) : []),
  ]
}
