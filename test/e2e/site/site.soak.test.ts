/** Builds the documentation site, serves it under a sub-path, and uses it in Chromium. */
import { once } from 'node:events'
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { extname, join } from 'node:path'
import type { BrowserContextOptions, Page } from 'playwright-core'
import { afterAll, beforeAll, beforeEach, expect, type TestContext, test } from 'vitest'
import { areToolsInstalled } from '#cli/dev/optional-tools'
import { listDocPages } from '#cli/dev/site/doc-links'
import { createSampleManifest } from '#cli/inspector/sample-manifest'
import { runCommand } from '#test/support/installed-package'
import { skipWithoutTools } from '#test/support/prerequisites'
import { click, closeBrowser, expectText, getRegion, openPage, poll } from '../inspector/pages.ts'

const BASE = '/projects/orrery/'
const CONTENT_TYPES: Record<string, string> = {
  '.css': 'text/css',
  '.html': 'text/html',
  '.js': 'text/javascript',
  '.svg': 'image/svg+xml',
}

/** Like the plainest static host, it does not guess extensions and has no fallback page. */
const server = createServer(({ url = '' }, response) => {
  const path = decodeURIComponent(new URL(url, 'http://host').pathname).replace(/\/$/, '/index.html')
  const file = join('site', path.slice(BASE.length))
  if (!path.startsWith(BASE) || extname(file) === '' || !existsSync(file)) return void response.writeHead(404).end()
  response.writeHead(200, { 'content-type': CONTENT_TYPES[extname(file)] ?? '' }).end(readFileSync(file))
})
const getUrl = (path: string): string => `http://127.0.0.1:${(server.address() as AddressInfo).port}${BASE}${path}`

beforeAll(async () => {
  if (areToolsInstalled()) runCommand('npm', ['run', 'docs:site', '--', '--base', BASE], '.')
  await once(server.listen(0, '127.0.0.1'), 'listening')
}, 900_000)
beforeEach((context) => skipWithoutTools(context))
afterAll(async () => {
  await closeBrowser()
  server.close()
})

/** Opens a page. A console error, a failed response or a request outside the site fails the test. */
async function openSite(context: TestContext, path: string, options?: BrowserContextOptions): Promise<Page> {
  const page = await openPage(context, 'about:blank', options)
  const problems: string[] = []
  page.on('console', (message) => message.type() === 'error' && problems.push(message.text()))
  page.on('response', (response) => response.status() >= 400 && problems.push(response.url()))
  page.on('request', (request) => {
    const url = request.url().replace(/^blob:.*/, getUrl(''))
    if (!url.startsWith(getUrl(''))) problems.push(url)
  })
  context.onTestFinished(() => expect(problems).toEqual([]))
  await page.goto(getUrl(path))
  return page
}

/** Follows every link from the home page. Only a hyperlink may lead to another host. */
const CRAWL = `(async () => {
  const documents = new Map()
  const dead = []
  const queue = [{ from: '', url: new URL(location.href), isHyperlink: true }]
  const seen = new Set()
  for (const { from, url, isHyperlink } of queue) {
    const file = url.origin + url.pathname.replace(/\\/$/, '/index.html')
    if (url.protocol === 'data:' || (url.origin !== location.origin && isHyperlink)) continue
    if (!documents.has(file)) {
      const response = url.origin === location.origin ? await fetch(file) : undefined
      const type = response?.headers.get('content-type')
      const body = await response?.text()
      const document = new DOMParser().parseFromString(/html|svg/.test(type) ? body : '', 'text/html')
      documents.set(file, response?.ok && new Set([...document.querySelectorAll('[id]')].map(({ id }) => id)))
      for (const element of document.querySelectorAll('[href], [src]')) {
        const url = new URL(element.getAttribute('href') ?? element.getAttribute('src'), file)
        if (!seen.has(url.href)) queue.push({ from: file, url, isHyperlink: element.localName === 'a' })
        seen.add(url.href)
      }
    }
    const ids = documents.get(file)
    if (!ids || (url.hash && !ids.has(decodeURIComponent(url.hash.slice(1))))) dead.push(from + ' -> ' + url)
  }
  return { dead, reached: [...documents.keys()] }
})()`

test('every page is reachable, and no link, anchor or image is dead', async (context) => {
  const page = await openSite(context, '')
  const { dead, reached } = await page.evaluate<{ dead: string[]; reached: string[] }>(CRAWL)
  expect(dead).toEqual([])
  const built = readdirSync('site', { recursive: true, encoding: 'utf8' }).filter((file) => file.endsWith('.html'))
  expect(built.length).toBeGreaterThan(listDocPages('.').length)
  expect(built.filter((file) => !reached.includes(new URL(getUrl(file)).href))).toEqual(['404.html'])
}, 600_000)

test('the sidebar has the sections and links of the index, and leads to a guide', async (context) => {
  const page = await openSite(context, 'docs/')
  const listTargets = (selector: string) =>
    page.evaluate<string[]>(`[...document.querySelectorAll('${selector}')].map(({ href }) => href)`)
  expect(await listTargets('.VPSidebar nav a')).toEqual(await listTargets('.vp-doc h2 ~ * a:not(.header-anchor)'))
  await page.locator('.VPSidebar a[href$="/guides/faults.html"]').click()
  await expectText(page.locator('h1')).toMatch(/faults/i)
})

