import { expect, test } from 'vitest'
import { createMachine } from 'xstate'
import { builtInMachines as machines } from '#machines/catalogue'
import { describeStatechart } from '#runtime/diagrams/statechart/model'
import { createSelectedStepsView } from '#runtime/diagrams/statechart/slide'
import { createTextSlideView, layoutStatechartSlides } from '#runtime/diagrams/statechart/slide-layout'
import { createStatechartView, listFocusableStates } from '#runtime/diagrams/statechart/view'
import { drawStatechart, type SlideMeta } from '#runtime/public-api/diagrams'
import { findSlideDefects } from '#test/support/slide-geometry'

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

const createChain = (length: number, slide?: SlideMeta) =>
  createMachine({
    meta: { slide },
    initial: 'step0',
    states: Object.fromEntries(
      Array.from({ length }, (_, i) => [`step${i}`, i + 1 < length ? { on: { next: `step${i + 1}` } } : {}]),
    ),
  })

function listArrows(slide?: SlideMeta): string[] {
  const { nodes, edges } = createTextSlideView(describeStatechart(createOrder(slide)), {})
  const getTitle = (id: string) => nodes.find((node) => node.id === id)?.title
  return edges.map(({ source, target, labels }) => `${getTitle(source)} -${labels}-> ${getTitle(target)}`)
}

const getMachine = (id: string) => machines.find((machine) => machine.id === id) ?? expect.unreachable(id)

const listStates = (slides: readonly string[]) => new Set(slides.join().match(/(?<=data-state=")[^"]+/g))

test('a machine loses no state or transition because of its name', async () => {
  const slides = await drawStatechart(createOrder(), { slide: true })
  expect(listStates(slides).size).toBe(9)
  expect(slides.join()).toContain('>card.failed<')
  expect(slides.join()).not.toContain('left out')
})

test('side paths are left out only of a crowded slide, and the footnote names them', async () => {
  const sidePaths = ['step2']
  expect(listStates(await drawStatechart(createChain(3, { sidePaths }), { slide: true }))).toContain('step2')
  const crowded = await drawStatechart(createChain(30, { sidePaths }), { slide: true })
  expect([listStates(crowded).size, listStates(crowded).has('step2')]).toEqual([29, false])
  for (const slide of crowded) expect(slide).toContain('Side paths left out: step2.')
})

test('a side path that the machine lacks is an error', async () => {
  const machine = createOrder({ sidePaths: ['card.faild'] })
  await expect(drawStatechart(machine, { slide: true })).rejects.toThrow('has the side path "card.faild"')
})

test('a selected step keeps the transitions that it inherits, unless it overrides them', () => {
  const inner = { a: { on: { next: 'b' } }, b: { on: { cancel: 'a' } } }
  const machine = createMachine({
    meta: { slide: { states: { a: 'A', b: 'B', off: 'Off' } } },
    initial: 'on',
    states: { on: { initial: 'a', states: inner, on: { cancel: 'off' } }, off: {} },
  })
  const { edges } = createTextSlideView(describeStatechart(machine), {})
  expect(edges.filter(({ target }) => target === 'state:off').map(({ source }) => source)).toEqual(['state:on.a'])
})

test('an arrow from a collapsed state names its own transitions, and counts those from inside', () => {
  const leaveOn = (...events: string[]) => ({ on: Object.fromEntries(events.map((event) => [event, '#end'])) })
  const outer = { initial: 'inner', states: { inner: leaveOn('x', 'y') }, ...leaveOn('a', 'b', 'c', 'd') }
  const machine = createMachine({ initial: 'outer', states: { outer, end: { id: 'end' } } })
  const { edges } = createTextSlideView(describeStatechart(machine), { depth: 1 })
  expect(edges.at(-1)?.labels).toEqual(['a', 'b', 'c', 'd', '+2 more'])
})

test.each([
  [1, true],
  [900, false],
])('a description of %i sentences is the subtitle: %s', async (count, isShown) => {
  const machine = createMachine({ description: 'Takes orders. '.repeat(count), initial: 'a', states: { a: {} } })
  const [svg = ''] = await drawStatechart(machine, { slide: true })
  expect([svg.includes('orders.</text>'), findSlideDefects(svg)]).toEqual([isShown, []])
})

test('an arrow has no guards if all branches of a decision follow it', () => {
  const createBranches = (fallback: string) => [{ guard: 'paid', target: 'b' }, { target: fallback }]
  const a = { on: { same: createBranches('b'), differ: createBranches('c') } }
  const machine = createMachine({ initial: 'a', states: { a, b: {}, c: {} } })
  const { edges } = createTextSlideView(describeStatechart(machine), {})
  expect(edges.map(({ labels }) => labels)).toEqual([[], ['same', 'differ [paid]'], ['differ [else]']])
})

test('a machine that is collapsed and split keeps every transition', async () => {
  const statechart = describeStatechart(getMachine('pod-eviction'))
  const { transitions } = statechart
  // With an overlay, no side path is left out.
  const slides = await layoutStatechartSlides(statechart, { overlay: {}, namesAllEvents: true })
  const drawn = slides.flatMap(({ edges, notes }) => [...edges, ...notes].flatMap((each) => each.transitions))
  expect(slides.length).toBeGreaterThan(2)
  expect(transitions.filter(({ id, targets }) => targets.length > 0 && !drawn.includes(id))).toEqual([])
})

