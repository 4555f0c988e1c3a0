import { expect, test } from 'vitest'
import { createMachine } from 'xstate'
import { builtInMachines as machines } from '#machines/catalogue'
import { drawStatechart, type SlideMeta } from '#machines/diagrams'
import { getSlideFontPx, layoutSlide } from '#runtime/diagrams/statechart/layout'
import { describeStatechart } from '#runtime/diagrams/statechart/model'
import { createSlideView } from '#runtime/diagrams/statechart/slide'
import { createStatechartView, listFocusableStates } from '#runtime/diagrams/statechart/view'
import { sampleRows } from '#test/support/soak'
import { findGeometryDefects } from './geometry.ts'

const createOrder = (slide?: SlideMeta) =>
  createMachine({
    id: 'order',
    meta: { slide },
    initial: 'open',
    states: {
      open: { on: { checkout: 'paying' } },
      paying: {
        initial: 'charging',
        states: { charging: { on: { paid: 'settled', 'card.failed': '#order.open' } }, settled: { type: 'final' } },
        onDone: 'beingPacked',
      },
      beingPacked: { on: { ship: 'sent', drop: 'damaged', jam: 'retrying' } },
      damaged: { tags: 'error', on: { refund: 'refunded' } },
      retrying: { after: { 1000: 'beingPacked' } },
      refunded: {},
      sent: { type: 'final' },
    },
  })

const createChain = (length: number) =>
  createMachine({
    initial: 'step0',
    states: Object.fromEntries(
      Array.from({ length }, (_, i) => [`step${i}`, i + 1 < length ? { on: { next: `step${i + 1}` } } : {}]),
    ),
  })

function listArrows(slide?: SlideMeta): string[] {
  const { nodes, edges } = createSlideView(describeStatechart(createOrder(slide)))
  const getTitle = (id: string) => nodes.find((node) => node.id === id)?.title
  return edges.map(({ source, target, labels }) => `${getTitle(source)} -${labels}-> ${getTitle(target)}`)
}

const getMachine = (id: string) => machines.find((machine) => machine.id === id) ?? expect.unreachable(id)

test('a machine without meta loses its error and retry paths, and the footnote names them', async () => {
  expect(listArrows()).toEqual([
    ' --> open',
    'open -checkout-> paying',
    'paying --> being packed',
    'being packed -ship-> sent',
  ])
  expect(await drawStatechart(createOrder(), { slide: true })).toContain(
    'Hidden: error and retry paths; 5 of 9 states, including damaged, retrying, refunded; 2 more arrows between steps.',
  )
})

test('meta selects and names steps and arrows, which may lead through hidden states', () => {
  const states = { open: 'Open', charging: 'Charge: by card', sent: 'Sent' }
  expect(listArrows({ states })).toEqual([' --> Open', 'Open -checkout-> Charge', 'Charge -paid-> Sent'])
  expect(listArrows({ states, arrows: { 'open > charging > sent': '', 'charging > open': 'declined' } })).toEqual([
    ' --> Open',
    'Open --> Charge',
    'Charge --> Sent',
    'Charge -declined-> Open',
  ])
})

test.each<[SlideMeta, string]>([
  [{ states: { chargin: 'Charge' } }, 'has no state "chargin": did you mean paying.charging?'],
  [{ arrows: { 'open > sent': '' } }, 'the arrow "open > sent", but no transitions join these steps'],
  [{ states: { a: 1 as unknown as string } }, 'needs a string as the text of "a", not 1'],
  [{ states: {} }, 'the slide of order is empty'],
])('the meta %j is rejected', (slide, message) => {
  expect(() => listArrows(slide)).toThrow(message)
})

test.each([
  ['mermaid', 'direction LR'],
  ['dot', 'rankdir=LR'],
  ['plantuml', 'left to right direction'],
] as const)('%s follows the slide', async (format, direction) => {
  const diagram = await drawStatechart(createOrder(), { slide: true, format })
  for (const text of [direction, 'being packed', 'Hidden']) expect(diagram).toContain(text)
  expect(diagram).not.toContain('jam')
})

test.each([
  [12, []],
  [50, [expect.stringContaining('below 14 px')]],
])('a chain of %i steps is wrapped into rows, with a warning if its text is too small', async (length, expected) => {
  const warnings: string[] = []
  await drawStatechart(createChain(length), { slide: true, onWarning: (warning) => warnings.push(warning) })
  expect(warnings).toEqual(expected)
})

test.each(
  sampleRows(
    [
      'deployment',
      'replicaset',
      'statefulset',
      'daemonset',
      'job',
      'cronjob',
      'horizontal-pod-autoscaler',
      'scheduler',
      'pod-worker',
      'container',
      'api-request',
      'etcd',
      'node-health',
      'leader-elector',
    ],
    4,
  ),
)('the slide of %s has text of at least 14 px, and no geometry defect', async (id) => {
  const layout = await layoutSlide(createSlideView(describeStatechart(getMachine(id))))
  expect(getSlideFontPx(layout)).toBeGreaterThanOrEqual(14)
  expect(findGeometryDefects(layout)).toEqual([])
})

test('a wrapped slide with cycles keeps its arrows attached', async () => {
  const layout = await layoutSlide(createSlideView(describeStatechart(getMachine('probe-worker'))))
  expect(findGeometryDefects(layout).filter((defect) => defect.includes('detached'))).toEqual([])
})

test('no arrow of an overview or a slide names a hidden state, or is its bare else', () => {
  for (const statechart of machines.map(describeStatechart)) {
    const overviews = listFocusableStates(statechart).map(({ path }) =>
      createStatechartView(statechart, { focus: path, depth: 1 }),
    )
    const names = statechart.states.map(({ name }) => name)
    for (const { edges } of [...overviews, createSlideView(statechart)])
      for (const { source, labels, transitions } of edges) {
        const isFromInside = (id: number) => statechart.transitions[id]?.source.startsWith(`${source.slice(6)}.`)
        const isElseHidden = transitions.length > 0 && transitions.every(isFromInside)
        const isObscure = (label: string) =>
          names.some((name) => ` ${label}`.endsWith(` from ${name}`)) || (isElseHidden && label.includes('[else]'))
        expect(labels.filter(isObscure), statechart.id).toEqual([])
      }
  }
})

test('the picture in the guide is current (update it with -u)', async () => {
  const svg = await drawStatechart(getMachine('scheduler'), { slide: true })
  await expect(svg).toMatchFileSnapshot('../../../docs/guides/pictures/scheduler-slide.svg')
})

test('a slide hides the forms of the word "fail", but no other word that begins with it', () => {
  const states = { up: { on: { a: 'failover', b: 'failed' } }, failover: {}, failed: {} }
  const { nodes } = createSlideView(describeStatechart(createMachine({ initial: 'up', states })))
  expect(nodes.map(({ title }) => title).filter(Boolean)).toEqual(['up', 'failover'])
})
