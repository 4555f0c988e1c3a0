import { expect, test } from 'vitest'
import { getAdmissionCelRuntimeEnvironment } from '#api/cel/admission'
import { CelAuthorizer } from '#api/cel/library/authorizer'

function evaluate(expression: string) {
  const checks: unknown[] = []
  const authorizer = new CelAuthorizer(
    (attributes, serviceAccount) => {
      checks.push(serviceAccount === undefined ? attributes : [attributes, serviceAccount])
      return { allowed: attributes.verb === 'get', reason: 'because' }
    },
    { resource: 'pods', name: 'a' },
  )
  const program = getAdmissionCelRuntimeEnvironment().compile(expression)
  return { result: 'problem' in program ? program : program.run({ authorizer }), checks }
}

test('chained calls build the attributes of a check', () => {
  const check = "authorizer.group('apps').resource('deployments').subresource('status').namespace('b').name('c')"
  expect(evaluate(`${check}.fieldSelector('x').labelSelector('y').check('get').allowed()`)).toEqual({
    result: { value: true },
    checks: [{ group: 'apps', resource: 'deployments', subresource: 'status', namespace: 'b', name: 'c', verb: 'get' }],
  })
})
test('requestResource is prefilled with the resource of the request', () => {
  const { result, checks } = evaluate("authorizer.requestResource.check('approve').allowed()")
  expect(result).toEqual({ value: false })
  expect(checks).toEqual([{ resource: 'pods', name: 'a', verb: 'approve' }])
})
test('checks a non-resource path as a ServiceAccount', () => {
  const expression = "authorizer.serviceAccount('b', 'sa').path('/healthz').check('get').reason()"
  expect(evaluate(expression)).toEqual({
    result: { value: 'because' },
    checks: [
      [
        { path: '/healthz', verb: 'get' },
        { namespace: 'b', name: 'sa' },
      ],
    ],
  })
  expect(evaluate("authorizer.path(' ').check('get').allowed()").result).toEqual({ problem: 'path must not be empty' })
})
