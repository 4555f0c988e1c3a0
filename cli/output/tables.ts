/** Formats resources as `kubectl get` tables. */

import { getTableColumns } from '#api/printers/columns'
import { alignTableColumns } from '#api/printers/format-table'
import { buildTableRow } from '#api/printers/rows'
import { findResourceByAlias } from '#api/schema/schema'
import type { Cluster } from '#runtime/cluster/cluster'
import { readControlPlaneClock } from '#runtime/cluster-state/topology/control-planes'
import { toSingleLine } from './filter.ts'
import { colorize } from './terminal.ts'

/** Formats one table with a heading for each resource that has objects, by default across all namespaces. */
export function formatResourceTables(cluster: Cluster, resources: readonly string[], namespace?: string): string {
  const lines = resources.flatMap((resource) => {
    const text = formatResourceTable(cluster, resource, namespace)
    return text === undefined
      ? []
      : [colorize('bold', `$ kubectl get ${resource} ${namespace === undefined ? '-A' : `-n ${namespace}`}`), text, '']
  })
  return lines.join('\n')
}

/** Formats a resource as `kubectl get` does. Returns undefined if it has no objects. */
function formatResourceTable(cluster: Cluster, resource: string, namespace?: string): string | undefined {
  const resourceInfo = findResourceByAlias(cluster.reader.profile, resource)
  const objects = cluster.get(resource, { namespace })
  if (resourceInfo === undefined || objects.length === 0) return undefined
  const now = readControlPlaneClock(cluster.system, cluster.options)
  const columns = getTableColumns(resourceInfo)
  const visibleColumns = columns.flatMap(({ priority }, i) => (priority === 0 ? [i] : []))
  const rows = objects.map((object) =>
    visibleColumns.map((i) => toSingleLine(String(buildTableRow(resourceInfo, object, now).cells[i] ?? ''))),
  )
  const headers = visibleColumns.map((i) => (columns[i]?.name ?? '').toUpperCase())
  if (!resourceInfo.namespaced || namespace !== undefined) return alignTableColumns([headers, ...rows]).trimEnd()
  const namespaces = objects.map(({ metadata }) => metadata.namespace ?? '')
  return alignTableColumns([
    ['NAMESPACE', ...headers],
    ...rows.map((row, i) => [namespaces[i] ?? '', ...row]),
  ]).trimEnd()
}
