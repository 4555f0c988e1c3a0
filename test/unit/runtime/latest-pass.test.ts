import { expect, test } from 'vitest'
import { markLatestPass } from '#runtime/diagrams/statechart/latest-pass'
import type { StatechartLayout } from '#runtime/diagrams/statechart/layout'

const ARROWS = ['idle>check', 'check>create', 'check>delete', 'create>check', 'create>idle', 'delete>idle']
const flow = {
  nodes: [...['idle', 'check', 'create', 'delete'].map((id) => ({ id, state: { path: id } })), { id: 'initial:flow' }],
  edges: [...ARROWS, 'initial:flow>idle'].map((arrow) => ({
    source: arrow.split('>')[0],
    target: arrow.split('>')[1],
  })),
} as unknown as StatechartLayout

test.each([
  ['idle check create idle check delete', 'idle>check check>delete'],
  ['idle check create idle check delete idle', 'idle>check check>delete delete>idle'],
  ['idle check create check delete', 'idle>check check>delete'],
  ['idle check create check', 'check>create create>check'],
  ['idle check create idle check', 'idle>check'],
  ['idle check create hidden delete', ''],
  ['idle check create hidden delete idle', 'delete>idle'],
  ['idle check delete hidden check hidden', ''],
  ['idle hidden check check.inner', 'idle>check'],
])('the latest pass of "%s" has the arrows %s', (states, arrows) => {
  const { layout, takenTransitions } = markLatestPass(flow, states.split(' ').reverse())
  expect(takenTransitions.map((id) => ARROWS[id]).join(' ')).toBe(arrows)
  expect(layout.edges[2]?.transitions).toEqual([2])
})
