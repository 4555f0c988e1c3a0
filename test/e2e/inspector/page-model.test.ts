/**
 * Tests the playground in Chromium, with the page's own machine as the model. To take each transition from each
 * combination of regions would need hundreds of replays, so one path takes each transition once.
 */

import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { type Browser, chromium, type Page } from 'playwright-core'
import { beforeAll, describe, expect, test } from 'vitest'
import { inspectCommand } from '#cli/commands/inspect'
import { type PageEvent, pageMachine, type ScriptMode } from '#cli/inspector/web/page/machine'
import { testModel } from '#cli/public-api/vitest/index'
import { runModel } from '#runtime/public-api/testing'
import { CHROMIUM } from '#test/support/chromium'
import { createTempDirectory, runCliCommand } from '#test/support/cli'
import { click, expectText, getRegion, poll, WAIT_LIMIT_MS } from './pages.ts'

const LESSON = `import { scenario } from 'kube-orrery'
export default scenario('One pod', { nodes: 1 }, ({ kubectl, note, run }) => {
  note('A pod is created, and these words take long enough to read that the test sees Play stay here.')
  kubectl('run teacher --image=nginx')
  run('5s')
  note('A label is added.')
  kubectl('label pod teacher seen=yes')
  run('1s')
})`

/**
 * Holds back the commands to the simulation until `gate.release()`, so that the test can see the page wait. `gate.status`
 * decides when the page hears that the cluster has settled, or has reached the limit that would take minutes to simulate.
 */
const GATE = `
  const held = []
  window.gate = { status: { isSettled: false }, held, release: () => held.splice(0).forEach((post) => post()) }
  window.Worker = class extends Worker {
    constructor(url) {
      super(url)
      this.addEventListener('message', ({ data }) => data.session && Object.assign(data.session, gate.status))
    }
    postMessage(message, transfer) {
      const post = () => super.postMessage(message, transfer)
      if (['open', 'kubectl', 'undo'].includes(message.type)) held.push(post)
      else post()
    }
  }`

const READ_MODES = `{
  const find = (selector) => document.querySelector(selector)
  const terminal = find('.terminal')
  const isOpening = terminal === null || find('.terminal input').readOnly
  const isBranch = find('.notices')?.textContent.includes('This is your version')
  const status = find('.clock-status')?.textContent
  const isPlaying = find('.playback .primary')?.textContent === 'Pause'
  const isInterrupting = terminal?.textContent.includes('Interrupting')
  ;({
    script: isOpening ? 'opening' : isBranch ? 'branch' : find('.lesson.started') ? 'lesson' : 'own',
    clock: isPlaying ? { playing: status === 'replay' ? 'history' : status } : 'paused',
    input: isOpening || terminal.ariaBusy === 'false' ? 'ready' : { busy: isInterrupting ? 'interrupting' : 'running' },
  })
}`

type Act = (page: Page) => Promise<unknown>
/** `isTransient` marks an event after which the page takes the next one by itself, before anything can be seen. */
type Step = PageEvent & { readonly act?: Act; readonly isTransient?: true }

const press = (name: string) => (page: Page) => click(page, name)
const setStatus = (status: object) => (page: Page) => page.evaluate(`gate.status = ${JSON.stringify(status)}`)
const release = async (page: Page) => {
  await poll(() => page.evaluate('gate.held.length')).toBe(1)
  await page.evaluate('gate.release()')
}
const type = (line: string) => async (page: Page) => {
  await click(page, 'Terminal')
  await page.getByLabel('kubectl command').fill(line)
  await page.keyboard.press('Enter')
}
const seekStart: Act = (page) => page.getByRole('slider').press('Home')
const hurry: Act = (page) => page.getByLabel('Speed').selectOption('60')
const waitForLink = (page: Page, pattern: RegExp) => poll(() => page.url()).toMatch(pattern)

const opened = (script: ScriptMode, pods: RegExp, hasMoment = true): Step[] => {
  const act = async (page: Page) => {
    await release(page)
    await expectText(getRegion(page, 'Map')).toMatch(pods)
  }
  if (hasMoment) return [{ type: 'opened', script, act }]
  return [
    { type: 'opened', script, act, isTransient: true },
    { type: 'play', isTransient: true },
    { type: 'reachEnd', canContinue: true },
  ]
}
/** The reply to a change that is too short to be played. */
const changed = (script: ScriptMode): Step[] => [
  { type: 'change', script, startsClock: true, act: release, isTransient: true },
  { type: 'reachEnd', canContinue: true, isTransient: true },
  { type: 'done' },
]