test('every Mermaid diagram is drawn, and is drawn again in the dark theme', async (context) => {
  const page = await openSite(context, '')
  const diagrams = page.locator('.mermaid-diagram > svg:not([aria-roledescription=error])')
  for (const file of listDocPages('.')) {
    const count = readFileSync(file, 'utf8').match(/^```mermaid$/gm)?.length
    if (count === undefined) continue
    await page.goto(getUrl(file.replace('README', 'index').replace(/md$/, 'html')))
    await poll(() => diagrams.count()).toBe(count)
  }
  const readFill = () => page.evaluate(`getComputedStyle(document.querySelector('.mermaid-diagram > svg text')).fill`)
  const lightFill = await readFill()
  await page.locator('.VPNavBarAppearance button').click()
  await poll(readFill).not.toBe(lightFill)
})

test('the search finds the page of a function', async (context) => {
  const page = await openSite(context, '')
  await page.locator('.VPNavBarSearch button').click()
  await page.locator('#localsearch-input').fill('defineExternalSystem')
  await page.locator('.results a[href*="/functions/defineExternalSystem.html"]').first().click()
  await expectText(page.locator('h1')).toContain('defineExternalSystem()')
})

test('the gallery shows the statecharts, and pages fit a phone', async (context) => {
  const page = await openSite(context, 'docs/reference/statecharts/', { viewport: { width: 375, height: 700 } })
  await page.locator('img[src="kubelet.svg"]').click()
  await expectText(page.locator('h1')).toMatch(/^kubelet/)
  await poll(() => page.evaluate(`document.querySelector('.vp-doc img').naturalWidth`)).toBeGreaterThan(0)
  await expectText(page.locator('.vp-doc')).toContain('Source: machines/node/kubelet/kubelet.ts')
  expect(await page.evaluate('document.documentElement.scrollWidth')).toBe(375)
})

const LAPTOP = { viewport: { width: 1_280, height: 720 } }
/** The browser of the tests hides its scroll bar, which is this wide on Linux and Windows. */
const ADD_SCROLL_BAR = `document.documentElement.style.paddingRight = '15px'`

test('no code block of a guide or a recipe scrolls sideways on a laptop', async (context) => {
  const page = await openSite(context, '', LAPTOP)
  const files = listDocPages('.').filter((file) => /^docs\/(guides\/|recipes\/|lessons)/.test(file))
  expect(files).toContain('docs/guides/scenarios.md')
  for (const file of files) {
    await page.goto(getUrl(file.replace('README', 'index').replace(/md$/, 'html')))
    await page.evaluate(ADD_SCROLL_BAR)
    const scrolling = await page.evaluate(`[...document.querySelectorAll('html, .vp-doc pre')]
      .filter((block) => block.scrollWidth > block.clientWidth).map((block) => block.textContent.slice(0, 60))`)
    expect.soft(scrolling, file).toEqual([])
  }
}, 120_000)

test('no picture of a lesson is shrunk on a laptop', async (context) => {
  const page = await openSite(context, 'docs/lessons.html', LAPTOP)
  await page.evaluate(ADD_SCROLL_BAR)
  const pictures = await page.evaluate<{ name: string; scale: number }[]>(`[...document.querySelectorAll('.vp-doc img')]
    .map((image) => ({ name: image.alt, scale: image.width / image.naturalWidth }))`)
  expect(pictures).toHaveLength(await page.locator('.vp-doc h2').count())
  expect(pictures.filter(({ scale }) => scale !== 1)).toEqual([])
})

test('the gallery opens on the main components', async (context) => {
  const page = await openSite(context, 'docs/reference/statecharts/', LAPTOP)
  const headings = await page.evaluate<string[]>(`[...document.querySelectorAll('.vp-doc h2')].map(({ id }) => id)`)
  expect(headings.slice(0, 6).join(' ')).toBe(
    'kube-apiserver etcd kube-scheduler kube-controller-manager kubelet kube-proxy',
  )
})

test('the playground marks the lines of errors, and runs edited manifests', async (context) => {
  const page = await openSite(context, 'playground.html')
  const apply = async (manifest: string) => {
    await click(page, 'Manifests')
    await page.getByLabel('YAML').fill(manifest)
    await click(page, 'Apply')
  }
  const alert = getRegion(page, 'Manifests').getByRole('alert')
  const markedLine = page.locator('.cm-line:has(.cm-lintRange-error)')
  await apply(createSampleManifest(2).replace('image:', 'imagee:'))
  await expectText(alert).toMatch(/manifest:15:11: .*imagee/)
  await expectText(markedLine).toContain('imagee')
  // Only the API server rejects this.
  await apply(createSampleManifest(-1))
  await expectText(alert).toContain('manifest:6:13: spec.replicas')
  await expectText(markedLine).toBe('  replicas: -1')
  await apply(createSampleManifest(2).replace('name: web', 'name: edited'))
  await page.getByLabel('Speed').selectOption('10')
  await poll(() => page.locator('.pod.good').count()).toBe(2)
  expect(await page.locator('.pod.good').first().getAttribute('data-place')).toMatch(/^pods\/default\/edited-/)
  expect([await alert.count(), await markedLine.count()]).toEqual([0, 0])
})
