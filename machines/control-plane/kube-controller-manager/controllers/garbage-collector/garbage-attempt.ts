/**
 * One attempt to delete an object or orphan its dependents (`attemptToDeleteItem` and `attemptToOrphan` in
 * pkg/controller/garbagecollector). The graph only nominates candidates; the decision uses live reads of the object and
 * its owners.
 */

import { contextFromInput } from '#actor-model/contract'
import { getFeatures, isEnabled } from '#api/versions/features'
import { garbageCollectionAttemptSetup } from './attempt-setup.ts'
import type { GcAttemptInput } from './messages.ts'

export const garbageAttemptMachine = garbageCollectionAttemptSetup.createMachine({
  id: 'garbage-attempt',
  description: 'Deletes one object whose owners are gone, or deals with the dependents of one that is being deleted.',
  context: contextFromInput((input: GcAttemptInput, delivery) => ({
    ...input,
    release: getFeatures(delivery).release,
    latest: undefined,
    hasVersionPrecondition: isEnabled(getFeatures(delivery), 'GarbageCollectorVersionPrecondition'),
    owners: [],
    solid: [],
    dangling: [],
    waiting: [],
    foundAbsent: [],
    pendingDependents: input.dependents.length,
    isIncomplete: false,
  })),
  initial: 'starting',
  states: {
    starting: {
      always: [
        {
          guard: 'object kind is unknown',
          target: 'failed',
          description: 'The kind may be discovered later, so the object is retried instead of being treated as absent.',
        },
        { guard: 'task is to orphan dependents', target: 'working.orphaning' },
        { target: 'working.attemptingToDelete' },
      ],
    },
    working: {
      initial: 'attemptingToDelete',
      states: {
        attemptingToDelete: {
          entry: 'get live object',
          on: {
            'api.response': [
              { guard: 'object exists', target: 'evaluating', actions: 'store live object' },
              { guard: 'object not found or replaced', target: '#garbage-attempt.absent' },
              { target: '#garbage-attempt.failed' },
            ],
          },
        },
        evaluating: {
          always: [
            {
              guard: 'dependent blocks deletion',
              target: '#garbage-attempt.blocked',
              description: 'In foreground deletion, blocking dependents are deleted first.',
            },
            { guard: 'object is in foreground deletion', target: 'removingFinalizer' },
            { guard: 'object has no owners', target: '#garbage-attempt.done' },
            { target: 'checkingOwners' },
          ],
        },
        checkingOwners: {
          initial: 'choosing',
          states: {
            choosing: {
              always: [
                { guard: 'all owners classified', target: '#garbage-attempt.working.classified' },
                {
                  guard: 'owner cached as absent',
                  target: 'choosing',
                  reenter: true,
                  actions: 'classify owner as dangling',
                },
                {
                  guard: 'owner kind is unknown',
                  target: '#garbage-attempt.failed',
                  description: 'The kind may be discovered later. An unresolvable owner never causes a deletion.',
                },
                {
                  guard: 'namespaced owner of cluster-scoped object',
                  target: '#garbage-attempt.done',
                  description: 'A cluster-scoped object cannot have a namespaced owner, so it is never collected.',
                },
                { target: 'fetchingOwner' },
              ],
            },
            fetchingOwner: {
              entry: 'get owner',
              on: {
                'api.response': [
                  {
                    guard: 'owner is in foreground deletion',
                    target: 'choosing',
                    actions: 'classify owner as waiting for dependents deletion',
                  },
                  { guard: 'owner exists', target: 'choosing', actions: 'classify owner as existing' },
                  {
                    guard: 'owner not found or replaced',
                    target: 'choosing',
                    actions: ['cache owner as absent', 'classify owner as dangling'],
                    description: 'An object with the same name but a different UID is not the owner.',
                  },
                  { target: '#garbage-attempt.failed' },
                ],
              },
            },
          },
        },
        classified: {
          always: [
            { guard: 'all owners exist', target: '#garbage-attempt.done' },
            { guard: 'some owner exists', target: 'droppingReferences' },
            { guard: 'possible ownership cycle', target: 'unblocking' },
            { target: 'deleting' },
          ],
        },
        droppingReferences: {
          entry: 'remove stale owner references',
          on: {
            'api.response': [
              { guard: 'request succeeded or not found', target: '#garbage-attempt.done' },
              { target: '#garbage-attempt.failed' },
            ],
          },
        },
        unblocking: {
          description:
            'An owner and a dependent are both in foreground deletion. Clears blockOwnerDeletion to break a possible cycle.',
          entry: 'clear blockOwnerDeletion',
          on: {
            'api.response': [
              { guard: 'request succeeded or not found', target: 'deleting' },
              { target: '#garbage-attempt.failed' },
            ],
          },
        },
        deleting: {
          description:
            'No owner remains. An owner in foreground deletion passes that policy on to an object with dependents. Otherwise the policy follows the finalizers of the object.',
          entry: 'delete object',
          on: {
            'api.response': [
              { guard: 'request succeeded or not found', target: '#garbage-attempt.done' },
              { guard: 'version precondition may have failed', target: 'checkingConflict' },
              { target: '#garbage-attempt.failed' },
            ],
          },
        },
        checkingConflict: {
          description:
            'The object may have got a new owner since it was read. Other changes must not delay its deletion.',
          entry: 'get live object',
          on: {
            'api.response': [
              { guard: 'object not found', target: '#garbage-attempt.done' },
              {
                guard: 'object changed but its owners did not',
                target: 'deleting',
                actions: 'drop version precondition',
              },
              { target: '#garbage-attempt.failed' },
            ],
          },
        },
        orphaning: {
          description: 'Patches all dependents concurrently. A dependent that was deleted or replaced needs no patch.',
          entry: 'orphan all dependents',
          always: [
            { guard: 'all dependents orphaned', target: 'readingOwner' },
            { guard: 'no requests pending', target: '#garbage-attempt.failed' },
          ],
          on: {
            'api.response': [
              {
                guard: 'dependent still references owner',
                actions: 'remove owner reference',
                description:
                  'Custom resources do not support strategic merge patch, so they are read before being patched.',
              },
              { actions: 'record orphaning result' },
            ],
            'call.lost': { actions: 'record lost request' },
          },
        },
        readingOwner: {
          entry: 'get live object',
          on: {
            'api.response': [
              { guard: 'object exists', target: 'removingFinalizer', actions: 'store live object' },
              { guard: 'object not found or replaced', target: '#garbage-attempt.done' },
              { target: '#garbage-attempt.failed' },
            ],
          },
        },
        removingFinalizer: {
          entry: 'remove the finalizer',
          on: {
            'api.response': [
              { guard: 'request succeeded or not found', target: '#garbage-attempt.done' },
              { guard: 'update conflict', target: 'readingOwner' },
              { target: '#garbage-attempt.failed' },
            ],
          },
        },
      },
      on: { 'call.lost': 'failed' },
      after: { 'request timeout': 'failed' },
    },
    done: { entry: 'report success', type: 'final' },
    failed: { entry: 'report failure', type: 'final' },
    absent: { entry: 'report object absent', type: 'final' },
    blocked: { entry: 'report deletion blocked', type: 'final' },
  },
  meta: {
    slide: {
      title: 'One object in the garbage collector',
      states: {
        starting: 'Take an object: it or its owner may be deleted',
        checkingOwners: 'Look up owners',
        blocked: 'Wait: while its dependents are deleted',
        orphaning: 'Release dependents: so that they stay',
        deleting: 'Delete the object',
        droppingReferences: 'Keep the object: and drop any owners that are gone',
        removingFinalizer: 'Remove finalizer: so that its deletion ends',
        done: 'Done',
      },
      owns: {
        starting: ['attemptingToDelete', 'evaluating'],
        deleting: ['unblocking', 'checkingConflict'],
        removingFinalizer: ['readingOwner'],
      },
      optional: ['checkingOwners', 'droppingReferences'],
      arrows: {
        'starting > checkingOwners': 'otherwise, if it has owners',
        'starting > orphaning': 'deleted with cascade=orphan',
        'starting > blocked': 'foreground deletion, and a dependent blocks it',
        'starting > removingFinalizer': 'foreground deletion, and no dependent blocks it',
        'checkingOwners > deleting': 'all owners are gone, or wait for its deletion',
        'checkingOwners > droppingReferences': 'otherwise',
        'orphaning > removingFinalizer > done': '',
        'deleting > done': '',
        'droppingReferences > done': '',
      },
    },
  },
})
