/** Reads the Pod Security levels from namespace labels (`PolicyToEvaluate` in pod-security-admission/api). */
import type { Features } from '#api/versions/features'

/** The Pod Security levels, from least to most restrictive. */
const LEVELS = ['privileged', 'baseline', 'restricted'] as const
type Level = (typeof LEVELS)[number]

/** A Pod Security level, pinned to a Kubernetes version. */
export interface PodSecurityStandard {
  readonly level: Level
  /** `latest` or `v1.x`. */
  readonly version: string
}
/** The Pod Security modes of a namespace. The `audit` mode is omitted because it affects only the audit log. */
export interface NamespacePodSecurityLevels {
  readonly enforce: PodSecurityStandard
  readonly warn: PodSecurityStandard
}
export type NamespaceLabels = Readonly<Record<string, string>>

const ENFORCE_LABEL = 'pod-security.kubernetes.io/enforce'
const WARN_LABEL = 'pod-security.kubernetes.io/warn'
const PRIVILEGED_STANDARD: PodSecurityStandard = { level: 'privileged', version: 'latest' }
const DEFAULT_LEVELS: NamespacePodSecurityLevels = { enforce: PRIVILEGED_STANDARD, warn: PRIVILEGED_STANDARD }

/** Parses a namespace's Pod Security labels, with a fast path for the common case that it has none. */
export function parsePodSecurityLabels(labels: NamespaceLabels | undefined): NamespacePodSecurityLevels {
  const [enforceLabel, warnLabel] = [labels?.[ENFORCE_LABEL], labels?.[WARN_LABEL]]
  if (labels === undefined || (enforceLabel === undefined && warnLabel === undefined)) return DEFAULT_LEVELS
  const enforce = {
    level: parseLevel(enforceLabel, 'restricted'),
    version: parseVersion(labels[`${ENFORCE_LABEL}-version`]),
  }
  // The warn level defaults to the enforce level.
  const fallback = warnLabel === undefined && isLevel(enforceLabel) ? enforce : PRIVILEGED_STANDARD
  const level = warnLabel === undefined ? fallback.level : parseLevel(warnLabel, 'privileged')
  return { enforce, warn: { level, version: parseVersion(labels[`${WARN_LABEL}-version`], fallback.version) } }
}

/** @param fallback The level to use if the label value is invalid. */
const parseLevel = (text: string | undefined, fallback: Level): Level =>
  text === undefined ? 'privileged' : isLevel(text) ? text : fallback
const isLevel = (text: string | undefined): text is Level => LEVELS.includes(text as Level)

const parseVersion = (text: string | undefined, fallback = 'latest'): string =>
  text === undefined ? fallback : /^v1\.(\d|[1-9]\d+)$/.test(text) ? text : 'latest'

/** Returns the minor version, such as 20 for `v1.20`. `latest` and future versions mean the cluster's release. */
export function getPodSecurityMinorVersion({ version }: PodSecurityStandard, { release }: Features): number {
  const latest = Number(release.slice('1.'.length))
  return version === 'latest' ? latest : Math.min(latest, Number(version.slice('v1.'.length)))
}

export const formatPodSecurityStandard = ({ level, version }: PodSecurityStandard): string => `"${level}:${version}"`

/**
 * Returns whether Pods allowed by `previous` might violate `updated`. Any version change counts, unless the new level
 * is privileged.
 */
export const mayBeStricterPodSecurityStandard = (
  updated: PodSecurityStandard,
  previous: PodSecurityStandard,
): boolean =>
  updated.level !== 'privileged' &&
  (updated.version !== previous.version || LEVELS.indexOf(updated.level) > LEVELS.indexOf(previous.level))
