/** How the Map and the list of objects show the name, the state and the template of a pod. */
import type { PodSeverity } from '#runtime/cluster-state/queries/pod-state'
import { getVersionColor } from '#runtime/diagrams/versions'
import { shortenGeneratedNames } from '#runtime/inspection/pictures/rows/names'
import type { ClusterTrace } from '#runtime/inspection/trace/trace'

export const SEVERITY_CLASSES: Readonly<Record<PodSeverity, string>> = {
  waiting: 'pending',
  starting: 'pending',
  healthy: 'good',
  completed: 'good',
  ending: 'pending',
  failed: 'bad',
}

export const getPodName = (trace: ClusterTrace, key: string): string =>
  shortenGeneratedNames(trace, key.split('/')[2] ?? '')

export const VersionBadge = ({ version }: { version: string }) => (
  <span class="version" title={`Pod template ${version}`} style={{ background: getVersionColor(version) }}>
    {version}
  </span>
)
