/** The pictures of components, the actor tree, and the size of the text with which charts open. */
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import type { Page } from 'playwright-core'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { createSampleManifest } from '#cli/inspector/sample-manifest'
import { writeReport } from '#cli/public-api/node'
import { createCluster } from '#runtime/cluster/create'
import { recordTrace } from '#runtime/inspection/recording/recorder'
import { summarizeHosts } from '#runtime/inspection/summaries/hosts'
import type { RecordedTrace } from '#runtime/inspection/trace/trace'
import { createTempDirectory } from '#test/support/cli'
import {
  chooseForm,
  click,
  closeBrowser,
  expectText,
  getRegion,
  listMapDefects,
  measureSmallestText,
  openPage,
  poll,
  readSubject,
} from './pages.ts'
import { listClippedTexts, listInSight, measureClippedChart, readInSight } from './screen.ts'

const SMALL_WINDOW = { viewport: { width: 1_280, height: 720 } }
const directory = createTempDirectory()
const report = join(directory, 'report.html')
let trace: RecordedTrace
/** At this time node-2 is partitioned, and the kubelet and the runtime of node-3 are stopped. */
let faultyMs: number

beforeAll(async () => {
  const cluster = createCluster({ nodes: 3, controlPlanes: 3, cloud: 'gcp' })
  trace = recordTrace(cluster, () => {
    cluster.apply(createSampleManifest(3))
    cluster.waitForReady({ stableFor: 0 })
    cluster.faults.partition('node-2', '*')
    cluster.faults.stop('kubelet/node-3')
    cluster.faults.stop('containerd/node-3')
    cluster.run('25s')
    faultyMs = cluster.now - 1
    cluster.faults.heal('node-2', '*')
    cluster.run('30s')
  })
  await writeReport(trace, report)
})
afterAll(closeBrowser)

const getUrl = (step = trace.findStepAt(faultyMs)) => `${pathToFileURL(report).href}#view=map&step=${step}`
const getBox = (page: Page, machine: string) => page.locator(`[data-machine=${machine}]`)

async function openComponent(page: Page, address: string): Promise<void> {
  await page.locator(`[data-place="${address}"]`).click()
  await page.getByTitle('Show the whole component').click()
  await getRegion(page, 'Component').waitFor()
  expect(await measureSmallestText(page), address).toBeGreaterThanOrEqual(12)
}

test('one click on a component shows its whole main flow, its active state and what can end that', async (context) => {
  const page = await openPage(context, getUrl(), SMALL_WINDOW)
  for (const [address, step, active, exits] of [
    ['kubelet/node-1', 'Prepare sandbox', 'Watch', /can end when pod should terminate/],
    ['containerd/node-1', 'Stopping', 'Running', /can end on /],
    ['kube-proxy/node-1', 'Write rules', 'Watch', /can end when services or endpoints changed/],
    ['kube-apiserver/cp-1', 'Authenticate', 'Respond', /is a final state/],
    ['etcd/cp-1', 'Candidate', /Follower|Leader/, /can end on /],
    // Two of the three replicas are on standby.
    ...[1, 2, 3].map((index) => [`kube-scheduler/cp-${index}`, 'Filter', 'Queue', /active queue has pods/] as const),
    ['kube-controller-manager/cp-1', 'ReplicaSet', /./, /can end/],
  ] as const) {
    await page.locator(`[data-place="${address}"]`).click()
    await expectText(page.locator('.canvas[aria-busy=false]')).toContain(step)
    await poll(() => readInSight(page, '.canvas .active')).toMatch(active)
    expect(await readInSight(page, '.state-exits p'), address).toMatch(exits)
    expect(await measureClippedChart(page), address).toBe(0)
  }
})

test("a container's heading has its name and its pod, and not its ID", async (context) => {
  const page = await openPage(context, getUrl(), SMALL_WINDOW)
  await page.locator('[data-place="containerd/node-1"]').click()
  await expectText(page.locator('.subject h3')).toMatch(/^\w+ in web-A\d: /)
})

test('a flow keeps its active state in sight in a window that is too low for all of it', async (context) => {
  const page = await openPage(context, getUrl(), { viewport: { width: 1_280, height: 480 } })
  await page.locator('[data-place="kubelet/node-1"]').click()
  await expectText(page.locator('.canvas[aria-busy=false]')).toContain('Start container')
  expect(await measureClippedChart(page)).toBeGreaterThan(0)
  await poll(() => readInSight(page, '.canvas .active')).toContain('Watch')
  expect(await readInSight(page, '.why h3')).toContain('Why')
})

