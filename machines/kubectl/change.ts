/**
 * The kubectl commands that get one object and patch it: scale, set image, annotate, rollout undo/restart/pause/resume,
 * cordon and uncordon.
 */
import { setup } from 'xstate'
import {
  buildGetRequest,
  buildListRequest,
  buildPatchRequest,
  isSuccessResponse,
  REQUEST_TIMEOUT_MS,
} from '#client/requests'
import type { ApiResponse } from '#protocol/api'
import type { KubectlInput } from '#protocol/kubectl'
import type { ApiObject, ReplicaSet } from '#protocol/objects'
import { type CallLostEvent, call, createActionHelpers, initialContext } from '#runtime/contract'
import {
  appendFailure,
  appendOutputLine,
  exitKubectl,
  type KubectlContext,
  REQUEST_TIMEOUT_FAILURE,
  toApiFailure,
  toConnectionFailure,
} from './output.ts'
import {
  getKubectlCommandTarget,
  type KubectlPatchCommand,
  type KubectlPatchPlan,
  planKubectlPatch,
} from './patch-plans.ts'

interface KubectlChangeContext extends KubectlContext {
  readonly object: ApiObject | undefined
  readonly replicaSets: readonly ReplicaSet[]
  readonly change: KubectlPatchPlan | undefined
}
type Events = ApiResponse | CallLostEvent
const { update, effect, when } = createActionHelpers<KubectlChangeContext, Events>()

export const kubectlChangeMachine = setup({
  types: { context: {} as KubectlChangeContext, events: {} as Events, input: {} as KubectlInput },
  delays: { 'request timeout': REQUEST_TIMEOUT_MS },
  guards: {
    'request succeeded': when('api.response', (_, reply) => isSuccessResponse(reply)),
    'command is rollout undo': when(({ command }) => command.command === 'rollout undo'),
    'patch is needed': when(({ change }) => change?.do === 'patch'),
    'object is unchanged': when(({ change }) => change?.do === 'nothing'),
  },
  actions: {
    'get live object': effect((context) =>
      call(context.apiserver, buildGetRequest(context.user, getKubectlCommandTarget(getPatchCommand(context)))),
    ),
    'store live object': update('api.response', (_, { object }) => ({ object })),
    'list ReplicaSets': effect(({ apiserver, user, object }) => {
      const namespace = object?.metadata.namespace
      return call(apiserver, buildListRequest(user, { resource: 'replicasets.apps', namespace }))
    }),
    'store owned ReplicaSets': update('api.response', ({ object }, { list: sets }) => ({
      replicaSets: ((sets?.objects.values() ?? []) as ReplicaSet[]).filter(({ metadata }) =>
        isOwnedBy(metadata, object),
      ),
    })),
    'compute patch': update((context, _, { at }) => ({
      change: planKubectlPatch(getPatchCommand(context), context.object as ApiObject, context.replicaSets, at),
    })),
    'send the patch': effect(({ apiserver, user, change }) => {
      if (change?.do !== 'patch') throw new Error('Invariant violated: kubectl has no patch to send')
      return call(apiserver, buildPatchRequest(user, change.target, change.type, change.body))
    }),
    'print command result': update((context) =>
      context.change?.line ? appendOutputLine(context, context.change.line) : {},
    ),
    'print API error': update('api.response', (context, reply) => appendFailure(context, toApiFailure(reply))),
    'print connection error': update('call.lost', (context, lost) => appendFailure(context, toConnectionFailure(lost))),
    'print request timeout': update((context) => appendFailure(context, REQUEST_TIMEOUT_FAILURE)),
    'exit with code 0': effect((context) => exitKubectl(context, 0)),
    'exit with code 1': effect((context) => exitKubectl(context, 1)),
  },
}).createMachine({
  id: 'kubectl-change',
  description:
    'kubectl scale, set image, rollout undo/restart/pause/resume, cordon, uncordon: gets an object, then patches it.',
  context: initialContext((input: KubectlInput) => ({
    ...input,
    lines: [],
    object: undefined,
    replicaSets: [],
    change: undefined,
  })),
  initial: 'gettingObject',
  states: {
    gettingObject: {
      entry: 'get live object',
      on: {
        'api.response': [
          { guard: 'request succeeded', target: 'objectFetched', actions: 'store live object' },
          { target: 'failed', actions: 'print API error' },
        ],
        'call.lost': { target: 'failed', actions: 'print connection error' },
      },
      after: { 'request timeout': { target: 'failed', actions: 'print request timeout' } },
    },
    objectFetched: {
      always: [{ guard: 'command is rollout undo', target: 'readingHistory' }, { target: 'computingPatch' }],
    },
    readingHistory: {
      description: 'Earlier templates are in the ReplicaSets that the Deployment owns.',
      entry: 'list ReplicaSets',
      on: {
        'api.response': [
          { guard: 'request succeeded', target: 'computingPatch', actions: 'store owned ReplicaSets' },
          { target: 'failed', actions: 'print API error' },
        ],
        'call.lost': { target: 'failed', actions: 'print connection error' },
      },
      after: { 'request timeout': { target: 'failed', actions: 'print request timeout' } },
    },
    computingPatch: {
      entry: 'compute patch',
      always: [
        { guard: 'patch is needed', target: 'patching' },
        { guard: 'object is unchanged', target: 'succeeded', actions: 'print command result' },
        { target: 'failed', actions: 'print command result' },
      ],
    },
    patching: {
      entry: 'send the patch',
      on: {
        'api.response': [
          { guard: 'request succeeded', target: 'succeeded', actions: 'print command result' },
          { target: 'failed', actions: 'print API error' },
        ],
        'call.lost': { target: 'failed', actions: 'print connection error' },
      },
      after: { 'request timeout': { target: 'failed', actions: 'print request timeout' } },
    },
    succeeded: { entry: 'exit with code 0', type: 'final' },
    failed: { entry: 'exit with code 1', type: 'final' },
  },
})

const getPatchCommand = ({ command }: KubectlChangeContext): KubectlPatchCommand => command as KubectlPatchCommand
const isOwnedBy = ({ ownerReferences }: ApiObject['metadata'], owner: ApiObject | undefined): boolean =>
  ownerReferences?.some(({ controller, uid }) => controller === true && uid === owner?.metadata.uid) === true
