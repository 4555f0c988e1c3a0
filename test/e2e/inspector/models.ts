/** Opens models with `orrery inspect`, for the tests and for the README's animation. */
import { spawn } from 'node:child_process'
import { cpSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { createInterface } from 'node:readline'
import type { Page } from 'playwright-core'
import { extractExamples } from '#test/support/guides'

const LIFETIME_MS = 600_000
export const README_MODEL = 'release.test.ts'

/** Writes the README's examples, and the manifests that its model loads. */
export function writeReadmeModel(folder: string): void {
  extractExamples('README.md', folder)
  cpSync('docs/examples/starter/k8s', join(folder, 'k8s'), { recursive: true })
}

export async function inspectModel(folder: string, file: string) {
  const args = [resolve('cli/orrery.js'), 'inspect', file, '--no-open']
  const child = spawn(process.execPath, args, {
    cwd: folder,
    stdio: ['ignore', 'pipe', 'inherit'],
    timeout: LIFETIME_MS,
  })
  for await (const line of createInterface(child.stdout)) {
    const url = /^Inspector: (\S+)/.exec(line)?.[1]
    if (url !== undefined) return { url, pid: child.pid, close: () => void child.kill() }
  }
  throw new Error(`orrery inspect ${file} ended without printing its URL`)
}

/** Locates the label of an arrow that can be clicked. */
export const getArrowLabel = (page: Page, event: string) => page.locator('.canvas .enabled text', { hasText: event })

/** Waits until no command is running, and a state is active on the chart. */
export const waitForState = (page: Page, state: string) =>
  page.locator(`.model-chart[aria-busy=false] .active[data-state="${state}"]`).waitFor()

/** Waits until no command is running, and the current path has this many events, all of which have passed. */
export async function waitForEvents(page: Page, count: number): Promise<void> {
  const passed = page.locator('.steps [data-status=passed]')
  await passed.nth(count).waitFor()
  await passed.nth(count + 1).waitFor({ state: 'detached' })
  await page.locator('.model-chart[aria-busy=false]').waitFor()
}

/** Clicks the event that becomes number `count` of the path, and waits until it has passed. */
export async function clickEvent(page: Page, name: string, count: number): Promise<void> {
  await page.locator('.next-events button', { hasText: name }).click()
  await waitForEvents(page, count)
}

/** Returns a function that gives the number of bytes that the page has downloaded since its previous call. */
export async function countDownloads(page: Page): Promise<() => number> {
  const lengths: number[] = []
  const devtools = await page.context().newCDPSession(page)
  await devtools.send('Network.enable')
  devtools.on('Network.dataReceived', ({ dataLength }) => lengths.push(dataLength))
  return () => lengths.splice(0).reduce((sum, length) => sum + length, 0)
}
