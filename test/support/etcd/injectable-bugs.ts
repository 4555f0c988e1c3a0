/**
 * Historical etcd bugs and common raft mistakes, which can be injected to verify that the checks detect them.
 * Each replaces a few guards or actions of the etcd machine.
 */
import type { EtcdMemberContext } from '#machines/control-plane/etcd/context'
import { isRaftLeader } from '#machines/control-plane/etcd/context'
import { etcdMachine } from '#machines/control-plane/etcd/member'
import type { MvccRevisionChanges } from '#machines/control-plane/etcd/mvcc/store'
import { isLiveKeyVersion } from '#machines/control-plane/etcd/mvcc/versions'
import { addSyncedWatcher, removeWatcher } from '#machines/control-plane/etcd/mvcc/watch'
import { applyCommittedEntries, hasUnappliedEntries } from '#machines/control-plane/etcd/proposals'
import { canSkipReadIndex, requestReadIndex } from '#machines/control-plane/etcd/roles/reads'
import { effect, update, updateWithEffects, when } from '#machines/control-plane/etcd/states/events'
import { persistRaftState } from '#machines/control-plane/etcd/storage'
import { handleWatchProgressRequest, syncWatchers } from '#machines/control-plane/etcd/watch-server'

/**
 * A ReadIndex retry reuses its request ID. A late acknowledgement of the first attempt then confirms the retry and
 * every read queued in between (etcd issue 20418).
 */
export const BUG_STALE_READ_INDEX = 'stale-read-index'
/** The leader serves reads without confirming its leadership with a quorum. */
export const BUG_DEPOSED_LEADER_READS = 'deposed-leader-reads'
/** A single-member cluster acknowledges a write before syncing it to disk (etcd 3.5.0 to 3.5.4, issue 14370). */
export const BUG_ACK_BEFORE_SYNC = 'ack-before-sync'
/** A watch that starts at the compaction revision misses a deletion at that revision (issue 18089). */
export const BUG_COMPACTED_DELETION = 'compacted-deletion'
/** A progress notification reports the store's revision before the watch has sent all earlier events (issue 15220). */
export const BUG_WATCH_PROGRESS_BEFORE_EVENTS = 'progress-ahead'

export const INJECTABLE_ETCD_BUGS = [
  BUG_STALE_READ_INDEX,
  BUG_DEPOSED_LEADER_READS,
  BUG_ACK_BEFORE_SYNC,
  BUG_COMPACTED_DELETION,
  BUG_WATCH_PROGRESS_BEFORE_EVENTS,
] as const
export type InjectableEtcdBug = (typeof INJECTABLE_ETCD_BUGS)[number]

/** A sole member treats its whole log as synced. */
const assumeSynced = (context: EtcdMemberContext): EtcdMemberContext =>
  context.peers.length === 0 ? { ...context, stable: context.log.last.index } : context

function dropCompactedDeletions(context: EtcdMemberContext): EtcdMemberContext {
  const { store } = context.replica
  const drop = (entry: MvccRevisionChanges): MvccRevisionChanges =>
    entry.revision === store.compactRevision
      ? { ...entry, changes: entry.changes.filter(({ kv }) => isLiveKeyVersion(kv)) }
      : entry
  const range: typeof store.changes.range = (from, visit) => store.changes.range(from, (entry) => visit(drop(entry)))
  const changes = Object.create(store.changes, { range: { value: range } })
  return { ...context, replica: { ...context.replica, store: { ...store, changes } } }
}

function assumeWatchersSynced(context: EtcdMemberContext): EtcdMemberContext {
  let { watchers } = context
  for (const watcher of watchers.unsynced.values())
    watchers = addSyncedWatcher(removeWatcher(watchers, watcher.stream), watcher)
  return { ...context, watchers }
}

const IMPLEMENTATIONS: Record<InjectableEtcdBug, Parameters<typeof etcdMachine.provide>[0]> = {
  [BUG_STALE_READ_INDEX]: {
    actions: {
      'request read index': update((context) =>
        requestReadIndex({ ...context, batch: context.batch && { ...context.batch, attempts: 0 } }),
      ),
    },
  },
  [BUG_DEPOSED_LEADER_READS]: {
    guards: {
      'range can be served locally': when(
        'etcd.Range',
        (context, { serializable }) => serializable === true || canSkipReadIndex({ ...context, voters: [context.id] }),
      ),
    },
  },
  [BUG_ACK_BEFORE_SYNC]: {
    guards: { 'committed entries are not applied': when((context) => hasUnappliedEntries(assumeSynced(context))) },
    actions: {
      'apply the committed entries': updateWithEffects((context, event, delivery) =>
        applyCommittedEntries(assumeSynced(context), event, delivery),
      ),
      'persist raft state': updateWithEffects((context) => {
        const [change, effects] = persistRaftState(context)
        const { stable } = assumeSynced(context)
        return [isRaftLeader(context) && stable > context.stable ? { ...change, commit: stable } : change, effects]
      }),
    },
  },
  [BUG_COMPACTED_DELETION]: {
    actions: {
      'send missed events to watchers': updateWithEffects((context) => syncWatchers(dropCompactedDeletions(context))),
    },
  },
  [BUG_WATCH_PROGRESS_BEFORE_EVENTS]: {
    actions: {
      'send requested watch progress': effect('etcd.WatchProgress', (context, request, delivery) =>
        handleWatchProgressRequest(assumeWatchersSynced(context), request, delivery),
      ),
    },
  },
}

export const createEtcdMachineWithBug = (bug: InjectableEtcdBug): typeof etcdMachine =>
  etcdMachine.provide(IMPLEMENTATIONS[bug])
