/**
 * Deletes the content of one terminating namespace, then removes its finalizer (pkg/controller/namespace/deletion).
 *
 * Differences from upstream: Kinds are deleted in the order of discovery. Each pass lists the CRDs instead of calling
 * discovery, so the discovery of a single API group cannot fail.
 */
import { setup } from 'xstate'
import { initialContext } from '#actor-model/contract'
import type { DiscoveredResource } from '#client/discovery'
import { REQUEST_TIMEOUT_MS } from '#client/requests'
import type { ObjectReconcilerInput } from '#protocol/cache'
import { createNamespaceDeletionActions } from './actions.ts'
import { namespaceDeletionGuards } from './guards.ts'
import { EMPTY_SYNC_STATE, type NamespaceDeletionContext, type NamespaceDeletionEvent } from './sync.ts'

const MAIN_FLOW = {
  title: 'One sync of the namespace controller',
  states: {
    idle: 'Idle',
    discovering: 'Prepare: read the namespace, and find all kinds, including custom resources',
    deletingContent: 'Delete the contents: one kind at a time',
    computingConditions: 'Report: what remains',
    finalizing: 'Remove the finalizer: if nothing remains, so that the namespace disappears',
  },
  owns: {
    computingConditions: ['updatingConditions'],
    discovering: ['reading', 'checkingNamespace', 'markingTerminating'],
  },
  optional: ['deletingContent', 'computingConditions', 'finalizing'],
  arrows: {
    'idle > discovering': 'a namespace is deleted, or a retry',
    'discovering > deletingContent > computingConditions > finalizing > idle': '',
  },
}

/** @param kinds The namespaced kinds to delete, in addition to those defined by CRDs. */
export const createNamespaceDeletionMachine = (kinds: readonly DiscoveredResource[]) =>
  setup({
    types: {
      context: {} as NamespaceDeletionContext,
      events: {} as NamespaceDeletionEvent,
      input: {} as ObjectReconcilerInput,
    },
    delays: { 'request timeout': REQUEST_TIMEOUT_MS },
    guards: namespaceDeletionGuards,
    actions: createNamespaceDeletionActions(kinds),
  }).createMachine({
    id: 'namespace-deletion',
    description: 'Deletes the contents of one terminating namespace, and then finalizes it.',
    context: initialContext((input: ObjectReconcilerInput) => ({ ...EMPTY_SYNC_STATE, ...input })),
    meta: { slide: MAIN_FLOW },
    initial: 'idle',
    states: {
      idle: {
        entry: 'clear sync state',
        on: { 'sync.requested': { target: 'deciding', actions: 'look up namespace in cache' } },
      },
      deciding: {
        always: [{ guard: 'namespace not in cache', target: 'notFound' }, { target: 'working.reading' }],
      },
      working: {
        description: 'Uses live API reads, never a cache. An unexpected or missing response fails the sync.',
        initial: 'reading',
        states: {
          reading: {
            entry: 'get live namespace',
            on: {
              'api.response': [
                { guard: 'request succeeded', target: 'checkingNamespace', actions: 'store namespace' },
                { guard: 'namespace not found', target: '#namespace-deletion.idle', actions: 'finish sync' },
              ],
            },
          },
          checkingNamespace: {
            always: [
              { guard: 'namespace is not being deleted', target: '#namespace-deletion.idle', actions: 'finish sync' },
              { guard: 'phase is not Terminating', target: 'markingTerminating' },
              {
                guard: 'namespace is finalized',
                target: '#namespace-deletion.idle',
                actions: 'finish sync',
                description: 'Any remaining metadata finalizers belong to other controllers.',
              },
              { target: 'discovering' },
            ],
          },
          markingTerminating: {
            entry: 'set phase to Terminating',
            on: {
              'api.response': { guard: 'request succeeded', target: 'checkingNamespace', actions: 'store namespace' },
            },
          },
          discovering: {
            description: 'Discovery runs in every pass, because CRDs can be added or removed.',
            entry: 'list CRDs',
            on: {
              'api.response': [
                { guard: 'request succeeded', target: 'deletingContent', actions: 'start deletion pass' },
                { target: 'computingConditions', actions: 'record discovery failure' },
              ],
            },
          },
          deletingContent: {
            description: 'Deletes one kind at a time. A failure does not stop the remaining kinds.',
            initial: 'choosing',
            states: {
              choosing: {
                always: [
                  { guard: 'all kinds processed', target: '#namespace-deletion.working.computingConditions' },
                  {
                    guard: 'pods must be gone first',
                    target: '#namespace-deletion.working.computingConditions',
                    actions: 'postpone the other kinds',
                  },
                  { guard: 'pod termination estimate needed', target: 'estimating' },
                  { target: 'deleting' },
                ],
              },
              estimating: {
                entry: 'list the pods',
                on: {
                  'api.response': [
                    { guard: 'request succeeded', target: 'choosing', actions: 'estimate pod termination time' },
                    { target: 'choosing', actions: ['record deletion failure', 'advance to next kind'] },
                  ],
                },
              },
              deleting: {
                entry: 'delete the collection',
                on: {
                  'api.response': [
                    { guard: 'request succeeded', target: 'counting' },
                    { guard: 'deletecollection not supported', target: 'choosing', actions: 'advance to next kind' },
                    { target: 'choosing', actions: ['record deletion failure', 'advance to next kind'] },
                  ],
                },
              },
              counting: {
                entry: 'list remaining objects',
                on: {
                  'api.response': [
                    {
                      guard: 'request succeeded',
                      target: 'choosing',
                      actions: ['count remaining objects', 'advance to next kind'],
                    },
                    { target: 'choosing', actions: ['record deletion failure', 'advance to next kind'] },
                  ],
                },
              },
            },
          },
          computingConditions: {
            entry: 'compute conditions',
            always: [
              { guard: 'the conditions have changed', target: 'updatingConditions' },
              { target: 'checkingResult' },
            ],
          },
          updatingConditions: {
            entry: 'update conditions',
            on: {
              'api.response': { guard: 'request succeeded', target: 'checkingResult', actions: 'store namespace' },
            },
          },
          checkingResult: {
            always: [
              {
                guard: 'deletion or discovery failed',
                target: '#namespace-deletion.idle',
                actions: 'requeue with backoff',
              },
              {
                guard: 'content remains',
                target: '#namespace-deletion.idle',
                actions: 'requeue after estimated termination time',
              },
              { target: 'finalizing' },
            ],
          },
          finalizing: {
            entry: 'remove the finalizer',
            on: {
              'api.response': [
                { guard: 'request succeeded', target: '#namespace-deletion.idle', actions: 'finish sync' },
                { guard: 'namespace not found', target: '#namespace-deletion.idle', actions: 'finish sync' },
              ],
            },
          },
        },
        on: {
          'api.response': { target: 'idle', actions: 'requeue with backoff' },
          'call.lost': { target: 'idle', actions: 'requeue with backoff' },
        },
        after: { 'request timeout': { target: 'idle', actions: ['cancel request', 'requeue with backoff'] } },
      },
      notFound: { entry: 'report object deleted', type: 'final' },
    },
  })
