import { describe, expect, test } from 'vitest'
import { evaluateAdmissionPolicies } from '#machines/control-plane/kube-apiserver/admission/policies/index'
import type {
  RegistryWriteAttempt,
  RegistryWriteOutcome,
} from '#machines/control-plane/kube-apiserver/registry/attempt'
import type { ApiRequest } from '#protocol/api'
import type { ApiObject } from '#protocol/objects'
import {
  makeApiObject,
  makeWatchCache,
  makeWriteAttempt,
} from '#test/unit/machines/control-plane/kube-apiserver/fixtures'

const RULE = { operations: ['*'], apiGroups: ['*'], apiVersions: ['*'], resources: ['configmaps'] }
const GROUP = 'admissionregistration.k8s.io'
const policy = (spec: object, name = 'p') => ({
  [`validatingadmissionpolicies/${name}`]: makeApiObject(
    'ValidatingAdmissionPolicy',
    { apiVersion: `${GROUP}/v1`, spec: { matchConstraints: { resourceRules: [RULE] }, ...spec } },
    { name, namespace: undefined },
  ),
})
const binding = (spec: object = {}, name = 'b') => ({
  [`validatingadmissionpolicybindings/${name}`]: makeApiObject(
    'ValidatingAdmissionPolicyBinding',
    { apiVersion: `${GROUP}/v1`, spec: { policyName: 'p', validationActions: ['Deny'], ...spec } },
    { name, namespace: undefined },
  ),
})
const namespace = {
  'namespaces/default': makeApiObject(
    'Namespace',
    {},
    { name: 'default', namespace: undefined, labels: { team: 'a' } },
  ),
}
const configMap = (data: object, metadata = {}) => makeApiObject('ConfigMap', { data }, metadata)
const storeOutcome = (value: ApiObject): RegistryWriteOutcome => ({ actionType: 'store', value, next: 'respond' })

interface EvaluateOptions {
  readonly request?: Partial<ApiRequest>
  readonly attemptOverrides?: Partial<RegistryWriteAttempt>
  readonly previous?: ApiObject
  readonly outcome?: RegistryWriteOutcome
}
/** Evaluates the policies among `objects`, by default for the creation of ConfigMap `x` with data `a: b`. */
function evaluate(
  objects: Readonly<Record<string, unknown>>,
  { request, attemptOverrides, previous, outcome }: EvaluateOptions = {},
) {
  const writeAttempt = makeWriteAttempt(
    { verb: 'create', resource: 'configmaps', ...request },
    { cache: makeWatchCache({ ...namespace, ...objects }), ...attemptOverrides },
  )
  const { rejection, warnings } = evaluateAdmissionPolicies(
    writeAttempt,
    outcome ?? storeOutcome(configMap({ a: 'b' })),
    previous,
  )
  return { status: rejection?.status, warnings }
}
const getDenialMessage = (...args: Parameters<typeof evaluate>) => evaluate(...args).status?.message
const DENIAL_PREFIX = "ValidatingAdmissionPolicy 'p' with binding 'b' denied request: "
const formatDenial = (reason: string) => `configmaps "x" is forbidden: ${DENIAL_PREFIX}${reason}`
const denyAll = { validations: [{ expression: 'false', message: 'no' }] }

test('a failed validation denies the request, with reason Invalid by default', () => {
  expect(evaluate({ ...policy(denyAll), ...binding() }).status).toEqual({
    kind: 'Status',
    apiVersion: 'v1',
    status: 'Failure',
    code: 422,
    reason: 'Invalid',
    message: formatDenial('no'),
    details: { kind: 'configmaps', name: 'x', causes: [{ message: `${DENIAL_PREFIX}no` }] },
  })
  const forbidding = policy({ validations: [{ expression: 'false', reason: 'Forbidden' }] })
  expect(evaluate({ ...forbidding, ...binding() }).status).toMatchObject({ code: 403, reason: 'Forbidden' })
  expect(
    getDenialMessage({ ...policy({ validations: [{ expression: "object.data.a == 'b'" }] }), ...binding() }),
  ).toBeUndefined()
})
test('a policy without a binding has no effect', () => {
  expect(getDenialMessage(policy(denyAll))).toBeUndefined()
  expect(getDenialMessage({ ...policy(denyAll), ...binding({ policyName: 'other' }) })).toBeUndefined()
})
test.each([
  ['its expression', { expression: ' 1 == 2 ' }, 'failed expression: 1 == 2'],
  ['its message', { expression: 'false', message: ' m ' }, 'm'],
  ['its messageExpression', { expression: 'false', message: 'm', messageExpression: "object.data.a + '!'" }, 'b!'],
  [
    'its message if messageExpression fails',
    { expression: 'false', message: 'm', messageExpression: 'object.data.b' },
    'm',
  ],
])('a failed validation reports %s', (_, validation, reason) => {
  expect(getDenialMessage({ ...policy({ validations: [validation] }), ...binding() })).toBe(formatDenial(reason))
})
test('an evaluation error denies the request unless failurePolicy is Ignore', () => {
  const failing = { validations: [{ expression: 'object.data.b == 1' }] }
  expect(getDenialMessage({ ...policy(failing), ...binding() })).toBe(
    formatDenial("expression 'object.data.b == 1' resulted in error: no such key: b"),
  )
  expect(getDenialMessage({ ...policy({ ...failing, failurePolicy: 'Ignore' }), ...binding() })).toBeUndefined()
})
test('the Warn and Audit actions admit the request, and only Warn adds a warning', () => {
  const warning = "Validation failed for ValidatingAdmissionPolicy 'p' with binding 'b': no"
  expect(evaluate({ ...policy(denyAll), ...binding({ validationActions: ['Warn', 'Audit'] }) })).toEqual({
    status: undefined,
    warnings: [warning],
  })
  expect(evaluate({ ...policy(denyAll), ...binding({ validationActions: ['Audit'] }) }).warnings).toEqual([])
})

