import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { parse } from 'yaml'

test('the workflow runs every stage of .ci/run', () => {
  const [, stages = ''] = /^STAGES=\((.*)\)/m.exec(readFileSync('.ci/run', 'utf8')) ?? []
  const { jobs } = parse(readFileSync('.github/workflows/ci.yml', 'utf8'))
  expect(jobs.stage.strategy.matrix.stage).toEqual(stages.split(' '))
})
