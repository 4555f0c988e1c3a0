/** Reads what a user can see of a page without scrolling. */
import type { Page } from 'playwright-core'

export const LAPTOP = { viewport: { width: 1_366, height: 768 }, reducedMotion: 'reduce' } as const

/** Lists the texts of the matching elements that are neither cut off nor covered. */
export const listInSight = (page: Page, selector: string) =>
  page.evaluate<string[]>(`[...document.querySelectorAll(${JSON.stringify(selector)})].filter((element) => {
    const { left, top, width, height } = element.getBoundingClientRect()
    return [[0.15, 0.5], [0.85, 0.5], [0.5, 0.15], [0.5, 0.85]].every(([x, y]) =>
      element.contains(document.elementFromPoint(left + width * x, top + height * y)))
  }).map((element) => element.textContent)`)

export const readInSight = async (page: Page, selector: string) => (await listInSight(page, selector)).join('\n')

/** Lists the texts that are smaller than 12 px on the screen. */
export const listSmallTexts = (page: Page) =>
  page.evaluate<string[]>(`[...document.querySelectorAll('#app :not(style, title)')]
    .filter((element) => element.checkVisibility() && [...element.childNodes].some((node) => node.data?.trim()))
    .filter((element) => parseFloat(getComputedStyle(element).fontSize) * Math.hypot(element.getScreenCTM?.().a ?? 1, element.getScreenCTM?.().b ?? 0) < 12)
    .map((element) => element.textContent)`)

export const listBoxes = (page: Page, selector: string) =>
  page.evaluate<object[]>(
    `[...document.querySelectorAll('${selector}')].map((element) => element.getBoundingClientRect().toJSON())`,
  )

/** Lists the elements that scroll sideways. */
export const listOverflowing = (page: Page) =>
  page.evaluate<string[]>(`[...document.querySelectorAll('html, header, .pane, .tabs, .scroll, .map-viewport')]
    .filter((element) => element.scrollWidth > element.clientWidth).map((element) => element.outerHTML.slice(0, 60))`)

/** Lists the texts that end in an ellipsis. */
export const listClippedTexts = (page: Page) =>
  page.evaluate<string[]>(`[...document.querySelectorAll('#app *')]
    .filter((element) => getComputedStyle(element).textOverflow === 'ellipsis' && element.scrollWidth > element.clientWidth)
    .map((element) => element.textContent)`)

/** Lists the texts of the Map through which an arrow passes. */
export const listStruckLabels = (page: Page) =>
  page.evaluate<string[]>(`{
    const points = [...document.querySelectorAll('.leg .line')].flatMap((line) =>
      Array.from({ length: line.getTotalLength() / 3 }, (_, i) => line.getPointAtLength(3 * i).matrixTransform(line.getScreenCTM())))
    const isStruck = (text) => {
      const range = new Range()
      range.selectNode(text)
      // The range includes what an ellipsis hides.
      const visibleRight = text.parentElement.getBoundingClientRect().right
      return [...range.getClientRects()].some(({ left, right, top, bottom }) =>
        points.some(({ x, y }) => x > left && x < Math.min(right, visibleRight) && y > top + 1 && y < bottom - 1))
    }
    ;[...document.querySelectorAll('.hosts *')].filter((element) => !element.closest('.absent'))
      .flatMap((element) => [...element.childNodes]).filter((node) => node.data?.trim() && isStruck(node)).map(({ data }) => data)
  }`)

/** Waits for the chart, and returns by how many pixels it is wider or higher than its panel. */
export async function measureClippedChart(page: Page): Promise<number> {
  const canvas = page.locator('.canvas[aria-busy=false]:has(svg)')
  return canvas.evaluate((panel) =>
    Math.max(panel.scrollWidth - panel.clientWidth, panel.scrollHeight - panel.clientHeight),
  )
}

/** Counts the rows of the sequence that are wholly in sight below the headings, apart from waits. */
export const countSequenceRows = (page: Page) =>
  page.evaluate<number>(`{
    const top = document.querySelector('.sequence .lanes').getBoundingClientRect().bottom
    const { bottom } = document.querySelector('.sequence').getBoundingClientRect()
    ;[...document.querySelectorAll('.sequence [data-step]')].map((row) => row.getBoundingClientRect())
      .filter((row) => row.top >= top - 1 && row.bottom <= bottom + 1).length
  }`)
