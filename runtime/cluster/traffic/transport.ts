/** The boundary between `cluster.traffic` and `cluster.request`, and whatever sends their requests. */

import type { RequestResult } from '#machines/container/network/types'
import { getClusterObservers } from '#runtime/faults/observers'
import { awaitPrecondition } from '../commands/command-retry.ts'
import type { WaitTarget } from '../waits/checked-waits.ts'
import type { LimitOptions } from '../waits/waiting.ts'
import { requestForScript } from './script-request.ts'
import {
  type RequestOptions,
  startTraffic,
  type Traffic,
  type TrafficOperation,
  type TrafficOptions,
} from './traffic.ts'
import type { TrafficCluster } from './traffic-source.ts'

/** Sends requests: from actors in a simulation, and from the pod of `RealClient` on a real cluster. */
export interface TrafficTransport {
  /** Starts to send requests at a constant rate. */
  traffic<O extends TrafficOperation>(url: string, options: TrafficOptions<O>): Traffic<O['event']>
  /** Sends one request, and advances time until it ends. */
  request(url: string, options: RequestOptions & LimitOptions): RequestResult
}

export const createSimulatedTraffic = (cluster: TrafficCluster & WaitTarget): TrafficTransport => ({
  traffic: (url, options) => awaitPrecondition(cluster, () => startTraffic(cluster, url, options)),
  request: (url, options) => requestForScript(cluster, url, options),
})

/** Starts traffic once the running test has completed its stability windows, as it does before a command. */
export function startTrafficForScript<O extends TrafficOperation>(
  cluster: TrafficCluster & { readonly transports: { readonly traffic: TrafficTransport } },
  url: string,
  options: TrafficOptions<O>,
): Traffic<O['event']> {
  getClusterObservers(cluster.system).beforeLoadChange.emit('start')
  return cluster.transports.traffic.traffic(url, options)
}
