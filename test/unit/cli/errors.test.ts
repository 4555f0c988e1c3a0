import { expect, test } from 'vitest'
import { InvalidInputError, normalizeInputError } from '#cli/errors'
import { InvalidManifestError } from '#cluster/read-manifests'
import { InvalidOptionsError } from '#cluster-core/options/options'

test('converts library errors caused by user input to InvalidInputError', () => {
  for (const error of [new InvalidManifestError('a.yaml:1:1: no'), new InvalidOptionsError('nodes: no')])
    expect(normalizeInputError(error)).toEqual(new InvalidInputError(error.message))
  const other = new TypeError('internal')
  expect(normalizeInputError(other)).toBe(other)
})
