import { expect, test } from 'vitest'
import { createMachine } from 'xstate'
import { renderEdgeLabel } from '#runtime/diagrams/statechart/labels'
import { describeStatechart } from '#runtime/diagrams/statechart/model'
import { createStatechartView } from '#runtime/diagrams/statechart/view'
import type { StateChange } from '#runtime/inspection/lifecycle/history'
import { ObservedLifecycle } from '#runtime/testing/lifecycle/observe'

test('events, guards and timers keep their styles across lines', () => {
  const svg = renderEdgeLabel(['pay [items[0] is', 'free] / ship;', 'after 5 s', '(retry);', 'look after'], {
    x: 0,
    y: 0,
  })
  const parts = [...svg.matchAll(/<text(?: class="(\w+)")?[^>]*>([^<]*)/g)]
  expect(parts.map(([, style = 'plain', text]) => `${style}: ${text}`)).toEqual([
    'plain: pay',
    'guard: [items[0] is',
    'guard: free]',
    'plain: / ship;',
    'timer: after 5 s',
    'timer: (retry);',
    'plain: look after',
  ])
})

test('an arrow is faint only if each of its transitions is an error or a side path', () => {
  const machine = createMachine({
    meta: { slide: { sidePaths: ['cancel'] } },
    initial: 'start',
    states: {
      start: {
        invoke: { src: 'charge', onError: 'a' },
        on: { cancel: 'b', 'card.failed': 'c', 'bank.error': 'e', paid: 'e' },
        always: [
          { guard: 'sync failed', target: 'd' },
          { guard: 'no sync failed', target: 'f' },
        ],
      },
      a: {},
      b: {},
      c: {},
      d: {},
      e: {},
      f: {},
    },
  })
  const faint = createStatechartView(describeStatechart(machine)).edges.filter(({ isFaint }) => isFaint)
  expect(faint.map(({ target }) => target).sort()).toEqual(['state:a', 'state:b', 'state:c', 'state:d'])
})

test.each(['Failed', 'ImagePullError', 'sync.failed'])('an observed change to %s is not faint', (state) => {
  const lifecycle = new ObservedLifecycle('Job')
  lifecycle.add({ to: [state], writer: 'job-controller' } as unknown as StateChange)
  const { edges } = createStatechartView(describeStatechart(lifecycle.machine))
  expect(edges.flatMap(({ labels }) => labels)).toEqual(['job-controller ×1'])
  expect(edges.filter(({ isFaint }) => isFaint)).toEqual([])
})
