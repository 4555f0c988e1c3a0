import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { createMachine } from 'xstate'
import { renderMachine } from '#cli/output/statechart-html'
import { drawStatechart } from '#runtime/diagrams/statechart/draw'
import { layoutChartForm } from '#runtime/diagrams/statechart/fit'
import { layoutStatechart } from '#runtime/diagrams/statechart/layout'
import { describeStatechart } from '#runtime/diagrams/statechart/model'
import { renderStatechartSvg } from '#runtime/diagrams/statechart/render-svg'
import { createStatechartView, type StatechartView } from '#runtime/diagrams/statechart/view'
import { writeExits } from '#runtime/diagrams/statechart/written-exits'
import { findGeometryDefects } from '#test/integration/diagrams/geometry'
import { findSlideDefects } from '#test/support/slide-geometry'

/** Each step can end in each of four states. */
function createPipeline(length: number) {
  const ends = ['failed', 'paused', 'expired', 'cancelled']
  const createStep = (i: number) => ({
    on: {
      next: i + 1 < length ? `step${i + 1}` : 'done',
      ...Object.fromEntries(ends.map((end) => [`${end}${i}`, end])),
    },
  })
  const steps = Object.fromEntries(Array.from({ length }, (_, i) => [`step${i}`, createStep(i)]))
  const others = Object.fromEntries(['done', ...ends].map((end) => [end, {}]))
  return createMachine({ id: 'pipeline', initial: 'step0', states: { ...steps, ...others } })
}

const pipeline = createPipeline(12)
const statechart = describeStatechart(pipeline)
const findTransition = (event: string) => statechart.transitions.find(({ trigger }) => trigger === event)?.id ?? NaN
const listDrawnIds = (svg: string): number[] =>
  [...svg.matchAll(/data-transitions="(\d[^"]*)"/g)].flatMap(([, ids = '']) => ids.split(' ').map(Number))
const hasRows = (svg: string): boolean => svg.includes('class="paper exit"')

test('a tangle keeps the arrows of its main flow, and writes the others into their sources', async () => {
  const layout = await layoutStatechart(statechart)
  const findBox = (name: string) => layout.nodes.find(({ title }) => title === name)
  expect(layout.edges.filter(({ labels }) => labels.includes('next'))).toHaveLength(12)
  expect(findBox('step3')?.exits?.map(({ label, target }) => `${label} → ${target}`)).toEqual([
    'failed3 → failed',
    'paused3 → paused',
    'expired3 → expired',
    'cancelled3 → cancelled',
  ])
  expect(findBox('failed')?.body).toEqual(['+11 ways in'])
  expect(findGeometryDefects(layout)).toEqual([])
})

test('a readable picture and a text format keep every arrow', async () => {
  expect(hasRows(await drawStatechart(createPipeline(3)))).toBe(false)
  expect(await drawStatechart(pipeline, { format: 'mermaid' })).not.toContain('ways in')
})

test.each([
  ['an SVG', async () => [await drawStatechart(pipeline)]],
  ['a report', () => renderMachine(pipeline, {}, '')],
  ['slides', () => drawStatechart(pipeline, { slide: true })],
  [
    'a panel of the inspector',
    async () => [renderStatechartSvg(await layoutChartForm(statechart, '', 'full', { width: 600, height: 500 }, []))],
  ],
])('in %s, a tangle has rows, and each transition once', async (name, draw) => {
  const pages = await draw()
  expect(hasRows(pages.join(''))).toBe(true)
  expect(listDrawnIds(pages.join('')).sort((a, b) => a - b)).toEqual(statechart.transitions.map(({ id }) => id))
  if (name === 'slides') expect(pages.flatMap(findSlideDefects)).toEqual([])
})

test.each([
  ['takenTransitions', 'taken'],
  ['coveredTransitions', 'covered'],
  ['failedTransitions', 'failed'],
])('the overlay %s fills only its row', async (key, className) => {
  const id = findTransition('paused3')
  const svg = await drawStatechart(pipeline, { overlay: { [key]: [id] } })
  expect(svg.match(new RegExp(`<g class="${className}" data-transitions[^>]*><[^>]*?class="[^"]*"`, 'g'))).toEqual([
    `<g class="${className}" data-transitions="${id}"><rect class="paper exit"`,
  ])
  expect(svg).toContain(`.${className}>.exit{fill:`)
})

