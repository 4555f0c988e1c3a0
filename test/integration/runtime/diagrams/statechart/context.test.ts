import { expect, test } from 'vitest'
import { createMachine } from 'xstate'
import { drawStatechart } from '#runtime/diagrams/statechart/draw'
import { renderEdgeLabel } from '#runtime/diagrams/statechart/labels'
import { layoutStatechartView } from '#runtime/diagrams/statechart/layout'
import { describeStatechart } from '#runtime/diagrams/statechart/model'
import { createStatechartView, type StatechartView } from '#runtime/diagrams/statechart/view'
import { measureText } from '#runtime/diagrams/text'
import { findGeometryDefects } from '../../../diagrams/geometry.ts'

const createView = (states: object, depth?: number): StatechartView =>
  createStatechartView(describeStatechart(createMachine({ id: 'm', initial: 'a', states } as never)), { depth })
const getBody = ({ nodes }: StatechartView, path: string) => nodes.find(({ id }) => id === `state:${path}`)?.body
const getLabels = ({ edges }: StatechartView, from: string, to: string) =>
  edges.find(({ source, target }) => source === `state:${from}` && target === `state:${to}`)?.labels

const choosing = {
  always: [{ guard: 'pods remain', target: 'writing' }, { guard: 'update failed', target: '#m.b' }, { target: '#m.b' }],
}
const marking = { a: { initial: 'choosing', states: { choosing, writing: {} } }, b: {} }

test('a default branch is not faint, although an error leads to the same state', () => {
  expect(createView(marking, 1).edges.filter(({ isFaint }) => isFaint)).toEqual([])
})

test('only a picture that has faint arrows explains them', async () => {
  const create = (event: string) => createMachine({ initial: 'a', states: { a: { on: { [event]: 'b' } }, b: {} } })
  expect(await drawStatechart(create('card.failed'))).toContain('Faint arrows')
  expect(await drawStatechart(create('paid'))).not.toContain('Faint arrows')
  expect(await drawStatechart(create('card.failed'), { format: 'mermaid' })).not.toContain('Faint arrows')
  const overlay = { coveredTransitions: [] }
  expect(await drawStatechart(create('card.failed'), { overlay })).not.toContain('Faint arrows')
})

test('a frame names the events that it handles, clear of the arrows that enter it', async () => {
  const events = ['api.request', 'watch.opened', 'watch.closed', 'lease.renewed', 'storage.compacted']
  const on = Object.fromEntries(events.map((event) => [event, { actions: 'handle' }]))
  const view = createView({ a: { on: { x: 'b.c', y: 'b.d' } }, b: { on, initial: 'c', states: { c: {}, d: {} } } })
  expect(getBody(view, 'b')).toEqual([`on ${events.join(', ')}`])
  const layout = await layoutStatechartView(view)
  const frame = layout.nodes.find(({ id }) => id === 'state:b')
  expect(frame?.titleBox.width).toBeGreaterThanOrEqual(
    Math.max(...(frame?.body ?? []).map((line) => measureText(line))),
  )
  expect(findGeometryDefects(layout)).toEqual([])
})

test('a box shows the guard that an else arrow is the alternative to', () => {
  const view = createView({ a: { on: { reply: [{ guard: 'ok', actions: 'store' }, { target: 'b' }] } }, b: {} })
  expect(getBody(view, 'a')).toEqual(['on reply [ok]'])
  expect(getLabels(view, 'a', 'b')).toEqual(['reply [else]'])
})

test('the last branches of a hidden decision negate the guard that stays inside', () => {
  expect(getLabels(createView(marking, 1), 'a', 'b')).toEqual(['[unless pods remain]'])
})

test('an event that leaves a collapsed state after several guards have failed does not look unconditional', () => {
  const retry = [{ guard: 'time remains', target: 'trying' }, { guard: 'harmless', target: '#m.c' }, { target: '#m.b' }]
  const a = { initial: 'trying', states: { trying: { on: { fail: 'waiting' } }, waiting: { on: { retry } } } }
  expect(getLabels(createView({ a, b: {}, c: {} }, 1), 'a', 'b')).toEqual(['retry [in some cases]'])
})

test('the success of one hidden state and the failure of another do not share an arrow', () => {
  const exit = (guard: string) => ({ on: { reply: { guard, target: '#m.b' } } })
  const states = { reading: exit('failed'), writing: exit('succeeded') }
  const { edges } = createView({ a: { initial: 'reading', states }, b: {} }, 1)
  expect(edges.filter(({ source }) => source === 'state:a').map(({ labels, isFaint }) => [labels, isFaint])).toEqual([
    [['reply [failed]'], true],
    [['reply [succeeded]'], undefined],
  ])
})

test('an arrow that leaves a frame says that the inner states take its event first', () => {
  const states = { c: { on: { reply: { guard: 'ok', target: 'd' } } }, d: {} }
  const view = createView({ a: { on: { reply: 'b', stop: 'b' }, initial: 'c', states }, b: {} })
  expect(getLabels(view, 'a', 'b')).toEqual(['reply [if unhandled]', 'stop'])
})

test('a state that is left only through `any state` refers to it, and gets no copy of its arrow', () => {
  const on = {
    reply: { guard: 'packet was dropped', target: '.d' },
    lost: { guard: 'packet was lost on its way', target: '.d' },
  }
  const view = createView({ a: { on, initial: 'c', states: { c: {}, d: { on: { retry: 'c' } } } } })
  expect(view.edges.filter(({ source }) => source === 'state:a.c')).toEqual([])
  expect(getBody(view, 'a.c')).toEqual(['exits: see "any state"'])
  expect(getBody(view, 'a.d')).toEqual([])
})

test('a timer that leads to no other state says what it does', () => {
  const exit = { actions: 'exit the process' }
  const view = createView({ a: { on: { ping: { actions: 'answer' }, lost: exit }, after: { 5000: exit } } })
  expect(getBody(view, 'a')).toEqual(['on ping', 'on lost, after 5 s / exit the process'])
})

test('a guard leaves room for the bold timer before it, in a viewer that ignores textLength', () => {
  const svg = renderEdgeLabel(['after launch time [else]'], { x: 0, y: 0 })
  const [timerX = 0, guardX = 0] = [...svg.matchAll(/ x="([^"]+)"/g)].map(([, x]) => Number(x))
  expect(guardX - timerX).toBeGreaterThan(measureText('after launch time', 'name'))
})
