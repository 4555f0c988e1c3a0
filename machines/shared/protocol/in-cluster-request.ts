/** An HTTP request from a program in a pod to the Kubernetes API. */
import type { Recipient } from '#actor-model/contract'
import type { ApiServerAddress } from './api.ts'
import type { Connection } from './network.ts'
import type { Packet, PacketReply } from './packet.ts'
import type { SocketMessage } from './program.ts'

/** The port on which the API servers listen, behind the `kubernetes` Service. */
export const API_SERVER_PORT = 6_443
/** The cluster IP of the `kubernetes` Service. */
export const API_SERVICE_IP = '10.96.0.1'

/** The topic of the notes about the forbidden requests of programs. Each has the workload's `object` and a `detail`. */
export const PROGRAM_DENIAL_TOPIC = 'program-denial'

export interface InClusterRequestInput {
  readonly request: SocketMessage & { readonly type: 'http.request' }
  readonly apiserver: ApiServerAddress
  /** The connection after Service translation, and the first hop of its packets. */
  readonly connection: Connection
  readonly firstHop: Recipient<Packet>
  /** The container, to which a call that is not simulated is attributed. */
  readonly origin: { readonly object: string; readonly field: string }
}

/** What the program receives on its socket. It is sent to the actor that spawned the request. */
export interface InClusterResponse {
  readonly type: 'api.received'
  readonly messages: readonly SocketMessage[]
}

export interface InClusterRequestProtocol {
  readonly machine: 'in-cluster-request'
  readonly input: InClusterRequestInput
  readonly events: PacketReply
}
