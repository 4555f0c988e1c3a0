/** The first screen of a report, and the views that it leads to. */

import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import type { Page } from 'playwright-core'
import { afterAll, expect, test } from 'vitest'
import { runCommand } from '#cli/commands/run'
import { createTempDirectory, runCliCommand } from '#test/support/cli'
import { IS_SOAK, sampleRows } from '#test/support/soak'
import { createScenarioSource, KNOWN_FAILURES } from './failures.ts'
import { click, closeBrowser, expectText, getRegion, openPage, poll, readStep } from './pages.ts'
import { LAPTOP, listOverflowing, readInSight } from './screen.ts'

const directory = createTempDirectory()
const NODE_LOSS = KNOWN_FAILURES['node-loss']
const reports = new Map<string, string>()
afterAll(closeBrowser)

async function createReport(name: string, scenario: Parameters<typeof createScenarioSource>[1]): Promise<string> {
  const [file, report] = [join(directory, `${name}.ts`), join(directory, `${name}.html`)]
  if (!reports.has(name)) {
    writeFileSync(file, createScenarioSource(name, scenario))
    expect(await runCliCommand(runCommand(), file, '--quiet', '--report', report)).toMatchObject({ err: '' })
    reports.set(name, pathToFileURL(report).href)
  }
  return reports.get(name) as string
}

const getQuestion = (page: Page) => getRegion(page, 'Why').locator('h3 > span')

test.for(sampleRows(Object.entries(KNOWN_FAILURES), 2))(
  'the first screen of %s has the root cause and the source lines',
  async ([name, failure], context) => {
    const page = await openPage(context, await createReport(name, failure), LAPTOP)
    await expectText(page.getByRole('alert')).toContain(`FAIL ${name}`)
    await expectText(getRegion(page, 'Why')).toMatch(failure.rootCause)
    const failedLine = failure.body.find((statement) => statement.startsWith('always')) ?? failure.body.at(-1)
    await poll(() => readInSight(page, '.failed-line, .entry[aria-current=true]')).toContain(failedLine)
    expect(await page.locator('.canvas').count()).toBe(0)
    await poll(async () => (await getRegion(page, 'Why').boundingBox())?.height).toBeGreaterThan(600)
    await poll(() => readInSight(page, '.why .row:has(.root-cause)')).not.toBe('')
    expect(await readInSight(page, '.step-error > b')).not.toBe('')
    const calls = ['apply(manifests)', ...failure.body].filter((statement) => !statement.startsWith('assert'))
    const steps = getRegion(page, 'Steps')
    expect(await steps.locator('.entry:has(small) .entry-text').allTextContents()).toEqual(calls)
    expect(await steps.locator('.entry small').allTextContents()).toEqual(
      calls.map((_, i) => expect.stringContaining(`${name}.ts:${5 + i}`)),
    )
  },
)

test('a source line does not reveal a Secret', async () => {
  const secret =
    "{ apiVersion: 'v1', kind: 'Secret', metadata: { name: 'db' }, stringData: { password: 'open sesame 42' } }"
  const url = await createReport('secret', { ...NODE_LOSS, body: [`apply([${secret}])`] })
  const page = readFileSync(new URL(url), 'utf8')
  expect(page.includes('secret.ts:6')).toBe(true)
  expect(page.includes('sesame')).toBe(false)
})

test('a passing run opens where it was worst', async (context) => {
  const body = [
    'waitForReady({ stableFor: 0 })',
    "faults.powerOff('node-2')",
    "run('70s')",
    "faults.powerOn('node-2')",
    'waitForReady({ stableFor: 0 })',
  ]
  const page = await openPage(context, await createReport('recovery', { ...NODE_LOSS, body }))
  await expectText(page.locator('.verdict')).toContain('PASS recovery')
  await expectText(getRegion(page, 'Why')).toContain('node-2 lost power')
  await expectText(page.locator('.entry[aria-current=true]')).toContain("run('70s')")
})

test('a month-long run has readable times, and shows its skips', async (context) => {
  const body = ["run('30d')", "kubectl.scale('deployment/web', 3)", 'waitForReady({ stableFor: 0 })']
  const page = await openPage(context, await createReport('month', { ...NODE_LOSS, body }))
  await expectText(page.getByRole('timer')).toMatch(/^30d/)
  await expectText(page.getByRole('slider')).toMatch(/⋯ (29d23h|30d)/)
  await click(page, 'Events')
  const times = await getRegion(page, 'Events').locator('time').all()
  const widths = await Promise.all(times.map(async (time) => (await time.boundingBox())?.width))
  expect(new Set(widths).size).toBe(1)
  await getRegion(page, 'Events')
    .getByText(/^skipped 29d/)
    .click()
  await expectText(page.getByRole('timer')).toMatch(/^1h/)
})

