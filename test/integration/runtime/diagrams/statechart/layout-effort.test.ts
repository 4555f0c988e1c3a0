/** Counts the calls of ELK, which take nearly all the time of a drawing. */
import { beforeEach, expect, onTestFinished, test } from 'vitest'
import { createMachine } from 'xstate'
import { setProgressListener } from '#runtime/actor-system/observation/progress'
import { type LayoutCache, setLayoutCache } from '#runtime/diagrams/elk'
import { PAGE_SIZE } from '#runtime/diagrams/page'
import { fitsOnSlide } from '#runtime/diagrams/slides'
import { layoutAllStatechartViews } from '#runtime/diagrams/statechart/draw'
import { estimateLayout } from '#runtime/diagrams/statechart/estimate'
import { layoutStatechart, layoutStatechartView } from '#runtime/diagrams/statechart/layout'
import { SPACIOUS } from '#runtime/diagrams/statechart/layout-style'
import { describeStatechart } from '#runtime/diagrams/statechart/model'
import { layoutStatechartSlides } from '#runtime/diagrams/statechart/slide-layout'
import { createStatechartView } from '#runtime/diagrams/statechart/view'
import { findGeometryDefects } from '#test/integration/diagrams/geometry'
import { createTangledMachineConfig } from '#test/support/tangled-machine'

/** Each call of ELK adds an entry. */
const cache: LayoutCache = new Map()

beforeEach(() => {
  cache.clear()
  setLayoutCache(cache)
  return () => setLayoutCache(undefined)
})

const createStates = (length: number, createState: (i: number) => object) => ({
  initial: 's0',
  states: Object.fromEntries(Array.from({ length }, (_, i) => [`s${i}`, createState(i)])),
})

/** Every other state can go back, and every fourth can skip two states. */
const createChain = (length: number) =>
  createStates(length, (i) => ({
    on: {
      next: `s${(i + 1) % length}`,
      ...(i % 2 === 1 && { back: `s${i - 1}` }),
      ...(i % 4 === 0 && { skip: `s${(i + 3) % length}` }),
    },
  }))

const createHub = (length: number) => {
  const exits = Array.from({ length: length - 1 }, (_, i) => [`open${i + 1}`, `s${i + 1}`])
  return createStates(length, (i) => ({ on: i === 0 ? Object.fromEntries(exits) : { [`close${i}`]: 's0' } }))
}

/** An arrow leads from each chain into the middle of the next one. */
const createNested = (length: number) =>
  createStates(length, (i) => ({ ...createChain(10), on: { [`jump${i}`]: `s${(i + 1) % length}.s5` } }))

const describe = (config: object) => describeStatechart(createMachine({ id: 'sample', ...config }))

test.each([
  ['a chain that no style fits on a page', createChain(20)],
  [
    '20 states with many crossings',
    createStates(20, (i) => ({ on: { next: `s${(i + 1) % 20}`, jump: `s${(i * 7 + 3) % 20}` } })),
  ],
  ['100 nested states', createNested(10)],
])('%s takes one layout, which has no defect but its width', async (_, config) => {
  const layout = await layoutStatechart(describe(config), { depth: Infinity })
  expect(cache.size).toBe(1)
  expect(findGeometryDefects(layout).filter((defect) => !defect.includes('below 11 px'))).toEqual([])
})

test.each([
  [
    '100 states that each lead far back',
    2,
    createStates(100, (i) => ({ on: { next: `s${(i + 1) % 100}`, back: `s${i >> 1}` } })),
  ],
  [
    '12 states that each lead to all later ones',
    2,
    createStates(12, (i) => ({
      on: Object.fromEntries(
        Array.from({ length: 11 - i }, (_, j) => [`skip from ${i} over ${j} steps of the wizard`, `s${i + j + 1}`]),
      ),
    })),
  ],
  ['a hub with 80 spokes', 3, createHub(81)],
])('a tangle of %s takes %i layouts, and then has no defect', async (_, count, config) => {
  const layout = await layoutStatechart(describe(config), { depth: Infinity })
  expect(cache.size).toBe(count)
  expect(findGeometryDefects(layout)).toEqual([])
})

test('the search for a page ends with the first simple placement, if that is far taller than the best layout', async () => {
  const layout = await layoutStatechart(describe(createTangledMachineConfig()), { depth: Infinity })
  // One layout for a screen, three seeds against its crossings, and five of the seven styles for a page.
  expect(cache.size).toBe(9)
  expect(layout.width).toBeLessThanOrEqual(PAGE_SIZE.width)
})

test('styles that give ELK the same graph share a layout', async () => {
  const view = createStatechartView(describe(createChain(4)))
  await layoutStatechartView(view, SPACIOUS)
  await layoutStatechartView(view, { ...SPACIOUS, textWidthPx: 300 })
  expect(cache.size).toBe(1)
})

test('states with the same inside share a layout, and keep their own names', async () => {
  const statechart = describe(createStates(4, () => createChain(8)))
  const [, ...insides] = await layoutAllStatechartViews(statechart, { depth: 1 })
  const sizeForAll = cache.size
  cache.clear()
  await layoutStatechart(statechart, { depth: 1 })
  await layoutStatechart(statechart, { depth: 1, focus: 's3' })
  expect(sizeForAll).toBe(cache.size)
  expect(insides.map(({ nodes }) => nodes[0]?.id)).toEqual(['state:s0', 'state:s1', 'state:s2', 'state:s3'])
  expect(insides.flatMap((layout) => findGeometryDefects(layout))).toEqual([])
})

test.each([
  [16, 2],
  [17, 1],
])('with %i states in a group, the slow and the quick placement take %i layouts', async (length, count) => {
  const view = createStatechartView(describe(createChain(length)))
  for (const placement of ['NETWORK_SIMPLEX', 'LINEAR_SEGMENTS'])
    await layoutStatechartView(view, { ...SPACIOUS, placement })
  expect(cache.size).toBe(count)
})

test('a layout reports its progress', async () => {
  const reports: string[][] = []
  setProgressListener((work) => reports.push(Array.from(work, (describeWork) => describeWork())))
  onTestFinished(() => setProgressListener(undefined))
  await layoutAllStatechartViews(describe(createStates(1, () => createChain(2))), { depth: 1 })
  expect([reports[0], reports.at(-1)]).toEqual([['laying out sample'], ['laying out sample: s0']])
})

test.each(['DOWN', 'RIGHT'])('the least size of a chain that runs %s is a close lower bound', async (direction) => {
  const view = createStatechartView(describe(createChain(8)))
  const style = { ...SPACIOUS, direction, isCompact: true }
  const side = direction === 'DOWN' ? 'height' : 'width'
  const share = estimateLayout(view, style).minSize[side] / (await layoutStatechartView(view, style))[side]
  expect(share).toBeGreaterThan(0.7)
  expect(share).toBeLessThanOrEqual(1)
})

test('a split into slides takes a few layouts for each, and keeps every transition', async () => {
  const statechart = describe(createChain(50))
  const slides = await layoutStatechartSlides(statechart, {})
  expect(slides.length).toBeLessThanOrEqual(5)
  expect(cache.size).toBeLessThanOrEqual(30)
  expect(slides.filter((slide) => !fitsOnSlide(slide))).toEqual([])
  expect(slides.flatMap(({ edges }) => edges.flatMap(({ transitions }) => transitions))).toHaveLength(
    statechart.transitions.length,
  )
})
