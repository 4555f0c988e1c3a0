import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { parse } from 'yaml'
import { toRepositoryPath } from '#test/support/sequencer'

test('the workflow runs every stage of .ci/run, and every shard of it', () => {
  const lists = readFileSync('.ci/run', 'utf8').match(/(?<=^\w+_STAGES=\().*(?=\))/gm) ?? []
  const jobs: string[] = parse(readFileSync('.github/workflows/ci.yml', 'utf8')).jobs.stage.strategy.matrix.stage
  const listExpectedJobs = (stage: string): string[] => {
    const shards = jobs.filter((job) => job.startsWith(`${stage} `))
    return shards.length === 0 ? [stage] : shards.map((_, i) => `${stage} --shard=${i + 1}/${shards.length}`)
  }
  const stages = ['fresh', ...lists.flatMap((list) => list.split(' '))]
  expect(jobs).toEqual(stages.flatMap(listExpectedJobs))
})

test('each recorded duration names a test file of this repository', () => {
  const files = Object.keys(JSON.parse(readFileSync('test/support/durations.json', 'utf8')))
  const unknown = files.filter((file) => toRepositoryPath(file) !== file)
  expect(files).not.toEqual([])
  expect(unknown, 'Rename or remove these keys of test/support/durations.json').toEqual([])
})

test('the durations can be recorded from the reports of another checkout', () => {
  expect(toRepositoryPath('/builds/test/copy/test/architecture/ci.test.ts')).toBe('test/architecture/ci.test.ts')
  expect(toRepositoryPath('/builds/test/removed.test.ts')).toBeUndefined()
})
