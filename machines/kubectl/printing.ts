/** Formats the output of `kubectl get` and `kubectl rollout history`. */

import { getTableColumns } from '#api/printers/columns'
import { alignTableColumns, formatKubectlTable as formatTable } from '#api/printers/format-table'
import { buildTableRow } from '#api/printers/rows'
import { sortObjectsForTable } from '#api/printers/server-rows'
import { findResourceByName } from '#api/schema/schema'
import type { Features } from '#api/versions/features'
import { getApiProfile } from '#api/versions/profile'
import type { ApiResponse } from '#protocol/api'
import type { KubectlCommand, KubectlTarget } from '#protocol/kubectl'
import type { ApiObject } from '#protocol/objects'
import { formatKubectlObjectName } from './naming.ts'
import { getRolloutRevision } from './patch-plans.ts'

const CHANGE_CAUSE_ANNOTATION = 'kubernetes.io/change-cause'

/** Returns the lines of the table, or a "No resources found" message. */
export function formatKubectlTable(
  command: KubectlCommand,
  { object, list }: ApiResponse,
  now: number,
  features: Features,
): readonly string[] {
  const objects = object === undefined ? (list?.objects.values() ?? []) : [object]
  if (command.command === 'rollout history') return formatRolloutHistory(command, objects)
  const resourceInfo =
    command.command === 'get' ? findResourceByName(getApiProfile(features), command.resource) : undefined
  if (resourceInfo === undefined) return objects.map(({ metadata }) => metadata.name)
  if (objects.length === 0)
    return [
      `No resources found${command.command === 'get' && command.namespace !== undefined ? ` in ${command.namespace} namespace.` : ''}`,
    ]
  return splitLines(
    formatTable(
      getTableColumns(resourceInfo),
      sortObjectsForTable(resourceInfo.name, objects).map((item) => buildTableRow(resourceInfo, item, now)),
    ),
  )
}

function formatRolloutHistory({ resource, name }: KubectlTarget, replicaSets: readonly ApiObject[]): readonly string[] {
  const owned = replicaSets.filter(({ metadata }) => metadata.ownerReferences?.some((owner) => owner.name === name))
  const rows = [...owned].sort((a, b) => getRolloutRevision(a) - getRolloutRevision(b))
  const cells = rows.map((replicaSet) => [
    String(getRolloutRevision(replicaSet)),
    replicaSet.metadata.annotations?.[CHANGE_CAUSE_ANNOTATION] ?? '<none>',
  ])
  return [
    formatKubectlObjectName(resource, name),
    ...splitLines(alignTableColumns([['REVISION', 'CHANGE-CAUSE'], ...cells])),
  ]
}

const splitLines = (text: string): readonly string[] => text.trimEnd().split('\n')
