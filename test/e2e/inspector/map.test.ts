/** The Map, the lanes, and the geometry of the sequence view. */

import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import type { Page } from 'playwright-core'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { formatSimulatedTime } from '#actor-model/options/duration'
import { createSampleManifest } from '#cli/inspector/sample-manifest'
import { writeReport } from '#cli/public-api/node'
import { createCluster } from '#runtime/cluster/create'
import { listChanges } from '#runtime/inspection/changes/changes'
import { recordTrace } from '#runtime/inspection/recording/recorder'
import type { RecordedTrace } from '#runtime/inspection/trace/trace'
import { createFullCluster, grow, shrink } from '#test/support/autoscaled-cluster'
import { createTempDirectory } from '#test/support/cli'
import { takeTurns } from '#test/support/soak'
import { traceStoreOutage } from '#test/support/store'
import { startTransaction } from '../../../docs/examples/two-phase-commit/transaction.ts'
import {
  click,
  closeBrowser,
  expectText,
  getRegion,
  listMapDefects,
  openPage,
  poll,
  readStep,
  readSubject,
} from './pages.ts'
import { LAPTOP, listBoxes, listClippedTexts, listInSight, listSmallTexts } from './screen.ts'

const directory = createTempDirectory()
/** The binding of a pod, in a cloud cluster with three control planes and nine nodes. */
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
  url = `${await write('large.html', trace)}#follow=on&step=${binding?.step}&change=${binding?.id}`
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

/** Lists the text and attributes of each button among the hosts. The order of attributes depends on the page's history. */
const listHostButtons = (page: Page) =>
  page.evaluate<string[][]>(`[...document.querySelectorAll('.hosts button')].map((button) =>
    [button.textContent, ...[...button.attributes].map(({ name, value }) => name + '=' + value).sort()])`)

