import { expect, test } from 'vitest'
import { findOutage, findUnknownFlag, parseResult } from '#cli/testing/real-cluster/command-result'
import { createGuardError, throwIfDependentsRefused, throwIfRefused } from '#cli/testing/real-cluster/refusals'

const parse = (verb: string, error: string, exitCode = 1) =>
  parseResult(verb, { exitCode, stdout: '', stderr: `${error}\n` })
const NOT_FOUND = 'Error from server (NotFound): pods "web" not found'
const TIMEOUT = 'error: timed out waiting for the condition'

test.each([
  ['exec', 'error: dial tcp: refused\ncommand terminated with exit code 17', 'NonZeroExitCode', false],
  ['exec', 'command terminated with exit code 1\nerror: EOF', 'CommandFailed', true],
  ['run', 'pod default/a terminated (Error)', 'NonZeroExitCode', false],
  ['rollout status', 'error: deployment "web" exceeded its progress deadline', 'CommandFailed', false],
  ['wait', TIMEOUT, 'WaitTimeout', false],
  ['logs', TIMEOUT, 'CommandFailed', false],
  ['get', 'Unable to connect to the server: EOF', 'CommandFailed', true],
  ['get', 'Get "https://server/api": EOF', 'CommandFailed', true],
  ['get', 'error: unexpected EOF from https://server', 'CommandFailed', true],
  ['apply', 'error: parse error: unexpected EOF', 'CommandFailed', false],
  ['apply', 'Error from server (BadRequest): unknown field "dial tcp"', 'BadRequest', false],
  ['apply', 'error: Apply failed with 12 conflicts', 'Conflict', false],
  ['get', 'error: EOF in the template', 'CommandFailed', false],
  ['get', 'error: template: secrets "a" already exists here', 'CommandFailed', false],
  ['get', 'error: template: pods "a" not found here', 'CommandFailed', false],
  ['get', 'error: template: The request is invalid', 'CommandFailed', false],
  ['get', 'error: template: Error from server: a', 'CommandFailed', false],
  ['apply', 'Error from server (Conflict): {"a":"too many requests"}\nerror when patching "a": no', 'Conflict', false],
  ['patch', 'The request is invalid: patch', 'Invalid', false],
  ['logs', 'error: unexpected EOF', 'CommandFailed', true],
  ['get', 'Error from server: etcdserver: leader changed', '', true],
])('%s: %s', (verb, error, reason, isOutage) => {
  const result = parse(verb, error)
  expect([result.reason, findOutage(result) !== undefined]).toEqual([reason, isOutage])
})

test.each([
  [
    'Error from server (NotFound): error when deleting "a.yaml": ',
    'pods "web" not found',
    'NotFound',
    404,
    { kind: 'pods' },
  ],
  ['error: error from server (NotFound): ', 'pods "web" not found', 'NotFound', 404, { kind: 'pods' }],
  ['error: ', 'pods "web" not found in namespace "default"', 'NotFound', 404, { kind: 'pods' }],
  [
    'error: no objects passed to scale ',
    'jobs.batch "web" not found',
    'NotFound',
    404,
    { kind: 'jobs', group: 'batch' },
  ],
  ['error: failed to create secret: ', 'secrets "web" already exists', 'AlreadyExists', 409, { kind: 'secrets' }],
  [
    'Error from server (Forbidden): patch:\n{}\nfor: error when patching "a.yaml": ',
    'pods "web" is forbidden: no',
    'Forbidden',
    403,
    { kind: 'pods' },
  ],
  ['Error from server (BadRequest): ', 'an error: The Pod "web" is odd', 'BadRequest', 400, undefined],
  ['error: ', 'Internal error occurred: pod "web" is broken', 'InternalError', 500, undefined],
])('the Status of %s%s', (prefix, message, reason, code, object) => {
  const details = object && { ...object, name: 'web' }
  expect(parse('get', prefix + message).status).toEqual({
    kind: 'Status',
    apiVersion: 'v1',
    status: 'Failure',
    reason,
    code,
    message,
    details,
  })
})

test.each([
  ['Required value', 'Required'],
  ['Unsupported value', 'NotSupported'],
  ['Duplicate value', 'Duplicate'],
  ['Not found', 'NotFound'],
  ['Too long', 'TooLong'],
  ['Too many', 'TooMany'],
  ['Forbidden', 'Forbidden'],
])('the cause "%s" is found in both forms of a list', (message, reason) => {
  const causes = [`spec.a[0]: ${message}`, 'spec.b: Invalid value: [1, 2]']
  for (const list of [`[${causes.join(', ')}]`, `\n* ${causes.join('\n* ')}`])
    expect(parse('apply', `The Pod "web" is invalid: ${list}`).status?.details?.causes).toEqual([
      { field: 'spec.a[0]', reason: `FieldValue${reason}`, message },
      { field: 'spec.b', reason: 'FieldValueInvalid', message: 'Invalid value: [1, 2]' },
    ])
})

