import { expect, test } from 'vitest'
import { foldEvents, omitSetUpEvents } from '#cli/output/timeline'
import type { TimelineEntry } from '#runtime/inspection/recording/timeline'

const action = (at: number, text: string, kind: TimelineEntry['kind'] = 'command'): TimelineEntry => ({
  at,
  source: 'user',
  text,
  kind,
})

const podEvent = (at: number, name: string, reason: string, warning?: string): TimelineEntry => ({
  at,
  source: 'kubelet',
  text: [name, reason, warning].filter(Boolean).join(' '),
  kind: warning === undefined ? 'event' : 'warning',
  event: { kind: 'Pod', name, reason },
})

const toTexts = (entries: readonly TimelineEntry[]): string[] => entries.map(({ text }) => text)

test('a repeated Event has one line with its count, until the next command', () => {
  const started = (at: number) => podEvent(at, 'web-1', 'Started')
  const entries = [
    started(0),
    podEvent(1, 'web-2', 'Started'),
    started(30_000),
    action(30_001, 'scale'),
    started(40_000),
  ]
  expect(toTexts(foldEvents(entries, 'repeated'))).toEqual([
    'web-1 Started (x2 over 30s)',
    'web-2 Started',
    'scale',
    'web-1 Started',
  ])
})

test('a repeated command is not folded', () => {
  expect(foldEvents([action(0, 'scale'), action(1, 'scale')], 'similar')).toHaveLength(2)
})

test('similar Events share a line, but warnings with different messages do not', () => {
  const entries = [
    podEvent(0, 'web-1', 'Scheduled'),
    podEvent(0, 'api-1', 'Scheduled'),
    podEvent(1, 'web-1', 'Failed', 'no Secret'),
    podEvent(1, 'web-2', 'Failed', 'no Secret'),
    podEvent(1, 'api-1', 'Failed', 'no image'),
  ]
  expect(toTexts(foldEvents(entries, 'similar'))).toEqual([
    'web-1 Scheduled (and 1 similar)',
    'web-1 Failed no Secret (and 1 similar)',
    'api-1 Failed no image',
  ])
})

const [apply, scheduled, started] = [action(0, 'apply'), podEvent(1, 'a', 'Scheduled'), podEvent(2, 'a', 'Started')]
const killing = podEvent(4, 'a', 'Killing')
const omitted = (events: string) => `left out ${events}; to see them, add --verbose`

test.each([
  [
    'ends with the first command after a container has started',
    [apply, scheduled, action(1, 'patch'), started, action(3, 'scale'), killing],
    ['apply', 'patch', omitted('2 Events'), 'scale', 'a Killing'],
  ],
  [
    'ends with the first fault',
    [apply, scheduled, action(1, 'crash', 'fault'), started],
    ['apply', omitted('1 Event'), 'crash', 'a Started'],
  ],
  ['is shown if nothing follows it', [apply, scheduled, started], ['apply', 'a Scheduled', 'a Started']],
])('the set-up %s', (_, entries, expected) => {
  expect(toTexts(omitSetUpEvents(entries))).toEqual(expected)
})
