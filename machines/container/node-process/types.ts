/** The messages and the context of the `node-process` machine. */

import type { SortedMap } from '#actor-model/base/sorted-map'
import {
  type Address,
  defineActor,
  type Effect,
  type EventDeliveryMetadata,
  type Recipient,
} from '#actor-model/contract'
import type { PreparedStatements } from '#protocol/database-commands'
import type { InClusterRequestInput, InClusterResponse } from '#protocol/in-cluster-request'
import type { ResolverConfig } from '#protocol/network'
import type { ConnectionClosed, Packet, PacketReply, ProgramCall, SocketPeer } from '#protocol/packet'
import type {
  KeepAlive,
  ProgramCrash,
  ProgramInput,
  ProgramReference,
  SocketId,
  SocketMessage,
} from '#protocol/program'
import type { RequestCosts } from '#protocol/request-costs'
import type { ContainerFaults } from '#protocol/workload'
import type { CpuDone, CpuSlowdownChanged } from '../cpu/types.ts'
import type { ContainerFileSystem } from '../files.ts'
import type { RequestFinished, RequestSource } from '../network/types.ts'
import type { Mutable, NodeProcessOutput } from '../shell/process.ts'
import type { InputLog } from './input-log.ts'
import type { ProgramActorStepped } from './observation.ts'

/** The container's faults, and the ID and description of the fault that last set each of them. */
export interface ActiveFaults {
  readonly faults: ContainerFaults
  readonly faultOrigins: { readonly [Name in keyof ContainerFaults]?: { faultId: number; description: string } }
}

export interface NodeProcessInput extends ActiveFaults {
  readonly program: ProgramReference
  readonly podUid: string
  /** The pod's `namespace/name`. */
  readonly pod: string
  readonly containerName: string
  readonly origin: InClusterRequestInput['origin'] | undefined
  readonly source: RequestSource
  readonly files: ContainerFileSystem
  /** Whether the program must wait for a step of its own, because another has started in the container's step. */
  readonly isStartDeferred?: boolean
  readonly containerId: string
  readonly requestCpuMs: number | undefined
  readonly costs?: RequestCosts
  /** The unknown command for which the entry is assumed to stand. */
  readonly replacedCommand?: string | undefined
  readonly start: Omit<Extract<ProgramInput, { type: 'start' }>, 'seed'>
}

/** What one step of a process has done to its container. */
export interface ProcessReport extends NodeProcessOutput {
  readonly type: 'process.report'
  readonly crash?: ProgramCrash | undefined
}

/** A connection between two programs. Its segments are numbered, because faults can reorder them. */
export interface StreamSocket {
  readonly kind: 'stream'
  /** Undefined until the connection is open. */
  readonly peer: SocketPeer | undefined
  readonly sentCount: number
  readonly acknowledgedCount: number
  /** The segments that the peer has yet to acknowledge, by sequence number. */
  readonly unacknowledged: SortedMap<QueuedSegment>
  /** Whether the segments have been sent again since the last acknowledgement. */
  readonly isRetransmitting?: boolean
  /** The program has closed the socket, which the kernel keeps until all its segments are acknowledged. */
  readonly isClosed?: true
  /** The stream is the body of a response, which is incomplete unless the program ends it. */
  readonly isResponseBody?: boolean
  readonly receivedCount: number
  /** The segments that have arrived before an earlier one, by sequence number. */
  readonly earlySegments: Readonly<Record<number, SocketMessage>>
  /** Whether the peer has sent FIN. */
  readonly hasPeerEnded?: true
  /** Whether the program has sent FIN or RST. */
  readonly hasEnded?: true
  /** The destination of a connection that the program has opened. */
  readonly destination?: Destination
  /** Whether the program has begun an HTTP request since it last received something. */
  readonly isRequesting?: boolean
  readonly prepared?: PreparedStatements | undefined
  /** The latest call on an accepted connection, until the program begins its response. */
  readonly unanswered?: ProgramCall | undefined
  /** The program plays a hung server on this accepted connection, which therefore stays open while it runs. */
  readonly isHung?: true
  /** Whether the client of an accepted connection has begun an HTTP/1 request. */
  readonly carriesHttp?: true
}
export interface QueuedSegment {
  readonly message: SocketMessage
  readonly request?: ProgramCall | undefined
  /** The monotonic time until which the fault `slow-http` holds it. */
  readonly dueMs: number
}
export interface Destination {
  readonly ip: string
  readonly port: number
  readonly host: string
}
/** A connection from a client that sends whole requests. */
export interface IncomingHttpSocket {
  readonly kind: 'incoming'
  /** The latest request. */
  readonly packet: Packet
  readonly isAnswered: boolean
  /** Set while the request waits for CPU. */
  readonly delayReason?: string | undefined
}
/** A connection to a server that takes whole requests. */
export interface OutgoingHttpSocket {
  readonly kind: 'outgoing'
  readonly destination: Destination
  /** Whether the server is only assumed to exist, as a host outside the cluster is. */
  readonly isExternal: boolean
  readonly isApiServer: boolean
  /** The server's node, unless the server is only assumed to exist. */
  readonly peer?: SocketPeer
  /** An actor on the server's host, whose loss shows an outage. */
  readonly monitored?: Address
  /** The process that has accepted the connection. */
  readonly server?: Address
  /** The outage in which the server has lost the connection. The program does not know of it yet. */
  readonly outage?: 'partition' | 'power loss'
  /** The segments of a streamed response that have overtaken its head. */
  readonly earlySegments: StreamSocket['earlySegments']
  /** The latest request to the API server. */
  readonly apiRequest?: InClusterRequestInput['request']
  readonly requestCount: number
  readonly isAwaitingResponse: boolean
  /** Whether the server's node has been heard from since the latest request. */
  readonly isAcknowledged?: boolean
  /** Whether the program has sent FIN. */
  readonly hasEnded?: true
}
export type Socket = StreamSocket | IncomingHttpSocket | OutgoingHttpSocket

