/**
 * `kubectl create -f`: creates each object in turn without reading it first (`RunCreate` in kubectl/pkg/cmd/create).
 */

import { setup } from 'xstate'
import { buildCreateRequest, isSuccessResponse, REQUEST_TIMEOUT_MS } from '#client/requests'
import type { ApiResponse } from '#protocol/api'
import type { KubectlInput, ManifestObject } from '#protocol/kubectl'
import { type CallLostEvent, call, createActionHelpers, initialContext } from '#runtime/contract'
import { formatKubectlObjectName, toManifestRequestTarget } from './naming.ts'
import {
  appendFailure,
  appendOutputLine,
  exitKubectl,
  type KubectlContext,
  REQUEST_TIMEOUT_FAILURE,
  toApiFailure,
  toConnectionFailure,
} from './output.ts'

interface KubectlCreateContext extends KubectlContext {
  readonly objects: readonly ManifestObject[]
  /** Number of objects processed so far. */
  readonly done: number
}
type Events = ApiResponse | CallLostEvent
const { update, effect, when } = createActionHelpers<KubectlCreateContext, Events>()

export const kubectlCreateMachine = setup({
  types: { context: {} as KubectlCreateContext, events: {} as Events, input: {} as KubectlInput },
  delays: { 'request timeout': REQUEST_TIMEOUT_MS },
  guards: {
    'objects remain to create': when(({ objects, done }) => done < objects.length),
    'an object was rejected': when(({ failures }) => failures !== undefined),
    'request succeeded': when('api.response', (_, reply) => isSuccessResponse(reply)),
  },
  actions: {
    'create object': effect((context) => {
      const { resource, object } = requireCurrentManifest(context)
      return call(
        context.apiserver,
        buildCreateRequest(context.user, toManifestRequestTarget(resource, object), object),
      )
    }),
    'print created': update((context) => {
      const { resource, object } = requireCurrentManifest(context)
      return printAndAdvance(context, `${formatKubectlObjectName(resource, object.metadata.name)} created`)
    }),
    'print API error': update('api.response', (context, reply) => ({
      ...appendFailure(context, { ...toApiFailure(reply), objectIndex: context.done }),
      done: context.done + 1,
    })),
    'print connection error': update('call.lost', (context, lost) =>
      appendFailure(context, { ...toConnectionFailure(lost), objectIndex: context.done }),
    ),
    'print request timeout': update((context) =>
      appendFailure(context, { ...REQUEST_TIMEOUT_FAILURE, objectIndex: context.done }),
    ),
    'exit with code 0': effect((context) => exitKubectl(context, 0)),
    'exit with code 1': effect((context) => exitKubectl(context, 1)),
  },
}).createMachine({
  id: 'kubectl-create',
  description: 'kubectl create -f: creates the objects in the manifests.',
  context: initialContext((input: KubectlInput) => ({
    ...input,
    objects: input.command.command === 'create' ? input.command.objects : [],
    lines: [],
    done: 0,
  })),
  initial: 'selectingObject',
  states: {
    selectingObject: {
      description: 'Selects the next object in manifest order. A rejected object does not stop the others.',
      always: [
        { guard: 'objects remain to create', target: 'creating' },
        { guard: 'an object was rejected', target: 'failed' },
        { target: 'succeeded' },
      ],
    },
    creating: {
      entry: 'create object',
      on: {
        'api.response': [
          { guard: 'request succeeded', target: 'selectingObject', actions: 'print created' },
          { target: 'selectingObject', actions: 'print API error' },
        ],
        'call.lost': { target: 'failed', actions: 'print connection error' },
      },
      after: { 'request timeout': { target: 'failed', actions: 'print request timeout' } },
    },
    succeeded: { entry: 'exit with code 0', type: 'final' },
    failed: { entry: 'exit with code 1', type: 'final' },
  },
})

function requireCurrentManifest({ objects, done }: KubectlCreateContext): ManifestObject {
  const applied = objects[done]
  if (applied === undefined) throw new Error('Invariant violated: kubectl create has no object left to create')
  return applied
}

const printAndAdvance = (context: KubectlCreateContext, line: string): Partial<KubectlCreateContext> => ({
  ...appendOutputLine(context, line),
  done: context.done + 1,
})