test('Why follows the selection, and playback steps by change unless asked otherwise', async (context) => {
  const page = await openPage(context, await createReport('node-loss', NODE_LOSS))
  const status = page.locator('.map-caption > span')
  await page.locator('[data-place="host/node-1"]').click()
  await expectText(getQuestion(page)).toContain('Node node-1')
  await page.locator('[data-place="host/node-2"]').press('Enter')
  await expectText(getQuestion(page)).toContain('Node node-2')
  const question = await getQuestion(page).textContent()
  await getRegion(page, 'Why').getByText('node-2 lost power').click()
  await expectText(status).toBe('node-2 lost power')
  expect(await getQuestion(page).textContent()).toBe(question)
  await click(page, 'Step forward')
  await expectText(status).toMatch(/^node-lifecycle-controller set Node node-2 to Ready=Unknown/)
  await click(page, 'Step back')
  await page.getByLabel('Step by').selectOption('message')
  const position = await readStep(page)
  await click(page, 'Step forward')
  await poll(() => readStep(page)).toBe(position + 1)
  await expectText(status).not.toContain('Ready=Unknown')
  await click(page, 'Events')
  await page.getByLabel('Filter events').fill('Scheduled')
  await getRegion(page, 'Events').locator('.row').first().click()
  await expectText(getRegion(page, 'Why')).toContain('kubectl apply')
})

test('stepping adds nothing to the history of the browser', async (context) => {
  const page = await openPage(context, `${await createReport('node-loss', NODE_LOSS)}#step=0`)
  const length = await page.evaluate('history.length')
  // The first stop is the scenario's note, and the next ones are changes.
  for (let i = 0; i < 3; i++) {
    const previousUrl = page.url()
    await click(page, 'Step forward')
    await poll(() => page.url()).not.toBe(previousUrl)
  }
  expect(page.url()).toContain('change=')
  expect(await page.evaluate('history.length')).toBe(length)
})

test('a navigation wins over a selection that has not reached the URL yet', async (context) => {
  const page = await openPage(context, await createReport('node-loss', NODE_LOSS))
  // This navigates just before the inspector writes the URL. That timer is recognized by `pushState` in its source.
  await page.evaluate(`{
    const setTimer = setTimeout
    window.setTimeout = (callback, delayMs) => setTimer(() => {
      if (String(callback).includes('pushState')) location.hash = 'view=objects'
      callback()
    }, delayMs)
  }`)
  await click(page, 'Sequence')
  await expectText(page.getByLabel('Tabs of Stage').locator('[aria-current=true]')).toBe('Objects')
})

test('objects are listed under their owners, and an unknown one has a message', async (context) => {
  const page = await openPage(context, `${await createReport('node-loss', NODE_LOSS)}#view=objects&object=pods/a/b`)
  await expectText(page.locator('main .empty')).toBe('This run has no object pods/a/b.')
  await click(page, 'Map')
  await expectText(page.locator('.banner')).toBe('This run has no object pods/a/b.')
  await click(page, 'Objects')
  const tree = getRegion(page, 'Objects')
  expect(await tree.locator('b').allTextContents()).toEqual(expect.arrayContaining(['default', 'kube-system']))
  await expectText(tree.locator('b').first()).toBe('default')
  await expectText(tree.locator('[data-depth="1"]').first()).toMatch(/Deployment web 1\/2/)
  await expectText(tree.locator('[data-depth="2"]').first()).toMatch(/ReplicaSet web-/)
  await tree.locator('[data-depth="3"]').getByText('Running (not ready)').click()
  await expectText(getRegion(page, 'Revision')).toContain('status.conditions[Ready].status')
  await expectText(getRegion(page, 'Why')).toContain('node-2 lost power')
})

test.runIf(IS_SOAK)('each view fits the window, in light and dark', async (context) => {
  const url = await createReport('node-loss', NODE_LOSS)
  const page = await openPage(context, `${url}#object=deployments.apps/default/web`)
  const readColor = (selector: string, property: string) =>
    page.evaluate<string>(`getComputedStyle(document.querySelector('${selector}')).${property}`)
  for (const [colorScheme, paper] of [
    ['light', 'rgb(255, 255, 255)'],
    ['dark', 'rgb(15, 20, 27)'],
  ] as const)
    for (const width of [1_440, 1_024]) {
      await page.emulateMedia({ colorScheme })
      await page.setViewportSize({ width, height: 768 })
      await click(page, 'Objects')
      await page.locator('.field').first().waitFor()
      await poll(() => listOverflowing(page)).toEqual([])
      await click(page, 'Map')
      await poll(() => listOverflowing(page)).toEqual([])
      expect(await readColor('.pane', 'backgroundColor')).toBe(paper)
    }
})

test('failed requests, a fallback transition and a large apply are explained', async (context) => {
  const body = [
    "apply(['a', 'b', 'c', 'd'].map((name) => ({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name } })))",
    "kubectl('expose deployment web --port 80')",
    "waitForReady({ stableFor: '2s' })",
    "cluster.traffic('http://web', { perSecond: 4 })",
    "run('5s')",
    "faults.powerOff('node-2')",
    "run('20s')",
  ]
  const page = await openPage(context, await createReport('requests', { ...NODE_LOSS, body }))
  expect(await page.locator('.entry', { hasText: 'ConfigMap' }).count()).toBe(1)
  await page.locator('[data-link]').nth(1).click()
  await expectText(getQuestion(page)).toContain('Why did this request to web:80 fail?')
  await expectText(getRegion(page, 'Why')).toMatch(/Hop service: .*Failed at .*node-2.*The client saw/)
  await page.keyboard.press('/')
  await page.getByLabel('Search actors').fill('deployment default/web')
  await page.locator('.tree .row').first().click()
  await click(page, 'Messages')
  await expectText(getRegion(page, 'Subject')).toMatch(/\[else\].*\] was false/)
  await click(page, 'Actors')
  const hasCutName =
    "[...document.querySelectorAll('.tree .row > span')].some((name) => name.scrollWidth > name.clientWidth)"
  expect(await page.evaluate(hasCutName)).toBe(false)
})
