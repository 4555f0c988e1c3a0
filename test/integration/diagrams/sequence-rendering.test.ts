/** Renders hand-written sequence diagrams in each format. */
import { expect, test } from 'vitest'
import type { SequenceDiagram, SequenceMessage } from '#runtime/diagrams/sequence'
import { markCursor, placeCursor } from '#runtime/diagrams/sequence/cursor'
import { renderSequenceMermaid } from '#runtime/diagrams/sequence/render-mermaid'
import { renderSequencePane } from '#runtime/diagrams/sequence/render-pane'
import { renderSequenceSvg } from '#runtime/diagrams/sequence/render-svg'
import { layoutSequenceSlides } from '#runtime/diagrams/sequence/slide-layout'
import { renderSlides } from '#runtime/diagrams/steps'
import { measureText } from '#runtime/diagrams/text'
import { findSlideDefects, findTextDefects, getPrintedTextPt, listShapes } from '#test/support/slide-geometry'

function createRow(step: number, label: string, fields?: Partial<SequenceMessage>): SequenceMessage {
  return { step, atMs: 5_000 + step * 100, from: 'api', to: 'api', label, ...fields }
}

const folded = [createRow(50, 'start web-A2'), createRow(52, 'stop web-A2')]
const diagram: SequenceDiagram = {
  lanes: ['client', 'etcd', 'api', 'kubelet/node-1'],
  laneTitles: { 'kubelet/node-1': 'kubelet' },
  groups: [{ title: 'control plane', lanes: ['etcd', 'api'] }],
  names: [1, 2, 3].map((index) => ({ short: `web-A${index}`, full: `web-5f-${index}`, colourIndex: index })),
  caption: 'Not drawn: reads.',
  originMs: 5_000,
  omitted: 0,
  messages: [
    createRow(0, 'apply', { kind: 'command' }),
    createRow(1, 'create web-A1, web-A10', { from: 'client', number: 1, storedIn: 'etcd', steps: [1, 3] }),
    createRow(2, 'watch', { to: 'kubelet/node-1', kind: 'watch', number: 2 }),
    createRow(4, 'reject', { number: 3, sublabel: '<none>; #1', isFailure: true }),
    createRow(50, '5s later', { kind: 'wait' }),
    createRow(50, 'again for web-A2', { kind: 'fold', folded, repeats: [2, 3] }),
    createRow(60, 'done', { to: 'client', number: 4 }),
  ],
}

test('Mermaid has the numbers, groups, caption and key, and escapes its own syntax', () => {
  expect(renderSequenceMermaid(diagram)).toBe(`sequenceDiagram
  participant p0 as client
  box transparent control plane
  participant p1 as etcd
  participant p2 as api
  end
  participant p3 as kubelet
  Note over p0,p3: 0s apply
  p0->>p2: 1. create web-A1, web-A10
  p2->>p1: store
  p2-->>p3: 2. watch
  Note over p2: 3. reject (#60;none#62;#59; #35;1)
  Note over p0,p3: 5s later
  Note over p0,p3: again for web-A2
  p2->>p0: 4. done
  Note over p0,p3: Not drawn: reads.<br/>web-A1=web-5f-1, web-A2=web-5f-2
`)
})

test('an SVG has the only command as its title, each number on its sender, and the lanes once', () => {
  const shapes = listShapes(renderSequenceSvg(diagram))
  const find = (text: string) => shapes.filter((shape) => shape.text === text)
  const getCentre = (text: string) => find(text).map(({ x, width }) => Math.round(x + width / 2))[0]
  expect(find('apply')[0]?.y).toBeLessThan(Number(find('control plane')[0]?.y))
  expect(['1', '2', '4'].map(getCentre)).toEqual(['client', 'api', 'api'].map(getCentre))
  expect(find('kubelet')).toHaveLength(1)
  expect(find('0.4s')).toHaveLength(1)
})

