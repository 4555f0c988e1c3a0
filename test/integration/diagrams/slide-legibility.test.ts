/** Measures the slides of the built-in machines, of the lessons and of the other views. */
import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { drawCommand } from '#cli/commands/draw'
import { builtInMachines } from '#machines/catalogue'
import { layoutSequenceSlides } from '#runtime/diagrams/sequence/slide-layout'
import { renderSlideSvg } from '#runtime/diagrams/slides'
import { describeStatechart } from '#runtime/diagrams/statechart/model'
import { toStatechartFigure } from '#runtime/diagrams/statechart/render-svg'
import { layoutStatechartSlides } from '#runtime/diagrams/statechart/slide-layout'
import { renderSlides } from '#runtime/diagrams/steps'
import { renderRect, renderText } from '#runtime/diagrams/svg'
import { lifecycleMachines } from '#runtime/inspection/lifecycle/machines'
import { runCliCommand } from '#test/support/cli'
import { findSlideDefects } from '#test/support/slide-geometry'
import { sampleRows, soakRows } from '#test/support/soak'
import { findGeometryDefects } from './geometry.ts'

const LESSONS = [...readFileSync('docs/lessons.md', 'utf8').matchAll(/^npx orrery draw (.*) --out \S+$/gm)]
const OTHER_VIEWS = [
  'docs/examples/lessons/lost-node.ts --timeline',
  'docs/examples/lessons/lost-node.ts --sequence',
  ...soakRows('docs/examples/shop --timeline'),
  'docs/examples/pod/web.yaml --messages',
  'docs/examples/scenarios/rollback.ts --lifecycle pods',
  'replicaset --overlay docs/examples/pod/web.yaml',
  '--architecture',
]

test.each(sampleRows([...builtInMachines, ...lifecycleMachines], 2))(
  'the slides of $id are legible',
  async (machine) => {
    const layouts = await layoutStatechartSlides(describeStatechart(machine), {})
    const slides = renderSlides<true>(
      layouts.map((layout) => toStatechartFigure(layout)),
      {},
    )
    expect(slides.flatMap(findSlideDefects)).toEqual([])
    // A slide may begin in the middle of a machine.
    expect(layouts.flatMap(findGeometryDefects).filter((defect) => !defect.endsWith('start at the top'))).toEqual([])
  },
)

test.each([...sampleRows(LESSONS, 1).map(([, line = '']) => line), ...OTHER_VIEWS])(
  'the slides of %s are legible',
  async (line) => {
    const { code, out } = await runCliCommand(drawCommand(), ...line.split(' '), '--slide', '--format', 'html')
    const slides = out.match(/<svg.*?<\/svg>/gs) ?? []
    expect([code, slides.length > 0]).toEqual([0, true])
    expect(slides.flatMap(findSlideDefects)).toEqual([])
  },
)

test('a sequence is split at its notes, repeats its lanes and loses no row', () => {
  const lanes = ['client', 'server', 'database']
  const row = { step: 0, atMs: 1, from: 'client', to: 'server' }
  const createSection = (name: string, length: number) => [
    { ...row, to: 'client', kind: 'note' as const, label: `${name} ${'and so on '.repeat(20)}` },
    ...Array.from({ length }, (_, i) => ({ ...row, label: `${name}-${i}` })),
  ]
  const messages = [...createSection('first', 6), ...createSection('second', 12)]
  const slides = renderSlides<true>(layoutSequenceSlides({ lanes, messages, omitted: 0 }, 'Calls'), {})
  expect(slides.map((svg) => svg.match(/>\w+-\d+</g)?.length)).toEqual([6, 12])
  for (const svg of slides) expect(svg).toMatch(/>client<.*>server<.*>database</s)
  expect(slides.flatMap(findSlideDefects)).toEqual([])
})

test('a concluding note stays on the slide of the rows before it', () => {
  const row = { step: 0, atMs: 1, from: 'client', to: 'server', label: 'call' }
  const createRows = () => Array.from({ length: 10 }, () => ({ ...row }))
  const note = { ...row, to: 'client', kind: 'note' as const }
  const messages = [...createRows(), { ...note, label: 'Result' }, { ...note, atMs: 2, label: 'Next' }, ...createRows()]
  const slides = layoutSequenceSlides({ lanes: ['client', 'server'], messages, omitted: 0 }, 'Calls')
  expect(slides.map(({ elements }) => elements.join().match(/Result|Next/g))).toEqual([['Result'], ['Next']])
})

const text = (x: number) => renderText(['some text'], { x, y: 10 })
const box = renderRect({ x: 0, y: 0, width: 30, height: 30 }, 'box')

test.each([
  ['is below 14 px', 1_100, [text(0)]],
  ['overlaps "some text"', 1_000, [text(0), text(20)]],
  ['is clipped', 1_000, [text(990)]],
  ['is covered', 1_000, [text(0), box]],
  ['overflows its box', 1_000, [box, text(0)]],
])('the measurement finds text that %s', (defect, width, elements) => {
  const svg = renderSlideSvg({ title: 'Title', width, height: 100, elements, notes: [] }, '', 'light')
  expect(findSlideDefects(svg)).toContain(`"some text" ${defect}`)
})
