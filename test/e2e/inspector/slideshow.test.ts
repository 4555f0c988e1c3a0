import { chromium } from 'playwright-core'
import { expect, test } from 'vitest'
import { findLifecycleMachine } from '#runtime/inspection/lifecycle/machines'
import { drawStatechart } from '#runtime/public-api/diagrams'
import { CHROMIUM } from '#test/support/chromium'
import { listShapes } from '#test/support/slide-geometry'

test.runIf(CHROMIUM)('the arrow keys step through slides, whose text is where the tests compute it', async () => {
  const machine = findLifecycleMachine('Job') ?? expect.unreachable()
  const [first = ''] = await drawStatechart(machine, { slide: true, format: 'html' })
  const html = first.replace(/<svg.*<\/svg>/s, (svg) => svg + svg)
  const browser = await chromium.launch({ executablePath: String(CHROMIUM) })
  try {
    const page = await browser.newPage({ viewport: { width: 1_280, height: 720 } })
    await page.setContent(html)
    const computed = listShapes(/<svg.*?<\/svg>/s.exec(html)?.[0] ?? '').filter(({ text }) => text !== undefined)
    const texts = await page.locator('svg:visible text').all()
    expect(texts).toHaveLength(computed.length)
    for (const [i, { x, y, width, height }] of computed.entries()) {
      const actual = (await texts[i]?.boundingBox()) ?? expect.unreachable()
      const excess = [
        x - actual.x,
        y - actual.y,
        actual.x + actual.width - x - width,
        actual.y + actual.height - y - height,
      ]
      // A glyph may reach a little beyond its advance.
      expect(Math.max(...excess)).toBeLessThan(3)
    }
    const listVisible = () => Promise.all([0, 1].map((i) => page.locator('svg').nth(i).isVisible()))
    await page.keyboard.press('ArrowRight')
    expect(await listVisible()).toEqual([false, true])
    await page.keyboard.press('ArrowLeft')
    await page.keyboard.press('ArrowLeft')
    expect(await listVisible()).toEqual([true, false])
  } finally {
    await browser.close()
  }
})
