import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { parse } from 'yaml'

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
