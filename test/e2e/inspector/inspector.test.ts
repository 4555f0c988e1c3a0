/** Drives each panel of the inspector in Chromium, from each of its three data sources. */

import { readFileSync, writeFileSync } from 'node:fs'
import { get } from 'node:http'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { createMachine } from 'xstate'
import { checkCommand } from '#cli/commands/check'
import { testCommand } from '#cli/commands/test'
import { LiveInspector } from '#cli/inspector/live'
import { renderLivePage, renderPlaygroundPage } from '#cli/inspector/page'
import { createSampleManifest } from '#cli/inspector/sample-manifest'
import { startInspectorServer } from '#cli/inspector/server'
import { recordWalkthroughs } from '#cli/inspector/walkthroughs'
import { writeReport } from '#cli/public-api/node'
import { LiveClock } from '#cli/serve/live-clock'
import { builtInMachines as machines } from '#machines/catalogue'
import { listFaultKindHelp } from '#runtime/cluster/control/fault-commands'
import { createCluster } from '#runtime/cluster/create'
import { recordTrace } from '#runtime/inspection/recording/recorder'
import { createSimulation } from '#runtime/public-api/runtime'
import { createTempDirectory, runCliCommand } from '#test/support/cli'
import { IS_SOAK, takeTurns } from '#test/support/soak'
import { listNotes } from './notes.ts'
import {
  chooseForm,
  click,
  closeBrowser,
  enterCommand,
  expectText,
  getRegion,
  listMapDefects,
  measureSmallestText,
  openPage,
  poll,
  readStep,
  waitUntilReady,
  waitUntilRendered,
} from './pages.ts'
import { LAPTOP, listBoxes } from './screen.ts'

const directory = createTempDirectory()
const report = join(directory, 'report.html')
const reportUrl = pathToFileURL(report).href
const chartUrl = `${reportUrl}#actor=deployment-controller/cp-1/default/web`
const MARKUP = '</script><img src=x>'

function writeFile(name: string, content: string): string {
  writeFileSync(join(directory, name), content)
  return join(directory, name)
}

beforeAll(async () => {
  const manifest = writeFile(
    'web.yaml',
    createSampleManifest(2).replace('name: web', `name: web\n  annotations: { note: "${MARKUP}" }`),
  )
  const scenario = writeFile(
    'outage.mjs',
    `import { scenario } from 'kube-orrery'
    export default scenario('outage ${MARKUP}', { nodes: 2 }, ({ cluster, always, run }) => {
      cluster.run('20s')
      always('stays available', () => cluster.deployment('web').available)
      cluster.faults.powerOff('node-2')
      run('2m')
    })`,
  )
  expect(
    await runCliCommand(testCommand(), scenario, manifest, '--faults=none', '--seeds=1', '--report', report),
  ).toMatchObject({ code: 1, err: '' })
})
afterAll(closeBrowser)

test('a report shows its licence notices on request', async (context) => {
  const page = await openPage(context, reportUrl)
  const notices = page.getByText('Eclipse Public License')
  expect(await notices.isVisible()).toBe(false)
  await click(page, 'Licences')
  expect(await notices.isVisible()).toBe(true)
})

