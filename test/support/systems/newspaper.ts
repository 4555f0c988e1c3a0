/**
 * A publisher that streams an issue to its subscribers every ten seconds. A new subscription starts at the latest
 * issue, so a reader that reconnects misses the issues in between.
 */
import { setup } from 'xstate'
import {
  createActionHelpers,
  openStream,
  pushToStream,
  type StreamClosedEvent,
  type StreamEndedEvent,
} from '#actor-model/contract'

interface Subscribed {
  readonly type: 'subscribed'
}
interface Issue {
  readonly type: 'issue'
  readonly number: number
  /** The publication time on the publisher's clock. */
  readonly printedAt: number
}
interface PublisherContext {
  readonly latest: Issue
  readonly readers: readonly number[]
}
const publisherHelpers = createActionHelpers<PublisherContext, Subscribed | StreamClosedEvent>()
export const publisherMachine = setup({
  types: { context: {} as PublisherContext, events: {} as Subscribed | StreamClosedEvent },
  delays: { 'printing time': 10_000 },
  actions: {
    'add subscriber': publisherHelpers.updateWithEffects('subscribed', ({ latest, readers }, _, { call: number }) => [
      { readers: [...readers, number] },
      pushToStream(number, latest),
    ]),
    'remove subscriber': publisherHelpers.update('stream.closed', ({ readers }, { stream: closedStream }) => ({
      readers: readers.filter((number) => number !== closedStream),
    })),
    'print the next issue': publisherHelpers.updateWithEffects(({ latest, readers }, _, { at: printedAt }) => {
      const issue: Issue = { type: 'issue', number: latest.number + 1, printedAt }
      return [{ latest: issue }, readers.map((number) => pushToStream(number, issue))]
    }),
  },
}).createMachine({
  id: 'publisher',
  context: { latest: { type: 'issue', number: 0, printedAt: 0 }, readers: [] },
  initial: 'printing',
  states: {
    printing: {
      on: { subscribed: { actions: 'add subscriber' }, 'stream.closed': { actions: 'remove subscriber' } },
      after: { 'printing time': { target: 'printing', reenter: true, actions: 'print the next issue' } },
    },
  },
})

interface ReaderContext {
  readonly read: readonly number[]
}
const readerHelpers = createActionHelpers<ReaderContext, Issue | StreamEndedEvent>()
export const readerMachine = setup({
  types: { context: {} as ReaderContext, events: {} as Issue | StreamEndedEvent },
  delays: { 'reconnect delay': 3_000 },
  guards: {
    'issue is new': readerHelpers.when('issue', ({ read }, { number }) => number > (read.at(-1) ?? 0)),
  },
  actions: {
    subscribe: readerHelpers.effect(() => openStream('publisher/p', { type: 'subscribed' })),
    'record issue': readerHelpers.update('issue', ({ read }, { number }) => ({ read: [...read, number] })),
  },
}).createMachine({
  id: 'reader',
  context: { read: [] },
  initial: 'subscribed',
  states: {
    subscribed: {
      entry: 'subscribe',
      on: { issue: { guard: 'issue is new', actions: 'record issue' }, 'stream.ended': 'disconnected' },
    },
    disconnected: { after: { 'reconnect delay': 'subscribed' } },
  },
})
