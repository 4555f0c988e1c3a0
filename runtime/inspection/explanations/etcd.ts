/** Finds out whether a full, an erased or a restored etcd is the cause of an object's state. */
import { FULL_ETCD_MESSAGE, STALE_CACHES_MESSAGE } from '#runtime/cluster-state/queries/etcd-status'
import type { Change } from '../changes/types.ts'
import { type Diagnosis, type History, isIntent, mergeHistories, type TraceSnapshot } from './trace-snapshot.ts'

/** The programs whose caches decide what happens to a workload. */
const CACHING_PROGRAMS = /^(kube-apiserver|kube-controller-manager|kube-scheduler|kubelet)\//

/** Returns the alarm that is active, if any. It holds up every object. */
export function blameEtcdAlarm({ changes }: TraceSnapshot): History | undefined {
  const alarm = changes.findLast(({ outage }) => outage?.kind === 'alarm')
  return alarm?.outage?.isOver === false ? { changes: [alarm], notes: [FULL_ETCD_MESSAGE] } : undefined
}

/** Returns what a restore did to an object, unless a new spec has replaced that. */
export function findRestoredVersion(snapshot: TraceSnapshot, key: string): Change | undefined {
  const change = snapshot.findChange(key, (each) => isIntent(each) || each.revision?.isRestored === true)
  return change?.revision?.isRestored ? change : undefined
}

/** Returns the last restore if it has hidden a write to one of the objects from a cache that still exists. */
export function blameStaleCaches(snapshot: TraceSnapshot, keys: readonly string[]): History | undefined {
  const restore = snapshot.changes.findLast(({ outage }) => outage?.kind === 'restore')
  const cachedRevision = restore?.outage?.cachedRevision
  if (restore === undefined || cachedRevision === undefined) return undefined
  const hasOldCache = snapshot.trace.actors.some(
    ({ process, firstStep, stoppedAt = Infinity }) =>
      CACHING_PROGRAMS.test(process) && firstStep < restore.step && stoppedAt > snapshot.step,
  )
  const isHidden = (key: string): boolean => {
    const write = snapshot.findChange(key, ({ kind }) => kind === 'write')
    return write?.revision !== undefined && write.id > restore.id && write.revision.revision <= cachedRevision
  }
  return hasOldCache && keys.some(isHidden) ? { changes: [restore], notes: [STALE_CACHES_MESSAGE] } : undefined
}

/** Returns the erasures if every member has started on an erased disk, and etcd has not passed its old revision since. */
function blameErasedDisks({ trace, changes, step }: TraceSnapshot): History | undefined {
  const erasures = changes.filter(({ affected }) => affected?.part === 'disk')
  if (erasures.length === 0) return undefined
  const lastWriteStep = changes.findLast(({ kind }) => kind === 'write')?.step ?? -1
  const starts = trace.actors.filter(({ machine, firstStep }) => machine === 'etcd' && firstStep <= step)
  const causes = [...new Set(starts.map(({ address }) => address))].map((member) => {
    const erasure = erasures.findLast(({ affected }) => affected?.address === member)
    const start = erasure && starts.find(({ address, firstStep }) => address === member && firstStep > erasure.step)
    return start && start.firstStep > lastWriteStep ? erasure : undefined
  })
  if (causes.length === 0 || causes.includes(undefined)) return undefined
  return {
    changes: causes,
    notes: ['etcd has restarted on an erased disk; the objects are shown as they were before the disk was erased'],
  }
}

/** Adds the alarm, the erasure or the restore to the diagnosis of the object with this key, if one of them affects it. */
export function addEtcdCauses(snapshot: TraceSnapshot, key: string, diagnosis: Diagnosis): Diagnosis {
  const awaited = diagnosis.awaited?.flatMap(({ writes }) => writes) ?? []
  const keys = new Set([key, ...[...diagnosis.changes, ...awaited].flatMap((change) => change?.key || [])])
  const restored = { changes: [findRestoredVersion(snapshot, key)] }
  return {
    ...diagnosis,
    ...mergeHistories(
      diagnosis,
      restored,
      blameStaleCaches(snapshot, [...keys]),
      blameEtcdAlarm(snapshot),
      blameErasedDisks(snapshot),
    ),
  }
}
