/** `node:diagnostics_channel`. Libraries trace their calls only for subscribers, and subscribing to a trace is unsupported. */
import { withStandIns } from './unsupported.ts'

const { Channel, channel, hasSubscribers, subscribe, unsubscribe } = require('unenv/node/diagnostics_channel')

const runUntraced = (call: () => unknown, _context: object, self?: unknown, ...args: unknown[]): unknown =>
  Reflect.apply(call, self, args)

function tracingChannel(name: string): object {
  const events = ['start', 'end', 'asyncStart', 'asyncEnd', 'error']
  return withStandIns('TracingChannel', {
    ...Object.fromEntries(events.map((event) => [event, channel(`tracing:${name}:${event}`)])),
    hasSubscribers: false,
    traceSync: runUntraced,
    tracePromise: runUntraced,
  })
}

export const diagnosticsChannel = { Channel, channel, hasSubscribers, subscribe, unsubscribe, tracingChannel }
