/** The inspector in windows from a phone's width up. */

import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { renderPlaygroundPage } from '#cli/inspector/page'
import { recordWalkthroughs } from '#cli/inspector/walkthroughs'
import { writeReport } from '#cli/public-api/node'
import { createCluster } from '#runtime/cluster/create'
import { recordTrace } from '#runtime/inspection/recording/recorder'
import { createTempDirectory } from '#test/support/cli'
import { soakRows } from '#test/support/soak'
import {
  click,
  closeBrowser,
  expectText,
  getRegion,
  openPage,
  poll,
  WAIT_LIMIT_MS,
  waitUntilRendered,
} from './pages.ts'
import { listInSight, listOverflowing, readInSight } from './screen.ts'

const directory = createTempDirectory()
const report = join(directory, 'report.html')

beforeAll(async () => {
  const cluster = createCluster({ nodes: 2 })
  const trace = recordTrace(cluster, () => {
    cluster.kubectl('create deployment web --image=nginx --replicas=2')
    cluster.run('10s')
  })
  await writeReport(trace, report)
})
afterAll(closeBrowser)

const WHY = '.why h3'
const CLICKS = [
  { name: 'Why?', control: '.map-caption button', answer: WHY },
  { name: 'a component', control: '[data-place="kubelet/node-1"]', answer: '.chart-tools h3' },
  { name: 'a pod', control: '.pod', answer: WHY },
  { name: 'a step', control: '.steps .entry', answer: WHY },
  { name: 'a lane', control: '[data-lane^="deployments"] .clip', answer: WHY },
  { name: 'Show object', control: '.show-object', answer: '.objects-panel .toolbar b' },
  { name: 'an object', control: '.objects .row', answer: '.objects-panel .toolbar b' },
]

test.for([[390, 664], ...soakRows([768, 700]), [1_100, 720]] as const)(
  'at %i pixels, a click brings its answer into view',
  async ([width, height], context) => {
    const page = await openPage(context, `${pathToFileURL(report).href}#step=99999`, {
      viewport: { width, height },
      reducedMotion: 'reduce',
    })
    const listWiderThanPane = async () =>
      (await listOverflowing(page)).filter((html) => !/Statechart|canvas/.test(html))
    for (const { name, control, answer } of CLICKS) {
      await page.locator(control).first().click()
      await waitUntilRendered(page)
      await expect.poll(() => listInSight(page, answer), { message: name, timeout: WAIT_LIMIT_MS }).toHaveLength(1)
      await poll(listWiderThanPane).toEqual([])
    }
    await click(page, 'Sequence')
    await poll(listWiderThanPane).toEqual([])
  },
)

test('on a phone, each caption stands above the acting component, with the playback controls in sight', async (context) => {
  const playground = join(directory, 'playground.html')
  const lessons = recordWalkthroughs().slice(0, 1)
  writeFileSync(playground, await renderPlaygroundPage(lessons))
  const page = await openPage(context, pathToFileURL(playground).href, {
    viewport: { width: 390, height: 664 },
    reducedMotion: 'reduce',
  })
  const lesson = getRegion(page, 'Lessons')
  const count = Number(/1 of (\d+)/.exec(await lesson.getByText(/^1 of \d+/).innerText())?.[1])
  for (let number = 2; number <= count; number++) {
    await click(page, 'Next')
    await expectText(lesson).toContain(`${number} of ${count}`)
    await poll(() => readInSight(page, '.lesson .entry[aria-current=true]')).not.toBe('')
    await poll(() => listInSight(page, '.map .origin')).toHaveLength(1)
  }
  const controls = '.playback :is(button, select):not([hidden])'
  expect(await listInSight(page, controls)).toHaveLength(await page.locator(controls).filter({ visible: true }).count())
  expect(await listOverflowing(page)).toEqual([])
})
