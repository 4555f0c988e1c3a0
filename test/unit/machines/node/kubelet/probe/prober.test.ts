import { expect, test } from 'vitest'
import {
  evaluateProbeResponse,
  findProbeSpecError,
  getProbeTimeoutOutcome,
  type ProbeTarget,
  sendProbeRequest,
  shouldProbeRedial,
} from '#machines/node/kubelet/probe/prober'
import type { core } from '#protocol/objects'
import { callLostEvent, criFailure, criResponse } from '#test/support/fixtures/kubelet'

const createTarget = (probe: core.Probe): ProbeTarget => ({
  probe,
  podIP: '10.0.0.1',
  container: { name: 'c', ports: [{ name: 'web', containerPort: 8080 }] },
})
const HTTP = createTarget({ httpGet: { port: 'web', path: '/h' } })
const TCP = createTarget({ tcpSocket: { port: 81 } })
const GRPC = createTarget({ grpc: { port: 82, service: 's' } })
const EXEC = createTarget({ exec: { command: ['sleep', '10'] } })
const evaluate = (probeTarget: ProbeTarget, event: object) => evaluateProbeResponse(probeTarget, event as never)
const ADDRESSES = { runtime: 'containerd/n', container: 'container/n/x' }
const WORKER = { containerId: 'x', kind: 'readiness' } as const

test('sends exec probes to the runtime and network probes to the container', () => {
  expect(sendProbeRequest(EXEC, WORKER, ADDRESSES)).toMatchObject({
    to: 'containerd/n',
    event: { call: 'ExecSync', timeoutSeconds: 1 },
  })
  expect(sendProbeRequest(HTTP, WORKER, ADDRESSES)).toMatchObject({
    to: 'container/n/x',
    event: { kind: 'http', port: 8080, path: '/h', scheme: 'HTTP' },
  })
  expect(sendProbeRequest(TCP, WORKER, ADDRESSES)).toMatchObject({ event: { kind: 'tcp', port: 81 } })
  expect(sendProbeRequest(GRPC, WORKER, ADDRESSES)).toMatchObject({ event: { kind: 'grpc', service: 's' } })
})
test.each([
  [EXEC, criResponse({ exitCode: 0, stdout: '', stderr: '' }), 'success', ''],
  [EXEC, criResponse({ exitCode: 1, stdout: 'a', stderr: 'b' }), 'failure', 'ab'],
  [EXEC, criFailure('x', 'DeadlineExceeded'), 'failure', 'command timed out: "sleep 10" timed out after 1s'],
  [EXEC, criFailure('no'), 'error', 'rpc error: code = Unknown desc = no'],
  [EXEC, callLostEvent('probe'), 'error', 'rpc error: code = Unavailable desc = connection refused'],
  [HTTP, { type: 'probe.response', statusCode: 399 }, 'success', ''],
  [HTTP, { type: 'probe.response', statusCode: 400 }, 'failure', 'HTTP probe failed with statuscode: 400'],
  [
    HTTP,
    callLostEvent('probe'),
    'failure',
    'Get "http://10.0.0.1:8080/h": dial tcp 10.0.0.1:8080: connect: connection refused',
  ],
  [TCP, { type: 'probe.response' }, 'success', ''],
  [
    TCP,
    { type: 'probe.response', error: 'connection refused' },
    'failure',
    'dial tcp 10.0.0.1:81: connect: connection refused',
  ],
  [GRPC, { type: 'probe.response', serving: 'SERVING' }, 'success', ''],
  [
    GRPC,
    { type: 'probe.response', serving: 'NOT_SERVING' },
    'failure',
    'service unhealthy (responded with "NOT_SERVING")',
  ],
])('evaluates probe response %#', (probeTarget, event, result, output) => {
  expect(evaluate(probeTarget as ProbeTarget, event as object)).toEqual({ result, output })
})
test('reports a timeout message for each probe type', () => {
  expect(getProbeTimeoutOutcome(HTTP).output).toBe(
    'Get "http://10.0.0.1:8080/h": context deadline exceeded (Client.Timeout exceeded while awaiting headers)',
  )
  expect(getProbeTimeoutOutcome(TCP).output).toBe('dial tcp 10.0.0.1:81: i/o timeout')
  expect(getProbeTimeoutOutcome(GRPC).output).toBe(
    'timeout: failed to connect service "10.0.0.1:82" within 1s: context deadline exceeded',
  )
  expect(getProbeTimeoutOutcome(EXEC).output).toContain('command timed out')
})
test('only gRPC probes retry a refused connection', () => {
  const refused = { type: 'probe.response', error: 'connection refused' }
  expect([GRPC, HTTP, TCP].map((probeTarget) => shouldProbeRedial(probeTarget, refused))).toEqual([true, false, false])
  expect(shouldProbeRedial(GRPC, callLostEvent('probe'))).toBe(true)
  expect(shouldProbeRedial(GRPC, { type: 'probe.response' })).toBe(false)
})

test("the command of a probe is expanded with the literal values of the container's variables", () => {
  const env = [
    { name: 'USER', value: 'app' },
    { name: 'POD', valueFrom: { fieldRef: { fieldPath: 'metadata.name' } } },
  ]
  const probe = { exec: { command: ['check', '$(USER)', '$(POD)', '$(date)', '$$(USER)'] } }
  const request = sendProbeRequest(
    { ...EXEC, probe, container: { name: 'c', env } },
    { containerId: 'x', kind: 'readiness' },
    { runtime: 'containerd/node-1', container: 'container/node-1/x' },
  )
  expect(request).toMatchObject({ event: { command: ['check', 'app', '', '$(date)', '$(USER)'] } })
})

test('a probe is an error if its command expands to more than a process can take', () => {
  const container = { name: 'c', env: [{ name: 'MEBIBYTE', value: 'x'.repeat(2 ** 20) }] }
  const findError = (word: string) => findProbeSpecError({ ...EXEC, probe: { exec: { command: [word] } }, container })
  expect(findError('$(MEBIBYTE)')).toBeUndefined()
  expect(findError('$(MEBIBYTE)'.repeat(3))).toEqual({ result: 'error', output: 'argument list too long' })
})
