/** Keeps `npm run bench:models` working, at a fraction of its cost. */
import assert from 'node:assert/strict'
import { expect, test } from 'vitest'
import { plantMistake } from './application.ts'
import { APPLICATIONS } from './catalogue.ts'
import { database } from './database.ts'
import { runMistake } from './outcome.ts'

test.each(APPLICATIONS)('each mistake changes the sources of $name', ({ sources, mistakes }) => {
  for (const mistake of mistakes) expect(plantMistake(sources, mistake)).not.toEqual(sources)
})

test('a sound model passes, and a mistake counts only with its symptom', async () => {
  const mistake = database.mistakes.find(({ name }) => name === 'wrong serviceName')
  assert.ok(mistake)

  expect(await database.run()).toMatchObject({ status: 'passed', warnings: [] })
  expect(await runMistake(database, mistake)).toBe('fails')
  expect(await runMistake(database, { ...mistake, symptom: /data is lost/ })).toBe('missed')
})
