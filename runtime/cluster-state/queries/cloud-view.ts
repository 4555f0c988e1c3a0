/** Reads the resources of the simulated cloud, for `cluster.cloud`. */

import { deepFreeze } from '#base/collections/deep-freeze'
import { listCloudRoutes } from '#machines/cloud/provider/calls'
import { CLOUD_CONTROL_ADDRESS, getLoadBalancerAddress } from '#machines/cloud/provider/messages'
import type { LoadBalancerTarget } from '#machines/cloud/provider/targets'
import type { CloudInstance, CloudRoute } from '#protocol/cloud'
import type { ActorSystem } from '#runtime/actor-system/actor-system'
import { reportOtherRead } from '#runtime/actor-system/handles/reads'
import { isControlPlaneHost } from '../topology/control-planes.ts'
import { readContext } from './actor-context.ts'
import { createCheckedView, type ViewSource } from './checked-view.ts'

export interface CloudLoadBalancerView {
  /** The Service's `namespace/name`. A leaked load balancer outlives its Service. */
  readonly service: string
  /** An IP address or a host name. */
  readonly address: string
  /** The result of the health checks, by node name. */
  readonly nodes: Readonly<Record<string, LoadBalancerTarget['health']>>
}
/**
 * What the cloud's console would show. It can differ from what Kubernetes reports. As with the summary of an object,
 * reading a field that has changed since the summary was made throws a `UsageError`.
 */
export interface CloudView {
  /** The instances of the workers, including stopped and failed ones. Deleted instances and control planes are left out. */
  readonly instances: readonly CloudInstance[]
  readonly loadBalancers: readonly CloudLoadBalancerView[]
  readonly routes: readonly CloudRoute[]
}

const isExistingWorker = ({ name, state }: CloudInstance): boolean => state !== 'deleted' && !isControlPlaneHost(name)

export const createCloudView = (source: ViewSource): CloudView =>
  createCheckedView<CloudView>(source, {
    formatQuery: () => 'cluster.cloud',
    read({ system }) {
      const cloud = readCloud(system)
      return deepFreeze({ ...cloud, instances: cloud.instances.filter(isExistingWorker) })
    },
    report({ system }, _view, field, list) {
      const { length } = list as readonly unknown[]
      reportOtherRead(system, `cloud ${field}`, () => `the cloud: ${field}.length = ${length}`)
      return list
    },
  })

/** Unlike `cluster.cloud`, lists every instance that has ever existed. */
export function readCloud(system: ActorSystem): CloudView {
  const resources = readContext(system, CLOUD_CONTROL_ADDRESS)?.resources
  if (resources === undefined) return { instances: [], loadBalancers: [], routes: [] }
  const loadBalancers = resources.loadBalancers.entries().map(([service, { configuration }]) => {
    const context = readContext(system, getLoadBalancerAddress(service))
    const nodes = Object.fromEntries(context?.targets.map(({ name, health }) => [name, health]) ?? [])
    return { service, address: configuration.ingress[0]?.ip ?? configuration.ingress[0]?.hostname ?? '', nodes }
  })
  return deepFreeze({ instances: resources.instances.values(), loadBalancers, routes: listCloudRoutes(resources) })
}