/** The program hears nothing more from the response on, or with `stall` from its middle. */
export interface Silence {
  readonly action: 'silence' | 'stall'
  /** Whether the call is an HTTP/1 request. */
  readonly isHttp: boolean
  /** The connection is reset after this long. By default, the silence lasts until one of its ends goes away. */
  readonly limitMs?: number
}

/** What a fault does to a call of the program. */
export type CallFault =
  /** The call has not reached its server. Without a status, the connection is reset. */
  | { readonly action: 'reject'; readonly status: number | undefined }
  /** The connection is reset when the response arrives. */
  | { readonly action: 'reset' }
  /** The connection is reset at once, or refused if it is not open yet. */
  | { readonly action: 'disconnect' }
  | Silence
  /** A silence has reached its limit. */
  | { readonly action: 'expire' }
  /** Sent to the server of an HTTP/1 connection that goes silent. */
  | { readonly action: 'hang' }
  /** What arrives on the connection waits for `release`, which follows after `delayMs` or when the fault ends. */
  | { readonly action: 'hold'; readonly delayMs: number }
  | { readonly action: 'release' }
export interface CallFaultEvent {
  readonly type: 'call.fault'
  readonly socket: SocketId
  readonly fault: CallFault
}
export type ResponseFault =
  | { readonly action: 'reset' }
  | { readonly action: 'hold'; readonly held: readonly ProgramInput[] }
  | Silence
  /** A silence has begun, at the monotonic time `sinceMs`. The kernel still acknowledges what arrives. */
  | { readonly action: 'discard'; readonly isHttp: boolean; readonly sinceMs: number }

/** `work` is the CPU time of a request, for which all later inputs wait. */
export type PendingInput = ProgramInput | { readonly type: 'work' }

export interface NodeProcessContext extends Omit<NodeProcessInput, 'start'> {
  readonly container: Recipient<ProcessReport | ProgramActorStepped | Packet>
  readonly pid: number
  readonly resolver: ResolverConfig
  /** Undefined before the first input and after the exit. */
  readonly inputLog: InputLog | undefined
  /** The inputs that the program has yet to handle. They outlast a step only during a pause, or behind work. */
  readonly pendingInputs: readonly PendingInput[]
  /** What has slowed the latest request, such as `its CPU limit of 150m`. */
  readonly slowdown?: string | undefined
  readonly listeners: Readonly<Record<number, { readonly isLoopbackOnly: boolean }>>
  /** The open sockets, by ID. */
  readonly sockets: SortedMap<Socket>
  /** The sockets that send keep-alive probes, by ID. */
  readonly keepAlives: SortedMap<KeepAlive & { readonly isProbing: boolean }>
  /** The faults that wait for a response, by the ID of its socket. */
  readonly responseFaults: Readonly<Record<SocketId, ResponseFault>>
  readonly acceptedCount: number
  /** The name of each DNS query in progress, by ID. */
  readonly dnsQueries: Readonly<Record<number, string>>
  /** The monotonic time until which a timer keeps the cluster from being idle. */
  readonly activeUntilMs: number
  readonly exitCode: number | undefined
  readonly isKilled?: true
  readonly crash?: ProgramCrash | undefined
}

/** The working copy of a process during one step. */
export interface ProcessStep {
  readonly context: Mutable<NodeProcessContext>
  readonly delivery: EventDeliveryMetadata
  readonly inputs: PendingInput[]
  readonly effects: Effect[]
  readonly report: { [Key in 'output' | 'writes' | 'kills' | 'assumptions']: ProcessReport[Key][number][] }
}

/** The container's files have changed. Both sides send their changes at once, so these include the process's own. */
export interface FilesChanged {
  readonly type: 'process.files'
  /** A short version label that marks the event as carrying a large value. */
  readonly view: string
  readonly files: ContainerFileSystem
}

/** The time has come to send a packet that a fault has delayed. */
export interface SendDue {
  readonly type: 'send.due'
  readonly to: Address
  readonly message: Packet | PacketReply
}

/** `attempts` counts the retransmissions or probes that have had no answer. */
export interface SocketTimerDue<Type extends 'retransmission.due' | 'keepAlive.due'> {
  readonly type: Type
  readonly socket: SocketId
  readonly attempts: number
}

export interface NodeProcessProtocol {
  readonly machine: 'node-process'
  readonly input: NodeProcessInput
  readonly events:
    | { readonly type: 'process.signal'; readonly name: string }
    /** The process has been killed, or its container has ended. */
    | { readonly type: 'process.kill' }
    | ({ readonly type: 'process.faults' } & ActiveFaults)
    | FilesChanged
    | CallFaultEvent
    | CpuDone
    | CpuSlowdownChanged
    | Packet
    | PacketReply
    | ConnectionClosed
    | RequestFinished
    | InClusterResponse
}
export const nodeProcessActor = defineActor<NodeProcessProtocol, [node: string, containerId: string, id: number]>(
  'node-process',
)
