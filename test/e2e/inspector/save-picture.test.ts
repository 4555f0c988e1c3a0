/** Saves each picture of a report that is opened from a file, and renders the files outside the browser. */

import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { Resvg } from '@resvg/resvg-js'
import type { Page } from 'playwright-core'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { drawCommand } from '#cli/commands/draw'
import { writeReport } from '#cli/public-api/node'
import { createCluster } from '#runtime/cluster/create'
import { readSvgSize } from '#runtime/diagrams/svg'
import { selectSequence } from '#runtime/inspection/pictures/sequence'
import { recordTrace } from '#runtime/inspection/recording/recorder'
import type { RecordedTrace } from '#runtime/inspection/trace/trace'
import { createTempDirectory, runCliCommand } from '#test/support/cli'
import { chooseForm, click, closeBrowser, expectText, openPage, poll } from './pages.ts'

const file = join(createTempDirectory(), 'report.html')
const url = pathToFileURL(file).href
let trace: RecordedTrace

beforeAll(async () => {
  const cluster = createCluster({ nodes: 2 })
  trace = recordTrace(cluster, () => {
    cluster.kubectl('create deployment web --image=nginx --replicas=6')
    cluster.run('10s')
    cluster.kubectl('set image deployment/web nginx=nginx:1.28')
    cluster.run('20s')
  })
  await writeReport(trace, file)
})
afterAll(closeBrowser)

async function choose(page: Page, kind: string, item: string): Promise<void> {
  await page.keyboard.press('Escape')
  await click(page, `Save the ${kind}`)
  await click(page, item)
}

async function save(page: Page, kind: string, item: string): Promise<Buffer> {
  const [download] = await Promise.all([page.waitForEvent('download'), choose(page, kind, item)])
  return readFileSync(await download.path())
}

/** Returns the SVG, once a renderer without HTML has accepted it. */
async function saveSvg(page: Page, kind: string): Promise<string> {
  const svg = String(await save(page, kind, 'Save as SVG'))
  expect(new Resvg(svg, { font: { loadSystemFonts: false } })).toMatchObject(readSvgSize(svg))
  expect(svg).not.toMatch(/foreignObject|var\(|color\(|href=/)
  return svg
}

async function copyMermaid(page: Page, kind: string): Promise<string> {
  await page.evaluate(
    'window.copied = undefined; void (navigator.clipboard.writeText = async (text) => { copied = text })',
  )
  await choose(page, kind, 'Copy as Mermaid')
  await expectText(page.locator('.save-menu:popover-open p')).toBe('Copied.')
  return page.evaluate<string>('copied')
}

test('a statechart is saved with its marks, and copied as orrery draw prints it', async (context) => {
  const page = await openPage(context, `${url}#component=kube-scheduler/cp-1`)
  const svg = await saveSvg(page, 'statechart')
  expect(svg).toMatch(/class="[^"]*active/)
  expect(svg).toMatch(/class="[^"]*taken/)
  expect(svg).toContain('Orange arrows led to its latest change')
  const png = await save(page, 'statechart', 'Save as PNG')
  await poll(() => page.locator('.save-menu:popover-open').count()).toBe(0)
  const { width, height } = readSvgSize(svg)
  expect([png.readUInt32BE(16), png.readUInt32BE(20)]).toEqual([2 * width, 2 * height])

  await page.getByTitle('Show the whole component').click()
  expect(await saveSvg(page, 'picture')).toContain('>kube-scheduler/cp-1<')

  await page.goto(`${url}#machine=deployment`)
  await expectText(page.locator('.canvas')).toContain('Create ReplicaSet')
  expect(await saveSvg(page, 'statechart')).toMatch(/^<text class="heading"[^>]*>[^<]*Deployment/im)
  const { out } = await runCliCommand(drawCommand(), 'deployment', '--format', 'mermaid')
  expect(await copyMermaid(page, 'statechart')).toBe(out)
  await chooseForm(page, 'Full')
  await poll(() => page.locator('.canvas.whole').count()).toBe(0)
  expect(await saveSvg(page, 'statechart')).toMatch(/^<text class="heading"[^>]*>deployment</m)
  expect(await copyMermaid(page, 'statechart')).toMatch(/^stateDiagram-v2\n.*choosingStrategy/s)
})

