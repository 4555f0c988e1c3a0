/** Keeps `npm run bench -- models` working, at a fraction of its cost. */
import assert from 'node:assert/strict'
import type { ModelVerdict } from 'kube-orrery/testing'
import { expect, test } from 'vitest'
import { type Mistake, plantMistake } from './application.ts'
import { APPLICATIONS } from './catalogue.ts'
import { database } from './database.ts'
import { runMistake } from './outcome.ts'

test.each(APPLICATIONS)('each mistake changes the sources of $name', ({ sources, mistakes }) => {
  for (const mistake of mistakes) expect(plantMistake(sources, mistake)).not.toEqual(sources)
})

test('a sound model passes, and a mistake counts only with its symptom', async () => {
  const mistake = database.mistakes.find(({ name }) => name === 'wrong serviceName')
  assert.ok(mistake)

  const sound = await database.run()
  expect(sound).toMatchObject({ status: 'passed', warnings: [] })
  expect(await runMistake(database, mistake, sound)).toBe('fails')
  expect(await runMistake(database, { ...mistake, symptom: /data is lost/ }, sound)).toBe('missed')
})

test.each([
  [{ message: 'false for 2s' }, 'missed'],
  [{ id: 'state-lapse:down' }, 'warns'],
  [{ property: 'lapse of up during drain' }, 'warns'],
])("a warning that differs from the sound model's in %j: %s", async (difference, outcome) => {
  const warning = { id: 'state-lapse:up', property: 'lapse of up during restart', message: 'false for 1s' }
  const toVerdict = (only: object) => ({ failures: [], inconclusive: [], warnings: [only] }) as unknown as ModelVerdict
  const application = { ...database, run: async () => toVerdict({ ...warning, ...difference }) }
  expect(await runMistake(application, { symptom: /false/ } as Mistake, toVerdict(warning))).toBe(outcome)
})
