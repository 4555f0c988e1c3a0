/** The protocol of the router that connects all hosts. */
import { defineActor } from '#actor-model/contract'
import type { ApiServerAddress } from './api.ts'
import type { NetworkRoute, Packet, RoutesWritten } from './packet.ts'

export interface RouterInput {
  /** The pod and Service CIDRs, which clients outside the cluster cannot reach. */
  readonly internalCIDRs: readonly string[]
  readonly staticRoutes: readonly NetworkRoute[]
  /** Names that the name servers outside the cluster resolve like public ones. */
  readonly externalHosts: readonly string[]
}

/** Makes the router start kindnet's policy agent, unless that runs already. */
interface FirstPolicyStored {
  readonly type: 'policy.stored'
  /** Where the agent reaches the API. */
  readonly apiserver: ApiServerAddress
}

export interface RouterProtocol {
  readonly machine: 'router'
  readonly input: RouterInput
  readonly events: RoutesWritten | Packet | FirstPolicyStored
}
const routerActor = defineActor<RouterProtocol>('router')

/** The default gateway of all hosts. */
export const ROUTER_ADDRESS = routerActor.at('network')
