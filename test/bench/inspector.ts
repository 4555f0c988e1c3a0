/**
 * `npm run bench -- inspector [reports | clicks]`: the size of two reports, and how long Chromium takes to load them and
 * to seek; and what a click on the README's model costs. `clicks` needs Linux, and fails if it exceeds its budget.
 *
 * `loadMs` ends with the first chart, and `firstChartMs` is its last part, in which the page is shown without the chart.
 * The columns with `Cpu` count the page's main thread, and depend less on what else the machine is doing.
 */
import { execFileSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { chromium, type Page } from 'playwright-core'
import { createSampleManifest } from '#cli/inspector/sample-manifest'
import {
  clickEvent,
  countDownloads,
  inspectModel,
  README_MODEL,
  waitForEvents,
  writeReadmeModel,
} from '../e2e/inspector/models.ts'
import { CHROMIUM } from '../support/chromium.ts'

const RUNS = 3
const PAGE_TIMEOUT_MS = 120_000
const VIEWS = {
  map: '.map',
  'map&actor=etcd/cp-1': '[data-actor="etcd/cp-1"] .canvas svg',
  'map&details=picture&component=kube-apiserver/cp-1': '[data-machine=api-request]',
  'map&details=picture&component=kube-controller-manager/cp-1': '[data-machine=deployment-controller]',
  objects: '.objects .row',
  sequence: '.sequence svg',
}

/** Setting `location.hash` would tell the page only later, by when the page may have written its old selection back. */
const createSelectScript = (fragment: string): string =>
  `history.replaceState(null, '', ${fragment}); dispatchEvent(new Event('hashchange'))`

/** Moves the cursor, and resolves with the time until the next frame has been painted. */
const createSeekScript = (view: string, fraction: number): string => `new Promise((resolve) => {
  const start = performance.now()
  const step = Math.round(${fraction} * document.querySelector('[role=slider]').ariaValueMax)
  ${createSelectScript(`'#view=${view}&step=' + step`)}
  requestAnimationFrame(() => setTimeout(() => resolve(performance.now() - start)))
})`

/** Notes when the panes appear, and when the first chart does. */
const WATCH_LOADING_SCRIPT = `new MutationObserver((_, observer) => {
  if (document.querySelector('main')) window.pageMs ??= performance.now()
  if (!document.querySelector('.canvas svg')) return
  window.chartMs = performance.now()
  observer.disconnect()
}).observe(document, { childList: true, subtree: true })`

/** Returns a function that reads the CPU time of a page's main thread. */
async function watchPageCpu(page: Page): Promise<() => Promise<number>> {
  const devtools = await page.context().newCDPSession(page)
  await devtools.send('Performance.enable')
  return async () => {
    const { metrics } = await devtools.send('Performance.getMetrics')
    return Math.round(Number(metrics.find(({ name }) => name === 'ThreadTime')?.value) * 1_000)
  }
}

const median = (values: number[]): number => Math.round(values.toSorted((a, b) => a - b)[values.length >> 1] ?? 0)

/** Opens a report in a new browser, and moves the cursor in each view. */
async function visitReport(report: string) {
  if (CHROMIUM === undefined) throw new Error('Chromium is not on the PATH')
  const browser = await chromium.launch({ executablePath: CHROMIUM })
  const page = await browser.newPage({ bypassCSP: true, viewport: { width: 1_440, height: 900 } })
  page.setDefaultTimeout(PAGE_TIMEOUT_MS)
  const readPageCpuMs = await watchPageCpu(page)
  await page.addInitScript(WATCH_LOADING_SCRIPT)
  await page.goto(pathToFileURL(report).href)
  await page.waitForFunction('window.chartMs')
  const loadCpuMs = await readPageCpuMs()
  const loadMs = await page.evaluate<number>('chartMs')
  const firstChartMs = await page.evaluate<number>('chartMs - pageMs')
  const seeks: { wallMs: number; cpuMs: number }[] = []
  for (const [view, selector] of Object.entries(VIEWS)) {
    await page.evaluate(createSelectScript(`'#view=${view}'`))
    await page.waitForSelector(selector)
    for (const fraction of [0.1, 0.9, 0.5, 0.99]) {
      const startMs = await readPageCpuMs()
      const wallMs = await page.evaluate<number>(createSeekScript(view, fraction))
      seeks.push({ wallMs, cpuMs: (await readPageCpuMs()) - startMs })
    }
  }
  await browser.close()
  return { loadMs, loadCpuMs, firstChartMs, seeks }
}

async function measureReport(...command: string[]) {
  console.error(`Running orrery ${command.join(' ')}`)
  const report = join(folder, 'report.html')
  execFileSync(process.execPath, ['cli/orrery.js', ...command, '--report', report])
  const visits: Awaited<ReturnType<typeof visitReport>>[] = []
  for (let run = 0; run < RUNS; run++) visits.push(await visitReport(report))
  const allSeeks = visits.flatMap(({ seeks }) => seeks)
  return {
    sizeKb: Math.round(statSync(report).size / 1_000),
    loadMs: median(visits.map(({ loadMs }) => loadMs)),
    loadCpuMs: median(visits.map(({ loadCpuMs }) => loadCpuMs)),
    firstChartMs: median(visits.map(({ firstChartMs }) => firstChartMs)),
    seekMs: median(allSeeks.map(({ wallMs }) => wallMs)),
    seekCpuMs: median(allSeeks.map(({ cpuMs }) => cpuMs)),
    slowestSeekMs: median(visits.map(({ seeks }) => Math.max(...seeks.map(({ wallMs }) => wallMs)))),
  }
}

const CLICK_BUDGET = { downloadKb: 1_000, serverCpuMs: 500 }
/** The second and the twentieth click are both `rollBack`. */
const CLICKED_EVENTS = ['deployBadImage', 'rollBack', 'stop', 'start', 'stop', 'start']

/** Returns the user and system time of all threads of a process, which proc(5) gives in hundredths of a second. */
function readCpuMs(pid: number | undefined): number {
  const fields = readFileSync(`/proc/${pid}/stat`, 'utf8')
    .replace(/^.*\) /, '')
    .split(' ')
  return (Number(fields[11]) + Number(fields[12])) * 10
}