const PATH: Step[] = [
  ...opened('own', /node-1/, false),
  { type: 'settle', act: setStatus({}) },
  { type: 'pause', act: (page) => setStatus({ isSettled: false })(page).then(() => click(page, 'Pause')) },
  { type: 'send', act: type('run zebra --image=nginx') },
  ...changed('own'),
  { type: 'send', act: type('wait --for=delete pod/zebra --timeout=1m') },
  { type: 'interrupt', act: (page) => page.keyboard.press('Control+c') },
  { type: 'change', script: 'own', startsClock: true, act: release, isTransient: true },
  { type: 'reachEnd', canContinue: true, isTransient: true },
  { type: 'done', act: (page) => expectText(getRegion(page, 'Terminal')).toContain('^C') },
  {
    type: 'reachLimit',
    async act(page) {
      await setStatus({ isFull: true })(page)
      await expectText(getRegion(page, 'Notices')).toContain('300,000 steps')
      await setStatus({ isSettled: false })(page)
    },
  },
  { type: 'play', act: press('Play'), isTransient: true },
  { type: 'reachEnd', canContinue: true },
  { type: 'open', act: press('One pod') },
  ...opened('lesson', /^(?!.*zebra)/),
  { type: 'play', act: press('Play') },
  { type: 'seek', act: seekStart },
  { type: 'play', act: press('Play') },
  { type: 'reachEnd', canContinue: false, act: hurry },
  {
    type: 'send',
    act: (page) =>
      page
        .getByLabel('Speed')
        .selectOption('1')
        .then(() => type('run yak --image=nginx')(page)),
  },
  ...changed('branch'),
  { type: 'pause', act: press('Pause') },
  { type: 'send', act: press('Undo') },
  { type: 'change', script: 'lesson', startsClock: false, act: release, isTransient: true },
  { type: 'done', act: (page) => expectText(getRegion(page, 'Map')).not.toContain('yak') },
  { type: 'send', act: (page) => waitForLink(page, /^(?!.*branch)/).then(() => type('run gnu --image=nginx')(page)) },
  ...changed('branch'),
  { type: 'open', act: (page) => waitForLink(page, /#below=terminal&branch/).then(() => page.reload()) },
  ...opened('branch', /gnu/, false),
  { type: 'open', act: (page) => page.goBack() },
  ...opened('lesson', /^(?!.*gnu).*teacher/),
  { type: 'send', act: type('get pods') },
  { type: 'open', act: (page) => click(page, 'Exit').then(() => release(page)) },
  ...opened('own', /^(?!.*teacher).*zebra/, false),
]

const mapEvents = <Action>(action: Action) =>
  Object.fromEntries(PATH.map(({ type: name }) => [name, action])) as Record<PageEvent['type'], Action>

test('the path takes every transition of the page', async () => {
  const { coverage } = await runModel({
    machine: pageMachine,
    paths: [PATH],
    setup: () => ({}),
    events: mapEvents(() => undefined),
    states: { '*': () => true },
  })
  expect(coverage.transitions.unreached).toEqual([])
})

const directory = createTempDirectory()
const file = join(directory, 'playground.html')

interface System {
  readonly browser: Browser
  readonly page: Page
  isTransient?: boolean | undefined
}

describe.runIf(CHROMIUM !== undefined)('in Chromium', () => {
  beforeAll(async () => {
    const scenario = join(directory, 'lesson.mjs')
    writeFileSync(scenario, LESSON)
    expect(await runCliCommand(inspectCommand(), scenario, '--playground', file)).toMatchObject({ code: 0 })
  })

  testModel({
    // Playwright reads `Date` while it waits, which the model would take for an endless loop after ten seconds.
    realTimeout: '10m',
    machine: pageMachine,
    paths: [PATH],
    async setup(): Promise<System> {
      const browser = await chromium.launch({ executablePath: CHROMIUM as string })
      const page = await browser.newPage({ viewport: { width: 1_280, height: 720 }, reducedMotion: 'reduce' })
      page.setDefaultTimeout(WAIT_LIMIT_MS)
      await page.addInitScript(GATE)
      // Without a fragment, the file would open its only lesson.
      await page.goto(`${pathToFileURL(file).href}#view=map`)
      return { browser, page }
    },
    teardown: ({ browser }) => browser.close(),
    events: mapEvents(async (system: System, { act, isTransient }: Step) => {
      await act?.(system.page)
      system.isTransient = isTransient
    }),
    assertions: {
      async '*'({ page, isTransient }, { value }) {
        if (!isTransient) await poll(() => page.evaluate(READ_MODES)).toEqual(value)
      },
    },
  })
})