test('zones are not clipped, commands have real names, and an ingress pod shows its work', async (context) => {
  const cluster = createCluster({ nodes: 2, cloud: 'gcp', zones: 2, ingress: true })
  cluster.apply(createSampleManifest(1))
  cluster.run('20s')
  const command = `kubectl delete pod ${cluster.get('pods')[0]?.metadata.name}`
  const file = join(directory, 'zones.html')
  await writeReport(
    recordTrace(cluster, () => cluster.kubectl(command.replace('kubectl ', ''))),
    file,
  )
  const page = await openPage(context, `${pathToFileURL(file).href}#view=map`, SMALL_WINDOW)
  expect.soft(await readInSight(page, '.placement')).toContain('europe-west1-b')
  expect.soft((await listClippedTexts(page)).filter((text) => text.startsWith('europe'))).toEqual([])
  expect.soft(await page.locator('.entry-text').allTextContents()).toEqual([command])
  await click(page, 'Events')
  expect.soft(await page.locator('.events .wrap').allTextContents()).toContain(command)
  await page.locator('[data-place^="pods/ingress-nginx/"]').first().click()
  await expectText(page.locator('.canvas')).toContain('Route requests')
})

test('a stopped or idle component shows its main flow too, and its own chart is one click away', async (context) => {
  const page = await openPage(context, getUrl(), SMALL_WINDOW)
  await page.locator('[data-place="kubelet/node-3"]').click()
  await expectText(page.locator('.canvas')).toContain('Prepare sandbox')
  await expectText(page.locator('.component-status')).toContain('The process is not running.')
  expect(await page.locator('.canvas .active, .state-exits p').count()).toBe(0)

  await page.locator('[data-place="kubelet/node-1"]').click()
  await page.getByRole('slider').press('Home')
  await expectText(page.locator('.subject h3')).toMatch(/^pod-worker.*no actor/)
  await page.getByRole('slider').press('End')
  await poll(() => readSubject(page)).toMatch(/^pod-worker\/node-1/)
  await click(page, 'Process chart')
  await poll(() => readSubject(page)).toBe('kubelet/node-1')
  await poll(() => readInSight(page, '.canvas .active')).toContain('registered')
})

test('the picture of each component shows its parts, and a box opens its actor', async (context) => {
  const page = await openPage(context, getUrl(), SMALL_WINDOW)
  for (const [address, machine, text] of [
    ['etcd/cp-1', 'etcd', /\)(follower|leader).*Candidate/s],
    ['kubelet/node-1', 'pod-worker', /1 idle.*pod-worker\/node-1\/default\/web-.*Prepare sandbox/s],
    ['containerd/node-1', 'container', /1 running/],
    ['kube-proxy/node-1', 'netfilter', /programmed/],
    ['cloud-controller-manager/cp-1', 'leader-elector', /leading/],
    ['kube-controller-manager/cp-1', 'replicaset-controller', /1 idle/],
  ] as const) {
    await openComponent(page, address)
    await expectText(getBox(page, machine).first()).toMatch(text)
    expect(await page.locator('.troubled, .has-problem').count(), address).toBe(0)
    const steps = '.canvas [data-state]'
    await poll(() => listInSight(page, steps)).toHaveLength(await page.locator(steps).count())
  }
  await getBox(page, 'deployment-controller').click()
  await poll(() => readSubject(page)).toMatch(/^deployment-controller\/cp-\d\/default\/web$/)
  // The URL lags behind the clicks, and could otherwise still name an earlier component at the reload.
  await poll(() => page.url()).toContain('actor=deployment-controller')
  await page.getByTitle('Show the whole component').click()
  await poll(() => page.url()).toContain('component=')
  await page.reload()
  await expectText(getBox(page, 'work-queue')).toMatch(/Watch.*Queue.*Compare.*Act/s)
  await getBox(page, 'job-controller').click()
  await expectText(page.locator('.canvas')).toContain('Track pods')
})

test('a standby shows the last cycle of its leader, and an API server its last write', async (context) => {
  const page = await openPage(context, getUrl(), SMALL_WINDOW)
  const processes = summarizeHosts(trace, trace.findStepAt(faultyMs)).flatMap((host) => host.processes)
  const findScheduler = (wanted: string) =>
    processes.find(({ address, label }) => address.startsWith('kube-scheduler') && label === wanted)?.address ?? ''
  await openComponent(page, findScheduler('standby'))
  await expectText(page.locator('main .toolbar b')).toBe(findScheduler('leading'))
  await expectText(getRegion(page, 'Component').getByRole('status')).toContain(
    `${findScheduler('standby')} is on standby`,
  )
  expect((await page.locator('.taken text').allTextContents()).join(' ')).toBe('next pod several done with this pod')

  const write = trace.steps.find(
    ({ label, actor }) => label.includes('pods/binding') && trace.actors[actor]?.machine === 'kube-apiserver',
  )
  await openComponent(page, trace.actors[write?.actor ?? -1]?.address ?? '')
  // Where a line wraps, the text has no space.
  await expectText(getBox(page, 'api-request')).toMatch(/\((?![^)]*leases)[^)]+\), ?which ?ended ?at/)
  await expectText(page.locator('.canvas .active')).toContain('Respond')
  await getBox(page, 'api-request').click()
  await expectText(page.locator('.subject h3')).toContain('ended at')
})

