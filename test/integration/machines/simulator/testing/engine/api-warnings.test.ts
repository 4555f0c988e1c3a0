import { expect, test } from 'vitest'
import { configMap, runBody } from './fixtures.ts'

test.each([
  [{ data: { a: 'b' } }, []],
  [{ dta: { a: 'b' } }, ['kubectl patch printed a warning: unknown field "dta"']],
])('the patch %j gives a test the warnings %j', (patch, messages) => {
  const { warnings } = runBody((s) => {
    s.apply(configMap('a'))
    s.kubectl.patch('cm/a', patch)
    s.eventually('it exists', (c) => c.exists('cm', 'a'), { stableFor: 0 })
  })
  expect(warnings.map(({ message }) => message)).toEqual(messages)
})

test('a command that is expected to fail still gives its warning', () => {
  const { warnings } = runBody((s) => {
    s.kubectl.attempt('auth can-i get secrts --as=ada')
    s.eventually('it exists', (c) => c.exists('ns', 'default'), { stableFor: 0 })
  })
  expect(warnings).toMatchObject([{ message: expect.stringContaining("resource type 'secrts'") }])
})