describe('policy matching', () => {
  const matches = (match: object, options: EvaluateOptions = {}, bindingSpec = {}) =>
    getDenialMessage({ ...policy({ ...denyAll, matchConstraints: match }), ...binding(bindingSpec) }, options) !==
    undefined
  const rule = (overrides: object) => ({ resourceRules: [{ ...RULE, ...overrides }] })
  test.each<[string, object, boolean]>([
    ['matches the listed resource', rule({}), true],
    ['matches a resource wildcard', rule({ resources: ['*'] }), true],
    ['skips a rule for another resource', rule({ resources: ['pods'] }), false],
    ['skips a rule for a subresource', rule({ resources: ['configmaps/status'] }), false],
    ['skips a rule for another group', rule({ apiGroups: ['apps'] }), false],
    ['skips a rule for another version', rule({ apiVersions: ['v2'] }), false],
    ['matches the listed operation', rule({ operations: ['CREATE'] }), true],
    ['skips a rule for other operations', rule({ operations: ['UPDATE', 'DELETE'] }), false],
    ['matches scope Namespaced', rule({ scope: 'Namespaced' }), true],
    ['skips scope Cluster', rule({ scope: 'Cluster' }), false],
    ['matches a listed name', rule({ resourceNames: ['x'] }), true],
    ['skips a rule for other names', rule({ resourceNames: ['y'] }), false],
    ['skips an excluded object', { ...rule({}), excludeResourceRules: [{ ...RULE, resourceNames: ['x'] }] }, false],
    ['matches a selected namespace', { ...rule({}), namespaceSelector: { matchLabels: { team: 'a' } } }, true],
    ['skips an unselected namespace', { ...rule({}), namespaceSelector: { matchLabels: { team: 'b' } } }, false],
    ['skips an unselected object', { ...rule({}), objectSelector: { matchLabels: { a: 'b' } } }, false],
  ])('%s', (_, match, expected) => expect(matches(match)).toBe(expected))

  test('objectSelector matches the old or the new object', () => {
    const match = { ...rule({}), objectSelector: { matchLabels: { a: 'b' } } }
    const change = {
      request: { verb: 'update' },
      attemptOverrides: { isNew: false },
      previous: configMap({}, { labels: { a: 'b' } }),
    } as const
    expect(matches(match, change)).toBe(true)
    expect(matches(match, { ...change, previous: configMap({}) })).toBe(false)
  })
  test('the matchResources of a binding narrow the match', () => {
    expect(matches(rule({}), {}, { matchResources: rule({ resourceNames: ['y'] }) })).toBe(false)
    expect(matches(rule({}), {}, { matchResources: { objectSelector: {} } })).toBe(true)
  })
  test('all matchConditions must be true', () => {
    const evaluateWithConditions = (...expressions: string[]) =>
      getDenialMessage({
        ...policy({ ...denyAll, matchConditions: expressions.map((expression, i) => ({ name: `c${i}`, expression })) }),
        ...binding(),
      })
    expect(evaluateWithConditions("request.operation == 'CREATE'")).toBe(formatDenial('no'))
    expect(evaluateWithConditions("request.operation == 'CREATE'", "request.name == 'y'")).toBeUndefined()
    expect(evaluateWithConditions('object.data.c == 1', 'false')).toBeUndefined()
    expect(evaluateWithConditions('object.data.c == 1', 'true')).toBe(
      formatDenial("expression 'object.data.c == 1' resulted in error: no such key: c"),
    )
  })
})

