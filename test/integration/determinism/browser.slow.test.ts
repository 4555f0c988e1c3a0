/** Runs the shop scenario and two programs in headless Chromium from a bundle of the library and compares the log with Node's. */

import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { type Browser, chromium } from 'playwright-core'
import { build } from 'vite'
import { afterAll, expect, test } from 'vitest'
import { CHROMIUM } from '#test/support/chromium'
import { skipUnlessInstalled } from '#test/support/prerequisites'
import { loadCheckoutImages } from '../programs/checkout-images.ts'
import { runCheckoutScenario } from '../programs/checkout-scenario.ts'
import { createLogHasher, hashShopScenarioLog, SHOP_MANIFESTS, simulatorLibrary } from './digest.ts'

const ORIGIN = 'http://localhost'
const root = fileURLToPath(new URL('../../..', import.meta.url))
const folder = mkdtempSync(join(tmpdir(), 'orrery-browser-'))
let browser: Browser | undefined

afterAll(async () => {
  await browser?.close()
  rmSync(folder, { recursive: true, force: true })
})

test('a browser produces the same log as Node', async (context) => {
  skipUnlessInstalled(context, 'Chromium', CHROMIUM !== undefined)
  const entry = {
    'kube-orrery': 'machines/index.ts',
    scenario: 'test/integration/determinism/shop-scenario.ts',
    checkout: 'test/integration/programs/checkout-scenario.ts',
    log: 'runtime/inspect/log.ts',
  }
  await build({
    root,
    configFile: false,
    logLevel: 'error',
    build: { lib: { entry, formats: ['es'] }, outDir: folder, target: 'es2022', minify: true },
  })
  browser = await chromium.launch({ executablePath: CHROMIUM as string, args: ['--no-sandbox'] })
  const page = await browser.newPage()
  await page.route(`${ORIGIN}/**`, (route) => {
    const { pathname } = new URL(route.request().url())
    if (pathname === '/') return route.fulfill({ contentType: 'text/html', body: '<title>kube-orrery</title>' })
    return route.fulfill({ contentType: 'text/javascript', body: readFileSync(join(folder, pathname), 'utf8') })
  })
  await page.goto(ORIGIN)
  const images = await loadCheckoutImages()
  const hashes = await page.evaluate(`(${PAGE_SCRIPT})(${JSON.stringify(SHOP_MANIFESTS)}, ${JSON.stringify(images)})`)
  expect(hashes).toEqual({ shop: hashShopScenarioLog(), programs: hashProgramsLog(images) })
})

function hashProgramsLog(images: Awaited<ReturnType<typeof loadCheckoutImages>>): string {
  const { line, hex } = createLogHasher()
  const cluster = simulatorLibrary.createCluster({ nodes: 2, images })
  cluster.system.observers.trace.subscribe((record) => line(simulatorLibrary.formatTraceRecord(record)))
  runCheckoutScenario(cluster)
  return hex()
}

/** The script is a string because it needs DOM types, which this project's Node configuration lacks. */
const PAGE_SCRIPT = `async (manifests, images) => {
  const [{ createCluster }, { formatTraceRecord }, { runShopScenario }, { runCheckoutScenario }] = await Promise.all(
    ['kube-orrery', 'log', 'scenario', 'checkout'].map((name) => import('${ORIGIN}/' + name + '.js')),
  )
  async function hashLog(run) {
    const lines = []
    run((line) => lines.push(line, '\\n'))
    const hash = await crypto.subtle.digest('SHA-256', new TextEncoder().encode(lines.join('')))
    return [...new Uint8Array(hash)].map((byte) => byte.toString(16).padStart(2, '0')).join('')
  }
  const shop = await hashLog((line) => runShopScenario({ createCluster, formatTraceRecord }, manifests, { line }))
  const programs = await hashLog((line) => {
    const cluster = createCluster({ nodes: 2, images })
    cluster.system.observers.trace.subscribe((record) => line(formatTraceRecord(record)))
    runCheckoutScenario(cluster)
  })
  return { shop, programs }
}`
