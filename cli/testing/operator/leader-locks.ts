/** The objects with which an operator elects its leader: Leases and, before client-go 0.24, ConfigMaps or Endpoints. */
import type { EventObject } from 'xstate'
import type { ApiRequest, ApiResponse, WatchEvents } from '#protocol/api'
import { hasLeaderRecord, LEADER_ANNOTATION, LOCK_RELEASE_USER } from '#protocol/leader-election'

export const LEASES = 'leases.coordination.k8s.io'

const getLockKey = (resource: string, namespace = '', name = ''): string => `${resource}/${namespace}/${name}`

export class LeaderLocks {
  /** For each lock that the operator has written, the patch request that releases it. */
  private readonly releases = new Map<string, ApiRequest>()

  /**
   * Whether the request is routine leader election traffic, which is any request for a lock other than its creation.
   */
  isHeartbeat(request: ApiRequest | undefined): boolean {
    if (request === undefined || request.verb === 'create') return false
    return (
      request.resource === LEASES || this.releases.has(getLockKey(request.resource, request.namespace, request.name))
    )
  }

  /** Remembers the locks that the operator writes. Returns whether the event is only leader election traffic. */
  noteDelivery(request: ApiRequest, event: EventObject): boolean {
    const { resource, verb } = request
    const { object, changes = [], isInitial } = event as Partial<Omit<ApiResponse, 'type'> & Omit<WatchEvents, 'type'>>
    const isLock = resource === LEASES || hasLeaderRecord(object)
    if (isLock && verb !== 'get' && object !== undefined) {
      const { name, namespace = '' } = object.metadata
      const record = { holderIdentity: '' }
      const annotations = { [LEADER_ANNOTATION]: JSON.stringify(record) }
      const body = resource === LEASES ? { spec: record } : { metadata: { annotations } }
      const patch = { type: 'api.request', user: LOCK_RELEASE_USER, verb: 'patch', patchType: 'merge', body } as const
      this.releases.set(getLockKey(resource, namespace, name), { ...patch, resource, namespace, name })
    }
    const showsRenewals = !isInitial && changes.length > 0 && changes.every((change) => hasLeaderRecord(change.object))
    return showsRenewals || this.isHeartbeat(request)
  }

  /** Lists the requests that release the locks, so that a restarted operator need not wait for them to expire. */
  listReleases(): ApiRequest[] {
    return [...this.releases.values()]
  }
}
