import { expect, test } from 'vitest'
import {
  type RawRequestOptions,
  validateRequestOptions,
} from '#machines/control-plane/kube-apiserver/http/request/validate-options'

const validate = (method: string, query: string, overrides: Partial<RawRequestOptions> = {}) =>
  validateRequestOptions({ method, query: new URLSearchParams(query), ...overrides })
const getErrorMessage = (...args: Parameters<typeof validate>) =>
  validate(...args)?.message.replace(/^\w+\.meta\.k8s\.io "" is invalid: /, '')

test('accepts common options', () => {
  expect(validate('POST', 'dryRun=All&fieldManager=kubectl-create&fieldValidation=Strict')).toBeUndefined()
  expect(validate('DELETE', '', { body: { propagationPolicy: 'Background', gracePeriodSeconds: 5 } })).toBeUndefined()
  expect(validate('GET', 'limit=500&timeoutSeconds=-1')).toBeUndefined()
})
test('rejects a non-numeric limit', () => {
  expect(validate('GET', 'limit=x')).toMatchObject({
    code: 400,
    message: 'strconv.ParseInt: parsing "x": invalid syntax',
  })
})
test('the error names the options kind of the method', () => {
  expect(validate('PUT', 'dryRun=Some')).toMatchObject({
    code: 422,
    message:
      'UpdateOptions.meta.k8s.io "" is invalid: dryRun: Unsupported value: []string{"Some"}: supported values: "All"',
  })
})
test.each([
  [
    'POST',
    'fieldValidation=Bogus',
    'fieldValidation: Unsupported value: "Bogus": supported values: "", "Ignore", "Strict", "Warn"',
  ],
  ['POST', `fieldManager=${'x'.repeat(129)}`, 'fieldManager: Too long: may not be more than 128 bytes'],
  ['POST', 'fieldManager=a%0Ab', 'fieldManager: Invalid value: "a\\nb": invalid character U+000A (at position 1)'],
  ['PATCH', 'force=true', 'force: Forbidden: may not be specified for non-apply patch'],
  [
    'DELETE',
    'propagationPolicy=Some',
    'propagationPolicy: Unsupported value: "Some": supported values: "Foreground", "Background", "Orphan", "nil"',
  ],
  [
    'DELETE',
    'propagationPolicy=Orphan&orphanDependents=true',
    'propagationPolicy: Invalid value: "Orphan": orphanDependents and deletionPropagation cannot be both set',
  ],
])('%s %s', (method, query, expected) => {
  expect(getErrorMessage(method, query)).toBe(expected)
})
test('an apply patch requires a fieldManager', () => {
  expect(getErrorMessage('PATCH', '', { patchType: 'apply' })).toBe(
    'fieldManager: Required value: is required for apply patch',
  )
})
