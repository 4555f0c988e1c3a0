/** The map, its statechart, and the geometry of the sequence view. */

import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import type { Page } from 'playwright-core'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { createSampleManifest } from '#cli/inspector/sample-manifest'
import { writeReport } from '#cli/library/node'
import { createCluster } from '#cluster/create'
import { listChanges } from '#inspection/changes/changes'
import { recordTrace } from '#inspection/recording/recorder'
import type { RecordedTrace } from '#inspection/trace/trace'
import { createTempDirectory } from '#test/support/cli'
import { traceStoreOutage } from '#test/support/store'
import { startTransaction } from '../../../docs/examples/two-phase-commit/transaction.ts'
import { click, closeBrowser, expectText, getRegion, listMapDefects, openPage, poll } from './pages.ts'

const directory = createTempDirectory()
/** The binding of a pod, in a cloud cluster with three control planes and more nodes than get a card. */
let url: string
let fallbackUrl: string
/** The creation of the Deployment by kubectl apply, which has no main flow. */
let applyUrl: string

async function write(name: string, trace: RecordedTrace): Promise<string> {
  await writeReport(trace, join(directory, name))
  return pathToFileURL(join(directory, name)).href
}

beforeAll(async () => {
  const cluster = createCluster({ nodes: 9, controlPlanes: 3, cloud: 'gcp', zones: 3 })
  const trace = recordTrace(cluster, () => {
    cluster.apply(`${createSampleManifest(1)}      nodeSelector: { kubernetes.io/hostname: node-8 }`)
    cluster.waitForReady({ stableFor: 0 })
  })
  const binding = listChanges(trace).find(({ label }) => label === 'bind to node-8')
  url = `${await write('large.html', trace)}#view=map&step=${binding?.step}&change=${binding?.id}`
  const creation = listChanges(trace).find(({ key }) => key.startsWith('replicasets'))
  fallbackUrl = url.replace(/step=.*/, `step=${creation?.step}&change=${creation?.id}`)
  const applied = listChanges(trace).find(({ key }) => key.startsWith('deployments'))
  applyUrl = url.replace(/step=.*/, `step=${applied?.step}&change=${applied?.id}`)
})
afterAll(closeBrowser)

/** Lists the arrows as `from to`, without the names of control plane hosts. */
const listLegs = async (page: Page) =>
  (await page.evaluate<string[]>(`[...document.querySelectorAll('[data-leg]')].map((leg) => leg.dataset.leg)`)).map(
    (leg) => leg.replaceAll(/\/cp-\d/g, ''),
  )

test('a change travels from its writer to its watchers, in light and dark at both widths', async (context) => {
  const page = await openPage(context, url, { reducedMotion: 'reduce' })
  await expectText(page.locator('.flow-label.main')).toMatch(/^bind to node-8 Pod web-/)
  await poll(() => listLegs(page)).toEqual(
    expect.arrayContaining(['kube-scheduler kube-apiserver', 'kube-apiserver etcd', 'kube-apiserver kubelet/node-8']),
  )
  await page.locator('.canvas .active[data-state=binding]').waitFor()
  await expectText(page.getByLabel('Transitions taken')).toContain('→ binding  [rate limiter allows request]')
  expect(await page.locator('.tiles').count()).toBe(3)
  expect(await page.locator('.tile').count()).toBe(9)
  expect(await page.locator('.nodes .host').count()).toBe(3)
  const getOrder = (host: string) =>
    getRegion(page, host)
      .locator('.chip')
      .evaluateAll((chips) => chips.map((chip) => chip.firstChild?.textContent))
  expect(await getOrder('cp-3')).toEqual(await getOrder('cp-1'))
  expect(await getOrder('node-8')).toEqual(['kubelet', 'containerd', 'kube-proxy'])
  await getRegion(page, 'node-8').getByRole('button', { name: '2 more' }).click()
  await poll(() => getOrder('node-8')).toEqual(['kubelet', 'containerd', 'kube-proxy', 'netfilter', 'flanneld'])
  for (const [colorScheme, accent] of [
    ['light', 'rgb(180, 83, 9)'],
    ['dark', 'rgb(245, 176, 76)'],
  ] as const)
    for (const width of [1_440, 1_024]) {
      await page.emulateMedia({ colorScheme })
      await page.setViewportSize({ width, height: 768 })
      await poll(() => listMapDefects(page)).toEqual([])
      expect(await page.evaluate(`getComputedStyle(document.querySelector('.leg .line')).stroke`)).toBe(accent)
    }
})

