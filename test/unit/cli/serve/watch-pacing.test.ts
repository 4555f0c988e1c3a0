import { expect, onTestFinished, test, vi } from 'vitest'
import { paceDeletions, TERMINATING_VISIBLE_MS } from '#cli/serve/watch-pacing'

const createEvent = (type: string, metadata: object) => ({
  type: 'watch.events',
  changes: [{ type, object: { metadata } }],
})

test('a watch pauses after an object becomes terminating, and keeps the order of events', () => {
  vi.useFakeTimers()
  onTestFinished(() => void vi.useRealTimers())
  const terminating = { deletionTimestamp: '2026-01-01T00:00:00Z' }
  const events = [
    createEvent('MODIFIED', {}),
    createEvent('MODIFIED', terminating),
    createEvent('DELETED', terminating),
    { type: 'stream.closed' },
  ]
  const delivered: object[] = []
  const receive = paceDeletions((event) => delivered.push(event))
  for (const event of events) receive(event)
  vi.advanceTimersByTime(TERMINATING_VISIBLE_MS - 1)
  expect(delivered).toEqual(events.slice(0, 2))
  vi.advanceTimersByTime(1)
  expect(delivered).toEqual(events)
})