describe('an expression can read', () => {
  const evaluateExpression = (
    expression: string,
    options: EvaluateOptions = {},
    specOverrides: object = {},
    objects: object = {},
  ) => {
    const spec = { validations: [{ expression: 'false', messageExpression: expression }], ...specOverrides }
    return getDenialMessage({ ...policy(spec), ...binding(), ...objects }, options)?.slice(formatDenial('').length)
  }
  test('the user and the request attributes', () => {
    const user = { name: 'eve', groups: ['devs'], extra: { why: ['fun'] } }
    const userExpression = "request.userInfo.username + request.userInfo.groups[0] + request.userInfo.extra['why'][0]"
    expect(evaluateExpression(userExpression, { request: { user } })).toBe('evedevsfun')
    const requestExpression =
      "[request.kind.kind, request.resource.resource, request.namespace, request.name].join(' ')"
    expect(evaluateExpression(requestExpression)).toBe('ConfigMap configmaps default x')
    expect(evaluateExpression("has(request.subResource) ? 'some' : 'none'")).toBe('none')
  })
  test('namespaceObject and the variables of the policy', () => {
    expect(evaluateExpression('namespaceObject.metadata.labels.team')).toBe('a')
    const variables = [
      { name: 'a', expression: 'object.data.a' },
      { name: 'twice', expression: 'variables.a + variables.a' },
      { name: 'bad', expression: 'object.data.nope' },
    ]
    expect(evaluateExpression('variables.twice', {}, { variables })).toBe('bb')
    const failing = { variables, validations: [{ expression: 'variables.bad' }] }
    expect(getDenialMessage({ ...policy(failing), ...binding() })).toBe(
      formatDenial(
        `expression 'variables.bad' resulted in error: composited variable "bad" fails to evaluate: no such key: nope`,
      ),
    )
  })
  test('oldObject on update, and a null object on delete', () => {
    const previous = configMap({ a: 'old' })
    const change = { request: { verb: 'update' }, attemptOverrides: { isNew: false }, previous } as const
    expect(evaluateExpression("oldObject.data.a + '>' + object.data.a + ' ' + request.operation", change)).toBe(
      'old>b UPDATE',
    )
    expect(evaluateExpression("oldObject == null ? 'new' : 'old'")).toBe('new')
    const deletion: EvaluateOptions = {
      ...change,
      request: { verb: 'delete' },
      outcome: { actionType: 'remove', object: previous },
    }
    expect(evaluateExpression("object == null ? oldObject.data.a + request.operation : ''", deletion)).toBe('oldDELETE')
  })
  test('the permissions of the user through authorizer', () => {
    const canGetSecrets = "authorizer.group('').resource('secrets').namespace('default').check('get').allowed()"
    const evaluateAsGroups = (groups: readonly string[]) =>
      getDenialMessage(
        { ...policy({ validations: [{ expression: canGetSecrets }] }), ...binding() },
        { request: { user: { name: 'eve', groups } } },
      )
    expect(evaluateAsGroups(['system:masters'])).toBeUndefined()
    expect(evaluateAsGroups([])).toBe(formatDenial(`failed expression: ${canGetSecrets}`))
  })
})