test('the map shows twelve services, and where their requests fail', async (context) => {
  const trace = traceStoreOutage()
  const page = await openPage(context, `${await write('store.html', trace)}#view=map&step=${trace.steps.length - 1}`)
  const application = getRegion(page, 'Application')
  await expectText(application.locator('.app-box.failing')).toMatch(
    /^redis Deployment 0\/0 readyService redis✕ \d+ failed/,
  )
  await poll(() => application.locator('.app-edge.failing .line').count()).toBe(2)
  expect(await application.locator('.app-service').count()).toBe(12)
  await poll(() => listMapDefects(page)).toEqual([])
  await page.setViewportSize({ width: 1_280, height: 800 })
  await poll(() => listMapDefects(page)).toEqual([])
  await application.locator('.failure-badge').click()
  await expectText(getRegion(page, 'Why')).toMatch(/Why did this request.*kubectl scale/)
  await click(page, 'Hide')
  await poll(() => application.locator('.app-box').count()).toBe(0)
})

test("a controller's chart opens as its main flow, and a machine without one as its outline", async (context) => {
  const page = await openPage(context, fallbackUrl)
  const chart = getRegion(page, 'Active statechart')
  await expectText(chart.locator('.chart-tools [aria-pressed=true]')).toBe('Main flow')
  await expectText(chart.locator('.canvas .active')).toContain('Create ReplicaSet')
  await page.goto(url)
  await expectText(chart.locator('.canvas .active')).toContain('Bind the pod')
  await page.goto(applyUrl)
  await expectText(chart.locator('.caption b')).toBe('kubectl')
  await expectText(chart.locator('.chart-tools [aria-pressed=true]')).toBe('Outline')
})

test('a fallback transition names the guards that were false', async (context) => {
  const page = await openPage(context, fallbackUrl)
  await expectText(page.getByLabel('Transitions taken')).toMatch(/\[else\] \[.+\] (was|were) false/)
})

test('the map moves unless motion is reduced, and Why follows its selection', async (context) => {
  const page = await openPage(context, url)
  const getAnimation = () => page.evaluate(`getComputedStyle(document.querySelector('.leg circle')).animationName`)
  await page.locator('.leg').first().waitFor({ state: 'attached' })
  expect(await getAnimation()).toBe('travel')
  await page.emulateMedia({ reducedMotion: 'reduce' })
  expect(await getAnimation()).toBe('none')
  await click(page, 'Why?')
  await expectText(getRegion(page, 'Why')).toMatch(/kubectl apply.*bound/)
  await page.getByTitle(/^node-5: Ready/).click()
  await expectText(getRegion(page, 'Why').getByRole('heading')).toContain('node-5')
  await getRegion(page, 'node-5').waitFor()
  await page.getByLabel('Step by').selectOption('message')
  await expectText(getRegion(page, 'Active statechart').locator('.caption b')).toBe('etcd')
})

test('the lane headers of the sequence do not cover the current row', async (context) => {
  const page = await openPage(context, url.replace(/#.*/, '#view=sequence'), {
    viewport: { width: 1_024, height: 400 },
  })
  const getClearance = () =>
    page.evaluate<number>(
      `document.querySelector('.sequence .taken').getBoundingClientRect().top - document.querySelector('.lanes').getBoundingClientRect().bottom`,
    )
  await page.locator('.sequence .taken').waitFor()
  expect(await page.evaluate(`document.querySelector('.sequence').scrollTop`)).toBeGreaterThan(0)
  for (let rows = await page.locator('.sequence [data-step]').count(); rows > 0; rows--) {
    await page.getByLabel('Previous message').dispatchEvent('click')
    await poll(getClearance).toBeGreaterThanOrEqual(0)
  }
})

test('without Kubernetes, the map shows each actor with its state', async (context) => {
  const { simulation } = startTransaction()
  const trace = recordTrace(simulation, () => simulation.run(100))
  const step = trace.steps.findIndex(({ label }) => label === 'commit')
  const receiver = trace.actors[trace.steps[step]?.actor ?? -1]
  const page = await openPage(context, `${await write('commit.html', trace)}#view=map&step=${step}`)
  await poll(() => listLegs(page)).toEqual([`coordinator/c ${receiver?.address}`])
  await expectText(getRegion(page, String(receiver?.host))).toContain('participant committed')
  await page.locator('.canvas .active[data-state=committed]').waitFor()
  await poll(() => listMapDefects(page)).toEqual([])
})
