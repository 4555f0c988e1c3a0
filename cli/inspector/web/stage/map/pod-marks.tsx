/** How the Map and the list of objects show the state and the template of a pod. */
import type { PodSeverity } from '#cluster-core/queries/pod-state'
import { getVersionColor } from '#runtime/diagrams/versions'

export const SEVERITY_CLASSES: Readonly<Record<PodSeverity, string>> = {
  waiting: 'pending',
  starting: 'pending',
  healthy: 'good',
  completed: 'good',
  ending: 'pending',
  failed: 'bad',
}

export const VersionBadge = ({ version }: { version: string }) => (
  <span class="version" title={`Pod template ${version}`} style={{ background: getVersionColor(version) }}>
    {version}
  </span>
)
