/**
 * Accepts the names of one CRD at a time, so that the first CRD to request a name gets it (`NamingConditionController`
 * in apiextensions-apiserver's pkg/controller/status).
 */
import { setup } from 'xstate'
import { type CallLostEvent, call, createActionHelpers, initialContext } from '#actor-model/contract'
import { CRD_RESOURCE, type CustomResourceDefinition } from '#api/crd/crd'
import { buildUpdateRequest, getErrorReason, isSuccessResponse, toObjectRequestTarget } from '#client/requests'
import type { ApiResponse } from '#protocol/api'
import type { CacheDelta, ControllerInput, InformerCache, InformerCacheChanged } from '#protocol/cache'
import { declareWaits } from '#protocol/causes'
import { calculateCrdNamesAndConditions } from './names.ts'

interface Context extends ControllerInput {
  readonly cache: InformerCache<CustomResourceDefinition> | undefined
  /** The names of the CRDs to sync, in order. */
  readonly queue: readonly string[]
  /** The current CRD with its new status; undefined if no update is needed. */
  readonly updatedCrd: CustomResourceDefinition | undefined
  /** The resourceVersion of the last status update. */
  readonly writtenResourceVersion: number
}
type Events = InformerCacheChanged | ApiResponse | CallLostEvent
const { update, effect, when } = createActionHelpers<Context, Events>()

const listCrds = ({ cache }: Pick<Context, 'cache'>): readonly CustomResourceDefinition[] =>
  cache?.objects.values() ?? []

/** Returns the changed CRDs and all others in their groups, because a change may free a name. */
function getAffectedCrdNames({ cache, deltas }: InformerCacheChanged): readonly string[] {
  const changed = (deltas as readonly CacheDelta<CustomResourceDefinition>[]).flatMap(
    ({ previous, current }) => current ?? previous ?? [],
  )
  const groups = new Set(changed.map(({ spec }) => spec.group))
  const others = listCrds({ cache: cache as InformerCache<CustomResourceDefinition> }).filter(({ spec }) =>
    groups.has(spec.group),
  )
  return [...changed, ...others].map(({ metadata }) => metadata.name)
}

export const definitionNamingControllerMachine = setup({
  types: { context: {} as Context, events: {} as Events, input: {} as ControllerInput },
  delays: { 'retry delay': 1_000 },
  guards: {
    'queue is not empty': when(({ queue }) => queue.length > 0),
    'CRD status needs update': when(({ updatedCrd }) => updatedCrd !== undefined),
    'request succeeded': when('api.response', (_, reply) => isSuccessResponse(reply)),
    'CRD changed or was deleted': when('api.response', (_, reply) =>
      ['Conflict', 'NotFound'].includes(getErrorReason(reply)),
    ),
    'cache includes the update': when(
      ({ cache, writtenResourceVersion }) => Number(cache?.resourceVersion ?? 0) >= writtenResourceVersion,
    ),
  },
  actions: {
    'enqueue affected CRDs': update('cache.changed', ({ queue }, event) => ({
      cache: event.cache as Context['cache'],
      queue: [...new Set([...queue, ...getAffectedCrdNames(event)])],
    })),
    'dequeue CRD and check names': update((context, _, { at }) => {
      const crd = context.cache?.objects.get(context.queue[0] as string)
      return {
        updatedCrd: crd && calculateCrdNamesAndConditions(crd, listCrds(context), at),
        queue: context.queue.slice(1),
      }
    }),
    'update CRD status': effect(({ apiserver, user, updatedCrd }) => {
      const crd = updatedCrd as CustomResourceDefinition
      return call(apiserver, buildUpdateRequest(user, toObjectRequestTarget(CRD_RESOURCE, crd, 'status'), crd))
    }),
    'record resourceVersion': update('api.response', (_, { object }) => ({
      writtenResourceVersion: Number(object?.metadata.resourceVersion ?? 0),
    })),
    'requeue CRD': update(({ queue, updatedCrd }) => ({ queue: [...queue, updatedCrd?.metadata.name ?? ''] })),
  },
}).createMachine({
  id: 'definition-naming-controller',
  description: 'Accepts the names of a CustomResourceDefinition, unless another one in its group already uses them.',
  context: initialContext((input: ControllerInput) => ({
    ...input,
    cache: undefined,
    queue: [],
    updatedCrd: undefined,
    writtenResourceVersion: 0,
  })),
  on: { 'cache.changed': { actions: 'enqueue affected CRDs' } },
  initial: 'idle',
  states: {
    idle: { always: { guard: 'queue is not empty', target: 'checkingNames' } },
    checkingNames: {
      entry: 'dequeue CRD and check names',
      always: [{ guard: 'CRD status needs update', target: 'updatingStatus' }, { target: 'idle' }],
    },
    updatingStatus: {
      entry: 'update CRD status',
      on: {
        'api.response': [
          { guard: 'request succeeded', target: 'waitingForCache', actions: 'record resourceVersion' },
          {
            guard: 'CRD changed or was deleted',
            target: 'idle',
            description: 'The watch event for the change requeues the CRD.',
          },
          { target: 'waitingToRetry', actions: 'requeue CRD' },
        ],
        'call.lost': { target: 'waitingToRetry', actions: 'requeue CRD' },
      },
    },
    waitingForCache: {
      description: 'Waits until the cache shows the accepted names, so that the next CRD cannot take them too.',
      always: { guard: 'cache includes the update', target: 'idle' },
    },
    waitingToRetry: { after: { 'retry delay': 'idle' } },
  },
  meta: {
    ...declareWaits({ 'retry delay': 'the retry of an update of a CustomResourceDefinition' }),
    slide: {
      title: 'One sync of the CRD naming controller',
      states: {
        idle: 'Idle',
        checkingNames: 'Check the names: does another CRD in the group already use its plural, kind or short names?',
        updatingStatus: 'Write the status: accept the free names, and report any conflict',
        waitingForCache: 'Wait for the cache: so that the next CRD sees which names are taken',
      },
      arrows: {
        'idle > checkingNames': 'a CRD in the group changes',
        'checkingNames > updatingStatus': 'the status is out of date',
        'checkingNames > idle': 'nothing to change',
        'updatingStatus > waitingForCache > idle': '',
      },
      sidePaths: ['waitingToRetry'],
    },
  },
})