test('the served inspector and the playground have one notice for each library that they include', async () => {
  const listLibraries = (html: string) => html.match(/(?<=^## )(codemirror|elkjs|@noble\/curves)(?= )/gm)?.sort()
  expect(listLibraries(await renderLivePage('live'))).toEqual(['codemirror', 'elkjs'])
  expect(listLibraries(await renderPlaygroundPage([]))).toEqual(['@noble/curves', 'codemirror', 'elkjs'])
})

test('the main flow of a built-in machine is drawn while the layout worker is still starting', async (context) => {
  const page = await openPage(context, chartUrl)
  const chart = page.locator('.canvas:not([aria-busy=true]) svg')
  const expected = await chart.textContent()
  await page.addInitScript('window.Worker = class extends EventTarget { postMessage() {} }')
  await page.reload()
  expect(await chart.textContent()).toBe(expected)
})

test('a report lays out its graphs itself if the layout worker fails to start', async (context) => {
  const page = await openPage(context, chartUrl)
  // This is how a browser reports a worker that a Content Security Policy forbids.
  await page.addInitScript(`window.Worker = class extends EventTarget {
    constructor() {
      super()
      setTimeout(() => this.dispatchEvent(new Event('error')))
    }
  }`)
  await page.reload()
  await page.locator('.canvas svg').waitFor()
  await chooseForm(page, 'Outline')
  await poll(() => page.locator('.canvas:not([aria-busy=true]) svg').count()).toBe(1)
  await poll(() => page.getByLabel('Form of the chart').inputValue()).toBe('outline')
})

test('a report opens at the failure, and the map follows the timeline', async (context) => {
  const page = await openPage(context, reportUrl)
  await expectText(page.getByRole('alert')).toContain(`FAIL outage ${MARKUP}`)
  await expectText(getRegion(page, 'Failure')).toContain('stays available')
  await expectText(getRegion(page, 'Steps')).toContain("cluster.faults.powerOff('node-2') outage.mjs:5")
  await expectText(getRegion(page, 'Why')).toContain('node-2 lost power')
  await expectText(getRegion(page, 'cp-1')).toMatch(/scheduler leading.*etcd leader/)
  await expectText(getRegion(page, 'node-2')).toContain('off, NotReady')
  await page.keyboard.press('[')
  await expectText(getRegion(page, 'node-2')).toContain('off, Ready')
  await page.keyboard.press('ArrowLeft')
  await expectText(getRegion(page, 'node-2')).not.toContain('off')
  await page.getByRole('slider').press('Home')
  await expectText(page.locator('.map')).not.toContain('web-')
  await page.getByLabel('Speed').selectOption('60')
  await click(page, 'Play')
  await expectText(page.locator('.map')).toContain('Running')
})

test.runIf(IS_SOAK)(
  "a report's Objects tab opens on a default object, which does not replace the question",
  async (context) => {
    const page = await openPage(context, reportUrl)
    const question = await getRegion(page, 'Why').locator('h3 .wrap').textContent()
    await click(page, 'Objects')
    await expectText(page.locator('main .toolbar b')).toContain('default/web')
    await expectText(getRegion(page, 'Why').locator('h3 .wrap')).toBe(question)
  },
)

test('the actor panel highlights, steps, zooms and drills down, and survives a reload', async (context) => {
  const page = await openPage(context, `${reportUrl}#details=actors&by=message`, {
    viewport: { width: 1_024, height: 768 },
  })
  await page.getByLabel('Search actors').fill('deployment-controller web')
  await page.locator('.tree .row').press('Enter')
  await page.locator('.canvas .active').first().waitFor()
  await click(page, 'Context')
  await expectText(page.locator('.details')).toContain('key: "default/web"')
  await click(page, 'Statechart')
  await click(page, 'Previous transition')
  const position = await readStep(page)
  await click(page, 'Previous transition')
  await poll(() => readStep(page)).not.toBe(position)
  await page.locator('.canvas .taken').first().waitFor()
  await click(page, 'Next transition')
  await poll(() => readStep(page)).toBe(position)
  // The whole Deployment chart would not be legible in this panel.
  await expectText(page.locator('.canvas')).not.toContain('paused]')
  await chooseForm(page, 'Full')
  await expectText(page.locator('.canvas')).toContain('paused]')
  const getWidth = async () => (await page.locator('.canvas svg').boundingBox())?.width ?? 0
  const width = await getWidth()
  await click(page, 'Zoom in')
  await poll(getWidth).toBeGreaterThan(width)
  await chooseForm(page, 'Outline')
  await page.locator('.collapsed[data-state=rolling]').click()
  await poll(() => page.url()).toContain('focus=rolling')
  await page.reload()
  await expectText(page.locator('.canvas')).toContain('deployment: rolling')
  await poll(() => readStep(page)).toBe(position)
})

test('an object has escaped YAML, a diff per revision, causes and a sequence diagram', async (context) => {
  const page = await openPage(context, `${reportUrl}#view=objects`)
  await page.getByTitle('Deployment web').click()
  await getRegion(page, 'Revisions').getByRole('button').last().click()
  await poll(() =>
    page.locator('.field', { hasText: 'status.availableReplicas' }).locator('del, ins').allTextContents(),
  ).toEqual(['2', '1'])
  await expectText(getRegion(page, 'Why')).toContain('node-lifecycle-controller')
  await click(page, 'YAML')
  await expectText(getRegion(page, 'Revision')).toContain(MARKUP)
  expect(await page.locator('img').count()).toBe(0)
  await click(page, 'Show sequence')
  await page.getByLabel('Each message').check()
  await page.locator('.sequence').getByText('StartContainer').first().click()
  await getRegion(page, 'Why').getByText('Messages').click()
  await expectText(getRegion(page, 'Why')).toMatch(/StartContainer.*pods\/binding/)
})

test('a corrupt report shows a message', async (context) => {
  const file = writeFile(
    'corrupt.html',
    readFileSync(report, 'utf8').replace(/(application\/gzip">.{400}).{400}/, '$1'),
  )
  await expectText((await openPage(context, pathToFileURL(file).href)).getByRole('alert')).toContain(
    'corrupt or incomplete',
  )
})

test('the server requires the token and a matching Host and Origin', async ({ onTestFinished }) => {
  const { url, close } = await startInspectorServer('page', 0)
  onTestFinished(close)
  const getStatus = (target: string, headers = {}) =>
    new Promise((resolve) => get(target, { headers }, (response) => resolve(response.resume().statusCode)))
  expect(await getStatus(url)).toBe(200)
  expect(await getStatus(`${url}x`)).toBe(401)
  expect(await getStatus(new URL('/trace', url).href)).toBe(401)
  expect(await getStatus(url, { host: 'example.com' })).toBe(403)
  expect(await getStatus(url, { origin: 'http://127.0.0.1:1' })).toBe(403)
})

test('the command line and the fault menu act on a live cluster', async (context) => {
  const cluster = createCluster({ nodes: 2 })
  const inspector = new LiveInspector(cluster)
  inspector.clock = new LiveClock(cluster.system, {
    pace: 'paused',
    quietMs: 0,
    countInboundCalls: () => 0,
    onError: (error) => expect.unreachable(String(error)),
  })
  const server = await startInspectorServer(await renderLivePage('live'), 0, inspector)
  context.onTestFinished(() => {
    inspector.clock?.stop()
    server.close()
  })
  const page = await openPage(context, server.url, LAPTOP)
  await page.getByLabel('Speed').selectOption('10')
  await click(page, 'Manifests')
  await click(page, 'Apply')
  await page.locator('.pod.good').first().waitFor()
  const panes = await listBoxes(page, '.pane')
  await enterCommand(page, 'kubectl scale deploy/web --replicas=5')
  await poll(() => page.locator('.pod.good').count()).toBe(5)
  await page.getByLabel('Speed').selectOption('0')
  const terminal = getRegion(page, 'Terminal')
  const prompt = page.getByLabel('kubectl command')
  await enterCommand(page, 'kubectl scale deploy/wbe --replicas=1')
  await expectText(terminal.locator('.failed')).toMatch(/exit code 1.*"wbe" not found/)
  await enterCommand(page, 'sacle deploy/web')
  await expectText(terminal).toContain('did you mean "scale"?')
  await prompt.fill('draft')
  for (const [key, line] of [
    ['ArrowUp', 'sacle deploy/web'],
    ['ArrowUp', 'kubectl scale deploy/wbe --replicas=1'],
    ['ArrowUp', 'kubectl scale deploy/web --replicas=5'],
    ['ArrowUp', 'kubectl scale deploy/web --replicas=5'],
    ['ArrowDown', 'kubectl scale deploy/wbe --replicas=1'],
    ['ArrowDown', 'sacle deploy/web'],
    ['ArrowDown', 'draft'],
  ] as const) {
    await prompt.press(key)
    expect(await prompt.inputValue()).toBe(line)
  }
  await page.getByLabel('Speed').selectOption('1')
  const openFaultMenu = async () => {
    // The menu stays open until the server has answered, which can be after the Map shows the fault.
    await page.locator('.fault-menu').waitFor({ state: 'detached' })
    await click(page, 'Fault')
  }
  const inject = async (kind: string, args: string) => {
    await openFaultMenu()
    await click(page, 'Search all faults…')
    expect(await page.locator('.fault-menu button').allTextContents()).toEqual(
      listFaultKindHelp().map(({ name, summary }) => name + summary.replaceAll('`', '')),
    )
    await page.getByLabel('Search faults').fill(kind)
    await click(page, kind)
    await page.getByLabel('Arguments').fill(args)
    await click(page, 'Inject')
  }
  const end = async (fault: string) => {
    await waitUntilReady(page)
    await page.locator('.faults p', { hasText: fault }).getByRole('button', { name: 'End' }).click()
    await waitUntilReady(page)
  }
  await page.locator('[data-place="kubelet/node-1"]').click()
  await openFaultMenu()
  expect(await page.locator('.fault-menu button').count()).toBeLessThanOrEqual(8)
  // The answer to this fault is held until the next menu is open, which it must not close.
  let answerStop: (() => Promise<void>) | undefined
  await page.route('**/command', async (route) => {
    if (answerStop !== undefined) return route.continue()
    const response = await route.fetch()
    answerStop = () => route.fulfill({ response })
  })
  await click(page, 'stop')
  await poll(() => answerStop).toBeDefined()
  await expectText(getRegion(page, 'node-1')).toContain('kubelet stopped')
  await getRegion(page, 'node-2').locator('.pod').first().click()
  await openFaultMenu()
  await answerStop?.()
  // After an answer, the page reads the trace once more, behind a periodic read that may be under way.
  for (let reads = 0; reads < 3; reads++) await page.waitForResponse('**/trace?*')
  expect(await page.locator('.fault-menu').count()).toBe(1)
  await click(page, 'pause')
  await end('stop kubelet/node-1')
  await end('web-')
  await inject('crash', 'kublet/node-1')
  await expectText(page.getByRole('alert')).toContain('kublet')
  expect(await page.locator('datalist [value="kubelet/node-1"]').count()).toBe(1)
  await page.keyboard.press('Escape')
  await inject('partition', 'node-1')
  await expectText(getRegion(page, 'Map')).toContain('node-1 cannot reach')
  await end('partition')
  await page.locator('[data-place="host/node-1"]').click()
  await openFaultMenu()
  await click(page, 'power')
  await expectText(getRegion(page, 'Map')).toMatch(/node-1 off(?!.*cannot reach)/)
  await inject('skew', 'cp-1 2s')
  await poll(() => cluster.system.internals.hosts.get('cp-1')?.skewMs).toBe(2_000)
  await end('skew the clock of cp-1')
  await poll(() => cluster.system.internals.hosts.get('cp-1')?.skewMs).toBe(0)
  expect(await listBoxes(page, '.pane')).toEqual(panes)
  await click(page, 'Manifests')
  await page.getByLabel('YAML').fill('kind: [')
  await click(page, 'Apply')
  await expectText(page.getByRole('alert')).toContain('manifest:1')
})

test('the playground runs its walkthroughs and lists every statechart, with no server', async (context) => {
  const lessons = recordWalkthroughs()
  const file = writeFile('playground.html', await renderPlaygroundPage(lessons))
  const page = await openPage(context, pathToFileURL(file).href)
  const endings = [
    /kube-proxy\/node-\d → netfilter\/node-\d/,
    /kubelet completed the deletion of Pod/,
    /MsgVoteResp/,
    /netfilter\/node-[12] → Pod default\/web-.*: TCP to 10\.244\./,
    /netfilter\/node-\d → Pod default\/web-/,
  ]
  const caption = getRegion(page, 'Map').locator('.map-caption')
  // lesson-stops.test.ts follows the notes of each walkthrough without a browser.
  for (const [i, { title, recording }] of takeTurns([...lessons.entries()], 0, 3)) {
    // The walkthroughs take turns, so that each theme is seen at each width.
    await page.emulateMedia({ colorScheme: i % 2 === 0 ? 'light' : 'dark' })
    await page.setViewportSize({ width: i % 4 < 2 ? 1_024 : 1_440, height: 768 })
    for (const [step, text] of listNotes(recording).entries()) {
      const previous = await caption.textContent()
      await click(page, step === 0 ? title : 'Next')
      await expectText(getRegion(page, 'Lessons')).toContain(text)
      // A step that finds nothing in the run would leave the map as it was.
      await expectText(caption).not.toBe(previous)
      // A chart or an arrow that has not been drawn yet has no defects.
      await poll(() => page.locator('.canvas[aria-busy=true]').count()).toBe(0)
      await waitUntilRendered(page)
      await poll(() => listMapDefects(page)).toEqual([])
    }
    await expectText(caption).toMatch(endings[i] as RegExp)
    if (i === 2) await page.locator('.active[data-state="serving.role.leader"]').waitFor()
    // The request crosses from one node to another.
    if (i >= 3) await page.locator('[data-leg^="netfilter/"][data-leg*=" netfilter/"]').waitFor({ state: 'attached' })
    await click(page, 'Exit')
  }
  await page.getByLabel('Speed').selectOption('10')
  await enterCommand(page, 'kubectl cordon node-1')
  await expectText(getRegion(page, 'Terminal')).toContain('exit code 0node/node-1 cordoned')
  await expectText(getRegion(page, 'node-1')).toContain('Cordoned')
  await page.getByTitle('kube-scheduler/cp-1: leading').click()
  await page.getByTitle('Show the whole component').click()
  await expectText(page.locator('[data-machine=scheduler]')).toContain('Filter')
  await click(page, 'Actors')
  await page.getByLabel('Machine').selectOption('cronjob')
  await expectText(page.locator('.subject h3')).toMatch(/^cronjob.*no actor/)
  expect(await measureSmallestText(page)).toBeGreaterThanOrEqual(12)
  await click(page, 'Actors')
  expect(await page.getByLabel('Machine').locator('option').count()).toBe(machines.length)
})

test('the report of a manifest check opens at its findings, and the timeline leads into the trace', async (context) => {
  const budget =
    'apiVersion: policy/v1\nkind: PodDisruptionBudget\nmetadata: { name: web }\nspec: { selector: {}, maxUnavailable: 1 }'
  const manifest = writeFile('single.yaml', `${createSampleManifest(1)}---\n${budget}\n`)
  const file = join(directory, 'findings.html')
  await runCliCommand(checkCommand(), manifest, '--experiment=drain', '--no-verify', '--report', file)
  const page = await openPage(context, pathToFileURL(file).href)
  await expectText(getRegion(page, 'Findings')).toMatch(/single\.yaml:\d.*0 of 1 replicas were ready/)
  await page.getByLabel(/^Pods of /).click()
  await page.locator('[data-lane^=pods] button').first().click()
  await expectText(getRegion(page, 'Why')).toContain('kubectl drain')
  await click(page, 'Steps')
  await expectText(getRegion(page, 'Failure')).toContain('0 of 1 replicas were ready')
})

test('a report without Kubernetes opens on the sequence, and has no panels for hosts or objects', async (context) => {
  const simulation = createSimulation()
  const states = { off: { after: { 100: 'on' } }, on: {} }
  simulation.spawn(createMachine({ id: 'lamp', initial: 'off', states }), { host: 'hall' })
  const file = join(directory, 'lamp.html')
  await writeReport(
    recordTrace(simulation, () => simulation.run(200)),
    file,
  )
  const page = await openPage(context, pathToFileURL(file).href)
  await expectText(page.locator('.sequence')).toContain('after 100 → on')
  expect(await getRegion(page, 'Stage').locator('nav button').allTextContents()).toEqual(['Sequence', 'Map'])
  expect(await page.getByLabel('Object').isVisible()).toBe(false)
  await click(page, 'Messages')
  await expectText(getRegion(page, 'Subject')).toContain('after 100')
})
