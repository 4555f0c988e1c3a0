import { mkdtempSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { expect, test } from 'vitest'
import { getBaselinePath } from '#cli/check/baseline/path'
import { createTempDirectory } from '#test/support/cli'

const directory = createTempDirectory()

function findBaselineName(config: string, others: readonly string[]): string {
  const folder = mkdtempSync(join(directory, 'project-'))
  for (const name of [config, ...others]) writeFileSync(join(folder, name), '')
  return basename(getBaselinePath(join(folder, config)))
}

test.each([
  ['orrery.config.yaml', [], 'orrery.baseline.yaml'],
  ['orrery.config.ts', ['orrery.baseline.yaml'], 'orrery.baseline.yaml'],
  ['orrery.config.staging.yaml', [], 'orrery.config.staging.baseline.yaml'],
  ['orrery.yaml', ['orrery.baseline.yaml'], 'orrery.baseline.yaml'],
  ['staging.json', ['production.yaml', 'production.baseline.yaml'], 'staging.baseline.yaml'],
  ['staging.yaml', ['orrery.config.mts', 'orrery.baseline.yaml'], 'staging.baseline.yaml'],
  ['staging.yaml', ['orrery.yaml', 'orrery.baseline.yaml'], 'staging.baseline.yaml'],
  ['staging.yaml', ['orrery.baseline.yaml', 'staging.baseline.yaml'], 'staging.baseline.yaml'],
])('%s beside %j has the baseline %s', (config, others, name) => {
  expect(findBaselineName(config, others)).toBe(name)
})

test('a baseline that belongs to no config file must be renamed first', () => {
  expect(() => findBaselineName('my app.yaml', ['orrery.baseline.yaml'])).toThrow(
    /git mv \S*orrery\.baseline\.yaml"? (['"]).*my app\.baseline\.yaml\1$/,
  )
})

test('two config files never share a baseline', () => {
  expect(() => findBaselineName('orrery.yaml', ['orrery.config.yaml'])).toThrow('Give orrery.yaml another name.')
})
