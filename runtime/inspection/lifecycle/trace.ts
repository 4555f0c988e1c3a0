/** Reads the versions of objects from a recorded run. */

import { isAddon } from '#runtime/cluster-state/queries/addons'
import { listChanges } from '../changes/changes.ts'
import { applyRunFilter, isInRange, type RunFilter } from '../changes/run-filter.ts'
import { parseRevision } from '../trace/objects.ts'
import type { ClusterTrace } from '../trace/trace.ts'
import type { ObjectVersion } from './history.ts'
import { findFieldManager } from './watch-log.ts'

/** Lists the versions of a resource's objects, in the order of their revisions. Add-ons need to be selected by `filter.object`. */
export function listTracedVersions(trace: ClusterTrace, resource: string, filter: RunFilter = {}): ObjectVersion[] {
  const { hasActor, hasObject } = applyRunFilter(trace, filter)
  const changes = new Map(listChanges(trace).map((change) => [change.revision, change]))
  const histories = [...trace.objects].filter(([key]) => key.startsWith(`${resource}/`) && hasObject(key))
  return histories
    .flatMap(([, revisions]) => revisions.map((revision, i) => ({ revision, previous: revisions[i - 1] })))
    .sort((a, b) => a.revision.revision - b.revision.revision)
    .flatMap(({ revision, previous }): ObjectVersion | [] => {
      const before = previous && parseRevision(previous)
      const object = parseRevision(revision) ?? before
      if (object === undefined || (filter.object === undefined && isAddon(object))) return []
      if (revision.step === 0) return { type: 'existing', object }
      const type = revision.json === undefined ? 'deleted' : before === undefined ? 'created' : 'updated'
      const { component, host } = changes.get(revision) ?? {}
      // Only its field manager tells one client of a served cluster from another.
      const manager = host === '' ? findFieldManager(before, object) : undefined
      const atMs = trace.getTimeMs(revision.step)
      const isFilteredOut = !isInRange(atMs, filter) || !hasActor(changes.get(revision))
      return { type, object, atMs, writer: manager ?? (component || undefined), isFilteredOut }
    })
}
