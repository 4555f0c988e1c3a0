/** A slip of the hand costs the user nothing, and the page shows what has become of it. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { renderPlaygroundPage } from '#cli/inspector/page'
import { createCluster } from '#runtime/cluster/create'
import { createTempDirectory } from '#test/support/cli'
import { click, closeBrowser, enterCommand, expectText, getRegion, openPage, poll, waitUntilReady } from './pages.ts'

const file = join(createTempDirectory(), 'playground.html')
const url = pathToFileURL(file).href

beforeAll(async () => {
  const cluster = createCluster({ nodes: 2 })
  for (const node of ['node-1', 'node-2']) {
    cluster.run('1s')
    cluster.faults.powerOff(node)
  }
  cluster.run('1s')
  const lasting = cluster.recording
  cluster.faults.powerOn('node-1')
  cluster.run('1s')
  const lessons = [
    { title: 'Lasting', recording: lasting },
    { title: 'Repaired', recording: cluster.recording },
  ]
  writeFileSync(file, await renderPlaygroundPage(lessons))
})
afterAll(closeBrowser)

test('a fault can be ended at its start, although the run ends it later', async (context) => {
  const page = await openPage(context, `${url}#lesson=Repaired`)
  await page.locator('.lesson.started').waitFor()
  await click(page, 'Steps')
  await page.getByRole('slider').press('Home')
  const faults = page.locator('.faults .bad')
  await poll(async () => {
    if ((await faults.count()) === 0) await page.keyboard.press('ArrowRight')
    return faults.allTextContents()
  }).toEqual(['power off node-1 (active)'])
  await page.getByRole('button', { name: 'End', exact: true }).click()
  await expectText(getRegion(page, 'Notices')).toContain('has cut the rest of the run')
  await getRegion(page, 'Open faults').waitFor({ state: 'detached' })
})

test('the second half of a double click acts only on the control that got the first', async (context) => {
  const page = await openPage(context, `${url}#lesson=Lasting`)
  await page.locator('.lesson.started').waitFor()
  await page.getByRole('slider').press('End')
  const faults = page.locator('.faults .bad')
  const clickAgain = async () => {
    await page.mouse.down({ clickCount: 2 })
    await page.mouse.up({ clickCount: 2 })
  }
  await page.getByRole('button', { name: 'End', exact: true }).nth(1).click()
  await poll(() => faults.count()).toBe(1)
  await waitUntilReady(page)
  await page.getByRole('button', { name: 'End', exact: true }).hover()
  await clickAgain()
  await enterCommand(page, 'get nodes')
  await expectText(getRegion(page, 'Terminal')).toContain('exit code 0')
  expect(await faults.allTextContents()).toEqual(['power off node-1 (active)'])
  await page.getByLabel('Step by').selectOption('message')
  await click(page, 'Step back')
  const readStep = async () => Number((await page.getByRole('timer').getAttribute('title'))?.split(' ')[1])
  const step = await readStep()
  await clickAgain()
  await poll(readStep).toBeLessThan(step)
})

test('Empty cluster drops the selected object, and a late Undo first says what it takes away', async (context) => {
  const page = await openPage(context, url)
  const [terminal, notices] = [getRegion(page, 'Terminal'), getRegion(page, 'Notices')]
  await enterCommand(page, 'run first --image=nginx')
  await page.locator('.pod', { hasText: 'first' }).click()
  await click(page, 'Empty cluster')
  await expectText(notices).toContain('replaced with an empty one')
  expect(await getRegion(page, 'Stage').textContent()).not.toContain('This run has no object')
  await enterCommand(page, 'create configmap second')
  await enterCommand(page, 'create configmap third')
  await expectText(terminal).toContain('third created')
  await waitUntilReady(page)
  await click(page, 'Undo')
  await expectText(notices).toMatch(/Undo/)
  expect(await notices.textContent()).toContain('Undo takes away 2 of your changes')
  expect(await terminal.textContent()).toContain('third created')
  await click(page, 'Undo')
  await expectText(terminal).toMatch(/^(?!.*third).*first created/s)
})

test('a rejected line and help keep their place in the terminal until it is cleared', async (context) => {
  const page = await openPage(context, url)
  const terminal = getRegion(page, 'Terminal')
  for (const line of ['get nodes', 'scael web', 'help', 'get nodes']) await enterCommand(page, line)
  await poll(() => terminal.locator('.succeeded').count()).toBe(2)
  expect(await terminal.textContent()).toMatch(/get nodes.*scael web.*did you mean.*\$ help.*Ctrl-C.*get nodes/s)
  await enterCommand(page, 'clear')
  await expectText(terminal).toBe('$')
})
