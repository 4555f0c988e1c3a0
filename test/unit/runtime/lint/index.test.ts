import { expect, test } from 'vitest'
import { LINT_RULES } from '#runtime/lint/index'
import { listFiles, readText } from '#test/support/repository-files'

test('each lint rule has a unit test', () => {
  const tests = listFiles('test/unit/runtime/lint').map(readText).join('\n')
  const ids = Object.values(LINT_RULES).flatMap((rules) => rules.map(({ id }) => id))
  expect(ids.filter((id) => !tests.includes(`'${id}'`))).toEqual([])
})
