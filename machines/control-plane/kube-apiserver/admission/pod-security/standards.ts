/** Evaluates a Pod against the checks of a Pod Security level and version (policy/registry.go). */
import type { Features } from '#api/versions/features'
import { POD_SECURITY_BASELINE_CHECKS } from './baseline.ts'
import type { PodOrTemplate, PodSecurityCheck, PodSecurityViolation } from './check.ts'
import { getPodSecurityMinorVersion, type PodSecurityStandard } from './levels.ts'
import { POD_SECURITY_RESTRICTED_CHECKS } from './restricted.ts'

export function findPodSecurityViolations(
  { metadata = {}, spec }: PodOrTemplate,
  standard: PodSecurityStandard,
  features: Features,
): readonly PodSecurityViolation[] {
  if (spec === undefined) return []
  const minor = getPodSecurityMinorVersion(standard, features)
  return selectChecks(standard, minor).flatMap(
    (check) => check.findViolation({ metadata, spec }, minor, features) ?? [],
  )
}

function selectChecks({ level }: PodSecurityStandard, minor: number): readonly PodSecurityCheck[] {
  if (level === 'privileged') return []
  const checks = [
    ...POD_SECURITY_BASELINE_CHECKS,
    ...(level === 'restricted' ? POD_SECURITY_RESTRICTED_CHECKS : []),
  ].filter(({ sinceMinorVersion = 0 }) => sinceMinorVersion <= minor)
  const replaced = checks.map(({ replaces }) => replaces)
  return checks.filter((check) => !replaced.includes(check))
}

/** Formats Pod Security violations as one line, which is empty if there are none. */
export const formatPodSecurityViolations = (violations: readonly PodSecurityViolation[]): string =>
  violations.map(({ reason, detail }) => `${reason} (${detail})`).join(', ')
