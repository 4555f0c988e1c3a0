/** The XState setup of the pod worker: types, delays, guards and actions. */

import { setup } from 'xstate'
import { getMonotonicTime, withCreateStateConfig } from '#actor-model/contract'
import { REQUEST_TIMEOUT_MS } from '#client/requests'
import { type PodWorkerInput, RUNTIME_REQUEST_TIMEOUT_MS } from '#protocol/kubelet'
import { getPostStartHook } from './start-container.ts'
import { podWorkerActions } from './states/actions.ts'
import { delay, type PodWorkerEvent } from './states/events.ts'
import { podWorkerGuards } from './states/guards.ts'
import { getMountBackoffMs } from './sync-pod.ts'
import type { PodWorkerContext } from './worker.ts'

const ERROR_BACKOFF_MS = 10_000
/** Upstream's `podAttachAndMountRetryInterval` (pkg/kubelet/volumemanager). */
const MOUNT_POLL_INTERVAL_MS = 300

/** @internal */
export const podWorkerSetup = withCreateStateConfig(
  setup({
    types: { context: {} as PodWorkerContext, events: {} as PodWorkerEvent, input: {} as PodWorkerInput },
    delays: {
      'runtime request timeout': RUNTIME_REQUEST_TIMEOUT_MS,
      'request timeout': REQUEST_TIMEOUT_MS,
      'mount backoff': delay(getMountBackoffMs),
      'mount poll interval': MOUNT_POLL_INTERVAL_MS,
      'sync retry delay': delay(({ retryAt }, _, clock) => Math.max(0, retryAt - getMonotonicTime(clock))),
      'error backoff': ERROR_BACKOFF_MS,
      'hook sleep': delay((context) => (getPostStartHook(context).sleep?.seconds ?? 0) * 1_000),
    },
    guards: podWorkerGuards,
    actions: podWorkerActions,
  }),
)