test('after moves of the cursor, the hosts are drawn as on a page that opens at that step', async (context) => {
  const page = await openPage(context, url)
  await page.locator('.canvas svg').waitFor()
  for (const target of [applyUrl, url.replace(/#.*/, '#component=kubelet/node-8')]) {
    await page.goto(target)
    const fresh = await openPage(context, target)
    await fresh.locator('.canvas svg').waitFor()
    await poll(() => listHostButtons(page)).toEqual(await listHostButtons(fresh))
  }
})

test('a change travels from its writer to its watchers, in light and dark at both widths', async (context) => {
  const page = await openPage(context, url, { reducedMotion: 'reduce' })
  await expectText(page.locator('.map-caption')).toMatch(/kube-scheduler bound .*web-.* to node-8/)
  await poll(() => listLegs(page)).toEqual(
    expect.arrayContaining(['kube-scheduler kube-apiserver', 'kube-apiserver etcd', 'kube-apiserver kubelet/node-8']),
  )
  await page.locator('.canvas .active[data-state=binding]').waitFor()
  expect(await page.locator('.node-rows .host').count()).toBe(9)
  const getOrder = (host: string) =>
    getRegion(page, host)
      .locator('.chip')
      .evaluateAll((chips) => chips.map((chip) => chip.firstChild?.textContent))
  expect(await getOrder('cp-3')).toEqual(await getOrder('cp-1'))
  expect(await getOrder('node-8')).toEqual(['kubelet', 'containerd', 'kube-proxy'])
  await page.getByRole('button', { name: /^Show \d+ processes/ }).click()
  await poll(() => getOrder('node-8')).toEqual(['kubelet', 'containerd', 'kube-proxy', 'netfilter', 'flanneld'])
  const themes = [
    ['light', 'rgb(180, 83, 9)'],
    ['dark', 'rgb(245, 176, 76)'],
  ] as const
  for (const [turn, [colorScheme, accent]] of themes.entries())
    for (const width of takeTurns([1_440, 1_280], turn)) {
      await page.emulateMedia({ colorScheme })
      await page.setViewportSize({ width, height: 768 })
      await poll(() => listMapDefects(page)).toEqual([])
      expect(await page.evaluate(`getComputedStyle(document.querySelector('.leg .line')).stroke`)).toBe(accent)
    }
})

test('the nodes of an autoscaled pool take turns in a row, forwards and backwards', async (context) => {
  const cluster = createFullCluster()
  const trace = recordTrace(cluster, () => {
    grow(cluster)
    shrink(cluster)
    cluster.kubectl('scale deployment/peak --replicas=1')
    cluster.runUntil((c) => c.deployment('peak').availableReplicas === 1)
  })
  const [order = 0, deletion = 0, nextOrder = 0] = listChanges(trace).flatMap(({ cloudCall, atMs }) =>
    cloudCall ? atMs : [],
  )
  const moments = [
    [order - 1_000, 'node-2: absent'],
    [order + 1_000, 'node-2: launching'],
    [deletion - 15_000, 'node-2: Ready'],
    [deletion + 1_000, 'node-2: removed'],
    [nextOrder + 1_000, 'node-3: launching'],
    [Infinity, 'node-3: Ready'],
  ] as const
  const report = await write('autoscaled.html', trace)
  const page = await openPage(context, `${report}#view=map`, { ...LAPTOP, viewport: { width: 1_280, height: 720 } })
  const boxes = new Set<string>()
  for (const [atMs, title] of [...moments, ...moments.toReversed()]) {
    await page.goto(`${report}#view=map&step=${trace.findStepAt(atMs)}`)
    await poll(() => page.locator('.node-rows .host-name').last().getAttribute('title')).toContain(title)
    expect(await page.locator('.node-rows .host').count()).toBe(2)
    boxes.add(JSON.stringify(await listBoxes(page, '.hosts .host')))
  }
  expect(boxes.size, 'no row moves with the cursor').toBe(1)
  expect(await listInSight(page, '[data-program=cluster-autoscaler]')).toHaveLength(1)
  await poll(() => listMapDefects(page)).toEqual([])
})

test('the map shows twelve services, and where their requests fail', async (context) => {
  const trace = traceStoreOutage()
  const page = await openPage(context, `${await write('store.html', trace)}#view=map&step=${trace.steps.length - 1}`)
  const application = getRegion(page, 'Application')
  await expectText(application.locator('.app-box.failing')).toMatch(/^redis 0\/0Service✕ \d+ failed/)
  await poll(() => application.locator('.app-edge.failing .line').count()).toBe(2)
  expect(await application.locator('.app-service').count()).toBe(12)
  await poll(() => listInSight(page, '.app-box.failing')).toHaveLength(1)
  await page.setViewportSize({ width: 1_680, height: 900 })
  await poll(() => listMapDefects(page)).toEqual([])
  await application.locator('.failure-badge').click()
  await expectText(getRegion(page, 'Why')).toMatch(/Why did this request.*kubectl scale/)

  const box = application.locator('.app-box[data-narrow=true]:not(.failing)').first()
  const service = box.locator('.app-service')
  await box.click()
  await poll(() => box.getAttribute('aria-current')).toBe('true')
  await service.click()
  await poll(() => service.getAttribute('aria-current')).toBe('true')
})

test("a controller's chart opens as its main flow, and a write of kubectl as that of its API request", async (context) => {
  const page = await openPage(context, fallbackUrl)
  const chart = getRegion(page, 'Subject')
  const form = page.getByLabel('Form of the chart').locator('option:checked')
  await expectText(form).toBe('Main flow')
  await expectText(chart.locator('.canvas .active')).toContain('Create ReplicaSet')
  await page.goto(url)
  await expectText(chart.locator('.canvas .active')).toContain('Bind the pod')
  await page.goto(applyUrl)
  await poll(() => readSubject(page)).toMatch(/^request/)
  await expectText(chart.locator('.canvas .active')).toContain('Store')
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
  await expectText(getRegion(page, 'Why').getByRole('heading').first()).toContain('node-5')
  await expectText(page.locator('[data-lane="nodes//node-5"][aria-current=true]')).toContain('Ready')
  await page.getByLabel('Step by').selectOption('message')
  await expectText(page.locator('.map-caption')).toContain('etcd/cp-')
})

test('the lane headers of the sequence do not cover the current row', async (context) => {
  const page = await openPage(context, url.replace(/#.*/, '#view=sequence'), {
    viewport: { width: 1_280, height: 560 },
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

test('a fold of the sequence is open from a click until the cursor leaves it', async (context) => {
  const cluster = createCluster({ nodes: 1 })
  const trace = recordTrace(cluster, () => {
    cluster.kubectl('run crash --image=busybox -- sh -c "sleep 2; exit 1"')
    cluster.run('3m')
    cluster.kubectl('delete pod crash')
  })
  const page = await openPage(context, `${await write('fold.html', trace)}#view=sequence`)
  const fold = page.locator('.sequence g:has(> rect.fold)').first()
  const countRows = () => page.locator('.sequence [data-step]').count()
  await fold.waitFor()
  const closedCount = await countRows()

  await fold.click()
  await poll(countRows).toBeGreaterThan(closedCount)
  await expectText(page.locator('.sequence .taken')).toContain(
    formatSimulatedTime(trace.getTimeMs(await readStep(page))),
  )
  await click(page, 'Previous message')
  // The rows before the cursor are merged as if the run ended there, so there may be fewer.
  await poll(countRows).toBeLessThanOrEqual(closedCount)
  await expectText(fold).toContain('+ ')
  await click(page, 'Next message')
  await poll(countRows).toBeGreaterThan(closedCount)
})

test('without Kubernetes, the map shows each actor with its state', async (context) => {
  const { simulation } = startTransaction()
  const trace = recordTrace(simulation, () => simulation.run(100))
  const step = trace.steps.findIndex(({ label }) => label === 'commit')
  const receiver = trace.actors[trace.steps[step]?.actor ?? -1]
  const page = await openPage(context, `${await write('commit.html', trace)}#view=map&follow=on&step=${step}`)
  await poll(() => listLegs(page)).toEqual([`coordinator/c ${receiver?.address}`])
  await expectText(getRegion(page, String(receiver?.host))).toContain('participant committed')
  await page.locator('.canvas .active[data-state=committed]').waitFor()
  await poll(() => listMapDefects(page)).toEqual([])
})

const getLane = (page: Page, id: string) => page.locator(`[data-lane="${id}"]`)

test('a lost quorum shows on the Map and in the lanes, which move the cursor', async (context) => {
  const cluster = createCluster({ nodes: 2, controlPlanes: 3 })
  cluster.apply(createSampleManifest(2))
  cluster.waitForReady({ stableFor: 0 })
  const trace = recordTrace(cluster, () => {
    for (const member of ['etcd/cp-2', 'etcd/cp-1']) {
      cluster.run('5s')
      cluster.faults.stop(member)
    }
    cluster.run('15s')
    cluster.kubectl.attempt('create configmap b')
  })
  const last = trace.steps.length - 1
  const page = await openPage(context, `${await write('quorum.html', trace)}#step=${last}`, LAPTOP)
  await poll(() => listInSight(page, '.chip[data-program=etcd]')).toEqual([
    'etcd stopped',
    'etcd stopped',
    'etcd pre-candidate',
  ])
  expect(await listInSight(page, '.leaders span')).toEqual(['no leader', 'no leader', 'no quorum: 1/3'])
  expect(await listInSight(page, '[data-program=kube-apiserver][data-health=degraded]')).toHaveLength(3)
  await poll(() => listInSight(page, '[data-lane^=etcd] .segment:last-child')).toEqual([
    'no quorum: 1/3',
    'stopped',
    'stopped',
    'pre-candidate',
  ])
  expect(await listSmallTexts(page)).toEqual([])

  const member = page.locator('[data-place="etcd/cp-1"]')
  await getLane(page, 'etcd/cp-1').locator('.segment').first().hover()
  await page.mouse.down()
  await expectText(member).toMatch(/follower|leader/)
  await getLane(page, 'etcd/cp-1').getByText('stopped').hover()
  await page.mouse.up()
  await expectText(member).toBe('etcd stopped')
  const firstStop = trace.actors.find(({ address }) => address === 'etcd/cp-2')?.stoppedAt
  for (const [key, step] of [
    ['End', last],
    ['Home', 0],
    ['ArrowUp', firstStop],
    ['ArrowDown', 0],
  ] as const) {
    await page.getByRole('slider').press(key)
    await poll(() => readStep(page)).toBe(step)
  }

  await page.getByRole('slider').getByTitle('stop etcd/cp-1').click()
  await expectText(member).toBe('etcd stopped')

  await page.locator('[data-place="kubelet/node-1"]').click()
  await expectText(page.locator('.lane-row[aria-current=true]')).toMatch(/kubelet node-1.*registered/)
  await click(page, 'Pods of web')
  await poll(() => page.locator('[data-lane^="pods/"]').count()).toBe(2)
  await page.locator('[data-lane^="pods/"] button').first().click()
  await page.locator('.pod[aria-current=true]').waitFor()
})

test('ten nodes and 100 pods are in sight', async (context) => {
  const cluster = createCluster({ nodes: 10 })
  cluster.kubectl('create deployment web --image=nginx --replicas=100')
  cluster.waitForReady({ stableFor: 0 })
  const trace = recordTrace(cluster, () => {
    cluster.faults.powerOff('node-7')
    cluster.run('60s')
  })
  const page = await openPage(context, await write('ten.html', trace), LAPTOP)
  await poll(() => listInSight(page, '.pod')).toHaveLength(100)
  expect(await listInSight(page, '.node-rows .host-name')).toHaveLength(10)
  expect(await listInSight(page, '.pod.bad')).toHaveLength(10)
  expect(await listSmallTexts(page)).toEqual([])
})

test('no box moves while hosts and pods come and go', async (context) => {
  const cluster = createCluster({ nodes: 1 })
  const trace = recordTrace(cluster, () => {
    cluster.kubectl('create deployment web --image=nginx --replicas=4')
    cluster.run('10s')
    cluster.addNode()
    cluster.run('15s')
    cluster.removeNode('node-1')
    cluster.kubectl.cordon('node-2')
    cluster.kubectl('run late --image=nginx')
    cluster.faults.partition('node-2', 'cp-1')
    cluster.run('5s')
  })
  const page = await openPage(context, `${await write('hosts.html', trace)}#step=0`, LAPTOP)
  await poll(() => listInSight(page, '.node-rows .host-name')).toEqual(['node-1 Ready', 'node-2 absent'])
  const boxes = await listBoxes(page, '.host, .chip')
  await page.getByRole('slider').press('End')
  await poll(() => listInSight(page, '.node-rows .host-name')).toEqual(['node-1 removed', 'node-2 Cordoned'])
  expect(await listBoxes(page, '.host, .chip')).toEqual(boxes)
  expect(await listInSight(page, '.unscheduled .pod')).toEqual(['late Pending (unschedulable)'])
  expect(await listInSight(page, '.map-notices b')).toEqual(['node-2 cannot reach cp-1'])
})

test('pods whose names and states do not fit beside the components move below them', async (context) => {
  const cluster = createCluster({ nodes: 1 })
  const trace = recordTrace(cluster, () => {
    cluster.kubectl('create deployment recommendation-service --image=x.invalid/app --replicas=2')
    cluster.run('10s')
  })
  const report = await write('long.html', trace)
  const page = await openPage(context, `${report}#step=${trace.steps.length - 1}`, {
    viewport: { width: 1_280, height: 720 },
  })
  await poll(() => listInSight(page, '.pod .name')).toHaveLength(2)
  await poll(async () => (await listClippedTexts(page)).filter((text) => /-A\d$|^\w*Image\w+$/.test(text))).toEqual([])
})

test('the names of the components are whole in a wide font', async (context) => {
  const trace = recordTrace(createCluster({ nodes: 1 }), () => undefined)
  const page = await openPage(context, `${await write('names.html', trace)}#view=map`, LAPTOP)
  await page.waitForSelector('[data-program=kube-proxy] > b')
  await page.evaluate(`document.body.style.fontFamily = '"DejaVu Sans", Verdana'`)
  const clipped = await page.evaluate(`[...document.querySelectorAll('.chip > b')]
    .filter((name) => name.scrollWidth > name.clientWidth).map((name) => name.textContent)`)
  expect(clipped).toEqual([])
})