async function measureClicks() {
  if (CHROMIUM === undefined) throw new Error('Chromium is not on the PATH')
  writeReadmeModel(folder)
  const browser = await chromium.launch({ executablePath: CHROMIUM })
  const { url, pid, close } = await inspectModel(folder, README_MODEL)
  try {
    const page = await browser.newPage({ reducedMotion: 'reduce' })
    await page.goto(url)
    await waitForEvents(page, 0)
    const takeBytes = await countDownloads(page)
    const readPageCpuMs = await watchPageCpu(page)
    const rows: Record<string, object> = {}
    for (let count = 1; count <= 20; count++) {
      const event = CLICKED_EVENTS[(count - 1) % CLICKED_EVENTS.length] as string
      const serverStartMs = readCpuMs(pid)
      const pageStartMs = await readPageCpuMs()
      await clickEvent(page, event, count)
      const downloadKb = Math.round(takeBytes() / 1_000)
      const serverCpuMs = readCpuMs(pid) - serverStartMs
      rows[`click ${count}`] = { event, downloadKb, serverCpuMs, pageCpuMs: (await readPageCpuMs()) - pageStartMs }
      const isWithinBudget = downloadKb < CLICK_BUDGET.downloadKb && serverCpuMs < CLICK_BUDGET.serverCpuMs
      if (count < 20 || isWithinBudget) continue
      console.error(`The twentieth click exceeds its budget of ${JSON.stringify(CLICK_BUDGET)}.`)
      process.exitCode = 1
    }
    return rows
  } finally {
    close()
    await browser.close()
  }
}

const [only] = process.argv.slice(2)
if (![undefined, 'reports', 'clicks'].includes(only)) throw new Error(`choose "reports" or "clicks", not "${only}"`)
const folder = mkdtempSync(join(tmpdir(), 'orrery-bench-'))
try {
  writeFileSync(join(folder, 'web.yaml'), createSampleManifest(1_000))
  if (only !== 'reports') console.table(await measureClicks())
  if (only !== 'clicks')
    console.table({
      demo: await measureReport('demo'),
      '100 nodes, 1,000 pods': await measureReport('run', join(folder, 'web.yaml'), '--nodes', '100', '--quiet'),
    })
} finally {
  rmSync(folder, { recursive: true })
}
