import { expect, type TestContext, test } from 'vitest'
import { explainStaleSnapshots } from '#test/support/update'

function explain(message: string, tags: string[]): string {
  const error = { message }
  const task = { tags, file: { name: 'a.test.ts' }, result: { errors: [error] } }
  explainStaleSnapshots({ task } as unknown as TestContext)
  return error.message
}

test('a stale snapshot names the command, and the tag if the test lacks it', () => {
  expect(explain('Snapshot `a 1` mismatched', ['update'])).toMatch(/`npm run update -- a\.test\.ts`\.$/)
  expect(explain('Snapshot `a 1` mismatched', [])).toContain('First give the test the option')
})

test('another failure does not name the command', () => {
  expect(explain('expected 1 to be 2', ['update'])).toBe('expected 1 to be 2')
})
