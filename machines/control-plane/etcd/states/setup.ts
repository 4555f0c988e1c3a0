/** The XState setup shared by all states of the etcd machine. */
import { setup } from 'xstate'
import { withCreateStateConfig } from '#actor-model/contract'
import type { EtcdMemberContext, EtcdMemberInput } from '../context.ts'
import { ETCD_REQUEST_TIMEOUT_MS } from '../proposals.ts'
import { ELECTION_TIMEOUT_MS, RAFT_HEARTBEAT_INTERVAL_MS } from '../raft/election.ts'
import { PEER_POLL_INTERVAL_MS } from '../roles/tick-advance.ts'
import { computeWatchSyncDelayMs } from '../watch-server.ts'
import { etcdActions } from './actions.ts'
import { delay, type EtcdMemberEvent } from './events.ts'
import { etcdGuards } from './guards.ts'

/** @internal */
export const etcdSetup = withCreateStateConfig(
  setup({
    types: { context: {} as EtcdMemberContext, events: {} as EtcdMemberEvent, input: {} as EtcdMemberInput },
    delays: {
      'request timeout': ETCD_REQUEST_TIMEOUT_MS,
      'ReadIndex retry interval': 500,
      'election timeout': ELECTION_TIMEOUT_MS,
      'leader poll interval': RAFT_HEARTBEAT_INTERVAL_MS,
      'connection poll interval': PEER_POLL_INTERVAL_MS,
      'probe timeout': 100,
      'bootstrap timeout': 2_000,
      'removal shutdown delay': 10 * RAFT_HEARTBEAT_INTERVAL_MS,
      'watch sync interval': delay(computeWatchSyncDelayMs),
    },
    guards: etcdGuards,
    actions: etcdActions,
  }),
)
