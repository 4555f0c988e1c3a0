/** Types and message formatting shared by the Pod Security checks. */
import { type Features, isEnabled } from '#api/versions/features'
import { listAllContainers } from '#client/controller/pod-utils'
import type { core } from '#protocol/objects'

/** A Pod or the Pod template of a workload. */
export interface PodOrTemplate {
  readonly metadata?: { readonly annotations?: Readonly<Record<string, string>> }
  readonly spec?: core.PodSpec
}
/** A failed Pod Security check. It is printed as `reason (detail)`, or as the reason alone for existing Pods. */
export interface PodSecurityViolation {
  readonly reason: string
  readonly detail: string
}
export interface PodSecurityCheck {
  /** The first Kubernetes minor version that includes this check. */
  readonly sinceMinorVersion?: number
  /** The baseline check that this stricter check overrides. */
  readonly replaces?: PodSecurityCheck
  readonly findViolation: (
    pod: Required<PodOrTemplate>,
    minor: number,
    features: Features,
  ) => PodSecurityViolation | undefined
}

/** Exempts Pods in a user namespace, whose root is not the host's. Before v1.35, only a feature gate does so. */
export const withUserNamespaceExemption = (check: PodSecurityCheck): PodSecurityCheck => ({
  ...check,
  findViolation(pod, minor, features) {
    const isRelaxed = minor >= 35 || isEnabled(features, 'UserNamespacesPodSecurityStandards')
    return isRelaxed && pod.spec.hostUsers === false ? undefined : check.findViolation(pod, minor, features)
  },
})

/** A container or, if `name` is absent, the Pod spec itself. */
export interface SecurityContextHolder {
  readonly name?: string
  readonly securityContext?: Pick<core.SecurityContext, keyof core.SecurityContext & keyof core.PodSecurityContext>
}

export const listPodAndContainers = (spec: core.PodSpec): readonly SecurityContextHolder[] => [
  spec as SecurityContextHolder,
  ...listAllContainers(spec),
]

/** Formats the subject of a violation message, such as `pod and containers "a", "b"`. */
export function formatPodAndContainers(holders: readonly SecurityContextHolder[]): string {
  const names = holders.flatMap(({ name }) => name ?? [])
  const pod = names.length === holders.length ? [] : ['pod']
  return [...pod, ...(names.length === 0 ? [] : [`${pluralize('container', names)} ${joinQuoted(names)}`])].join(
    ' and ',
  )
}

export const pluralize = (noun: string, { length }: readonly unknown[]): string => (length === 1 ? noun : `${noun}s`)
export const joinQuoted = (names: readonly string[]): string => names.map((name) => `"${name}"`).join(', ')

export const sortUnique = (values: readonly string[]): readonly string[] => [...new Set(values)].sort()
