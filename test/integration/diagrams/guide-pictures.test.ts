/** The pictures that the guides show below a command of `orrery draw` are what that command draws. */
import { expect, test } from 'vitest'
import { drawCommand } from '#cli/commands/draw'
import { runCliCommand } from '#test/support/cli'
import { expectPictureOfRun } from '#test/support/quotations/expect'
import { readText } from '#test/support/repository-files'

test.each([
  ['architecture.svg', 'diagrams.md', '--architecture'],
  ['observed-pods.svg', 'lifecycles.md', '--lifecycle pods docs/examples/scenarios/rollback.ts'],
])('%s in %s is current', { tags: 'update' }, async (picture, guide, args) => {
  expect(readText(`docs/guides/${guide}`)).toContain(`npx orrery draw ${args} --out`)
  const { code, out, err } = await runCliCommand(drawCommand(), ...args.split(' '))
  expect(code, err).toBe(0)
  expectPictureOfRun(`docs/guides/pictures/${picture}`, out)
})
