import { expect, test } from 'vitest'
import { type Flowchart, renderFlowchartMermaid, renderFlowchartSvg } from '#runtime/diagrams/flowchart'
import { readSvgSize } from '#runtime/diagrams/svg'

function createChart(titles: readonly string[], links: readonly (readonly [number, number])[]): Flowchart {
  const text = { lines: ['Deployment, 2 to 10 pods'], problems: [] }
  return {
    title: 'Application',
    boxes: titles.map((title, i) => ({ ...text, id: String(i), title, isPill: false })),
    arrows: links.map(([from, to]) => ({
      from: String(from),
      to: String(to),
      lines: [],
      problems: [],
      isDashed: false,
    })),
    legend: ['The legend.'],
  }
}

const NUMBERS = Array.from({ length: 30 }, (_, i) => i)

test.for([
  ['no arrow', []],
  ['a chain', NUMBERS.slice(1).map((i) => [i - 1, i] as const)],
  ['a fan', NUMBERS.slice(1).map((i) => [0, i] as const)],
  ['a chain that ends in a fan', NUMBERS.slice(1).map((i) => [Math.min(i - 1, 12), i] as const)],
] as const)('30 boxes with %s fit on a screen', async ([, links]) => {
  const titles = NUMBERS.map((i) => `recommendation-service-${i}`)
  const svg = await renderFlowchartSvg(createChart(titles, links))
  expect(readSvgSize(svg).width).toBeLessThanOrEqual(1_600)
  expect(svg.match(/class="box"/g)).toHaveLength(30)
  expect(svg.match(/class="head"/g) ?? []).toHaveLength(links.length)
})

test('names stay text, and similar names stay separate boxes', async () => {
  const chart = createChart(['<i>"a"', 'a-b', 'a.b'], [[1, 2]])
  expect(await renderFlowchartSvg(chart)).toContain('>&lt;i&gt;&quot;a&quot;<')
  const mermaid = renderFlowchartMermaid(chart)
  expect(mermaid).toContain('<b>#60;i#62;#34;a#34;</b>')
  expect(mermaid).toContain('n_a_b --> n_a_b__2')
  expect(mermaid).toContain('legend["The legend."]')
})
