/** A client that calls a server, retries after a timeout and gives up after its last attempt. */
import { setup } from 'xstate'
import { type CallLostEvent, call, createActionHelpers, respond } from '#actor-model/contract'

interface RequestEvent {
  readonly type: 'request'
}
interface ResponseEvent {
  readonly type: 'response'
}
interface ClientContext {
  readonly tries: number
}
const MAX_REQUEST_ATTEMPTS = 2

const client = createActionHelpers<ClientContext, ResponseEvent | CallLostEvent>()
export const retryingClientMachine = setup({
  types: { context: {} as ClientContext, events: {} as ResponseEvent | CallLostEvent },
  delays: { timeout: 1_000 },
  guards: { 'attempts remain': client.when(({ tries }) => tries < MAX_REQUEST_ATTEMPTS) },
  actions: {
    'send request': client.effect(() => call('server/b', { type: 'request' })),
    'count attempt': client.update(({ tries }) => ({ tries: tries + 1 })),
  },
}).createMachine({
  id: 'asker',
  context: { tries: 0 },
  initial: 'waiting',
  states: {
    waiting: {
      entry: ['count attempt', 'send request'],
      on: { response: 'succeeded', 'call.lost': 'deciding' },
      after: { timeout: 'deciding' },
    },
    deciding: { always: [{ guard: 'attempts remain', target: 'waiting' }, { target: 'failed' }] },
    succeeded: { description: 'The client received a response.', tags: 'at rest' },
    failed: { description: 'Every attempt failed.', tags: 'at rest' },
  },
})

interface ServerContext {
  readonly answers: number
}
const serverHelpers = createActionHelpers<ServerContext, RequestEvent>()
export const countingServerMachine = setup({
  types: { context: {} as ServerContext, events: {} as RequestEvent },
  actions: {
    'send response': serverHelpers.updateWithEffects('request', ({ answers }, _, { from, call: number }) => [
      { answers: answers + 1 },
      respond(from, number, { type: 'response' }),
    ]),
  },
}).createMachine({
  id: 'server',
  context: { answers: 0 },
  initial: 'serving',
  states: { serving: { on: { request: { actions: 'send response' } } } },
})
