import { expect, test } from 'vitest'
import { indexTemplate } from '#cli/helm/template-lines'

test('each of many similar documents is found', () => {
  const documents = Array.from({ length: 200 }, (_, i) => `kind: ConfigMap\nmetadata:\n  name: c${i}\n`)
  expect(documents.map(indexTemplate(documents.join('---\n')))).toEqual(documents.map((_, i) => 1 + 4 * i))
})