test('the whole sequence is saved, and one that is too long for a PNG says so', async (context) => {
  const page = await openPage(context, `${url}#view=sequence`)
  await page.getByLabel('Each message').check()
  const rowCount = selectSequence(trace, { messages: true, limit: Infinity }).messages.filter(
    ({ kind }) => kind !== 'wait',
  ).length
  expect(rowCount).toBeGreaterThan(300)
  const svg = await saveSvg(page, 'sequence')
  expect(svg.match(/data-step=/g)).toHaveLength(rowCount + 1)
  expect(svg).toContain('The moment shown')

  await page.evaluate(`void (navigator.clipboard.writeText = () => Promise.reject(new Error('denied')))`)
  expect(String(await save(page, 'sequence', 'Copy as Mermaid'))).toMatch(/^sequenceDiagram\n.*kube-apiserver/s)

  await page.getByLabel('Heartbeats and Raft').check()
  await choose(page, 'sequence', 'Save as PNG')
  await expectText(page.locator('.save-menu:popover-open p')).toMatch(/too large for a PNG\. Save it as SVG/)
})

test('the Map is saved with what is scrolled out of sight, and the timeline with its lanes', async (context) => {
  const page = await openPage(context, `${url}#component=kubelet/node-2&step=${trace.steps.length - 1}`, {
    viewport: { width: 1_280, height: 360 },
  })
  await page.locator('.leg').first().waitFor({ state: 'attached' })
  const map = await saveSvg(page, 'map')
  for (const text of ['controller-manager', 'node-2', 'Nodes', '6/6 ready']) expect(map).toContain(`>${text}<`)
  expect(map).toContain('<path')
  expect(map).not.toContain('Why?')
  const lowestText = Math.max(...[...map.matchAll(/<text [^>]* y="([\d.]+)"/g)].map(([, y]) => Number(y)))
  const panel = await page.locator('.map-panel').boundingBox()
  expect(lowestText - Number(panel?.y)).toBeGreaterThan(Number(panel?.height))
  expect(lowestText - Number(panel?.y)).toBeLessThan(readSvgSize(map).height)

  const timeline = await saveSvg(page, 'timeline')
  for (const text of ['kubelet', 'web', 'web-A1', 'web-B6']) expect(timeline).toContain(`>${text}<`)
  expect(timeline).toMatch(
    new RegExp(
      `class="cursor taken" data-step="${trace.steps.length - 1}".*<text[^>]*>at [\\d.]+s: The moment shown →<`,
    ),
  )

  // A phone's limit on the area of a canvas shows only in that nothing is drawn.
  await page.evaluate('void (CanvasRenderingContext2D.prototype.drawImage = () => {})')
  await choose(page, 'timeline', 'Save as PNG')
  await expectText(page.locator('.save-menu:popover-open p')).toContain('too large for a PNG')
})

test("a user's text stays text in each file, even with characters that XML forbids", async (context) => {
  const cluster = createCluster({ nodes: 1 })
  const recorded = recordTrace(cluster, () => {
    cluster.note('</text><script>alert(1)</script>;\n%%{init}%% \uffff \ud83d')
    cluster.kubectl(`create configmap a '--from-literal=a=</text><script>&'`)
  })
  const other = join(createTempDirectory(), 'text.html')
  await writeReport(recorded, other)
  const commandStep = recorded.markers.find(({ kind }) => kind === 'command')?.step
  const page = await openPage(context, `${pathToFileURL(other).href}#step=${commandStep}`)
  await expectText(page.locator('.map-caption')).toContain('<script>')
  const map = await saveSvg(page, 'map')
  await page.keyboard.press('Escape')
  await click(page, 'Sequence')
  for (const svg of [map, await saveSvg(page, 'sequence')]) {
    expect(svg).toContain('&lt;script&gt;')
    expect(svg).not.toContain('<script')
  }
  expect(String(await save(page, 'sequence', 'Save as PNG'))).toMatch(/^.PNG/)
  const mermaid = await copyMermaid(page, 'sequence')
  expect(mermaid).toContain('#60;script#62;')
  expect(mermaid).not.toMatch(/<script|%%/)
})
