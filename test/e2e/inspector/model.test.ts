/** Drives a model in Chromium, live and in a report. */
import { execFile } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { promisify } from 'node:util'
import type { Page } from 'playwright-core'
import { afterAll, expect, type TestContext, test } from 'vitest'
import { testCommand } from '#cli/commands/test'
import { createTempDirectory, runCliCommand } from '#test/support/cli'
import { installPackage } from '#test/support/installed-package'
import { getArrowLabel, inspectModel, README_MODEL, waitForState, writeReadmeModel } from './models.ts'
import { click, closeBrowser, expectText, getRegion, listMapDefects, openPage, poll } from './pages.ts'

const directory = createTempDirectory()
writeReadmeModel(directory)
const readmeSource = readFileSync(join(directory, README_MODEL), 'utf8')
afterAll(closeBrowser)

function writeFile(name: string, content: string): string {
  writeFileSync(join(directory, name), content)
  return join(directory, name)
}

async function openModel(context: TestContext, file: string): Promise<Page> {
  const page = await openPage(context, 'about:blank', { permissions: ['clipboard-read', 'clipboard-write'] })
  const { url, close } = await inspectModel(directory, file)
  context.onTestFinished(close)
  await page.goto(url)
  return page
}

const listEvents = (page: Page) => getRegion(page, 'Steps').locator('.entry-text').allTextContents()
const listMarkedStates = (page: Page, mark: string) =>
  page.locator(`.state:has(.mark-${mark}) .heading`).allTextContents()

/** Runs a test file in the starter project, and returns the status and the title of each case. */
async function runInVitest(source: string): Promise<string[]> {
  const { project } = await installPackage()
  writeFileSync(join(project, 'copied.test.ts'), source)
  const args = ['node_modules/vitest/vitest.mjs', 'run', 'copied', '--reporter=json', '--outputFile=cases.json']
  await promisify(execFile)(process.execPath, args, { cwd: project, timeout: 400_000 })
  const [{ assertionResults }] = JSON.parse(readFileSync(join(project, 'cases.json'), 'utf8')).testResults
  return assertionResults.map(({ status, title }: Record<string, string>) => `${status} ${title}`)
}

test("a path that is clicked together in the README's model runs in vitest", async (context) => {
  const page = await openModel(context, README_MODEL)
  await waitForState(page, 'serving')
  expect(await page.locator('.enabled text').allTextContents()).toEqual(['deployBadImage', 'stop'])
  expect(await page.getByLabel('kubectl command').count()).toBe(0)
  expect(await page.locator('.verdict').count()).toBe(0)
  await getArrowLabel(page, 'deployBadImage').click()
  await waitForState(page, 'stalled')
  await expectText(getRegion(page, 'Map').locator('.pod.bad')).toContain('Pull')
  await getRegion(page, 'Next event').getByRole('button', { name: 'rollBack' }).press('Enter')
  await poll(() => listEvents(page)).toEqual(['setup', 'deployBadImage', 'rollBack'])
  await waitForState(page, 'serving')
  await poll(() => listMapDefects(page)).toEqual([])

  // The previous command is the rollback, so the change before it belongs to the previous state.
  for (const key of ['[', 'ArrowLeft', 'ArrowLeft']) await page.keyboard.press(key)
  await waitForState(page, 'stalled')
  expect(await page.locator('.enabled').count()).toBe(0)
  expect(await page.locator('.entry[aria-current=true]').textContent()).toContain('stalled')

  await click(page, 'Go back to step 0: setup')
  await getArrowLabel(page, 'stop').click()
  await waitForState(page, 'stopped')
  expect(await listEvents(page)).toEqual(['setup', 'stop'])
  expect(await page.locator('.pod').count()).toBe(0)
  await click(page, 'Copy path')
  await page.getByText('Copied').waitFor()
  const paths = await page.evaluate<string>('navigator.clipboard.readText()')
  const cases = await runInVitest(readmeSource.replace('testModel({', `testModel({ paths: ${paths},`))
  expect(cases).toEqual(['passed release: stop', expect.stringContaining('passed release: 1 path')])

  await click(page, 'Paths')
  const path = getRegion(page, 'Paths').getByRole('button', { name: 'stop → start' })
  await path.click()
  await click(page, 'Steps')
  await poll(() => listEvents(page)).toEqual(['setup', 'deployBadImage', 'rollBack', 'stop', 'start'])
  await click(page, 'Paths')
  await path.getByLabel('passed').waitFor()
  await expectText(getRegion(page, 'Timeline')).toMatch(/Model.*stopped.*serving/s)
})

