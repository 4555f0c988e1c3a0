/** The four panes on a laptop's screen: what is in sight, and what stays in place. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { gunzipSync } from 'node:zlib'
import { afterAll, beforeAll, expect, type TestContext, test } from 'vitest'
import { demoCommand } from '#cli/commands/demo'
import { runCommand } from '#cli/commands/run'
import { testCommand } from '#cli/commands/test'
import { createTempDirectory, runCliCommand } from '#test/support/cli'
import { IS_SOAK, sampleRows, soakRows } from '#test/support/soak'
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
  waitUntilRendered,
} from './pages.ts'
import {
  countSequenceRows,
  LAPTOP,
  listBoxes,
  listClippedTexts,
  listInSight,
  listOverflowing,
  listSmallTexts,
  listStruckLabels,
  measureClippedChart,
  readInSight,
} from './screen.ts'

const directory = createTempDirectory()
const demo = join(directory, 'demo.html')
beforeAll(async () => void (await runCliCommand(demoCommand(), '--no-open', '--report', demo)))
afterAll(closeBrowser)

async function open(context: TestContext, report: string) {
  const page = await openPage(context, pathToFileURL(report).href, LAPTOP)
  await page.locator('.canvas[aria-busy=false] svg, [data-tab=explanation]').waitFor()
  // The chart takes room from Why, which scrolls to its root cause in the next frame.
  await waitUntilRendered(page)
  return page
}

async function createReport(command: Parameters<typeof runCliCommand>[0], name: string, source: string) {
  const file = join(directory, name)
  writeFileSync(file, source)
  expect(await runCliCommand(command, file, '--report', `${file}.html`)).toMatchObject({ code: 1 })
  return `${file}.html`
}

test('the demo opens with its pods, its components and a statechart in sight, and stacks in a narrow window', async (context) => {
  const page = await open(context, demo)
  const pods = ['web', 'api', 'cart'].map((name) => `pods/shop/${name}-`)
  const kubelets = [1, 2, 3].map((index) => `kubelet/node-${index}`)
  for (const place of [...pods, ...kubelets, 'kube-apiserver', 'etcd', 'kube-scheduler', 'kube-controller-manager'])
    expect(await listInSight(page, `[data-place^="${place}"]`), place).not.toEqual([])
  expect(await readInSight(page, '.canvas .active')).toContain('Unreachable')
  expect(await listSmallTexts(page)).toEqual([])
  await page.setViewportSize({ width: 800, height: 768 })
  await poll(() => getRegion(page, 'Details').boundingBox()).toMatchObject({ x: 0, width: 800 })
  await poll(() => listOverflowing(page)).toEqual([])
})

test('the explanation has the room below the chart, and one click shows the rest of it', async (context) => {
  const page = await open(context, demo)
  const rows = '.why > .scroll:not(.fault-facts) > .row'
  const all = await page.locator(rows).allTextContents()
  expect(all.length).toBeGreaterThan(3)
  await page.setViewportSize({ width: 1_280, height: 720 })
  await poll(() => listInSight(page, rows)).toEqual(all)
  await poll(() => readInSight(page, '.canvas .active')).toContain('Unreachable')
  await page.setViewportSize({ width: 1_280, height: 480 })
  await click(page, 'Show the whole explanation')
  await poll(() => listInSight(page, rows)).toEqual(all)
})

const SMALL_LAPTOP = { width: 1_280, height: 720 }
const VIEWPORTS = [...soakRows({ width: 1_440, height: 900 }), SMALL_LAPTOP]

test('a pod has one short name in every pane, and nothing on the first screen is clipped', async (context) => {
  const page = await open(context, demo)
  for (const viewport of VIEWPORTS) {
    await page.setViewportSize(viewport)
    await waitUntilRendered(page)
    await poll(() => listInSight(page, '.pod .name')).toHaveLength(8)
    await poll(() => listClippedTexts(page)).toEqual([])
    await poll(() => listInSight(page, '.app-service')).toHaveLength(3)
  }
  const pod = page.locator('.pod', { hasText: 'api-B1' })
  const [fullName = ''] = /api-\w+-\w{5}/.exec((await pod.getAttribute('title')) ?? '') ?? []
  await pod.click()
  await expectText(page.locator('.why h3')).toContain('shop/api-B1')
  await expectText(page.locator('.why .full-name')).toBe(`api-B1 is ${fullName}`)
  expect(await page.locator('.why h3 [title]').getAttribute('title')).toBe(fullName)
  await expectText(page.locator(`[data-lane="pods/shop/${fullName}"]`)).toContain('api-B1')
  await click(page, 'Sequence')
  await expectText(page.locator('.sequence')).toContain(`api-B1=${fullName}`)
})

test('the sequence fits its pane, with the current row in sight', async (context) => {
  const page = await open(context, demo)
  await page.setViewportSize(SMALL_LAPTOP)
  await click(page, 'Sequence')
  for (const chapter of sampleRows(await page.locator('.entry').all(), 3)) {
    await chapter.click()
    await waitUntilRendered(page)
    await poll(() => page.locator('.sequence').evaluate((pane) => pane.scrollWidth - pane.clientWidth)).toBe(0)
  }
  await getRegion(page, 'Steps').getByText('is marked NotReady').click()
  await poll(() => readInSight(page, '.sequence .taken text')).toContain('Ready=Unknown')
})

const MAINTENANCE = `import { scenario } from 'kube-orrery'
export default scenario('maintenance', { nodes: 3, cloud: 'aws' }, ({ kubectl, waitForReady, traffic, faults, always, run }) => {
  kubectl('create deployment web --image=nginx --replicas=2')
  kubectl('expose deployment web --port=80 --type=LoadBalancer')
  waitForReady({ stableFor: 0 })
  traffic('http://web', { perSecond: 1 })
  for (const node of ['node-1', 'node-2']) kubectl('drain ' + node + ' --ignore-daemonsets')
  run('10s')
  always('two are available', (c) => c.deployment('web').availableReplicas >= 2)
  kubectl('create deployment large --image=nginx')
  kubectl('set resources deployment/large --requests=cpu=64')
  faults.powerOff('node-3')
  run('2m')
})
`

test('a failure fits a small laptop: its pods beside a badge, its main flows, and eight rows of its sequence', async (context) => {
  const page = await open(context, await createReport(runCommand(), 'maintenance.ts', MAINTENANCE))
  for (const viewport of VIEWPORTS) {
    await page.setViewportSize(viewport)
    await poll(() => readInSight(page, '.host .failure-badge')).toMatch(/\d+ failed/)
    await poll(() => listMapDefects(page)).toEqual([])
    for (const place of ['kube-scheduler', 'kube-controller-manager', 'kubelet', 'pods/default/web']) {
      await page.locator(`[data-place^="${place}"]`).first().click()
      await poll(() => measureClippedChart(page)).toBe(0)
    }
  }
  await click(page, 'Sequence')
  await page.getByLabel('Object', { exact: true }).selectOption('')
  for (let i = 0; i < (IS_SOAK ? 15 : 5); i++) {
    await waitUntilRendered(page)
    expect(await countSequenceRows(page)).toBeGreaterThanOrEqual(8)
    await click(page, 'Previous message')
  }
})

test('no arrow of the Map passes through a label', async (context) => {
  const page = await open(context, demo)
  await page.setViewportSize(SMALL_LAPTOP)
  await getRegion(page, 'Steps').getByText('The shop is available').click()
  for (let i = 0; i < (IS_SOAK ? 25 : 10); i++) {
    await page.keyboard.press('ArrowRight')
    await waitUntilRendered(page)
    expect(await listStruckLabels(page)).toEqual([])
  }
})

test('a link at the start of the page, or a digit, moves the focus to each pane', async (context) => {
  const page = await open(context, demo)
  const readPane = () => page.evaluate(`document.activeElement.closest('.pane')?.ariaLabel`)
  for (const key of ['Tab', 'Tab', 'Tab']) await page.keyboard.press(key)
  expect(await listInSight(page, '.skip-links button')).toEqual(['Go to Details (key 3)'])
  await page.keyboard.press('Enter')
  expect(await readPane()).toBe('Details')
  for (const [i, name] of ['Steps', 'Stage', 'Details', 'Timeline'].entries()) {
    await page.keyboard.press(String(i + 1))
    await page.keyboard.press('Tab')
    expect(await readPane()).toBe(name)
  }
})

test('only a divider or Enlarge moves a pane', async (context) => {
  const page = await open(context, demo)
  const listPanes = () => listBoxes(page, '.pane')
  const panes = await listPanes()
  expect(panes).toHaveLength(4)
  for (const name of ['Why?', 'Sequence', 'Objects', 'Context', 'Messages', 'Events', 'Actors']) {
    await click(page, name)
    expect(await listPanes(), name).toEqual(panes)
    expect(await listSmallTexts(page), name).toEqual([])
  }
  await click(page, 'Enlarge Stage')
  expect(await getRegion(page, 'Stage').boundingBox()).toMatchObject({ width: 1_366 })
  await page.keyboard.press('Escape')
  expect(await listPanes()).toEqual(panes)

  const step = await page.getByRole('timer').getAttribute('title')
  for (const [name, axis, key] of [
    ['Steps', 'x', 'ArrowLeft'],
    ['Details', 'x', 'ArrowLeft'],
    ['Timeline', 'y', 'ArrowUp'],
  ] as const) {
    const divider = page.getByLabel(`Resize ${name}`)
    const readBox = async () => (await divider.boundingBox()) ?? expect.unreachable()
    const start = await readBox()
    await page.mouse.move(start.x + start.width / 2, start.y + start.height / 2)
    await page.mouse.down()
    await page.mouse.move(start.x + 40, start.y + 40, { steps: 2 })
    await page.mouse.up()
    await poll(async () => (await readBox())[axis]).toBeGreaterThan(start[axis] + 30)
    await divider.press(key)
    await poll(async () => (await readBox())[axis]).toBeLessThan(start[axis] + 30)
  }
  expect(await page.getByRole('timer').getAttribute('title')).toBe(step)
})

test('Steps and playback choose the statechart until the user does, and the boxes of the Map stay in place', async (context) => {
  const page = await open(context, demo)
  const openChapter = (text: string) => getRegion(page, 'Steps').getByText(text).click()
  await openChapter('loses power')
  expect(await readSubject(page)).toBe('kubelet/node-2')
  const boxes = await listBoxes(page, '.map .chip')
  const start = await readStep(page)
  for (let i = 0; i < 60; i++) {
    await page.keyboard.press('ArrowRight')
    expect(await listBoxes(page, '.map .chip')).toEqual(boxes)
  }
  expect(await readStep(page)).toBeGreaterThan(start + 60)
  expect(await readSubject(page)).not.toBe('kubelet/node-2')

  await page.locator('[data-place="etcd/cp-1"]').click()
  await openChapter('is marked NotReady')
  expect(await readSubject(page)).toBe('etcd/cp-1')
  await click(page, 'Deselect')
  expect(await readSubject(page)).toMatch(/^node-lifecycle-controller.*node-2/)
  await page.getByLabel('Follow the action').check()
  await page.keyboard.press('[')
  expect(await readSubject(page)).toBe('kubelet/node-2')
})

const BLOG = `import { createCluster } from 'kube-orrery'
import { assign, createMachine } from 'xstate'
export default {
  machine: createMachine({ id: 'blog', initial: 'serving', context: { n: 2, word: 'open-sesame-42' }, on: { scale: { actions: assign({ n: 4 }) } },
    states: { serving: { on: { badImage: 'stalled' } }, stalled: { on: { rollBack: 'serving' } } } }),
  paths: [[{ type: 'scale' }, { type: 'badImage' }]],
  setup() { const c = createCluster({ nodes: 2 }); c.kubectl('create deployment blog --image=blog:1 --replicas=2');
    c.kubectl('create secret generic db --from-literal=word=open-sesame-42'); return c },
  events: {
    scale: (c) => c.kubectl('scale deployment/blog --replicas=4'),
    badImage: (c) => c.kubectl('set image deployment/blog blog=x.invalid/blog:2'),
    rollBack: (c) => c.kubectl('rollout undo deployment/blog'),
  },
  states: {
    serving: (c) => c.deployment('blog').rolledOut, // A neighbouring line.
    stalled: (c, { context }) => !c.deployment('blog').rolledOut && c.deployment('blog').availableReplicas === context.n,
  },
}
`

test('a failed model is complete on one screen, and its report has no Secret and no other source line', async (context) => {
  const report = await createReport(testCommand(), 'blog.test.ts', BLOG)
  const page = await open(context, report)
  expect(await listInSight(page, '.pod')).toHaveLength(5)
  expect(await readInSight(page, '.canvas text')).toContain('scale')
  const failure = await readInSight(page, '.step-error > *')
  for (const text of ['n = 4', 'availableReplicas = 3', 'stalled: (c, { context }) =>']) expect(failure).toContain(text)
  expect(await readInSight(page, '.why .row')).toContain('x.invalid/blog:2')
  expect(await listSmallTexts(page)).toEqual([])

  const payload = Buffer.from((await page.locator('#payload').textContent()) ?? '', 'base64')
  const decoded = `${readFileSync(report, 'utf8')}${gunzipSync(payload)}`
  expect(['"word"', 'sesame', 'A neighbouring line'].filter((text) => decoded.includes(text))).toEqual(['"word"'])
})

const QUORUM = `import { scenario } from 'kube-orrery'
export default scenario('quorum', { nodes: 2, controlPlanes: 3 }, ({ kubectl, faults, run }) => {
  faults.stop('etcd/cp-2')
  run('10s')
  kubectl('create configmap a')
  faults.stop('etcd/cp-1')
  run('10s')
  kubectl('create configmap b')
})
`

test('a command without a quorum shows its error, both stops and the outage', async (context) => {
  const page = await open(context, await createReport(runCommand(), 'quorum.ts', QUORUM))
  await poll(() => readInSight(page, '.step-error')).toContain('context deadline exceeded')
  expect(await readInSight(page, '.why .row')).toMatch(/stop etcd\/cp-2.*stop etcd\/cp-1/s)
  expect(await readInSight(page, '.why .blocker')).toContain('etcd has no quorum')
})

const FULL_DISK = `import { scenario } from 'kube-orrery'
export default scenario('disk', { nodes: 1 }, ({ kubectl, faults, run }) => {
  kubectl('create deployment web --image=nginx')
  run('1s')
  faults.inject({ kind: 'fill-disk', host: 'cp-1' })
  run('30s')
  kubectl('create configmap b')
})
`

test('a failure opens on its explanation, and a command on the component that reacts to it', async (context) => {
  const page = await open(context, await createReport(runCommand(), 'disk.ts', FULL_DISK))
  expect(await readSubject(page)).toBeNull()
  await expectText(getRegion(page, 'Why')).toMatch(/etcd.*disk/s)
  await page.locator('.entry').first().click()
  expect(await readSubject(page)).toMatch(/^deployment-controller.*web/)
  expect(await page.locator('.subject h3').textContent()).not.toContain('starts at')
  await page.locator('.entry').last().click()
  expect(await readSubject(page)).toBeNull()
})

const OWN_ACTOR = `import { scenario } from 'kube-orrery'
import { createMachine } from 'xstate'
import { IS_SOAK, sampleRows, soakRows } from '#test/support/soak'
export default scenario('door', { nodes: 1, controlPlanes: 3 }, ({ cluster, eventually }) => {
  const door = cluster.spawn(createMachine({ id: 'door', initial: 'shut', states: { shut: {}, open: {} } }), { host: 'node-1' })
  cluster.addNode({ role: 'control-plane' })
  eventually('open', () => door.getSnapshot().matches('open'), { within: '1s' })
})
`

test('a failure opens on the actor that it has read, and a join shows the new member', async (context) => {
  const page = await open(context, await createReport(runCommand(), 'door.ts', OWN_ACTOR))
  expect(await readSubject(page)).toBe('door/node-1')
  await page.locator('.entry').nth(1).click()
  expect(await readSubject(page)).toBe('etcd/cp-4')
  await page.locator('.entry').first().click()
  expect(await readSubject(page)).toBe('door/node-1')
})

const UNRELATED = `import { scenario } from 'kube-orrery'
export default scenario('unrelated', { nodes: 2 }, ({ kubectl, faults, run, assert }) => {
  kubectl('create deployment web --image=nginx')
  faults.inject({ kind: 'power', host: 'node-11', start: '10s' })
  run('20s')
  assert(false, 'wrong')
})
`

test('a failure that involves no component opens on none, and shows what was not checked', async (context) => {
  const page = await openPage(context, pathToFileURL(await createReport(runCommand(), 'no.ts', UNRELATED)).href, LAPTOP)
  await poll(() => readInSight(page, '.step-error')).toMatch(/wrong.*Not checked.*there is no host "node-11"/s)
  expect(await readSubject(page)).toBeNull()
  expect(await listInSight(page, '.chip-state')).toEqual(expect.arrayContaining(['leader', 'ready', 'synced']))
})

const TWO_FAULTS = `import { scenario } from 'kube-orrery'
export default scenario('two', { nodes: 2 }, ({ faults, run, assert }) => {
  faults.inject({ kind: 'crash', process: 'kube-scheduler/cp-1', start: '10s' })
  faults.powerOff('node-1'); faults.partition('node-2', 'cp-1')
  faults.stop('kube-proxy/node-2')
  run('10s')
  assert(false)
})
`

test('a line with two faults is one step, and a scheduled fault is another when it starts', async (context) => {
  const page = await open(context, await createReport(runCommand(), 'two.ts', TWO_FAULTS))
  const texts = await page.locator('.entry-text').allTextContents()
  expect(texts.map((text) => text.replace(/\(.*/, ''))).toEqual([
    'faults.inject',
    'faults.powerOff',
    'faults.stop',
    'run',
    'crash kube-scheduler/cp-1',
    'assert',
  ])
  await page.locator('.entry').nth(2).click()
  expect(await readSubject(page)).toBe('kube-proxy/node-2')
})
