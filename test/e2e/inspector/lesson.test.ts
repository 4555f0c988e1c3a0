/** Lessons from a user's own input, and the views that open on the object that the summary is about. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { afterAll, expect, test } from 'vitest'
import { inspectCommand } from '#cli/commands/inspect'
import { createSampleManifest } from '#cli/inspector/sample-manifest'
import { createTempDirectory, runCliCommand } from '#test/support/cli'
import { click, closeBrowser, expectText, getRegion, openPage, poll, readSubject } from './pages.ts'

const directory = createTempDirectory()
const file = join(directory, 'lesson.html')
afterAll(closeBrowser)

function writeLesson(name: string, content: string) {
  writeFileSync(join(directory, name), content)
  return runCliCommand(inspectCommand(), join(directory, name), '--playground', file)
}
const toScenario = (options: string, body: string): string =>
  `import { scenario } from 'kube-orrery'
  export default scenario('Scaling up', ${options}, ({ apply, waitForReady, note, kubectl, run }) => { ${body} })`

test("a student steps through a scenario's notes, and goes on by hand", async (context) => {
  const body = `apply(${JSON.stringify(createSampleManifest(1))})
    waitForReady()
    note('One pod is ready.')
    note('We ask for two.')
    kubectl.scale('deployment/web', 2)
    note('The scheduler places the new pod.', { change: 'bound Pod' })
    note('A typo.', { change: 'bund Pod' })
    waitForReady()`
  const { code, out, err } = await writeLesson('scale.mjs', toScenario('{ nodes: 2 }', body))
  expect({ code, err }).toEqual({ code: 0, err: 'Nothing after the note "A typo." matches {"change":"bund Pod"}.\n' })
  expect(out).toContain('with placeholders for the values of Secrets')
  const page = await openPage(context, pathToFileURL(file).href)
  for (const [caption, change] of [
    ['Scaling up · 1 of 41One pod is ready.', 'as 1/1 ready'],
    ['We ask for two.', 'kubectl scale'],
    ['The scheduler places', 'kube-scheduler bound Pod'],
  ] as const) {
    await expectText(getRegion(page, 'Lessons')).toContain(caption)
    await expectText(getRegion(page, 'Map').locator('.map-caption')).toContain(change)
    await click(page, 'Objects')
    await expectText(page.locator('main .toolbar b')).toMatch(change.includes('Pod') ? /^Pod/ : /^Deployment/)
    if (!change.includes('Pod')) await click(page, 'Next')
  }
  // The last note matches nothing, and so appears with the one before it.
  const lesson = getRegion(page, 'Lessons')
  await expectText(lesson).toMatch(/4 of 4.*A typo/)
  await page.keyboard.press('ArrowLeft')
  await expectText(lesson).toContain('2 of 4')
  await click(page, 'Back')
  await expectText(lesson).toContain('1 of 4')
  await page.keyboard.press('Home')
  await expectText(lesson).toContain('0 of 4')
  await page.keyboard.press('End')
  await click(page, 'Go on by hand')
  await poll(() => page.locator('.pod.good').count()).toBe(2)
  await page.getByLabel('Speed').selectOption('10')
  await click(page, 'Manifests')
  await click(page, 'Apply')
  await poll(() => page.locator('.pod.good').count()).toBe(3)
})

test('the lesson of manifests has their explanation as captions, and Details follows the action', async (context) => {
  expect(await writeLesson('web.yaml', createSampleManifest(1))).toMatchObject({ code: 0, err: '' })
  const page = await openPage(context, pathToFileURL(file).href)
  await expectText(getRegion(page, 'Lessons')).toMatch(/^web\.yaml · 1 of \d+kubectl apply/)
  await expectText(page.locator('.canvas')).toMatch(/Authenticate.*Store/s)
  while (await page.getByRole('button', { name: 'Next', exact: true }).isVisible()) await click(page, 'Next')
  await poll(() => readSubject(page)).toContain('deployment-controller')
  await click(page, 'Actors')
  await page.locator('.tree [aria-current=true]').waitFor()
})

test('a scenario with code in its options is rejected', async () => {
  const options = "{ nodes: 1, schedulerPlugins: [{ name: 'Any', filter: () => undefined }] }"
  const { code, err } = await writeLesson('plugin.mjs', toScenario(options, "run('1s')"))
  expect(code).toBe(2)
  expect(err).toContain('cannot run in a playground, because its option "schedulerPlugins" contains code')
})
