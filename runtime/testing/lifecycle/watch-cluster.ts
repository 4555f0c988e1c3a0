/** Reads the versions of objects from a running cluster. */

import type { ApiRequest } from '#protocol/api'
import type { TxnRequest } from '#protocol/etcd'
import type { ApiObject } from '#protocol/objects'
import type { Cluster } from '#runtime/cluster/cluster'
import { matchesObjectQuery, type ObjectQuery } from '#runtime/cluster-state/names/query-arguments'
import type { ObjectVersion } from '#runtime/inspection/lifecycle/history'
import { ObjectRecorder } from '#runtime/inspection/recording/object-recorder'

export interface VersionWatch {
  /** Returns every version stored since the previous call. The first call returns the existing objects. */
  take(): ObjectVersion[]
  stop(): void
}

/** Watches a resource without affecting the run. Faults do not affect the watch. */
export function watchVersions(cluster: Cluster, query: ObjectQuery): VersionWatch {
  const { resource, namespace } = query
  const { system } = cluster
  const recorder = new ObjectRecorder(cluster)
  const writers: string[] = []
  const latest = new Map<string, ApiObject>()
  const stop = system.observers.trace.subscribe(({ event, from }) => {
    if (event.type !== 'etcd.Txn') return
    const context = system.peek(from)?.context as { readonly request?: ApiRequest } | undefined
    const writer = context?.request && formatWriter(context.request.user.name)
    if (writer === undefined) return
    if (!writers.includes(writer)) writers.push(writer)
    recorder.addTransaction(event as TxnRequest, writers.indexOf(writer))
  })
  let hasListed = false
  const take = (): ObjectVersion[] => {
    const isList = !hasListed
    hasListed = true
    const { mirror } = cluster.reader
    mirror?.prepareRead(resource, namespace)
    return recorder.takeWrites(mirror?.store).flatMap((write): ObjectVersion | [] => {
      if (write.resource.name !== resource.name) return []
      const previous = latest.get(write.key)
      const object = write.object ?? previous
      const isSelected = namespace === undefined || (object?.metadata.namespace ?? namespace) === namespace
      if (object === undefined || !isSelected) return []
      if (write.object === undefined) latest.delete(write.key)
      else latest.set(write.key, object)
      // The state of an object that does not match is still followed, because it may match after its next change.
      const isFilteredOut = !matchesObjectQuery(query, object)
      if (isList) return { type: 'existing', object, isFilteredOut }
      const type = write.object === undefined ? 'deleted' : previous === undefined ? 'created' : 'updated'
      return { type, object, atMs: cluster.now, writer: writers[write.cause], isFilteredOut }
    })
  }
  return { take, stop }
}

/** Shortens a user name such as `system:serviceaccount:kube-system:job-controller` or `system:node:node-1`. */
function formatWriter(user: string): string {
  const parts = user.split(':')
  if (parts[0] !== 'system') return user
  return parts[1] === 'node' ? 'kubelet' : (parts.at(-1) ?? user)
}