test('a report shows the failing path with its cause, and cannot run events', async (context) => {
  const source = readmeSource
    .replace("'k8s/'", JSON.stringify(join(directory, 'k8s')))
    .replace("c.kubectl('rollout undo deployment/web')", 'undefined')
  const report = join(directory, 'report.html')
  await runCliCommand(testCommand(), writeFile('broken.test.ts', source), '--report', report)
  const page = await openPage(context, pathToFileURL(report).href)
  await waitForState(page, 'serving')
  await expectText(getRegion(page, 'Why')).toContain('registry.invalid')
  // The location is that of the query in the condition of `serving`, which follows the condition's first line.
  const queryLine = source.split('\n').findIndex((line) => line.includes('serving: (c) =>')) + 2
  await expectText(page.locator('.failed-line small')).toBe(`broken.test.ts:${queryLine}`)
  await expectText(page.locator('.failed-line code')).toMatch(/^serving: \(c\) => \{\n.*\n.*=== 3\n\},$/)
  await expectText(getRegion(page, 'Why')).toMatch(/^The check readDeployment default\/webrolledOut = false/)
  expect(await getRegion(page, 'Failure').textContent()).not.toMatch(/Steps and|Statechart/)
  await click(page, 'Paths')
  await expectText(getRegion(page, 'Paths')).toContain('1 failed, 2 passed')
  await expectText(getRegion(page, 'Paths')).toMatch(/No trace in this.*orrery inspect \S*broken.test.ts#release/)
  expect(await page.locator('.enabled, .model-event, .go-back, .model-paths button').count()).toBe(0)
  await getRegion(page, 'Why').getByRole('button', { name: 'kubectl set image' }).click()
  await expectText(getRegion(page, 'Map').locator('.map-caption')).toContain('kubectl set image')
  await click(page, 'Steps')
  await page.locator('.entry').getByText('deployBadImage').click()
  await poll(() => listMarkedStates(page, 'active')).toEqual(['stalled'])
  expect(await listMarkedStates(page, 'covered')).toEqual(['stalled', 'stopped'])
  expect(await listMarkedStates(page, 'failed')).toEqual(['serving'])
  await expectText(getRegion(page, 'Map').locator('.pod.bad')).toContain('Pull')
})

const LAMP_MODEL = `import { testModel } from 'kube-orrery/vitest'
import { createMachine } from 'xstate'
testModel({
  machine: createMachine({ id: 'lamp', initial: 'dark', states: { dark: { on: { dim: 'lit' } }, lit: { on: { cut: 'dark' } } } }),
  traversal: { events: [{ type: 'dim', level: 5 }, { type: 'dim', level: 0 }, { type: 'cut' }] },
  setup: () => ({ level: 0 }),
  events: { dim: (lamp, { level }) => { lamp.level = level }, cut: (lamp) => { lamp.level = 0 } },
  states: { dark: (lamp) => lamp.level === 0, lit: (lamp) => lamp.level > 0 },
})`

test('a model without a cluster offers each payload, and takes one command at a time', async (context) => {
  const page = await openModel(context, writeFile('lamp.test.ts', LAMP_MODEL))
  await getArrowLabel(page, 'dim').click()
  expect(await getRegion(page, 'Stage').locator('nav button').count()).toBe(0)
  expect(await page.locator('.map, .playback').count()).toBe(0)
  await page.locator('.event-menu').getByText('0').click()
  await expectText(getRegion(page, 'Failure')).toContain('lit')

  const heldCommands: (() => Promise<void>)[] = []
  await page.route('**/command', (route) => heldCommands.push(() => route.continue()))
  const goBack = page.getByRole('button', { name: 'Go back one step' })
  await goBack.click()
  await poll(() => heldCommands.length).toBe(1)
  expect(await goBack.isDisabled()).toBe(true)
  await heldCommands.pop()?.()
  await waitForState(page, 'dark')
  expect(await getRegion(page, 'Failure').count()).toBe(0)

  const button = getRegion(page, 'Next event').getByText('5')
  await button.click()
  await expectText(getRegion(page, 'Model').getByRole('status')).toMatch(/^Running dim/)
  await button.dispatchEvent('click')
  await poll(() => heldCommands.length).toBe(1)
  await heldCommands[0]?.()
  await waitForState(page, 'lit')
  expect(heldCommands).toHaveLength(1)
  await getRegion(page, 'Steps').getByText('setup').click()
  await waitForState(page, 'dark')

  await page.route('**/command', (route) =>
    heldCommands.push(() => route.fulfill({ status: 400, body: 'The setup failed.' })),
  )
  const branch = page.getByRole('button', { name: 'Go back to choose another event' })
  await branch.click()
  await poll(() => heldCommands.length).toBe(2)
  expect(await branch.isDisabled()).toBe(true)
  await heldCommands[1]?.()
  await expectText(page.getByRole('alert')).toBe('The setup failed.')
})
