/** The address, input and events of CoreDNS. */

import { defineActor } from '#runtime/contract'
import type { ApiServerAddress } from './api.ts'
import type { InformerCacheChanged } from './cache.ts'
import type { Packet } from './packet.ts'

/** The input of the `coredns` machine. */
export interface CorednsInput {
  /** Names that resolve like public ones. Default: none. */
  readonly externalHosts?: readonly string[]
  readonly host: string
  readonly apiserver: ApiServerAddress
  /** The cluster domain, for example `cluster.local`. */
  readonly domain: string
}

/** Requests a graceful shutdown, like SIGTERM. */
export interface CorednsStopEvent {
  readonly type: 'coredns.stop'
}

export interface CorednsProtocol {
  readonly machine: 'coredns'
  readonly input: CorednsInput
  readonly events: InformerCacheChanged | Packet | CorednsStopEvent
}
export const corednsActor = defineActor<CorednsProtocol>('coredns')
