import { expect, test } from 'vitest'
import { printEvent } from '#api/printers/event-row'
import type { Json } from '../recordings.ts'

const NOW = Date.UTC(2026, 0, 1)
const withMetadata = (object: Json): never =>
  ({ metadata: { name: 'x', creationTimestamp: '2025-12-31T23:59:00Z' }, ...object }) as never

test('prints core/v1 and events.k8s.io/v1 Events', () => {
  const event = {
    type: 'Normal',
    reason: 'Pulled',
    message: ' hello ',
    involvedObject: { kind: 'Pod', name: 'p', fieldPath: 'spec' },
    source: { component: 'kubelet', host: 'n1' },
    firstTimestamp: '2025-12-31T23:50:00Z',
    lastTimestamp: '2025-12-31T23:59:30Z',
    count: 5,
  }
  expect(printEvent(withMetadata(event), NOW)).toEqual([
    '30s',
    'Normal',
    'Pulled',
    'pod/p',
    'spec',
    'kubelet, n1',
    'hello',
    '10m',
    5,
    'x',
  ])
  const eventsV1Event = {
    regarding: { kind: 'Pod' },
    note: 'n',
    eventTime: '2025-12-31T23:59:30Z',
    reportingController: 'c',
    series: { count: 3, lastObservedTime: '2025-12-31T23:59:59Z' },
  }
  expect(printEvent(withMetadata(eventsV1Event), NOW)).toEqual(['1s', '', '', 'pod', '', 'c', 'n', '30s', 3, 'x'])
})
