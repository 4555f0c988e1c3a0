/** The XState setup shared by the regions of the node health machine. */
import { setup } from 'xstate'
import { deriveRandom, withCreateStateConfig } from '#actor-model/contract'
import { REQUEST_TIMEOUT_MS } from '#client/requests'
import type { NodeHealthInput } from '../messages.ts'
import { nodeHealthActions } from './actions.ts'
import { delay, type NodeHealthContext, type NodeHealthEvent } from './events.ts'
import { nodeHealthGuards } from './guards.ts'

/** Upstream's `retrySleepTime`. */
const RETRY_MS = 20
/** The base delay of upstream's `UpdateTaintBackoff`. */
const TAINT_RETRY_MS = 100

/** @internal */
export const nodeHealthSetup = withCreateStateConfig(
  setup({
    types: { context: {} as NodeHealthContext, events: {} as NodeHealthEvent, input: {} as NodeHealthInput },
    delays: {
      'request timeout': REQUEST_TIMEOUT_MS,
      'node status retry delay': RETRY_MS,
      'taint conflict backoff': delay(
        ({ conflicts }, _, { seed }) =>
          TAINT_RETRY_MS * (1 + deriveRandom(seed, 'taint back-off', conflicts) / 2 ** 32),
      ),
    },
    guards: nodeHealthGuards,
    actions: nodeHealthActions,
  }),
)
