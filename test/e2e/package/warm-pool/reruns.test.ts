/** A rerun in a process that `warmPool` has kept has the verdicts and the output of a run in a new process. */
import { existsSync, mkdirSync, readFileSync, realpathSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { afterAll, expect, onTestFinished, test } from 'vitest'
import { deriveRandom } from '#actor-model/base/random'
import { tryCall } from '#actor-model/base/try-call'
import { isHelmInstalled } from '#test/support/helm'
import { installPackage } from '#test/support/installed-package'
import { IS_SOAK } from '#test/support/soak'
import { SUBJECTS, type Subject } from './subjects.ts'
import { RECORD_PID, startWatcher } from './watcher.ts'

const SEED = 1
const LONG_SERIES_LENGTH = 60

const project = realpathSync((await installPackage()).project)
const root = join(project, 'watched')
const subjects = SUBJECTS.filter(({ needsHelm }) => !needsHelm || isHelmInstalled())

/** Returns the paths of the files whose content has changed. */
function writeFiles(folder: string, files: Readonly<Record<string, string>>): string[] {
  return Object.entries(files).flatMap(([name, text]) => {
    const path = join(folder, name)
    if (existsSync(path) && readFileSync(path, 'utf8') === text) return []
    mkdirSync(dirname(path), { recursive: true })
    writeFileSync(path, text, { mode: 0o755 })
    return path
  })
}

writeFiles(root, {
  'package.json': '{ "type": "module" }',
  'vitest.config.mts': readFileSync(join(project, 'vitest.config.mts'), 'utf8'),
  'orrery.setup.ts': readFileSync(join(project, 'orrery.setup.ts'), 'utf8') + RECORD_PID,
})
for (const { name, files = {}, prepare } of subjects) {
  writeFiles(join(root, name), files)
  prepare?.(join(root, name))
}
const warm = await startWatcher(root)
const cold = await startWatcher(root, { pool: 'forks' })
afterAll(() => Promise.all([warm.vitest.close(), cold.vitest.close()]))

/** Writes a version of a subject, and returns its test file. */
function edit(subject: Subject, passes: boolean): string {
  const folder = join(root, subject.name)
  for (const path of writeFiles(folder, subject.edit(passes, folder)))
    for (const { vitest } of [warm, cold]) vitest.invalidateFile(path)
  return join(folder, 'main.test.ts')
}

/** Edits the subjects, reruns their tests in the warm pool, and checks the verdicts. */
async function rerun(edited: readonly Subject[], passes: (subject: Subject) => boolean) {
  const files = edited.map((subject) => edit(subject, passes(subject)))
  const { pid, outcome } = await warm.run(files)
  const verdicts = edited.map(({ name }, i) => [name, outcome.modules[i]?.passes])
  expect(verdicts, JSON.stringify(outcome)).toEqual(edited.map((each) => [each.name, passes(each)]))
  return { pid, outcome, files }
}

const isAlive = (pid: number): boolean => tryCall(() => process.kill(pid, 0)) === true
const isSeparate = ({ endsProcess, runsAlone }: Subject): boolean => endsProcess === true || runsAlone === true

test('one process serves edits of everything that a test reads, as a new process would', async () => {
  const edited = subjects.filter((subject) => !isSeparate(subject))
  const passesFirst = ({ name }: Subject): boolean => deriveRandom(SEED, name) % 2 === 0
  // The first run of all has a new process.
  const first = await rerun(edited, passesFirst)
  const printed = JSON.stringify(first.outcome)
  for (const note of ['Assumptions', 'Skipping', 'no-such-warning']) expect(printed).toContain(note)
  if (isHelmInstalled()) expect(printed).toContain('values are not validated')

  const second = await rerun(edited, (subject) => !passesFirst(subject))
  if (IS_SOAK) expect(second.outcome).toEqual((await cold.run(second.files)).outcome)
  const third = await rerun(edited, passesFirst)
  expect(third.outcome).toEqual(first.outcome)
  expect([second.pid, third.pid]).toEqual([first.pid, first.pid])
})

test('a rerun of one unchanged file repeats the notes that a run prints only once', async () => {
  const manifest = subjects.filter(({ name }) => name === 'manifest')
  const first = await rerun(manifest, () => true)
  expect(first.outcome.lines.join('\n')).toContain('Assumptions')
  expect(await rerun(manifest, () => true)).toEqual(first)
})

test.for(subjects.filter(isSeparate))('a rerun does not pass through an earlier $name', async (subject) => {
  const before = await rerun([subject], () => true)
  const after = await rerun([subject], () => false)
  expect(after.pid !== before.pid).toBe(subject.endsProcess === true)
})

test.runIf(IS_SOAK)('a long series of single edits has the outcomes of new processes', async () => {
  // The subjects are independent, so a version of one has the same outcome in every new process.
  const coldOutcomes = new Map<string, unknown>()
  const pids = new Set<number>()
  const keeping = subjects.filter(({ endsProcess }) => !endsProcess)
  for (let step = 0; step < LONG_SERIES_LENGTH; step++) {
    const choices = step % 6 === 5 ? subjects.filter(({ endsProcess }) => endsProcess) : keeping
    const subject = choices[deriveRandom(SEED, 'subject', step) % choices.length] as Subject
    const passes = deriveRandom(SEED, 'version', step) % 2 === 0
    const { pid, outcome, files } = await rerun([subject], () => passes)
    pids.add(pid)
    const version = `${subject.name} ${passes ? 'passes' : 'fails'}`
    if (!coldOutcomes.has(version)) coldOutcomes.set(version, (await cold.run(files)).outcome)
    expect(outcome, `step ${step}: ${version}`).toEqual(coldOutcomes.get(version))
  }
  expect(pids.size).toBeLessThan(LONG_SERIES_LENGTH / 4)
})

test.for([
  ['in watch mode', {}, 1],
  ['in a single run', { watch: false }, 2],
  ['with isolation', { isolate: true }, 2],
] as const)('%s, the pool leaves no process behind', async ([, options, processCount]) => {
  const files = [edit(subjects[0] as Subject, true)]
  const watcher = await startWatcher(root, options)
  onTestFinished(() => watcher.vitest.close())
  await watcher.run(files)
  await watcher.run(files)
  await watcher.vitest.close()
  expect([...watcher.pids].map(isAlive)).toEqual(Array(processCount).fill(false))
})