test('meta selects and names steps and arrows, which may lead through hidden states', () => {
  const states = { open: 'Open', charging: 'Charge: by card', sent: 'Sent' }
  const sidePaths = ['card.failed']
  expect(listArrows({ states, sidePaths })).toEqual([' --> Open', 'Open -checkout-> Charge', 'Charge -paid-> Sent'])
  expect(listArrows({ states })).toContain('Charge -card.failed-> Open')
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
  [{ arrows: {}, owns: { open: ['chargin'] } }, 'has no state "chargin"'],
  [{ arrows: {}, owns: { charging: ['settled'] } }, 'uses "charging" as a step; add it to meta.slide.states'],
  [{ arrows: {}, optional: ['charging'] }, 'uses "charging" as a step'],
  [{ arrows: {}, owns: { open: ['sent'] } }, 'names the state "sent" twice'],
  [{ states: {} }, 'the slide of order is empty'],
])('the meta %j is rejected', (slide, message) => {
  expect(() => listArrows(slide)).toThrow(message)
})

test.each([
  ['mermaid', 'direction LR'],
  ['dot', 'rankdir=LR'],
  ['plantuml', 'left to right direction'],
] as const)('%s follows the slide', async (format, direction) => {
  const [diagram] = await drawStatechart(createOrder(), { slide: true, format })
  for (const text of [direction, 'beingPacked', 'jam']) expect(diagram).toContain(text)
})

test('a chain is wrapped into rows before it is split', async () => {
  const slides = await drawStatechart(createChain(12), { slide: true })
  expect(slides.map(findSlideDefects)).toEqual([[]])
})

test('a state that is too large for any slide gives a warning', async () => {
  const warnings: string[] = []
  const name = 'x'.repeat(200)
  const machine = createMachine({ initial: name, states: { [name]: {} } })
  await drawStatechart(machine, { slide: true, onWarning: (warning) => warnings.push(warning) })
  expect(warnings).toEqual([expect.stringContaining('below 14 px')])
})

test('no arrow of an overview or a slide names a hidden state without need, or is its bare else', () => {
  const omitSource = (label: string) => label.replace(/ ?\(from .+\)$/, '')
  for (const statechart of machines.map(describeStatechart)) {
    const overviews = listFocusableStates(statechart).map(({ path }) =>
      createStatechartView(statechart, { focus: path, depth: 1 }),
    )
    const names = statechart.states.map(({ name }) => name)
    for (const { edges } of [...overviews, createSelectedStepsView(statechart) ?? []].flat())
      for (const { source, labels, transitions } of edges) {
        const isFromInside = (id: number) => statechart.transitions[id]?.source.startsWith(`${source.slice(6)}.`)
        // Beside other labels, an else is the default branch of a merged arrow.
        const isElseHidden = labels.length === 1 && transitions.length > 0 && transitions.every(isFromInside)
        const exitLabels = edges.filter((edge) => edge.source === source).flatMap((edge) => edge.labels.map(omitSource))
        // A hidden state is named only if the rest is empty, is repeated on another exit, or is an event alone.
        const needsSource = (rest: string) =>
          rest === '' ||
          exitLabels.filter((other) => other === rest).length > 1 ||
          (labels.length === 1 && !rest.includes('['))
        const isObscure = (label: string) =>
          names.some((name) => ` ${label}`.endsWith(` from ${name}`)) ||
          (label !== omitSource(label) && !needsSource(omitSource(label))) ||
          (isElseHidden && label.includes('[else]'))
        expect(labels.filter(isObscure), statechart.id).toEqual([])
      }
  }
})

test('the picture in the guide is current', { tags: 'update' }, async () => {
  const [svg] = await drawStatechart('scheduler', { slide: true })
  await expect(svg).toMatchFileSnapshot('../../../docs/guides/pictures/scheduler-slide.svg')
})

test('the captions of a main flow look like events, guards and timers', async () => {
  const arrows = {
    'idle > reading': 'every hour',
    'reading > deciding': 'found',
    'reading > waiting': 'missing',
    'reading > idle': 'cancelled',
    'deciding > idle': 'same',
    'deciding > noting': 'differs',
    'noting > idle': 'noted',
    'waiting > reading': 'later',
    'waiting > idle': 'every reader leaves',
  }
  const machine = createMachine({
    meta: { slide: { arrows } },
    initial: 'idle',
    states: {
      idle: { on: { sync: 'reading' } },
      reading: {
        on: {
          response: [{ guard: 'exists', target: 'deciding' }, { target: 'waiting' }],
          'call.lost': 'waiting',
          cancel: 'idle',
        },
      },
      deciding: { always: [{ guard: 'differs', target: 'noting' }, { target: 'idle' }] },
      noting: { always: 'idle' },
      waiting: { after: { 1000: 'reading', 9000: 'idle' }, on: { cancel: 'idle' } },
    },
  })
  const svg = await drawStatechart(machine)
  const listTexts = (kind: string) =>
    [...svg.matchAll(new RegExp(`<text class="${kind}"[^>]*>([^<]*)`, 'g'))].map(([, text]) => text).sort()
  expect(listTexts('guard')).toEqual(['differs', 'found', 'missing', 'same'])
  expect(listTexts('timer')).toEqual(['every hour', 'later'])
})