test('the brackets of overlapping repetitions stand side by side', () => {
  const steps = [1, 2, 3, 4].map((number) => createRow(number, 'step', { number }))
  const fold = (first: number, last: number) => createRow(9, 'again', { kind: 'fold', repeats: [first, last] })
  const svg = renderSequenceSvg({ ...diagram, messages: [...steps, fold(2, 3), fold(1, 3), fold(1, 3), fold(4, 4)] })
  const [outer, inner, separate, ...others] = [...svg.matchAll(/"line fold" d="M([\d.]+)/g)].map(([, x]) => Number(x))
  expect(inner).toBeGreaterThan(Number(outer) + 4)
  expect([separate, others]).toEqual([outer, []])
})

test('only whole short names are coloured', () => {
  const chips = renderSequenceSvg(diagram).matchAll(/class="chip".*?<text.*?>(.*?)</g)
  expect([...chips].map(([, name]) => name)).toEqual(['web-A1', 'web-A2'])
})

test.each([
  ['short labels', 'stop (web-A1)'],
  ['long sentences', 'wait for web-A1, and then '.repeat(12)],
  ['words that are longer than a line', 'W0'.repeat(100)],
])('%s are legible in every kind of row and between any lanes', (_name, label) => {
  const { lanes } = diagram
  const arrows = lanes.flatMap((from) => lanes.map((to) => ({ from, to, number: 1_234 })))
  const writes = lanes.map((from) => ({ from, number: 1, storedIn: 'etcd' }))
  const rows = [...diagram.messages, ...arrows, ...writes]
  const crowded = { ...diagram, messages: rows.map((row, i) => createRow(i, '', { ...row, label, sublabel: label })) }
  expect(findTextDefects(renderSequenceSvg(crowded))).toEqual([])
  expect(renderSlides<true>(layoutSequenceSlides(crowded, 'Title'), {}).flatMap(findSlideDefects)).toEqual([])
})

test.each([4, 9, 10, 14, 24])('%i lanes and a long reason for a wait fit a page', (count) => {
  const titles = ['kube-apiserver', 'horizontal-pod-autoscaler-controller', 'kubelet/node-1', 'cloud-api']
  const lanes = Array.from({ length: count }, (_, i) => `lane${i}`)
  const laneTitles = Object.fromEntries(lanes.map((lane, i) => [lane, titles[i % titles.length] ?? '']))
  const label = 'update the load balancer of Service default/web'
  const wait = '1m30s later: the time for which the pod tolerates a node that is unreachable'
  const messages = [
    ...lanes.map((from, i) => createRow(i, label, { from, to: lanes[i + 1] ?? from, number: i + 1 })),
    createRow(50, wait, { kind: 'wait' }),
  ]
  const svg = renderSequenceSvg({ lanes, laneTitles, messages, omitted: 0 })
  expect(getPrintedTextPt(svg)).toBeGreaterThanOrEqual(7)
  expect(findTextDefects(svg)).toEqual([])
  expect(listShapes(svg).find(({ text }) => text === wait)?.width).toBe(measureText(wait, 'name'))
})

test.each([
  ['in a row for several messages', 3, { current: 1, isOpen: false, previousStep: 0, nextStep: 4 }],
  ['before a fold', 49, { current: 4, isOpen: false, previousStep: 2, nextStep: 50 }],
  ['at the start of a fold', 50, { current: 50, isOpen: true, previousStep: 4, nextStep: 52 }],
  ['at the end of a fold', 59, { current: 52, isOpen: true, previousStep: 50, nextStep: 60 }],
  ['after a fold', 60, { current: 60, isOpen: false, previousStep: 52, nextStep: undefined }],
])('a cursor %s finds its row and the neighbours', (_name, step, expected) => {
  const { rows, currentRow, ...neighbours } = placeCursor(diagram.messages, step)
  const isOpen = folded.every((row) => rows.includes(row))
  expect({ current: currentRow?.step, isOpen, ...neighbours }).toEqual(expected)
  expect(rows).toContain(currentRow)
})

test.each([
  [0, 5_000, 'apply'],
  [4, 5_400, 'reject'],
  [49, 9_900, '5s later'],
  [52, 10_200, 'again for web-A2'],
  [99, 20_000, 'done'],
])('a picture that is saved at step %i and %i ms marks the moment below "%s"', (step, atMs, label) => {
  const marked = markCursor(diagram, step, atMs)
  expect(marked.messages[marked.messages.findIndex(({ kind }) => kind === 'cursor') - 1]?.label).toBe(label)
  expect(renderSequenceSvg(marked)).toMatch(/class="taken active".*>The moment shown/)
  expect(renderSequenceMermaid(marked)).toContain(`Note over p0,p3: ${(atMs - 5_000) / 1_000}s The moment shown`)
})

test('a low pane keeps at least three words of a detail that it cuts, or else none', () => {
  const sublabel = 'w1 w2 w3 w4 w5 w6 w7 w8 w9 w10 w11 w12 w13 w14 w15 w16 w17 w18 w19 w20'
  const keptCounts = Array.from({ length: 30 }, (_, length) => {
    const messages = [createRow(1, `take ${'a '.repeat(length)}out`, { number: 1, sublabel })]
    const svg = renderSequencePane({ ...diagram, messages }, { width: 500, height: 400 })
    return new Set(svg.replaceAll(/<title>.*?<\/title>|<[^>]*>/gs, ' ').match(/\bw\d+/g)).size
  })
  expect(keptCounts).toEqual(expect.arrayContaining([0, 3]))
  expect(keptCounts.filter((count) => count === 1 || count === 2)).toEqual([])
})