test('errors are told from each other, from warnings and from other lines', () => {
  const errors = [NOT_FOUND, 'The Pod "web" is invalid: Warning: no']
  const { warnings, failures } = parse('apply', `a note\n${errors.join('\nWarning: old\n')}`)
  expect(warnings).toEqual(['old'])
  expect(failures?.map(({ message }) => message)).toEqual(errors)
  expect(parse('exec', 'Warning: from the container', 0).warnings).toEqual([])
  expect(findOutage(parse('exec', 'dial tcp', 0))).toBeUndefined()
})

test.each([
  ['exec', NOT_FOUND, true],
  ['logs', TIMEOUT, true],
  ['get', NOT_FOUND, undefined],
  ['logs', 'Error from server (BadRequest): no', undefined],
])('whether the pod of %s is missing after %s', (verb, error, expected) => {
  expect(parse(verb, error).failures?.[0]?.isPodMissing).toBe(expected)
})

test.each([
  ['error: unable to upgrade connection: container not found ("web")', 'InternalError'],
  ['Error from server (BadRequest): container "web" in pod "web" is terminated', 'BadRequest'],
])('a container is down after %s', (error, reason) => {
  expect(parse('exec', error).status).toMatchObject({ reason, isContainerDown: true })
})

test("a flag that kubectl lacks is told from one that a container's program lacks", () => {
  const error = 'error: unknown flag: --all-pods'
  expect(findUnknownFlag(parse('logs', `${error}\nSee the help.`))).toBe('--all-pods')
  expect(findUnknownFlag(parse('exec', `${error}\ncommand terminated with exit code 1`))).toBeUndefined()
  expect(findUnknownFlag(parse('get', `error: template: ${error}`))).toBeUndefined()
  expect(findUnknownFlag(parse('exec', error, 0))).toBeUndefined()
})

test.each([
  ['denied request: kube-orrery refuses externalIPs', 'a test cannot ask for externalIPs. Change'],
  [
    'User "system:serviceaccount:default:kube-orrery" cannot patch resource "customresourcedefinitions"',
    'yourself first',
  ],
  ['User \\"system:serviceaccount:default:kube-orrery\\" cannot get nodes', 'its namespace, and cannot get nodes'],
  ['user "system:serviceaccount:default:kube-orrery" grants permissions not currently held:\n{a}', 'such as {a}'],
  ['would violate PodSecurity "baseline:latest": hostPID', 'the pods violate PodSecurity "baseline:latest": hostPID'],
])('%s is a refusal', (text, message) => expect(() => throwIfRefused('It', text)).toThrow(message))

test.each(['User "system:serviceaccount:default:app" cannot get nodes', 'exceeded quota'])('%s is a result', (text) => {
  expect(() => throwIfRefused('It', text)).not.toThrow()
})

test('a refusal has the type that makes a test inconclusive', () => {
  expect(createGuardError('It', 'no').name).toBe('RealClusterError')
})

test.each([
  ['error: new words', true],
  [TIMEOUT, true],
  ['Error from server (ServiceUnavailable): new words', true],
  [NOT_FOUND, false],
  ['command terminated with exit code 1', false],
])('whether an outage of our own connection explains "%s"', (error, expected) => {
  expect(findOutage(parse('exec', error), true) !== undefined).toBe(expected)
})

test('a refusal names the object that the guard has denied, and no other', () => {
  const errors = `pods "a" is forbidden: exceeded quota
    roles.rbac.authorization.k8s.io "b" is forbidden: user "system:serviceaccount:default:kube-orrery" grants permissions not currently held:
    {APIGroups:[""], Resources:["*"], Verbs:["get"]}`
  expect(() => throwIfRefused('kubectl apply', errors)).toThrow(/^kubectl apply for roles\/b is refused.*in place of/)
})

test("a refusal in a controller's Event names the owner, and not the generated name of a pod", () => {
  const message = 'Error creating: pods "d-w7zkj" is forbidden: violates PodSecurity "baseline:latest": hostPID'
  expect(() => throwIfDependentsRefused('DaemonSet d', message)).toThrow(
    /^The pods of DaemonSet d are refused on a real cluster: the pods violate PodSecurity/,
  )
  expect(() => throwIfDependentsRefused('DaemonSet d', 'pods "d-w7zkj" is forbidden: exceeded quota')).not.toThrow()
})
