/** Sends the requests for which `cluster.kubectl` has no command. */
import type { EventObject } from 'xstate'
import type { Address } from '#actor-model/contract'
import type { ApiRequest } from '#protocol/api'
import type { RangeReply } from '#protocol/etcd'
import type { Cluster } from '#runtime/cluster/cluster'

const SAMPLE_CLIENT_ADDRESS: Address = 'sample-client/workstation'

/** Calls an actor and runs the cluster for 200 ms. Returns the response, if it has arrived by then. */
export function callActor<E extends EventObject>(cluster: Cluster, to: Address, event: E): unknown {
  let response: unknown
  cluster.system.bindExternal(SAMPLE_CLIENT_ADDRESS, (item) => {
    response = item.event
  })
  cluster.system.call(to, event, SAMPLE_CLIENT_ADDRESS)
  cluster.run(200)
  return response
}

/** Sends an API request for the `default` namespace as the administrator. */
export function callApi(cluster: Cluster, request: Omit<ApiRequest, 'type' | 'user'>): void {
  cluster.kubectl.request({ namespace: 'default', ...request })
}

/** Replaces top-level fields of an object in etcd, for a change that the API server would reject. */
export function editStoredObject(cluster: Cluster, path: string, fields: object): void {
  const key = `/registry/${path}`
  const { reply } = callActor(cluster, 'etcd/cp-1', { type: 'etcd.Range', key }) as { reply: RangeReply }
  for (const { value } of reply.kvs)
    callActor(cluster, 'etcd/cp-1', { type: 'etcd.Put', key, value: { ...(value as object), ...fields } })
}
