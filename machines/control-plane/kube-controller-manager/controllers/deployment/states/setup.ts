/** The XState setup shared by all states of the Deployment machine. */
import { setup } from 'xstate'
import { withCreateStateConfig } from '#actor-model/contract'
import { REQUEST_TIMEOUT_MS } from '#client/requests'
import type { ObjectReconcilerInput } from '#protocol/cache'
import { deploymentActions } from '../actions.ts'
import { deploymentGuards } from '../guards.ts'
import type { DeploymentSyncContext, DeploymentSyncEvent } from '../sync.ts'

/** @internal */
export const deploymentSetup = withCreateStateConfig(
  setup({
    types: {
      context: {} as DeploymentSyncContext,
      events: {} as DeploymentSyncEvent,
      input: {} as ObjectReconcilerInput,
    },
    delays: { 'request timeout': REQUEST_TIMEOUT_MS },
    guards: deploymentGuards,
    actions: deploymentActions,
  }),
)

/** Fails the sync when an API request times out. */
export const failSyncOnRequestTimeout = {
  'request timeout': { target: '#deployment.backingOff', actions: ['cancel request', 'requeue with backoff'] },
} as const
