/** A log backend outside the cluster, like Loki or Elasticsearch. */
import { setup } from 'xstate'
import { SortedMap } from '#actor-model/base/sorted-map'
import {
  type ActionResult,
  createActionHelpers,
  initialContext,
  respond,
  syncDisk,
  writeDisk,
} from '#actor-model/contract'
import type { LogRecord, LogStoreInput, LogStoreProtocol, PushLogsRequest } from '#protocol/logging'

export interface LogStoreContext extends LogStoreInput {
  /** Keyed by time, node and offset, so a record that is pushed twice is stored once. */
  readonly records: SortedMap<LogRecord>
}
const { effect, updateWithEffects } = createActionHelpers<LogStoreContext, PushLogsRequest, LogStoreProtocol>()

const pad = (value: number): string => String(Math.floor(value)).padStart(15, '0')

function storeRecords(store: LogStoreContext, request: PushLogsRequest): ActionResult<LogStoreContext> {
  let { records } = store
  const writes = request.records.map((record, i) => {
    const key = `${pad(record.at)} ${record.node} ${pad(request.offset + i)}`
    records = records.set(key, record)
    return writeDisk(key, record)
  })
  records.range('', undefined, (_, key) => {
    if (records.size <= store.maxRecords) return false
    records = records.delete(key)
    writes.push(writeDisk(key, undefined))
    return true
  })
  return [{ records }, [...writes, syncDisk()]]
}

export const logStoreMachine = setup({
  types: { context: {} as LogStoreContext, events: {} as PushLogsRequest, input: {} as LogStoreInput },
  actions: {
    'store records': updateWithEffects('logs.push', storeRecords),
    'acknowledge push': effect((_, __, { from, call }) => respond(from, call, { type: 'logs.stored' })),
  },
}).createMachine({
  id: 'log-store',
  description: 'Keeps the logs of all containers, also after their pods and nodes are gone.',
  context: initialContext((input: LogStoreInput, { disk }) => ({
    ...input,
    records: (disk ?? SortedMap.of()) as SortedMap<LogRecord>,
  })),
  initial: 'serving',
  states: { serving: { on: { 'logs.push': { actions: ['store records', 'acknowledge push'] } } } },
})
