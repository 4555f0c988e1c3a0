/** Runs the shop scenario in headless Chromium from a bundle of the library and compares the log with Node's. */

import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { type Browser, chromium } from 'playwright-core'
import { build } from 'vite'
import { afterAll, expect, test } from 'vitest'
import { CHROMIUM } from '#test/support/chromium'
import { skipUnlessInstalled } from '#test/support/prerequisites'
import { hashShopScenarioLog, SHOP_MANIFESTS } from './digest.ts'

const ORIGIN = 'http://localhost'
const root = fileURLToPath(new URL('../../..', import.meta.url))
const folder = mkdtempSync(join(tmpdir(), 'orrery-browser-'))
let browser: Browser | undefined

afterAll(async () => {
  await browser?.close()
  rmSync(folder, { recursive: true, force: true })
})

test('a browser produces the same log as Node, and refuses programs', async (context) => {
  skipUnlessInstalled(context, 'Chromium', CHROMIUM !== undefined)
  const entry = {
    'kube-orrery': 'runtime/public-api/index.ts',
    scenario: 'test/integration/determinism/shop-scenario.ts',
    log: 'runtime/actor-system/inspect/log.ts',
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
  const result = await page.evaluate(`(${PAGE_SCRIPT})(${JSON.stringify(SHOP_MANIFESTS)})`)
  expect(result).toEqual({
    shop: hashShopScenarioLog(),
    refusal: expect.stringContaining('the program a.js needs Node.js'),
  })
})

/** The script is a string because it needs DOM types, which this project's Node configuration lacks. */
const PAGE_SCRIPT = `async (manifests) => {
  const [{ createCluster }, { formatTraceRecord }, { runShopScenario }] = await Promise.all(
    ['kube-orrery', 'log', 'scenario'].map((name) => import('${ORIGIN}/' + name + '.js')),
  )
  async function hashLog(run) {
    const lines = []
    run((line) => lines.push(line, '\\n'))
    const hash = await crypto.subtle.digest('SHA-256', new TextEncoder().encode(lines.join('')))
    return [...new Uint8Array(hash)].map((byte) => byte.toString(16).padStart(2, '0')).join('')
  }
  const shop = await hashLog((line) => runShopScenario({ createCluster, formatTraceRecord }, manifests, { line }))
  try {
    createCluster({ images: [{ image: 'a', program: { name: 'a.js', hash: '0' } }] })
  } catch (error) {
    return { shop, refusal: error.message }
  }
}`
