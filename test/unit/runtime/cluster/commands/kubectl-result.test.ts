import { expect, test } from 'vitest'
import { formatCommandFailure } from '#runtime/cluster/commands/kubectl-result'

test.each([
  ['Warning: old\nerror: no\n', 'error: no', 'error: no\nWarning: old\na created'],
  ['Error: no\n', 'no', 'Error: no\na created'],
  ['', 'unprinted', 'a created'],
])('a failure with the stderr %j starts with its error', (stderr, message, expected) => {
  const failures = [{ reason: 'CommandFailed', message }]
  const result = { exitCode: 1, stdout: 'a created\n', stderr, warnings: [], failures, details: ['detail'] }
  expect(formatCommandFailure('apply', result)).toBe(`apply ended with 1: ${expected}\n  detail`)
})
