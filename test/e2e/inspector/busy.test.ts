/** What a user can do while the simulator computes a command, or shows a lesson. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import type { Page } from 'playwright-core'
import { afterAll, beforeAll, expect, type TestContext, test } from 'vitest'
import { renderPlaygroundPage } from '#cli/inspector/page'
import { createCluster } from '#runtime/cluster/create'
import { createTempDirectory } from '#test/support/cli'
import { click, closeBrowser, enterCommand, expectText, getRegion, openPage, waitUntilReady } from './pages.ts'

const file = join(createTempDirectory(), 'playground.html')
const url = pathToFileURL(file).href

beforeAll(async () => {
  const cluster = createCluster({ nodes: 1 })
  cluster.kubectl('run zebra --image=nginx')
  cluster.run('1s')
  writeFileSync(file, await renderPlaygroundPage([{ title: 'One pod', recording: cluster.recording }]))
})
afterAll(closeBrowser)

/** Opens an empty cluster whose kubectl commands do not reach the simulator until `release()`. */
async function openSlowPage(context: TestContext): Promise<Page> {
  const page = await openPage(context, `${url}#view=map`)
  await waitUntilReady(page)
  await page.evaluate(`{
    const post = Worker.prototype.postMessage
    const gate = new Promise((resolve) => (window.release = resolve))
    Worker.prototype.postMessage = function (message, transfer) {
      if (message.type === 'kubectl') gate.then(() => post.call(this, message, transfer))
      else post.call(this, message, transfer)
    }
  }`)
  return page
}

async function typeAhead(page: Page, line: string): Promise<void> {
  await page.getByLabel('kubectl command').fill(line)
  await page.keyboard.press('Enter')
}

test('commands that are typed while another is computed are shown, and run after its end', async (context) => {
  const page = await openSlowPage(context)
  const terminal = getRegion(page, 'Terminal')
  await enterCommand(page, 'wait --for=delete node/node-1 --timeout=20s')
  await typeAhead(page, 'create secret generic db --from-literal=password=hunter22')
  await typeAhead(page, 'create configmap twice')
  await typeAhead(page, 'create configmap twice')
  expect(await terminal.textContent()).toMatch(/\$ wait … computing.*\$ create secret generic db … waiting/s)
  await expectText(getRegion(page, 'Notices')).toContain('Still running')
  await page.evaluate('release()')
  await expectText(terminal).toMatch(/timed out.*secret\/db created.*twice created.*already exists/s)
  await waitUntilReady(page)
  expect(await getRegion(page, 'Notices').textContent()).not.toMatch(/has cut|Still running/)
})

test('Ctrl-C ends a command that is computed, and says that the waiting ones were not run', async (context) => {
  const page = await openSlowPage(context)
  const [terminal, notices] = [getRegion(page, 'Terminal'), getRegion(page, 'Notices')]
  await enterCommand(page, 'wait --for=delete node/node-1 --timeout=20s')
  await typeAhead(page, 'create configmap never')
  await page.getByRole('button', { name: 'Ctrl-C' }).click()
  await page.evaluate('release()')
  await expectText(terminal).toMatch(/\^C.*create configmap never.*not run/s)
  await expectText(notices).toContain('has cut')
  await enterCommand(page, 'create configmap never')
  await expectText(terminal).toContain('configmap/never created')
  // The notice was about the change before.
  await click(page, 'Pause')
  await click(page, '+10s')
  await waitUntilReady(page)
  expect(await notices.textContent()).not.toContain('Ctrl-C')
})

test('a fault can be injected into a lesson', async (context) => {
  const page = await openPage(context, `${url}#lesson=One+pod&view=map`)
  await page.locator('.lesson.started').waitFor()
  await getRegion(page, 'Map').getByText('node-1', { exact: true }).first().click()
  await page.getByRole('button', { name: 'Fault', exact: true }).click()
  await click(page, 'partition')
  await expectText(getRegion(page, 'Notices')).toContain('This is your version of the lesson.')
  await expectText(getRegion(page, 'Open faults')).toContain('node-1')
})
