import { expect, test } from 'vitest'
import { faultCommand } from '#cli/commands/fault'
import { runCliCommand } from '#test/support/cli'

test('a misspelled fault is reported before a server is needed', async () => {
  const result = await runCliCommand(faultCommand(), 'partiton', 'node-1', '--kubeconfig', 'no-such-file')
  expect(result).toMatchObject({ code: 2, err: expect.stringContaining('did you mean "partition"?') })
})
