/** Clicks through a live model in Chromium, and edits the test file while its page is open. */
import { readFileSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, expect, type TestContext, test } from 'vitest'
import { createTempDirectory } from '#test/support/cli'
import { IS_SOAK } from '#test/support/soak'
import { clickEvent, countDownloads, inspectModel, waitForEvents, waitForState } from './models.ts'
import { click, closeBrowser, expectText, getRegion, openPage, poll } from './pages.ts'

const directory = createTempDirectory()
const CLICK_COUNT = IS_SOAK ? 20 : 8
afterAll(closeBrowser)

const MODEL = `import { appendFileSync } from 'node:fs'
import { setTimeout } from 'node:timers/promises'
import { createCluster } from 'kube-orrery'
import { testModel } from 'kube-orrery/vitest'
import { createMachine } from 'xstate'
const isCordoned = (c) => c.node('node-1').object.spec.unschedulable === true
testModel({
  machine: createMachine({ id: 'node', initial: 'open', states: {
    open: { on: { toggle: 'cordoned', drain: 'cordoned' } }, cordoned: { on: { toggle: 'open' } } } }),
  setup() { appendFileSync('calls.log', 'setup '); return createCluster({ nodes: 1 }) },
  async teardown() { await setTimeout(10); appendFileSync('calls.log', 'teardown ') },
  events: { toggle: (c) => c.kubectl(isCordoned(c) ? 'uncordon node-1' : 'cordon node-1'), drain: (c) => c.kubectl('cordon node-1') },
  states: { open: (c) => !isCordoned(c), cordoned: isCordoned },
})`

/** Saves the test file by a rename, as many editors do. */
function save(source: string): void {
  writeFileSync(join(directory, 'edited.tmp'), source)
  renameSync(join(directory, 'edited.tmp'), join(directory, 'edited.test.ts'))
}

async function open(context: TestContext, source: string) {
  const page = await openPage(context, 'about:blank', { reducedMotion: 'reduce' })
  save(source)
  const { url, close } = await inspectModel(directory, 'edited.test.ts')
  context.onTestFinished(close)
  await page.goto(url)
  return { page, close }
}

const readCalls = () => readFileSync(join(directory, 'calls.log'), 'utf8')

test('many clicks, going back, a branch, edits and the exit', async (context) => {
  const { page, close } = await open(context, MODEL)
  const listEvents = () => getRegion(page, 'Steps').locator('.entry-text').allTextContents()
  await waitForEvents(page, 0)
  // Steps and the timeline give the setup the same number.
  await poll(() => page.locator('i.number').allTextContents()).toEqual(['0', '0'])
  const takeBytes = await countDownloads(page)
  const sizes: number[] = []
  for (let count = 1; count <= CLICK_COUNT; count++) {
    await clickEvent(page, 'toggle', count)
    sizes.push(takeBytes())
  }
  expect(sizes.at(-1)).toBeLessThan(Number(sizes[1]) * 1.5)
  await click(page, 'Go back to step 2: toggle')
  await waitForEvents(page, 2)
  expect(takeBytes()).toBeLessThan(10_000)
  expect(readCalls()).toBe('setup ')

  await clickEvent(page, 'drain', 3)
  expect(takeBytes()).toBeLessThan(Number(sizes[2]) * 1.5)
  await clickEvent(page, 'toggle', 4)
  expect(readCalls()).toBe('setup teardown setup ')

  save(MODEL.replaceAll('open', 'schedulable'))
  await waitForState(page, 'schedulable')
  expect(await listEvents()).toEqual(['setup', 'toggle', 'toggle', 'drain', 'toggle'])

  save(`${MODEL} }`)
  await expectText(page.getByRole('alert')).toMatch(/cannot be loaded.*Unexpected token.*edited.test.ts:14/s)
  expect(readCalls()).toBe('setup teardown '.repeat(3))

  save(MODEL.replaceAll('drain', 'evict'))
  await poll(listEvents).toEqual(['setup', 'toggle', 'toggle'])
  await page.getByRole('alert').waitFor({ state: 'detached' })
  await clickEvent(page, 'evict', 3)
  close()
  await poll(readCalls).toBe('setup teardown '.repeat(4))
})

const SCENARIO = `import { scenario } from 'kube-orrery'
export default scenario('first name', { nodes: 1 }, ({ assert }) => assert(true))`

const COUNTER = `import { assign, createMachine } from 'xstate'
export default {
  machine: createMachine({ id: 'counter', context: { n: 0 }, on: { add: { actions: assign(({ context }) => ({ n: (context.n + 1) % 3 })) } } }),
  setup: () => ({ n: 0 }),
  events: { add: (counter) => { counter.n++ } },
  states: { '*': ({ n }, { context }) => n % 3 === context.n },
}`

test('a scenario follows its edits, even into a model that has only a context', async (context) => {
  const { page } = await open(context, SCENARIO)
  await page.getByText('first name').first().waitFor()
  save(`${SCENARIO} }`)
  await page.getByText('The test cannot be loaded').waitFor()
  save(SCENARIO.replace('first', 'second'))
  await page.getByText('second name').first().waitFor()

  save(COUNTER)
  await click(page, 'End path')
  await expectText(getRegion(page, 'Steps')).toContain('The path has passed.')
  await click(page, 'Paths')
  await click(page, 'Run all')
  await expectText(getRegion(page, 'Paths')).toContain('The model has passed.')
  await page.locator('.canvas .mark-covered').waitFor()
  expect(await page.locator('.canvas .uncovered').count()).toBe(0)
})

const TANGLED_MODEL = `import { testModel } from 'kube-orrery/vitest'
import { createMachine } from 'xstate'
import { IS_SOAK } from '#test/support/soak'
const names = Array.from({ length: 21 }, (_, i) => 's' + i)
const listExits = (from) => names.filter((to) => to !== from).map((to) => [from + to, to])
const byName = (create) => Object.fromEntries(names.map((name) => [name, create(name)]))
testModel({
  machine: createMachine({ id: 'tangle', initial: 's0', states: byName((name) => ({ on: Object.fromEntries(listExits(name)) })) }),
  setup: () => ({ at: 's0' }),
  events: Object.fromEntries(names.flatMap(listExits).map(([event, to]) => [event, (system) => { system.at = to }])),
  states: byName((name) => (system) => system.at === name),
})`

test('a chart with too many arrows gives way to a message', async (context) => {
  const { page } = await open(context, TANGLED_MODEL)
  await poll(() => page.locator('.model-chart .canvas').textContent()).toContain('the number of arrows in a drawing')
  await clickEvent(page, 's0s20', 1)
})
