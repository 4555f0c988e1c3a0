/** Opens and reads the inspector's pages in Chromium. */
import { type Browser, type BrowserContextOptions, chromium, type Locator, type Page } from 'playwright-core'
import { expect, type TestContext } from 'vitest'
import { CHROMIUM } from '#test/support/chromium'
import { skipUnlessInstalled } from '#test/support/prerequisites'

/** The limit of each wait is generous because the machine may be busy. It is reached only by a failure. */
export const WAIT_LIMIT_MS = 120_000

let browser: Browser | undefined

export async function closeBrowser(): Promise<void> {
  await browser?.close()
  browser = undefined
}

/**
 * The inspector decompresses its trace after the browser's `load` event, and sizes its panes in the next frame. Reads such
 * as `count` and `evaluate` do not wait, so on a busy machine they would otherwise see an empty or unfinished page.
 */
export async function waitUntilRendered(page: Page): Promise<void> {
  await page.locator('#app > .empty', { hasText: 'Loading' }).waitFor({ state: 'detached' })
  await page.evaluate('new Promise((resolve) => requestAnimationFrame(() => requestAnimationFrame(resolve)))')
}

/**
 * Opens a page, and waits for its panes, but not for their charts. Any exception or Content Security Policy violation in
 * the page fails the test.
 */
export async function openPage(context: TestContext, url: string, options?: BrowserContextOptions): Promise<Page> {
  skipUnlessInstalled(context, 'Chromium', CHROMIUM !== undefined)
  browser ??= await chromium.launch({ executablePath: CHROMIUM as string })
  const viewport = { width: 1_440, height: 900 }
  const page = await browser.newPage({ viewport, offline: url.startsWith('file:'), ...options })
  page.setDefaultTimeout(WAIT_LIMIT_MS)
  const errors: string[] = []
  page.on('pageerror', ({ message }) => errors.push(message))
  page.on('console', (message) => message.text().includes('Content Security') && errors.push(message.text()))
  context.onTestFinished(async () => {
    await page.close()
    expect(errors).toEqual([])
  })
  await page.goto(url)
  await waitUntilRendered(page)
  return page
}

type Polling = ReturnType<typeof expect.poll>
export const poll = (read: () => unknown): Polling => expect.poll(read, { timeout: WAIT_LIMIT_MS })
export const expectText = (locator: Locator): Polling => poll(() => locator.textContent())
export const click = (page: Page, name: string) => page.getByRole('button', { name, exact: true }).click()
export const getRegion = (page: Page, name: string) => page.locator(`section[aria-label="${name}"]`)

export const readStep = async (page: Page) => Number(await page.getByRole('slider').getAttribute('aria-valuenow'))
/** Returns the address of the actor that Details shows. */
export const readSubject = (page: Page) => getRegion(page, 'Subject').getAttribute('data-actor')
export const chooseForm = (page: Page, label: string) => page.getByLabel('Form of the chart').selectOption({ label })

/** The page takes no command while another one is running. */
export const waitUntilReady = (page: Page) => page.locator('.terminal[aria-busy=false]').waitFor({ state: 'attached' })

export async function enterCommand(page: Page, line: string): Promise<void> {
  await click(page, 'Terminal')
  await waitUntilReady(page)
  await page.getByLabel('kubectl command').fill(line)
  await page.keyboard.press('Enter')
}

/** Waits for the chart, and returns the size of its smallest text on the screen in px. */
export async function measureSmallestText(page: Page): Promise<number> {
  await page.locator('.canvas:not([aria-busy=true]) svg text').first().waitFor()
  return page.evaluate(`Math.min(...[...document.querySelectorAll('.canvas text')].map(
    (text) => parseFloat(getComputedStyle(text).fontSize) * text.getScreenCTM().a))`)
}

/** Lists what is wrong with the geometry of the map view. */
export const listMapDefects = (page: Page) =>
  page.evaluate(`{
    const box = (element) => element.getBoundingClientRect()
    const all = (selector) => [...document.querySelectorAll(selector)]
    const touches = (point, { left, right, top, bottom }) =>
      point.x > left - 2 && point.x < right + 2 && point.y > top - 2 && point.y < bottom + 2
    const detached = all('[data-leg]').filter((leg) => {
      const line = leg.querySelector('.line')
      return leg.dataset.leg.split(' ').some((place, i) => {
        const end = line.getPointAtLength(i * line.getTotalLength()).matrixTransform(line.getScreenCTM())
        // The arrow of a folded process ends at its host.
        const [target] = [place, 'host/' + place.split('/')[1]].flatMap((id) => all('[data-place="' + id + '"]'))
        return target === undefined || !touches(end, box(target))
      })
    })
    const overflowing = all('html, .map-viewport, .application-boxes').filter((element) => element.scrollWidth > element.clientWidth)
    // In a narrower window, the panes stack.
    const tooTall = all('html').filter((element) => innerWidth >= 1000 && element.scrollHeight > element.clientHeight)
    // A chart that is too large to be legible scrolls, but only then, and keeps its active state in sight.
    const badCharts = all('.canvas:has(svg)').filter((canvas) => {
      const textPx = 12 * canvas.querySelector('svg').getScreenCTM().a
      const scrolls = canvas.scrollWidth > canvas.clientWidth || canvas.scrollHeight > canvas.clientHeight
      const { x, y, width, height } = box(canvas.querySelector('.active > .box') ?? canvas)
      return textPx < 12 || (scrolls && textPx > 12.1) || !touches({ x: x + width / 2, y: y + height / 2 }, box(canvas))
    })
    const tooSmall = all('.map-panel *').filter(
      (element) => element.textContent && parseFloat(getComputedStyle(element).fontSize) < 12)
    const overlap = (a, b) => a.left < b.right && b.left < a.right && a.top < b.bottom && b.top < a.bottom
    const covered = all('.app-box').filter((element) =>
      all('.app-box').some((other) => other !== element && overlap(box(element), box(other))))
    const underBadge = all('.pod, .chip, .host-name, .app-box > :not(.failure-badge)').filter((element) =>
      all('.failure-badge').some((badge) => overlap(box(element), box(badge))))
    ;[...tooSmall, ...covered, ...underBadge, ...detached, ...overflowing, ...tooTall, ...badCharts].map((element) => element.outerHTML.slice(0, 80))
  }`)
