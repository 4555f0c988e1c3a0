/** Opens models with `orrery inspect`, for the tests and for the README's animation. */
import { spawn } from 'node:child_process'
import { cpSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { createInterface } from 'node:readline'
import { pathToFileURL } from 'node:url'
import type { Page } from 'playwright-core'
import { extractExamples } from '#test/support/guides'

const LIFETIME_MS = 300_000
export const README_MODEL = 'release.test.ts'

/** Writes the README's examples, and the manifests that its model loads. */
export function writeReadmeModel(folder: string): void {
  extractExamples('README.md', folder)
  cpSync('docs/examples/starter/k8s', join(folder, 'k8s'), { recursive: true })
}

export async function inspectModel(folder: string, file: string): Promise<{ url: string; close: () => void }> {
  const loader = pathToFileURL('test/support/strip-types.js').href
  const args = ['--import', loader, resolve('cli/main.ts'), 'inspect', file, '--no-open']
  const child = spawn(process.execPath, args, {
    cwd: folder,
    stdio: ['ignore', 'pipe', 'inherit'],
    timeout: LIFETIME_MS,
  })
  for await (const line of createInterface(child.stdout)) {
    const url = /^Inspector: (\S+)/.exec(line)?.[1]
    if (url !== undefined) return { url, close: () => void child.kill() }
  }
  throw new Error(`orrery inspect ${file} ended without printing its URL`)
}

/** Locates the label of an arrow that can be clicked. */
export const getArrowLabel = (page: Page, event: string) => page.locator('.canvas .enabled text', { hasText: event })

/** Waits until no command is running, and a state is active on the chart. */
export const waitForState = (page: Page, state: string) =>
  page.locator(`.model-chart[aria-busy=false] .active[data-state="${state}"]`).waitFor()
