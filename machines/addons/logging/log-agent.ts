/** Ships the container logs of one node to the log store, like Fluent Bit's `tail` input with file system buffering. */
import { setup } from 'xstate'
import {
  type CallLostEvent,
  call,
  closeChannel,
  createActionHelpers,
  initialContext,
  openStream,
  type StreamEndedEvent,
  syncDisk,
  writeDisk,
} from '#actor-model/contract'
import { declareWaits } from '#protocol/causes'
import type { ContainerStatus, CriErrorResponse, CriResponse } from '#protocol/cri'
import { LOG_STORE_ADDRESS, type LogsStored } from '#protocol/logging'
import type { LogAppended, LogResponse } from '#protocol/workload'
import {
  bufferLines,
  EMPTY_TAIL_STATE,
  followContainers,
  type LogAgentContext,
  type LogAgentInput,
  selectUnreadLines,
  type TailState,
} from './tail.ts'

type Events =
  | { readonly type: 'cri.events' }
  | CriResponse
  | CriErrorResponse
  | LogResponse
  | LogAppended
  | LogsStored
  | CallLostEvent
  | StreamEndedEvent
const { update, effect, updateWithEffects, when } = createActionHelpers<LogAgentContext, Events>()

export const logAgentMachine = setup({
  types: { context: {} as LogAgentContext, events: {} as Events, input: {} as LogAgentInput },
  delays: { 'reconnect delay': 1_000, 'flush interval': 1_000, 'push timeout': 10_000, 'retry delay': 5_000 },
  guards: {
    'runtime connection ended': when('stream.ended', (_, { channel }) => channel === 'events'),
    'push was lost': when('call.lost', (_, { channel }) => channel === 'push'),
    'records are buffered': when(({ buffer }) => buffer.length > 0),
  },
  actions: {
    'watch container events': updateWithEffects(({ runtime }) => [
      { opened: [] },
      openStream(runtime, { type: 'cri.request', call: 'GetContainerEvents' }, 'events'),
    ]),
    'list containers': effect(({ runtime }) => call(runtime, { type: 'cri.request', call: 'ListContainers' }, 'list')),
    'follow new containers': updateWithEffects('cri.response', (context, { reply }) =>
      followContainers(context, (reply as { readonly containers: readonly ContainerStatus[] }).containers),
    ),
    'read log of exited container': effect('stream.ended', ({ runtime }, { channel }) =>
      call(runtime, { type: 'log.request', containerId: channel }, channel),
    ),
    'buffer unread lines': update('log.response', (context, { lines }, { channel }) =>
      bufferLines(context, channel, selectUnreadLines(context, channel, lines)),
    ),
    'buffer new lines': update('log.appended', (context, { lines }, { channel }) =>
      bufferLines(context, channel, lines),
    ),
    'save positions and buffer': effect(({ files, buffer, offset }) => [
      writeDisk('tail', { files, buffer, offset } satisfies TailState),
      syncDisk(),
    ]),
    'push records': updateWithEffects(({ buffer, offset }) => [
      { pushedOffset: offset + buffer.length },
      call(LOG_STORE_ADDRESS, { type: 'logs.push', records: buffer, offset }, 'push'),
    ]),
    'drop pushed records': update(({ buffer, offset, pushedOffset }) =>
      pushedOffset > offset ? { buffer: buffer.slice(pushedOffset - offset), offset: pushedOffset } : {},
    ),
    'cancel push': effect(() => closeChannel('push')),
  },
}).createMachine({
  id: 'log-agent',
  description: "Tails the logs of a node's containers and ships them to the log store.",
  meta: declareWaits({
    'reconnect delay': "the log agent's next attempt to reach the container runtime",
    'flush interval': "the log agent's next batch",
    'push timeout': 'a push of logs that timed out',
    'retry delay': "the log agent's back-off after a failed push",
  }),
  context: initialContext((input: LogAgentInput, { disk }) => ({
    ...input,
    ...((disk?.get('tail') as TailState | undefined) ?? EMPTY_TAIL_STATE),
    opened: [],
    pushedOffset: 0,
  })),
  type: 'parallel',
  states: {
    input: {
      initial: 'tailing',
      on: {
        'log.response': { actions: ['buffer unread lines', 'save positions and buffer'] },
        'log.appended': { actions: ['buffer new lines', 'save positions and buffer'] },
      },
      states: {
        tailing: {
          entry: ['watch container events', 'list containers'],
          on: {
            'cri.events': { actions: 'list containers' },
            'cri.response': { actions: 'follow new containers' },
            'cri.failed': 'waitingForRuntime',
            'stream.ended': [
              { guard: 'runtime connection ended', target: 'waitingForRuntime' },
              { actions: 'read log of exited container' },
            ],
          },
        },
        waitingForRuntime: {
          description: 'Logs that are already open are still read.',
          after: { 'reconnect delay': 'tailing' },
        },
      },
    },
    output: {
      initial: 'idle',
      states: {
        idle: { always: { guard: 'records are buffered', target: 'batching' } },
        batching: { after: { 'flush interval': 'pushing' } },
        pushing: {
          entry: 'push records',
          on: {
            'logs.stored': { target: 'idle', actions: ['drop pushed records', 'save positions and buffer'] },
            'call.lost': { guard: 'push was lost', target: 'backingOff' },
          },
          after: { 'push timeout': { target: 'backingOff', actions: 'cancel push' } },
        },
        backingOff: {
          description: 'The store is unreachable, so records stay in the buffer.',
          after: { 'retry delay': 'pushing' },
        },
      },
    },
  },
})
