/** The subchart in which a controller adopts and releases its dependents, and its guards. See `ref-manager.ts`. */

import type { EventObject } from 'xstate'
import { createActionHelpers } from '#actor-model/contract'
import type { ApiResponse } from '#protocol/api'
import type { ApiObject } from '#protocol/objects'
import { canAdopt, isOwnershipPatchDone, type OwnershipChange } from './ref-manager.ts'

export interface ClaimingContext {
  /** The adoptions and releases that remain in this sync. */
  readonly claims: readonly OwnershipChange[]
  /** Whether an uncached read of the owner has allowed adoption in this sync. */
  readonly mayAdopt: boolean
}

/** Returns the guards of {@link createClaimingState}. */
export function createClaimingGuards<Context extends ClaimingContext>(getOwner: (context: Context) => ApiObject) {
  const { when } = createActionHelpers<Context, ApiResponse | EventObject>()
  return {
    'adoption needs live check': when(({ claims, mayAdopt }) => claims[0]?.action === 'adopt' && !mayAdopt),
    'objects to adopt or release': when(({ claims }) => claims.length > 0),
    'owner can adopt': when(
      'api.response',
      (context, { object }) => object !== undefined && canAdopt(getOwner(context), object),
    ),
    'adoption or release is done': when(
      'api.response',
      ({ claims }, { code }) => claims[0] !== undefined && isOwnershipPatchDone(claims[0], code),
    ),
  }
}

/**
 * Returns the state that works through `claims`, one request at a time. The machine supplies the actions
 * `'allow adoption'`, `'patch ownerReferences'` and `'record adoption or release'`, and handles error responses.
 */
export const createClaimingState = <const GetOwner extends string, const Timeout>(options: {
  /** The owner's kind and its dependents, for the descriptions. */
  readonly owner: string
  readonly dependents: string
  /** The action that requests the owner from the API server. */
  readonly getLiveOwner: GetOwner
  readonly onRequestTimeout: Timeout
  readonly onDone: string
}) =>
  ({
    description: `Updates ownerReferences so that the ${options.owner} owns the ${options.dependents} that match its selector.`,
    initial: 'checkingOwnership',
    states: {
      checkingOwnership: {
        always: [
          { guard: 'adoption needs live check', target: 'checkingCanAdopt' },
          { guard: 'objects to adopt or release', target: 'adoptingOrReleasing' },
          { target: 'done' },
        ],
      },
      checkingCanAdopt: {
        description: `The cache may be stale, and a deleted ${options.owner} must not adopt ${options.dependents}.`,
        entry: options.getLiveOwner,
        on: { 'api.response': { guard: 'owner can adopt', target: 'adoptingOrReleasing', actions: 'allow adoption' } },
        after: options.onRequestTimeout,
      },
      adoptingOrReleasing: {
        description: 'Adopts an orphan that matches the selector, or releases an owned object that no longer matches.',
        entry: 'patch ownerReferences',
        on: {
          'api.response': {
            guard: 'adoption or release is done',
            target: 'checkingOwnership',
            actions: 'record adoption or release',
          },
        },
        after: options.onRequestTimeout,
      },
      done: { type: 'final' },
    },
    onDone: options.onDone,
  }) as const
