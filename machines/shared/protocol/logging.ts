/** Messages between containers, the logging agents and the log store. */
import { defineActor, type Exchange } from '#actor-model/contract'
import type { LogLine } from './workload.ts'

/** The container that wrote a log. */
export interface LogSource {
  readonly node: string
  readonly namespace: string
  readonly pod: string
  readonly container: string
  /** The container's ID, which changes with each restart. */
  readonly containerId: string
}
export interface LogRecord extends LogSource, LogLine {}

/** A call to the log store. Returns `logs.stored`. */
export interface PushLogsRequest {
  readonly type: 'logs.push'
  readonly records: readonly LogRecord[]
  /** How many records the node read before these. It lets the store ignore a repeated push. */
  readonly offset: number
}
export interface LogsStored {
  readonly type: 'logs.stored'
}

export interface LogStoreInput {
  /** Retention: older records are deleted. */
  readonly maxRecords: number
}

export interface LogStoreProtocol {
  readonly machine: 'log-store'
  readonly input: LogStoreInput
  readonly calls: Exchange<PushLogsRequest, LogsStored>
}

export const LOG_STORE_ADDRESS = defineActor<LogStoreProtocol>('log-store').at('logging')
