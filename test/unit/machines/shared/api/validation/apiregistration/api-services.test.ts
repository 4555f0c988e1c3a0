import { expect, test } from 'vitest'
import { validateApiService } from '#api/validation/apiregistration/api-services'
import { collectObjectValidationErrors } from '../collect-object-errors.ts'

const validSpec = { group: 'a.example.com', version: 'v1', groupPriorityMinimum: 100, versionPriority: 10 }
const validate = (spec: object, name = 'v1.a.example.com') =>
  collectObjectValidationErrors(validateApiService, { metadata: { name }, spec: { ...validSpec, ...spec } })

test('an APIService needs the name <version>.<group> and priorities in range', () => {
  expect(validate({})).toEqual([])
  expect(validate({}, 'x')).toEqual([
    'metadata.name: Invalid value: "x": must be `spec.version+"."+spec.group`: "v1.a.example.com"',
  ])
  expect(validate({ groupPriorityMinimum: 0, versionPriority: 1_001 })).toEqual([
    'spec.groupPriorityMinimum: Invalid value: 0: must be positive and less than 20000',
    'spec.versionPriority: Invalid value: 1001: must be positive and less than 1000',
  ])
})
test('validates the service reference and TLS settings', () => {
  expect(validate({ insecureSkipTLSVerify: true, caBundle: 'YQ==' })).toHaveLength(2)
  expect(validate({ service: { port: 443 }, insecureSkipTLSVerify: true, caBundle: 'YQ==' })).toEqual([
    'spec.service.namespace: Required value',
    'spec.service.name: Required value',
    'spec.insecureSkipTLSVerify: Invalid value: true: may not be true if caBundle is present',
  ])
})
