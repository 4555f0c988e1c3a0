import { expect, test } from 'vitest'
import { validateWebhookConfiguration } from '#api/validation/admissionregistration/webhooks'
import { collectObjectValidationErrors } from '../collect-object-errors.ts'

const validWebhook = {
  name: 'a.example.com',
  clientConfig: { url: 'https://a.example.com/b' },
  sideEffects: 'None',
  admissionReviewVersions: ['v1'],
}
const validate = (...webhooks: readonly object[]) =>
  collectObjectValidationErrors(validateWebhookConfiguration, {
    webhooks: webhooks.map((hook) => ({ ...validWebhook, ...hook })),
  })
const validateWithRule = (rule: object) =>
  validate({ rules: [{ operations: ['*'], apiGroups: [''], apiVersions: ['v1'], resources: ['pods'], ...rule }] })

test('a webhook requires a unique qualified name, a valid timeout and a supported review version', () => {
  expect(validate({})).toEqual([])
  expect(validate({ name: 'a' }, { name: 'a' })).toEqual([
    'webhooks[0].name: Invalid value: "a": should be a domain with at least three segments separated by dots',
    'webhooks[1].name: Invalid value: "a": should be a domain with at least three segments separated by dots',
    'webhooks[1].name: Duplicate value: "a"',
  ])
  expect(validate({ timeoutSeconds: 31, sideEffects: undefined, admissionReviewVersions: ['v9', 'v9'] })).toEqual([
    'webhooks[0].sideEffects: Required value: must specify one of None, NoneOnDryRun',
    'webhooks[0].timeoutSeconds: Invalid value: 31: the timeout value must be between 1 and 30 seconds',
    'webhooks[0].admissionReviewVersions[1]: Invalid value: "v9": duplicate version',
    'webhooks[0].admissionReviewVersions: Invalid value: []string{"v9", "v9"}: must include at least one of v1, v1beta1',
  ])
})
test('clientConfig requires exactly one valid URL or Service', () => {
  const validateClientConfig = (clientConfig: object) =>
    validate({ clientConfig }).map((text) => text.replace('webhooks[0].clientConfig', ''))
  expect(validateClientConfig({})).toEqual([': Required value: exactly one of url or service is required'])
  expect(validateClientConfig({ url: 'http://u@/p?q#f' })).toHaveLength(5)
  expect(validateClientConfig({ service: { name: 'a', namespace: 'b', path: '/x/Y/', port: 0 } })).toEqual([
    '.service.port: Invalid value: 0: port is not valid: must be between 1 and 65535, inclusive',
    expect.stringMatching(/^\.service\.path: Invalid value: "\/x\/Y\/": segment\[1\]: a lowercase RFC 1123 subdomain/),
  ])
})
test('a wildcard cannot be combined with entries that it covers', () => {
  const rulePath = 'webhooks[0].rules[0]'
  expect(validateWithRule({ operations: ['*', 'X'] })).toEqual([
    `${rulePath}.operations: Invalid value: []admissionregistration.OperationType{"*", "X"}: if '*' is present, must not specify other operations`,
    `${rulePath}.operations[1]: Unsupported value: "X": supported values: "*", "CONNECT", "CREATE", "DELETE", "UPDATE"`,
  ])
  expect(validateWithRule({ resources: ['pods/*', 'pods/status'] })).toEqual([
    `${rulePath}.resources[1]: Invalid value: "pods/status": if 'pods/*' is present, must not specify pods/status`,
  ])
  expect(validateWithRule({ resources: ['*', 'pods'] })).toEqual([
    `${rulePath}.resources: Invalid value: []string{"*", "pods"}: if '*' is present, must not specify other resources without subresources`,
  ])
  expect(validateWithRule({ resources: [], scope: 'Some' })).toHaveLength(2)
})
