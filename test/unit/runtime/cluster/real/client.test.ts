/** The decisions of the client of a real cluster. test/integration/real-cluster runs them with the real BusyBox. */
import { expect, test } from 'vitest'
import type { core, Pod } from '#protocol/objects'
import { formatHttpRequest, parseHttpResponse } from '#runtime/cluster/real/client/http'
import { describeInterference, describeStartProblem } from '#runtime/cluster/real/client/pod'
import { toRequestResult } from '#runtime/cluster/real/client/result'
import { parseClientLine } from '#runtime/cluster/real/client/script'

const GET = { kind: 'http', host: 'web', path: '/' } as const
const OK = 'HTTP/1.1 200 OK\r\n'
const COMPLETE = `${OK}content-length: 1\r\n\r\na`
const CHUNKED = `${OK}transfer-encoding: chunked\r\n\r\n`
const toBytes = (text: string) => Buffer.from(text, 'latin1')
const toResult = (exitCode: number, stderr: string, received = '') =>
  toRequestResult(GET, { exitCode, stderr, durationMs: 1 }, toBytes(received))

test('a request has a length if it has a body, or if its method expects one', () => {
  expect(formatHttpRequest({ ...GET, path: '/a 😀' })).toBe(
    'GET /a%20%F0%9F%98%80 HTTP/1.1\r\nhost: web\r\nconnection: close\r\n\r\n',
  )
  expect(formatHttpRequest({ ...GET, body: 'ü' })).toContain('content-length: 2\r\n\r\nü')
  for (const method of ['POST', 'PUT', 'PATCH'])
    expect(formatHttpRequest({ ...GET, method })).toContain('content-length: 0')
})

test.for(['connection', 'content-length', 'transfer-encoding', 'upgrade', 'a b'])(
  'the header %j is refused',
  (name) => {
    expect(() => formatHttpRequest({ ...GET, headers: { [name]: '1' } })).toThrow(`header "${name}"`)
  },
)

test.for([
  [`${COMPLETE}b`, 'a'],
  [`HTTP/1.1 100 Continue\r\n\r\n${COMPLETE}`, 'a'],
  ['HTTP/1.0 200 OK\na: b\n\nall', 'all'],
  ['HTTP/1.1 204\r\ncontent-length: 1\r\n\r\n', ''],
  ['HTTP/1.1 304\r\ncontent-length: 1\r\n\r\n', ''],
  [`${CHUNKED}0A;name=1\r\n0123456789\r\n1\na\n0\r\n\r\n`, '0123456789a'],
  [`${CHUNKED}1\r\na\r\n`, undefined],
  [COMPLETE.slice(0, -1), undefined],
  [`echo ${COMPLETE}`, undefined],
] as const)('the body of %j is %j', ([text, body]) => {
  expect(parseHttpResponse(toBytes(text))?.body).toBe(body)
})

test.for([
  [1, "nc: bad address 'web'", '', 'unknown-host'],
  [1, 'Connection refused', '', 'refused'],
  [1, 'No route to host', '', 'unreachable'],
  [1, 'Host is unreachable', '', 'unreachable'],
  [1, 'Network unreachable', '', 'unreachable'],
  [1, 'nc: unreachable (10.0.0.1:80): Connection timed out', '', 'timeout'],
  [1, 'Connection reset by peer', `${OK}\r\npart`, 'reset'],
  [1, 'Connection reset by peer', COMPLETE, undefined],
  [138, '', `${OK}\r\npart`, 'timeout'],
  [0, '', '', 'reset'],
  [0, '', 'HTTP/1.1 399\r\n\r\n', undefined],
  [0, '', 'HTTP/1.1 400\r\n\r\n', 'status'],
] as const)('the exit code %i with %j, after %j, is the error %s', ([code, stderr, received, error]) => {
  expect(toResult(code, stderr, received).failure?.error).toBe(error)
})

test.for([
  [138, '', 'Connection: close'],
  [153, '', '1 MiB'],
  [1, 'File too large', '1 MiB'],
  [2, "can't fork", 'could not send'],
] as const)('the exit code %i with %j gives no result', ([code, stderr, message]) => {
  expect(() => toResult(code, stderr, COMPLETE)).toThrow(message)
})

test('the lines of the script give microseconds, and are read only as a whole', () => {
  expect(['sent 12 1500', 'data 12 a1+/=', 'ended 12 1500 138 no ', 'stopped'].map(parseClientLine)).toEqual([
    { type: 'sent', index: 12, elapsedMs: 1.5 },
    { type: 'data', index: 12, base64: 'a1+/=' },
    { type: 'ended', index: 12, durationMs: 1.5, exitCode: 138, stderr: 'no' },
    { type: 'stopped' },
  ])
  for (const line of ['data 1 asent 1 1', 'sent 1 1data 1 a', 'data 1 aended 1 1 0'])
    expect(parseClientLine(line)).toBeUndefined()
})

const waiting = (reason: string, name = 'client') =>
  ({ containerStatuses: [{ name, state: { waiting: { reason } } }] }) as core.PodStatus

test.for<[core.PodStatus | undefined, string, boolean]>([
  [undefined, 'Pending', false],
  [waiting('ErrImagePull'), 'ErrImagePull', false],
  [waiting('ImagePullBackOff'), 'ImagePullBackOff', true],
  [waiting('ImagePullBackOff', 'injected'), 'Pending', false],
  [{ phase: 'Failed', reason: 'Evicted', message: 'no disk' }, 'Evicted: no disk', true],
  [{ phase: 'Succeeded' }, 'Succeeded', true],
])('the status %j is the problem %s, which is final: %s', ([status, text, isFinal]) => {
  expect(describeStartProblem({ status } as Pod)).toEqual({ text, isFinal })
})

const WEB = { matchLabels: { app: 'web' } }
const allow = (...from: object[]) => ({ ingress: [{}, { from }] })

test.for<[string, object | undefined, boolean]>([
  ['ResourceQuota', undefined, false],
  ['ResourceQuota', { hard: { secrets: '1', pods: '1' } }, true],
  ['ResourceQuota', { hard: { 'requests.example.com/memory': '1', 'count/podsets.example.com': '1' } }, false],
  ['PodDisruptionBudget', undefined, false],
  ['PodDisruptionBudget', { selector: WEB }, false],
  ['PodDisruptionBudget', { selector: {} }, true],
  ['NetworkPolicy', { podSelector: WEB, policyTypes: ['Egress'] }, false],
  ['NetworkPolicy', { policyTypes: ['Egress'] }, true],
  ['NetworkPolicy', allow({ ipBlock: { cidr: '10.0.0.0/8' } }, { namespaceSelector: WEB }), false],
  ['NetworkPolicy', allow({ podSelector: WEB, namespaceSelector: {} }), false],
  ['NetworkPolicy', allow({ podSelector: WEB }, { namespaceSelector: {} }), true],
])('a %s with %j applies to the client pod: %s', ([kind, spec, applies]) => {
  const object = { apiVersion: 'v1', kind, metadata: { name: 'a' }, spec }
  expect(describeInterference(object, {}) !== undefined).toBe(applies)
})
