/** Lets Mermaid and Graphviz draw names that look like their own syntax, and reads the texts of the pictures. */
import { instance } from '@viz-js/viz'
import { expect, type TestContext, test } from 'vitest'
import { createMachine } from 'xstate'
import { importTool } from '#cli/dev/optional-tools'
import { escapeMermaid, escapePlantUml } from '#runtime/diagrams/escape'
import { renderSequenceMermaid } from '#runtime/diagrams/sequence/render-mermaid'
import { drawStatechart } from '#runtime/public-api/diagrams'
import { skipWithoutTools } from '#test/support/prerequisites'

const NAMES = [
  ...['__init__', '*draft*', 'a*b*c', '`code`', '~~old~~', '[a](b)', '- item', '1) item', '$$x$$', 'fa:fa-car'],
  ...['direction LR', 'end note', '[[fork]]', '<<choice>>', 'wrap: on', 'style a:b;c', '%%{init}%%'],
  ...['&amp; #65;', '"a" <b>', String.raw`a\nb\N`],
]

const ENTITIES: Record<string, string> = { lt: '<', gt: '>', amp: '&', quot: '"' }
const decodeXml = (text: string): string =>
  text.replaceAll(/&(#?)(\w+);/g, (_, hash, code) => (hash ? String.fromCodePoint(code) : (ENTITIES[code] ?? '')))
const countTexts = (svg: string, text: string): number =>
  [...svg.matchAll(/<text[ >].*?<\/text>/gs)].filter(([each]) => decodeXml(each.replaceAll(/<.*?>/g, '')) === text)
    .length

async function renderMermaid(context: TestContext, text: string): Promise<string> {
  skipWithoutTools(context)
  const { render } = await importTool<{ render(id: string, text: string): Promise<{ svg: string }> }>('mermaid')
  return (await render('picture', text)).svg
}

/** Both a state and an event have the name. */
const createNamed = (name: string) =>
  createMachine({ id: 'm', initial: 'start', states: { start: { on: { [name]: '#end' } }, [name]: { id: 'end' } } })

test.for(NAMES)('Mermaid shows %s as it is', async (name, context) => {
  const statechart = await drawStatechart(createNamed(name), { format: 'mermaid' })
  expect(countTexts(await renderMermaid(context, statechart), name), statechart).toBe(2)

  const flowchart = `flowchart LR\na("${escapeMermaid(name)}") -->|"${escapeMermaid(name)}"| b`
  expect(countTexts(await renderMermaid(context, flowchart), name), flowchart).toBe(2)

  const messages = [{ step: 0, atMs: 0, from: name, to: name, label: name, kind: 'note' } as const]
  const sequence = renderSequenceMermaid({ lanes: [name], messages, omitted: 0 })
  // A lane has its title at both ends.
  expect(countTexts(await renderMermaid(context, sequence), name), sequence).toBe(3)
})

test('Graphviz shows each name as it is', async () => {
  const graphviz = await instance()
  for (const name of NAMES) {
    const dot = await drawStatechart(createNamed(name), { format: 'dot' })
    expect(countTexts(graphviz.renderString(dot, { format: 'svg' }), name), dot).toBe(2)
  }
})

// PlantUML needs Java. Version 1.2026.10 draws each text on the right as the one on the left.
test.each([
  ['//a//', '&#47;&#47;a&#47;&#47;'],
  ['a--b--c', 'a&#45;&#45;b&#45;&#45;c'],
  ['__init__', '&#95;&#95;init&#95;&#95;'],
  ['[[a]]', '&#91;&#91;a]]'],
  ['* a ~b', '&#42; a &#126;b'],
  ["a /' b", 'a /&#39; b'],
  ['&#65;', '&#38;#65;'],
  ['end note', '&#101;nd note'],
])('PlantUML gets %s as %s', (name, escaped) => {
  expect(escapePlantUml(name)).toBe(escaped)
})

test.each([escapeMermaid, escapePlantUml])('%o leaves ordinary labels readable', (escapeText) => {
  const label = 'SIGN_IN [a-b and c.d] / log (to H*)'
  expect(escapeText(label)).toBe(label)
})
