/** containerd's in-memory state and its helpers for responding to CRI calls. */

import type { SortedMap } from '#actor-model/base/sorted-map'
import {
  type Address,
  type CallId,
  type Effect,
  type EventDeliveryMetadata,
  pushToStream,
  respond,
} from '#actor-model/contract'
import type { ContainerRuntimeName } from '#protocol/container-runtimes'
import type { ContainerEvent, CriErrorResponse, CriEvents, CriReply, CriResponse } from '#protocol/cri'
import { containerActor, type ImageProfile, type LogResponse, podSandboxActor } from '#protocol/workload'
import type { ContainerdRecords } from './records.ts'

export interface CriCaller<Response = CriResponse | CriErrorResponse> {
  readonly from: Address
  readonly call: CallId<Response>
}

/** The key under which a caller waits tells whether it asked for a log. */
export type PendingCriCaller = CriCaller<CriResponse | CriErrorResponse | LogResponse>

export interface ContainerdContext extends ContainerdRecords {
  /** Which runtime this is; taken from the address. */
  readonly name: ContainerRuntimeName
  readonly node: string
  readonly nodeIP: string
  readonly podCIDR: string | undefined
  /** The node's IPAM blocks, if the CNI plugin is Calico. */
  readonly ipamBlocks: readonly string[] | undefined
  readonly behaviours: readonly ImageProfile[]
  /** Pending CRI callers, keyed by operation, such as `run <sandbox>`, `start <container>` or `pull <image>`. */
  readonly waiting: SortedMap<readonly PendingCriCaller[]>
  readonly pulls: SortedMap<number>
  /** IDs of the open GetContainerEvents streams. */
  readonly streams: readonly CallId<CriEvents>[]
  /** Number of containers and sandboxes that have not yet responded during recovery. */
  readonly pendingInspections: number
  readonly diskBytes: number | undefined
  readonly bootSeed: number
}

export const respondToCriCall = ({ from, call }: CriCaller, body: CriReply = {}): Effect =>
  respond(from, call, { type: 'cri.response', reply: body })
const createCriError = (code: string, error: string): CriErrorResponse => ({ type: 'cri.failed', code, error })
export const failCriCall = (
  { from, call }: CriCaller,
  code: string,
  error: string,
  details?: Pick<CriErrorResponse, 'isContainerDown' | 'mountFailure'>,
): Effect => respond(from, call, { ...createCriError(code, error), ...details })

export const addPendingCriCaller = (
  { waiting }: ContainerdContext,
  operation: string,
  { from, call }: EventDeliveryMetadata,
): SortedMap<readonly PendingCriCaller[]> => waiting.update(operation, (callers = []) => [...callers, { from, call }])
export const getPendingCriCallers = ({ waiting }: ContainerdContext, operation: string): readonly PendingCriCaller[] =>
  waiting.get(operation) ?? NO_CALLERS
const NO_CALLERS: readonly PendingCriCaller[] = []

/** An event must precede the response to the call that caused it, or a relist after that call could miss the change. */
export const publishContainerEvent = ({ streams }: ContainerdContext, event: ContainerEvent): readonly Effect[] =>
  streams.map((stream) => pushToStream(stream, { type: 'cri.events', events: [event] }))

export const getContainerAddress = ({ node }: ContainerdContext, id: string) => containerActor.at(node, id)
export const getSandboxAddress = ({ node }: ContainerdContext, id: string) => podSandboxActor.at(node, id)
