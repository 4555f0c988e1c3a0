/** What carries out the commands and requests of a test. A real cluster has other transports, and the same rules. */

import { SimulatedKubectl } from './commands/simulated-kubectl.ts'
import type { KubectlTransport } from './commands/transport.ts'
import type { HelmTransport } from './helm/session.ts'
import { simulatedHelm } from './helm/simulated-helm.ts'
import type { TrafficCluster } from './traffic/traffic-source.ts'
import { createSimulatedTraffic, type TrafficTransport } from './traffic/transport.ts'
import type { WaitTarget } from './waits/checked-waits.ts'

export interface Transports {
  readonly kubectl: KubectlTransport
  readonly helm: HelmTransport
  readonly traffic: TrafficTransport
}

export const createSimulatedTransports = (cluster: TrafficCluster & WaitTarget): Transports => ({
  kubectl: new SimulatedKubectl(cluster),
  helm: simulatedHelm,
  traffic: createSimulatedTraffic(cluster),
})