describe('params', () => {
  const paramKind = { apiVersion: 'v1', kind: 'ConfigMap' }
  const policyWithParams = policy({ paramKind, validations: [{ expression: 'object.data.a == params.data.want' }] })
  const params = (want: string, name: string, labels = {}) => ({
    [`configmaps/default/${name}`]: configMap({ want }, { name, labels }),
  })
  const evaluateWithParams = (paramRef: object, objects: object) =>
    getDenialMessage({ ...policyWithParams, ...binding({ paramRef }), ...objects })
  const failed = formatDenial('failed expression: object.data.a == params.data.want')
  test('are selected by name or by labels', () => {
    expect(evaluateWithParams({ name: 'q' }, params('b', 'q'))).toBeUndefined()
    expect(evaluateWithParams({ name: 'q' }, params('c', 'q'))).toBe(failed)
    const twoParams = { ...params('b', 'q', { of: 'p' }), ...params('c', 'r', { of: 'p' }) }
    expect(evaluateWithParams({ selector: { matchLabels: { of: 'p' } } }, twoParams)).toBe(failed)
    expect(evaluateWithParams({ selector: { matchLabels: { of: 'missing' } } }, twoParams)).toBeUndefined()
  })
  test('follow parameterNotFoundAction when missing', () => {
    expect(evaluateWithParams({ name: 'q', parameterNotFoundAction: 'Allow' }, {})).toBeUndefined()
    expect(evaluateWithParams({ name: 'q', parameterNotFoundAction: 'Deny' }, {})).toBe(
      formatDenial(
        'failed to configure binding: no params found for policy binding with `Deny` parameterNotFoundAction',
      ),
    )
  })
  test('cause a policy configuration error if their kind is unknown', () => {
    const unknown = { paramKind: { apiVersion: 'example.com/v1', kind: 'Limit' }, ...denyAll }
    const reason =
      'configmaps "x" is forbidden: ValidatingAdmissionPolicy \'p\' denied request: ' +
      "failed to configure policy: failed to find resource referenced by paramKind: 'example.com/v1, Kind=Limit'"
    expect(getDenialMessage({ ...policy(unknown), ...binding({ paramRef: { name: 'q' } }) })).toBe(reason)
    expect(getDenialMessage({ ...policy({ ...unknown, failurePolicy: 'Ignore' }), ...binding() })).toBeUndefined()
  })
  test('cannot have a namespace if their kind is cluster-scoped', () => {
    const classes = policy({ paramKind: { apiVersion: 'storage.k8s.io/v1', kind: 'StorageClass' }, ...denyAll })
    expect(getDenialMessage({ ...classes, ...binding({ paramRef: { name: 'q', namespace: 'default' } }) })).toBe(
      formatDenial(
        'failed to configure binding: paramRef.namespace must not be provided for a cluster-scoped `paramKind`',
      ),
    )
  })
})

test('a failing audit annotation denies the request regardless of validationActions', () => {
  const evaluateAnnotation = (valueExpression: string) =>
    getDenialMessage({
      ...policy({ auditAnnotations: [{ key: 'k', valueExpression }] }),
      ...binding({ validationActions: ['Audit'] }),
    })
  expect(evaluateAnnotation("'a'")).toBeUndefined()
  expect(evaluateAnnotation('null')).toBeUndefined()
  expect(evaluateAnnotation('object.data.nope')).toBe(
    formatDenial("expression 'object.data.nope' resulted in error: no such key: nope"),
  )
})
test('a subresource request is evaluated with the kind of its body', () => {
  const scaled = makeApiObject('Deployment', { spec: { replicas: 9 } })
  const resources = ['deployments/scale', 'pods/eviction']
  const spec = {
    matchConstraints: { resourceRules: [{ ...RULE, resources }] },
    validations: [{ expression: 'false', messageExpression: "request.kind.kind + ' ' + request.operation" }],
  }
  const requestSubresource = (
    resource: string,
    subresource: 'scale' | 'eviction',
    verb: 'create' | 'patch',
    body = {},
  ) =>
    getDenialMessage(
      { ...policy(spec), ...binding() },
      {
        request: { resource, subresource, verb, body },
        attemptOverrides: { isNew: false },
        previous: scaled,
        outcome: storeOutcome(scaled),
      },
    )
  expect(requestSubresource('deployments.apps', 'scale', 'patch')).toMatch(/denied request: Scale UPDATE$/)
  expect(requestSubresource('pods', 'eviction', 'create', { kind: 'Eviction' })).toMatch(
    /denied request: Eviction CREATE$/,
  )
})

describe('cost limits', () => {
  const expression = 'object.data.a.contains(object.data.a)'
  const admit = (spec: object, length: number) =>
    getDenialMessage({ ...policy(spec), ...binding() }, { outcome: storeOutcome(configMap({ a: 'a'.repeat(length) })) })
  const repeat = (length: number) => Array.from({ length }, (_, i) => ({ name: `v${i}`, expression }))

  test('one expression is cancelled, subject to the failure policy', () => {
    expect(admit({ validations: repeat(1) }, 10_000)).toContain('operation cancelled: actual cost limit exceeded')
    expect(admit({ validations: repeat(1), failurePolicy: 'Ignore' }, 10_000)).toBeUndefined()
  })
  test.each([
    ['validations', 10, (count: number) => ({ validations: repeat(count) })],
    ['match conditions', 2, (count: number) => ({ matchConditions: repeat(count) })],
    [
      'variables',
      10,
      (count: number) => ({
        variables: repeat(count),
        validations: repeat(count).map(({ name }) => ({ expression: `variables.${name}` })),
      }),
    ],
  ])('%s share a budget', (_, affordable, spec) => {
    expect(admit(spec(affordable), 9_990)).toBeUndefined()
    expect(admit(spec(affordable + 1), 9_990)).toContain('running out of cost budget')
  })
})
