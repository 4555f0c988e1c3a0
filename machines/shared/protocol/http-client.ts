/** The `network-client` machine, as a component outside the nodes uses it for one HTTP request. */
import { defineActor, type Recipient } from '#actor-model/contract'
import type { ResolverConfig } from './network.ts'
import type { HttpMessage, NetworkHop, Packet, PacketPayload } from './packet.ts'

/** See `NetworkClientProtocol` for the meaning of the fields. */
interface HttpClientProtocol {
  readonly machine: 'network-client'
  readonly input: {
    readonly type: 'request.start'
    readonly id: number
    readonly source: { readonly ip: string; readonly firstHop: Recipient<Packet> }
    readonly request: {
      readonly host: string
      readonly port: number
      readonly service?: string | undefined
      readonly payload: PacketPayload
      readonly resolver: ResolverConfig
      readonly timeoutMs: number
    }
  }
  readonly events: { readonly type: 'client.close' }
}
export const httpClientActor = defineActor<HttpClientProtocol, [host: string, ...path: string[]]>('network-client')

export interface HttpRequestFinished {
  readonly type: 'request.finished'
  readonly result: HttpMessage & {
    readonly status?: number | undefined
    readonly server?: string
    readonly failure?: { readonly error: 'unknown-host' | 'refused' | 'unreachable' | 'reset' | 'timeout' | 'status' }
    readonly hops: readonly NetworkHop[]
  }
}
