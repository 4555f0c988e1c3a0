/** The logging agent's read positions and buffer. Both are on the node's disk, so a restart loses and repeats nothing. */

import { SortedMap } from '#actor-model/base/sorted-map'
import { type ActionResult, defineActor, openStream } from '#actor-model/contract'
import { type LogPosition, listLinesAfter } from '#api/printers/pod-log'
import type { RuntimeAddress } from '#protocol/container-runtimes'
import type { ContainerStatus } from '#protocol/cri'
import type { LogRecord, LogSource } from '#protocol/logging'
import { containerActor, type LogLine } from '#protocol/workload'

export interface LogAgentInput {
  readonly node: string
  readonly runtime: RuntimeAddress
}

export interface LogAgentProtocol {
  readonly machine: 'log-agent'
  readonly input: LogAgentInput
}
export const logAgentActor = defineActor<LogAgentProtocol>('log-agent')

export interface TailState {
  /** By container ID. */
  readonly files: SortedMap<LogPosition & { readonly source: LogSource }>
  readonly buffer: readonly LogRecord[]
  /** The number of records that have left the buffer. */
  readonly offset: number
}
export interface LogAgentContext extends LogAgentInput, TailState {
  /** The containers whose log has been opened since the agent connected to the runtime. */
  readonly opened: readonly string[]
  /** The offset at which the push in flight ends. */
  readonly pushedOffset: number
}

export const EMPTY_TAIL_STATE: TailState = { files: SortedMap.of(), buffer: [], offset: 0 }
/** While the store is unreachable, the oldest records beyond this number are dropped. */
const MAX_BUFFERED_RECORDS = 10_000

/** Follows new containers and forgets removed ones. Each stream's channel is the container's ID. */
export function followContainers(
  { node, files, opened }: LogAgentContext,
  containers: readonly ContainerStatus[],
): ActionResult<LogAgentContext> {
  const entries = containers.map(({ id, pod, metadata }) => {
    const source = { node, namespace: pod.namespace, pod: pod.name, container: metadata.name, containerId: id }
    return [id, files.get(id) ?? { source, at: 0, count: 0 }] as const
  })
  const ids = containers.map(({ id }) => id)
  return [
    { files: SortedMap.of(entries), opened: ids },
    ids
      .filter((id) => !opened.includes(id))
      .map((id) => openStream(containerActor.at(node, id), { type: 'log.follow' }, id)),
  ]
}

/** Selects the lines of a whole log that come after the read position. */
export function selectUnreadLines({ files }: TailState, id: string, log: readonly LogLine[]): readonly LogLine[] {
  return listLinesAfter(log, files.get(id) ?? { at: 0, count: 0 })
}

export function bufferLines(
  { files, buffer, offset }: TailState,
  id: string,
  lines: readonly LogLine[],
): Partial<TailState> {
  const [file, at] = [files.get(id), lines.at(-1)?.at]
  if (file === undefined || at === undefined) return {}
  const count = lines.filter((line) => line.at === at).length + (at === file.at ? file.count : 0)
  const records = [...buffer, ...lines.map((line) => ({ ...file.source, ...line }))]
  const dropped = Math.max(0, records.length - MAX_BUFFERED_RECORDS)
  return { files: files.set(id, { ...file, at, count }), buffer: records.slice(dropped), offset: offset + dropped }
}
