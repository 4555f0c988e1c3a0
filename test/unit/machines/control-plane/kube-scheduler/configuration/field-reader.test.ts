import { expect, test } from 'vitest'
import {
  type ConfigFieldProblem,
  ConfigFieldReader,
  formatConfigProblem,
} from '#machines/control-plane/kube-scheduler/configuration/field-reader'

test('prefixes errors with the field path, except at the root', () => {
  const problems: ConfigFieldProblem[] = []
  const root = new ConfigFieldReader({ a: [{ b: 1 }] }, problems)
  root.reportError('bad')
  root.get('a').items()[0]?.get('b').reportError('worse')
  expect(problems.map(formatConfigProblem)).toEqual(['bad', 'a[0].b: worse'])
})
test('returns the fallback for an absent field', () => {
  const problems: ConfigFieldProblem[] = []
  const absent = new ConfigFieldReader(null, problems).get('x')
  expect([absent.string('a'), absent.integer(1), absent.number(0.5), absent.boolean(true), absent.items()]).toEqual([
    'a',
    1,
    0.5,
    true,
    [],
  ])
  expect(problems).toEqual([])
})
