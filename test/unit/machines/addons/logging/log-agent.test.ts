import { expect, test } from 'vitest'
import { logAgentMachine } from '#machines/addons/logging/log-agent'
import { expectFullCoverage, startMachine } from '#test/support/machine-harness'

const listed = {
  type: 'cri.response',
  reply: { containers: [{ id: 'c1', pod: { name: 'web' }, metadata: { name: 'c' } }] },
}
const toLines = (...texts: string[]) => texts.map((text) => ({ at: 5, text }))
const channel = 'c1'
const start = () => startMachine(logAgentMachine, { node: 'n', runtime: 'containerd/n' }).on(listed)
const startPushing = () =>
  start()
    .on({ type: 'log.appended', lines: toLines('a') }, { channel })
    .after('flush interval')

test('follows each container once per connection to the runtime', () => {
  expect(start().effects).toMatchObject([{ to: 'container/n/c1' }])
  expect(start().on({ type: 'cri.events' }).on(listed).effects).toEqual([])
  for (const type of ['stream.ended', 'cri.failed'])
    expect(start().on({ type, channel: 'events' }).after('reconnect delay').on(listed).effects).toHaveLength(1)
})

test('reads the rest of the log of an exited container, and keeps it beyond the push in flight', () => {
  const exited = startPushing().on({ type: 'stream.ended', channel })
  expect(exited.effects).toMatchObject([{ to: 'containerd/n', event: { containerId: 'c1' } }])
  const stored = exited.on({ type: 'log.response', lines: toLines('a', 'b') }, { channel }).on({ type: 'logs.stored' })
  expect(stored.context).toMatchObject({ buffer: [{ pod: 'web', text: 'b' }], offset: 1 })
})

test('repeats a failed push', () => {
  for (const failed of [
    startPushing().after('push timeout'),
    startPushing().on({ type: 'call.lost', channel: 'push' }),
  ])
    expect(failed.after('retry delay').effectsOfType('call')).toMatchObject([
      { event: { offset: 0, records: [{ text: 'a' }] } },
    ])
})

test('drops the oldest records from a full buffer', () => {
  const lines = toLines(...Array.from({ length: 10_000 }, () => 'b'))
  const { buffer, offset } = startPushing().on({ type: 'log.appended', lines }, { channel }).context
  expect([buffer.length, buffer[0]?.text, offset]).toEqual([10_000, 'b', 1])
})

expectFullCoverage(logAgentMachine)
