import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { assert, expect, test } from 'vitest'
import { loadTestFile } from '#cli/testing/test-files/test-file'
import { runModel } from '#runtime/public-api/testing'
import { createTempDirectory } from '#test/support/cli'
import { IS_SOAK } from '#test/support/soak'

const source = readFileSync('docs/examples/starter/upgrade.test.ts', 'utf8')

async function run(text: string) {
  const file = join(createTempDirectory(), 'upgrade.test.ts')
  writeFileSync(file, text)
  const [model] = (await loadTestFile(file)).models
  assert(model)
  return runModel(model)
}

test("the guide shows the starter's model of a release", () => {
  expect(readFileSync('docs/guides/model-based-testing.md', 'utf8')).toContain(source)
})

// In CI, the starter's own test runs the model.
test.runIf(IS_SOAK)('the model passes without a warning', async () => {
  expect(await run(source)).toMatchObject({ status: 'passed', warnings: [] })
})

test('the model loses requests without preStop', async () => {
  const { failures } = await run(source.replace(/lifecycle: .*/, ''))
  expect(failures[0]).toMatchObject({ property: 'no request fails', events: [{ type: 'release' }] })
})
