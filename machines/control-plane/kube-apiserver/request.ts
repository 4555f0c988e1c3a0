/**
 * Handles one write request: authentication, authorization, admission, validation and the etcd transaction. Models
 * apiserver/pkg/endpoints/handlers, pkg/registry/generic/registry/store.go and `GuaranteedUpdate` in pkg/storage/etcd3.
 */

import { setup } from 'xstate'
import { contextFromInput } from '#actor-model/contract'
import { declareWaits } from '#protocol/causes'
import { writeRequestActions } from './request/actions.ts'
import {
  CRD_PROPAGATION_DELAY_MS,
  getCachedRequestObject,
  type WriteRequestContext,
  type WriteRequestInput,
} from './request/context.ts'
import type { WriteRequestEvent } from './request/events.ts'
import { writeRequestGuards } from './request/guards.ts'
import { webhookActions, webhookGuards } from './request/webhooks.ts'
import { findConversionWebhook } from './webhooks/conversion.ts'
import { NO_WEBHOOK_CALLS } from './webhooks/exchange.ts'
import { mayMatchMutatingPolicies, mayMatchWebhooks } from './webhooks/matching.ts'

export const apiRequestMachine = setup({
  types: { context: {} as WriteRequestContext, events: {} as WriteRequestEvent, input: {} as WriteRequestInput },
  delays: {
    'CRD propagation delay': CRD_PROPAGATION_DELAY_MS,
    'request timeout': 34_000,
    'lookup retry interval': 150,
    'quota timeout': 10_000,
  },
  guards: { ...writeRequestGuards, ...webhookGuards },
  actions: { ...writeRequestActions, ...webhookActions },
}).createMachine({
  id: 'api-request',
  description: 'Takes one write through authentication, authorization, admission and validation to etcd.',
  context: contextFromInput(
    // The fields are listed explicitly because a spread is slower and this runs for every request.
    (input: WriteRequestInput): WriteRequestContext =>
      ({
        current: getCachedRequestObject(input),
        isFromEtcd: false,
        lookupResults: {},
        lookupCount: 0,
        attempt: 0,
        memberIndex: 0,
        budgetDecision: undefined,
        step: undefined,
        needsWebhooks:
          mayMatchWebhooks(input.cache, input.request) || mayMatchMutatingPolicies(input.cache, input.request),
        converter: findConversionWebhook(input.cache, input.request.resource),
        stored: undefined,
        convertedCurrent: undefined,
        convertedValue: undefined,
        webhookProgress: NO_WEBHOOK_CALLS,
        webhookWarnings: [],
        request: input.request,
        client: input.client,
        call: input.call,
        server: input.server,
        etcd: input.etcd,
        servedApi: input.servedApi,
        cache: input.cache,
        seed: input.seed,
        ordinal: input.ordinal,
        lease: input.lease,
        flags: input.flags,
      }) satisfies Required<WriteRequestContext>,
  ),
  entry: 'simulate processing time',
  initial: 'authenticating',
  states: {
    authenticating: {
      always: [
        { guard: 'user is authenticated', target: 'authorizing' },
        { target: 'done', actions: 'respond Unauthorized' },
      ],
    },
    authorizing: {
      always: [
        { guard: 'user is authorized', target: 'handling' },
        { target: 'done', actions: 'respond Forbidden' },
      ],
    },
    handling: {
      description: 'Loads the object, runs admission and validation, and commits it to etcd, all within 34 s.',
      initial: 'loading',
      after: { 'request timeout': { target: 'done', actions: 'respond Timeout' } },
      on: {
        'etcd.failed': { target: 'done', actions: 'respond with etcd error' },
        'call.lost': [
          {
            guard: 'call can retry on another etcd member',
            target: '.loading',
            actions: 'select next etcd member',
            description: 'Starting over is safe: the connection was refused, or the call was a read.',
          },
          { target: 'done', actions: 'respond with etcd connection error' },
        ],
      },
      states: {
        loading: {
          description: 'Finds the current version of the object, in the watch cache or in etcd.',
          initial: 'checkingCache',
          states: {
            checkingCache: {
              description: 'GuaranteedUpdate starts from the object in the watch cache.',
              always: [
                { guard: 'CRD was just established', target: 'waitingForCrdPropagation' },
                { guard: 'request is a create', target: '#api-request.handling.buildingObject' },
                {
                  guard: 'request is an eviction',
                  target: 'readingCurrent',
                  description: 'Evictions are evaluated against the pod in etcd, not the cached copy.',
                },
                {
                  guard: 'webhooks may match request',
                  target: 'readingCurrent',
                  description: 'Confirming a rejection against etcd afterwards would call the webhooks twice.',
                },
                { guard: 'object is in watch cache', target: '#api-request.handling.buildingObject' },
                { target: 'readingCurrent' },
              ],
            },
            waitingForCrdPropagation: {
              description: 'Gives other API servers time to start serving the new CRD.',
              after: { 'CRD propagation delay': 'checkingCache' },
            },
            readingCurrent: {
              entry: 'read object from etcd',
              on: {
                'storage.ready': { target: 'readingCurrent', reenter: true, actions: 'store etcd members' },
                'etcd.response': { target: '#api-request.handling.buildingObject', actions: 'store current object' },
              },
            },
          },
        },
        convertingCurrent: {
          description: 'The conversion webhook converts the stored object to the requested version.',
          entry: 'convert current object',
          always: [
            { guard: 'request is rejected', target: '#api-request.done', actions: 'respond with rejection' },
            { guard: 'webhook calls are complete', target: 'buildingObject' },
          ],
          on: { 'webhook.result': { target: 'convertingCurrent', reenter: true, actions: 'store webhook result' } },
        },
        buildingObject: {
          description: 'Decodes the body, applies any patch and sets defaults.',
          entry: 'build draft object',
          always: [
            { guard: 'current object needs conversion', target: 'convertingCurrent', actions: 'discard draft' },
            { guard: 'rejection is based on cached object', target: 'loading.readingCurrent' },
            { guard: 'request is rejected', target: '#api-request.done', actions: 'respond with rejection' },
            { target: 'admitting' },
          ],
        },
        admitting: {
          description: 'Admission plugins may modify or reject the object.',
          initial: 'runningPlugins',
          states: {
            runningPlugins: {
              entry: 'run admission plugins',
              always: [
                { guard: 'webhooks may match accepted object', target: 'callingMutatingWebhooks' },
                { target: 'checkingResult' },
              ],
            },
            callingMutatingWebhooks: {
              description: 'Calls the matching webhooks in order, then reinvokes those that ask for it.',
              entry: 'call next mutating webhook',
              always: { guard: 'webhook calls are complete', target: 'checkingResult' },
              on: {
                'webhook.result': { target: 'callingMutatingWebhooks', reenter: true, actions: 'store webhook result' },
              },
            },
            checkingResult: {
              always: [
                { guard: 'admission needs an etcd lookup', target: 'lookingUp' },
                {
                  guard: 'rejection is based on cached object',
                  target: '#api-request.handling.loading.readingCurrent',
                },
                { guard: 'request is rejected', target: '#api-request.done', actions: 'respond with rejection' },
                { target: '#api-request.handling.validating' },
              ],
            },
            lookingUp: {
              description: 'Reads a Namespace or ServiceAccount from etcd, because it may be too new to be cached.',
              entry: ['count lookup', 'look up dependency in etcd'],
              on: {
                'storage.ready': { target: 'lookingUp', reenter: true, actions: 'store etcd members' },
                'etcd.response': [
                  {
                    guard: 'lookup found object',
                    target: '#api-request.handling.buildingObject',
                    actions: 'store lookup result',
                  },
                  { guard: 'lookup can be retried', target: 'waitingToRetryLookup' },
                  { target: '#api-request.handling.buildingObject', actions: 'store lookup result' },
                ],
              },
            },
            waitingToRetryLookup: {
              description: 'The default ServiceAccount is created shortly after its namespace.',
              after: { 'lookup retry interval': 'lookingUp' },
            },
          },
        },
        validating: {
          description: 'Validation, the validating plugins and policies, then the validating webhooks.',
          initial: 'validatingObject',
          states: {
            validatingObject: {
              entry: 'validate and compute outcome',
              always: [
                { guard: 'webhooks may match accepted object', target: 'callingValidatingWebhooks' },
                { target: 'checkingResult' },
              ],
            },
            callingValidatingWebhooks: {
              description: 'Calls all matching webhooks concurrently and waits for every result.',
              entry: 'call validating webhooks',
              always: { guard: 'webhook calls are complete', target: 'checkingResult' },
              on: {
                'webhook.result': {
                  target: 'callingValidatingWebhooks',
                  reenter: true,
                  actions: 'store webhook result',
                },
              },
            },
            checkingResult: {
              always: [
                {
                  guard: 'rejection is based on cached object',
                  target: '#api-request.handling.loading.readingCurrent',
                },
                { guard: 'request is rejected', target: '#api-request.done', actions: 'respond with rejection' },
                {
                  guard: 'write is a no-op against possibly stale cache',
                  target: '#api-request.handling.loading.readingCurrent',
                },
                {
                  guard: 'unchanged object is stored in an old version',
                  target: '#api-request.handling.committing',
                  actions: 'rewrite unchanged object',
                  description: 'Storage version migration relies on this.',
                },
                {
                  guard: 'write is a no-op',
                  target: '#api-request.done',
                  actions: 'respond with unchanged object',
                  description: 'A no-op update is not written and produces no watch event.',
                },
                { guard: 'write needs quota check', target: '#api-request.handling.checkingQuota' },
                { guard: 'eviction needs PDB check', target: '#api-request.handling.checkingDisruptionBudget' },
                { target: '#api-request.handling.committing' },
              ],
            },
          },
        },
        checkingQuota: {
          description: 'The last admission step: usage is added to the ResourceQuotas before the object is stored.',
          entry: 'request quota',
          on: {
            'quota.response': [
              {
                guard: 'quota check failed',
                target: '#api-request.done',
                actions: 'respond with quota error',
              },
              { target: 'committing' },
            ],
            'call.lost': { target: '#api-request.done', actions: 'respond with quota timeout' },
          },
          after: { 'quota timeout': { target: '#api-request.done', actions: 'respond with quota timeout' } },
        },
        checkingDisruptionBudget: {
          description: 'An eviction decrements the PodDisruptionBudget before it modifies the pod.',
          entry: 'request PDB check',
          on: {
            'disruption.response': [
              { guard: 'PDB check failed', target: '#api-request.done', actions: 'respond with PDB error' },
              { target: 'committing', actions: 'store PDB decision' },
            ],
            'call.lost': { target: '#api-request.done', actions: 'respond Timeout' },
          },
        },
        committing: {
          description: 'Writes to etcd with compare-and-swap. After a conflict, the object is built again.',
          initial: 'selectingOperation',
          states: {
            selectingOperation: {
              always: [
                { guard: 'request is a dry-run create', target: 'checkingNameConflict' },
                { guard: 'request is a dry run', target: '#api-request.done', actions: 'respond with dry-run result' },
                { guard: 'write deletes object from etcd', target: 'removing' },
                { guard: 'Event needs an etcd lease', target: 'waitingForLease' },
                { guard: 'resource has a conversion webhook', target: 'convertingForStorage' },
                { target: 'storing' },
              ],
            },
            convertingForStorage: {
              description:
                'The conversion webhook converts the object to the storage version, and back for the response.',
              entry: 'convert object for storage',
              always: [
                { guard: 'request is rejected', target: '#api-request.done', actions: 'respond with rejection' },
                { guard: 'write is a no-op', target: '#api-request.done', actions: 'respond with unchanged object' },
                { guard: 'webhook calls are complete', target: 'storing' },
              ],
              on: {
                'webhook.result': { target: 'convertingForStorage', reenter: true, actions: 'store webhook result' },
              },
            },
            checkingNameConflict: {
              entry: 'check for existing name',
              on: {
                'storage.ready': { target: 'checkingNameConflict', reenter: true, actions: 'store etcd members' },
                'etcd.response': [
                  { guard: 'object not found', target: '#api-request.done', actions: 'respond with dry-run result' },
                  { target: '#api-request.done', actions: 'respond AlreadyExists' },
                ],
              },
            },
            waitingForLease: {
              description: 'Events are attached to an etcd lease that expires after an hour.',
              entry: 'request etcd lease',
              on: {
                'storage.ready': { target: 'waitingForLease', reenter: true, actions: 'store etcd members' },
                'etcd.response': {
                  target: 'storing',
                  actions: ['store etcd lease', 'report Event TTL lease to API server'],
                },
              },
            },
            storing: {
              description: 'The transaction succeeds only if the object is unchanged since it was read.',
              entry: 'write object to etcd',
              on: {
                'storage.ready': { target: 'storing', reenter: true, actions: 'store etcd members' },
                'etcd.response': [
                  {
                    guard: 'update succeeded and object must now be deleted',
                    target: 'removing',
                    actions: 'store written object',
                  },
                  {
                    guard: 'write succeeded and eviction continues',
                    target: '#api-request.handling.buildingObject',
                    actions: ['store written object', 'set eviction precondition to written resourceVersion'],
                    description: 'An eviction first adds the DisruptionTarget condition, then deletes the pod.',
                  },
                  {
                    guard: 'transaction succeeded',
                    target: '#api-request.done',
                    actions: 'respond with stored object',
                  },
                  {
                    guard: 'name generation can be retried',
                    target: '#api-request.handling.buildingObject',
                    actions: 'retry name generation',
                  },
                  // An apply or update that loses the race to create the object is retried, as in `GuaranteedUpdate`.
                  { guard: 'request is a create', target: '#api-request.done', actions: 'respond AlreadyExists' },
                  {
                    guard: 'unhealthy pod changed after PDB check',
                    target: '#api-request.done',
                    actions: 'respond that PDB is still processing',
                    description: 'The pod was evictable only because it was unhealthy, and it has changed since.',
                  },
                  { target: '#api-request.handling.buildingObject', actions: 'store current object' },
                ],
              },
            },
            removing: {
              entry: 'delete object from etcd',
              on: {
                'storage.ready': { target: 'removing', reenter: true, actions: 'store etcd members' },
                'etcd.response': [
                  {
                    guard: 'transaction succeeded',
                    target: '#api-request.done',
                    actions: 'respond with deletion result',
                  },
                  { guard: 'object not found', target: '#api-request.done', actions: 'respond NotFound' },
                  {
                    guard: 'unhealthy pod changed after PDB check',
                    target: '#api-request.done',
                    actions: 'respond that PDB is still processing',
                  },
                  { target: '#api-request.handling.buildingObject', actions: 'store current object' },
                ],
              },
            },
          },
        },
      },
    },
    done: { type: 'final' },
  },
  meta: {
    ...declareWaits({
      'CRD propagation delay': "the API server's delay for a new CustomResourceDefinition",
      'lookup retry interval': "the API server's retry of a lookup",
      'quota timeout': 'a quota check that timed out',
    }),
    slide: {
      title: 'A write request in kube-apiserver',
      states: {
        authenticating: 'Authenticate: who is asking?',
        authorizing: 'Authorize: may they do this?',
        buildingObject: 'Decode: load the object, patch it, set defaults',
        admitting: 'Mutate: admission plugins and webhooks',
        validating: 'Validate: the object, then policies, webhooks and limits',
        committing: 'Store: in etcd, by compare-and-swap',
        done: 'Respond',
      },
      owns: {
        buildingObject: ['loading', 'convertingCurrent'],
        validating: ['checkingQuota', 'checkingDisruptionBudget'],
      },
      optional: ['authorizing', 'buildingObject', 'admitting', 'validating', 'committing'],
      arrows: {
        'authenticating > authorizing > buildingObject > admitting > validating > committing > done': '',
        'committing > buildingObject': 'conflict: retry with fresh data',
      },
    },
  },
})
