/** The pictures of the guides are current. One that is shown below a command of `orrery draw` is what that command draws. */
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { drawCommand } from '#cli/commands/draw'
import { lifecycleMachines } from '#runtime/inspection/lifecycle/machines'
import { drawStatechart } from '#runtime/public-api/diagrams'
import { createTempDirectory, runCliCommand } from '#test/support/cli'
import { extractExamples } from '#test/support/guides'
import { expectPictureOfRun } from '#test/support/quotations/expect'
import { readText } from '#test/support/repository-files'

test.each([
  ['application.svg', 'diagrams.md', 'docs/examples/shop/'],
  ['architecture.svg', 'diagrams.md', '--architecture'],
  ['observed-pods.svg', 'lifecycles.md', '--lifecycle pods docs/examples/scenarios/rollback.ts'],
])('%s in %s is current', { tags: 'update' }, async (picture, guide, args) => {
  expect(readText(`docs/guides/${guide}`)).toContain(`npx orrery draw ${args} --out`)
  const { code, out, err } = await runCliCommand(drawCommand(), ...args.split(' '))
  expect(code, err).toBe(0)
  expectPictureOfRun(`docs/guides/pictures/${picture}`, out)
})

const directory = createTempDirectory()

test('surge.svg in autoscaling.md is current, and so are the manifests that it shows', { tags: 'update' }, async () => {
  const guide = 'docs/guides/autoscaling.md'
  expect(readText(guide)).toContain(readText('docs/examples/autoscaling/web.yaml'))
  expect(readText(guide)).toContain('npx orrery draw surge.test.ts --timeline --out')
  extractExamples(guide, directory)
  const { code, out, err } = await runCliCommand(drawCommand(), join(directory, 'surge.test.ts'), '--timeline')
  expect({ code, err }).toEqual({ code: 0, err: '' })
  expectPictureOfRun('docs/guides/pictures/surge.svg', out)
})

test('the diagrams of the built-in lifecycles are current', { tags: 'update' }, async () => {
  for (const machine of lifecycleMachines) {
    const svg = await drawStatechart(machine, { depth: Infinity })
    await expect(svg).toMatchFileSnapshot(`../../../docs/guides/pictures/${machine.id}.svg`)
  }
})
