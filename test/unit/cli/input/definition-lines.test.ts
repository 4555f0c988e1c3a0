import { expect, test } from 'vitest'
import { indexDefinitions } from '#cli/input/definition-lines'

const toYaml = (kind: string, name: string) => `kind: ${kind}\nmetadata:\n  name: ${name}\n`

test('an object is found by its kind and the longest name inside its own', () => {
  const documents = [toYaml('Service', 'web-api'), toYaml('ConfigMap', 'web'), toYaml('ConfigMap', 'web-api')]
  const findLine = indexDefinitions(documents.join('---\n'))
  expect(findLine(toYaml('ConfigMap', 'prod-web-api-v2'))).toBe(9)
  expect(findLine(toYaml('ConfigMap', 'prod-web'))).toBe(5)
  expect(findLine(toYaml('Secret', 'web'))).toBe(1)
})