const indexArbitrary = fc.nat(13)
/** State `i` is a child of an earlier state or of the root, which has the index 0. Names repeat in different parents. */
const machineArbitrary = fc
  .record({
    parents: fc.array(fc.oneof(fc.constant(0), indexArbitrary), { minLength: 2, maxLength: 13 }),
    parallel: indexArbitrary,
    links: fc.array(fc.tuple(indexArbitrary, indexArbitrary, fc.constantFrom('a', 'b', 'c', 'error', '')), {
      maxLength: 50,
      size: 'max',
    }),
  })
  .map(({ parents, parallel, links }) => {
    const count = parents.length + 1
    const createState = (index: number): object => {
      const children = parents.flatMap((parent, i) => (parent % (i + 1) === index ? i + 1 : []))
      const listBranches = (event: string) =>
        links.flatMap(([from, to, each], i) =>
          from % count === index && each === event ? { target: `#n${1 + (to % parents.length)}`, guard: `g${i}` } : [],
        )
      return {
        id: `n${index}`,
        on: Object.fromEntries(['a', 'b', 'c', 'error'].map((event) => [event, listBranches(event)])),
        always: listBranches(''),
        states: Object.fromEntries(children.map((child, i) => [`s${i}`, createState(child)])),
        ...(children.length > 0 && (index === parallel ? { type: 'parallel' } : { initial: 's0' })),
      }
    }
    return describeStatechart(createMachine(createState(0)))
  })

/** Says what a reader learns about each transition. A row's target is looked up by its text, as a reader would. */
function readTransitions({ nodes, edges }: StatechartView, original: StatechartView): string[] {
  const findPath = (id: string) => original.nodes.find((node) => node.id === id)?.state?.path
  const paths = [...new Set(original.nodes.flatMap(({ state }) => state?.path ?? []))]
  const resolve = (text: string): string => {
    if (text.endsWith(' (top level)')) return text.replace(' (top level)', '')
    return text.includes('.') ? text : paths.filter((path) => path.split('.').at(-1) === text).join(' or ')
  }
  const arrows = edges.flatMap(({ source, target, labels, transitions, transitionsByLabel }) =>
    (labels.length === 0 ? ['always'] : labels).map(
      (label, i) => `${transitionsByLabel?.[i] ?? transitions} ${source} ${label} ${findPath(target)}`,
    ),
  )
  const rows = nodes.flatMap(({ id, exits = [] }) =>
    exits.map(
      ({ transitions, label, target }) => `${transitions} ${id.replace(/^exits:/, '')} ${label} ${resolve(target)}`,
    ),
  )
  return [...arrows, ...rows].sort()
}

test('rows lose no transition, no state and no footnote, and name their targets unambiguously', async () => {
  let rowCount = 0
  const keptArbitrary = fc.constantFrom('neighbours', 'main-flow', 'trunk')
  const depthArbitrary = fc.constantFrom(1, 2, Infinity)
  const losesNothing = fc.property(
    machineArbitrary,
    keptArbitrary,
    depthArbitrary,
    fc.boolean(),
    (chart, kept, depth, isFocused) => {
      const focus = isFocused ? chart.states.at(-1)?.parent : undefined
      const view = createStatechartView(chart, { depth, focus, namesAllEvents: true })
      const written = writeExits(view, kept)
      rowCount += written.nodes.flatMap(({ exits = [] }) => exits).length
      expect(readTransitions(written, view)).toEqual(readTransitions(view, view))
      const listStates = ({ nodes }: StatechartView) =>
        nodes.map(({ id }) => id).filter((id) => id.startsWith('state:'))
      expect(listStates(written)).toEqual(listStates(view))
      const listFootnoted = ({ notes }: StatechartView) => notes.flatMap(({ transitions }) => transitions)
      expect(listFootnoted(written)).toEqual(listFootnoted(view))
      const ids = written.nodes.map(({ id }) => id)
      expect(written.edges.flatMap(({ source, target }) => [source, target]).filter((id) => !ids.includes(id))).toEqual(
        [],
      )
    },
  )
  await fc.assert(losesNothing, { seed: 1, numRuns: 300 })
  expect(rowCount).toBeGreaterThan(1_000)
})