test('a partitioned kubelet and a stopped process are red, until they recover', async (context) => {
  const page = await openPage(context, getUrl(), SMALL_WINDOW)
  const problem = page.locator('.has-problem').getByRole('status')
  await openComponent(page, 'kubelet/node-3')
  await expectText(problem).toContain('The process is not running.')
  expect(await page.locator('[data-machine]:not(.troubled), .canvas .active').count()).toBe(0)
  await openComponent(page, 'containerd/node-3')
  await expectText(getBox(page, 'containerd')).toContain('stopped')
  await expectText(getBox(page, 'container')).toContain('1 running')

  await openComponent(page, 'kubelet/node-2')
  await expectText(problem).toContain('node-2 is partitioned from the control plane.')
  await expectText(page.locator('.troubled[data-machine=node-lease]')).toContain('request failed')
  expect(await getBox(page, 'pod-worker').getAttribute('class')).toBeNull()
  await page.getByRole('slider').press('End')
  await poll(() => page.locator('.troubled, .has-problem').count()).toBe(0)
})

test('a machine that has not run still has its flow and its statechart', async (context) => {
  const page = await openPage(context, getUrl(trace.steps.findIndex(({ label }) => label !== 'already running')))
  await openComponent(page, 'kubelet/node-1')
  await expectText(getBox(page, 'pod-worker')).toMatch(/none.*Admit/)
  await getBox(page, 'probe-worker').click()
  await expectText(page.locator('.subject h3')).toMatch(/^probe-worker.*no actor/)
})

test('the tree folds the plumbing, which a search still finds', async (context) => {
  const page = await openPage(context, `${getUrl()}&details=actors&actor=node-lease/node-1`)
  const reflector = page.getByTitle('reflector/node-1/kubelet/pods', { exact: true })
  const branch = page.getByRole('button', { name: /^plumbing \(\d+\)$/ })
  await branch.click()
  await reflector.waitFor()
  await branch.click()
  await reflector.waitFor({ state: 'detached' })
  await page.getByLabel('Search actors').fill('reflector node-1')
  await reflector.waitFor()
})

test('a chart opens in a form whose text has at least 12 px, and only Fit makes it smaller', async (context) => {
  const page = await openPage(context, getUrl(), SMALL_WINDOW)
  const readMachine = async () => {
    const subject = await readSubject(page)
    // The breadcrumb names a machine that has no actor.
    if (subject === null) return page.getByLabel('Breadcrumb').getAttribute('title')
    return trace.actors.find(({ address }) => address === subject)?.machine
  }
  for (const [machine, form] of [
    ['leading-process', 'Full'],
    ['binding-cycle', 'Main flow'],
    ['kubelet', 'Outline'],
    ['deployment', 'Main flow'],
    ['scheduler', 'Main flow'],
  ] as const) {
    await click(page, 'Actors')
    await page.getByLabel('Machine', { exact: true }).selectOption(machine)
    await poll(readMachine).toBe(machine)
    expect(await measureSmallestText(page), machine).toBeGreaterThanOrEqual(12)
    await expectText(page.locator('.chart-tools option:checked')).toBe(form)
  }
  await chooseForm(page, 'Full')
  await expectText(page.locator('.canvas')).toContain('preFiltering')
  expect(await measureSmallestText(page)).toBeGreaterThanOrEqual(12)
  await poll(() => listMapDefects(page)).toEqual([])
  await click(page, 'Fit')
  await poll(() => measureSmallestText(page)).toBeLessThan(12)
})

test('below the pass that started a container, Why asks about the pod, and shows its last line', async (context) => {
  const page = await openPage(context, getUrl(), SMALL_WINDOW)
  await page.locator('[data-place="kubelet/node-1"]').click()
  await poll(() => readInSight(page, '.flow-legend')).toMatch(/^Orange arrows led to its latest change, at [\d.]+s\.$/)
  await expectText(page.locator('.why h3')).toMatch(/^Why is Pod default\/web-A\d ready/)
  await page.setViewportSize({ width: 1_280, height: 660 })
  await page.getByText('Show the whole explanation').waitFor()
  await poll(() => readInSight(page, '.why .row')).toContain('Ready=True')
})
