/**
 * Every five minutes, one API server compacts etcd up to the revision of the previous round. The servers coordinate
 * through the version of `compact_rev_key` (apiserver/pkg/storage/etcd3/compact.go).
 */

import { setup } from 'xstate'
import {
  type CallLostEvent,
  call,
  contextFromInput,
  createActionHelpers,
  defineActor,
  periodic,
} from '#actor-model/contract'
import { declareWaits } from '#protocol/causes'
import type { EtcdAddress, EtcdErrorResponse, EtcdResponse, RangeReply, TxnReply, TxnRequest } from '#protocol/etcd'
import { LONG_HEARTBEAT_ROUND_MS } from '#protocol/heartbeats'

export interface EtcdCompactorInput {
  readonly etcd: readonly EtcdAddress[]
}

export interface EtcdCompactorProtocol {
  readonly machine: 'etcd-compactor'
  readonly input: EtcdCompactorInput
}
export const etcdCompactorActor = defineActor<EtcdCompactorProtocol>('etcd-compactor')

interface Context extends EtcdCompactorInput {
  readonly member: number
  /** The last observed version of `compact_rev_key`, and the etcd revision at that time. */
  readonly version: number
  readonly revision: number
  /** The revision of the previous round, which is the compaction target. */
  readonly previousRevision: number
}
type Events = EtcdResponse | EtcdErrorResponse | CallLostEvent
const { update, effect, when } = createActionHelpers<Context, Events>()

const COMPACT_REV_KEY = 'compact_rev_key'

/** Claims a compaction round. It succeeds only with the key's latest version; otherwise it reads that version. */
const buildCompactionCompareAndSwapTxn = (version: number, revision: number): TxnRequest => ({
  type: 'etcd.Txn',
  compare: [{ key: COMPACT_REV_KEY, target: 'version', result: 'equal', than: version }],
  success: [{ type: 'etcd.Put', key: COMPACT_REV_KEY, value: String(revision) }],
  failure: [{ type: 'etcd.Range', key: COMPACT_REV_KEY }],
})

const getEtcdMember = ({ etcd, member: index }: Context) => etcd[index % etcd.length] as EtcdAddress

export const etcdCompactorMachine = setup({
  types: { context: {} as Context, events: {} as Events, input: {} as EtcdCompactorInput },
  delays: {
    'compaction interval': periodic(300_000, { round: LONG_HEARTBEAT_ROUND_MS }),
    'request timeout': 60_000,
  },
  guards: {
    // The first round has no earlier revision to compact to.
    'won a round after the first': when(
      'etcd.response',
      ({ revision }, { reply }) => (reply as TxnReply).succeeded && revision !== 0,
    ),
    'won compaction round': when('etcd.response', (_, { reply }) => (reply as TxnReply).succeeded),
  },
  actions: {
    'claim compaction round': effect((context) =>
      call(getEtcdMember(context), buildCompactionCompareAndSwapTxn(context.version, context.revision), 'etcd'),
    ),
    'record compaction round': update('etcd.response', ({ version, revision }, { revision: currentRevision }) => ({
      version: version + 1,
      previousRevision: revision,
      revision: currentRevision,
    })),
    'store latest version of compaction key': update('etcd.response', (_, { reply, revision }) => ({
      version: ((reply as TxnReply).replies[0] as RangeReply).kvs[0]?.version ?? 0,
      revision,
    })),
    'compact etcd': effect((context) =>
      call(getEtcdMember(context), { type: 'etcd.Compact', revision: context.previousRevision }, 'etcd'),
    ),
    'select next etcd member': update(({ member: index }) => ({ member: index + 1 })),
  },
}).createMachine({
  id: 'etcd-compactor',
  description:
    'Discards old revisions in etcd. Every five minutes, the API servers compete for a round, and the winner discards the history from before the previous round.',
  meta: declareWaits({ 'compaction interval': 'the next compaction of etcd' }),
  context: contextFromInput(
    ({ etcd }: EtcdCompactorInput): Context => ({ etcd, member: 0, version: 0, revision: 0, previousRevision: 0 }),
  ),
  initial: 'idle',
  states: {
    idle: { after: { 'compaction interval': 'claimingRound' } },
    claimingRound: {
      entry: 'claim compaction round',
      on: {
        'etcd.response': [
          { guard: 'won a round after the first', target: 'compacting', actions: 'record compaction round' },
          { guard: 'won compaction round', target: 'idle', actions: 'record compaction round' },
          { target: 'idle', actions: 'store latest version of compaction key' },
        ],
        'etcd.failed': 'idle',
        'call.lost': { target: 'idle', actions: 'select next etcd member' },
      },
      after: { 'request timeout': 'idle' },
    },
    compacting: {
      entry: 'compact etcd',
      on: {
        'etcd.response': 'idle',
        'etcd.failed': { target: 'idle', description: 'Another API server has already compacted this revision.' },
        'call.lost': { target: 'idle', actions: 'select next etcd member' },
      },
      after: { 'request timeout': 'idle' },
    },
  },
})
