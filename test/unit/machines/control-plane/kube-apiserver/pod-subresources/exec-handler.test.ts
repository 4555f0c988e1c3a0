import { expect, test } from 'vitest'
import { apiCommandRunnerMachine } from '#machines/control-plane/kube-apiserver/pod-subresources/exec-handler'
import type { ApiResponse } from '#protocol/api'
import { expectFullCoverage, startMachine } from '#test/support/machine-harness'

const location = {
  node: 'node-1',
  runtime: 'containerd/node-1',
  nodeIP: '10.0.0.1',
  container: 'c',
  containerId: 'abc',
}
const startDialing = (overrides: object = {}) => {
  const options = { command: ['ls', '/'], stdin: false, tty: false, isUpgrade: true, ...overrides }
  return startMachine(apiCommandRunnerMachine, { client: 'client/out', call: 5, pod: 'default/web', location, options })
}
const connected = { type: 'http.response', status: 200, body: 'ok' }
const startExec = (overrides: object = {}) => startDialing(overrides).on(connected)
const getExecResult = (actor: ReturnType<typeof startExec>) =>
  (actor.effectsOfType('respond')[0]?.event as ApiResponse).execResult
const exitResponse = (exitCode: number) => ({ type: 'cri.response', reply: { exitCode, stdout: 'out', stderr: 'err' } })

test('sends no command unless the kubelet is reached', () => {
  expect(startDialing().effectsOfType('call')).toMatchObject([{ to: 'kubelet/node-1' }])
  const refused = { type: 'call.lost', channel: 'kubelet', reason: 'refused' }
  expect(getExecResult(startDialing().on(refused))?.failure?.message).toMatch(/connection refused$/)
  expect(getExecResult(startDialing().after('dial timeout'))?.failure?.message).toMatch(/i\/o timeout$/)
})
test('runs the command on the node without a timeout', () => {
  expect(startExec().effectsOfType('call')[0]).toMatchObject({
    to: 'containerd/node-1',
    event: { call: 'ExecSync', containerId: 'abc', command: ['ls', '/'], timeoutSeconds: 0 },
  })
  expect(getExecResult(startExec().on(exitResponse(0)))).toEqual({ stdout: 'out', stderr: 'err' })
})
test('forwards stdin and terminal input', () => {
  const getCriRequest = (overrides: object) => startExec(overrides).effectsOfType('call')[0]?.event
  expect(getCriRequest({ input: 'hello' })).toMatchObject({ call: 'ExecSync', stdin: 'hello' })
  const typed = { pid: 7, text: 'ls\n' }
  expect(getCriRequest({ typed })).toMatchObject({ call: 'ExecInput', containerId: 'abc', ...typed })
  const reply = { exitCode: 0, stdout: '/ # ', stderr: '', waitingShellPid: 7 }
  expect(getExecResult(startExec({ tty: true }).on({ type: 'cri.response', reply }))).toMatchObject({
    waitingShellPid: 7,
  })
})
test('reports a non-zero exit code', () => {
  expect(getExecResult(startExec().on(exitResponse(3)))).toMatchObject({
    stdout: 'out',
    failure: { reason: 'NonZeroExitCode', details: { causes: [{ reason: 'ExitCode', message: '3' }] } },
  })
})
test('reports why a command could not be started', () => {
  const getErrorMessage = (event: { readonly type: string }) => getExecResult(startExec().on(event))?.failure?.message
  expect(getErrorMessage({ type: 'cri.failed', code: 'Unknown', error: 'no such' } as never)).toBe(
    'Internal error occurred: Internal error occurred: error executing command in container: no such',
  )
  expect(getErrorMessage({ type: 'call.lost', channel: 'node', reason: 'refused' } as never)).toBe(
    'Internal error occurred: error sending request: Post "https://10.0.0.1:10250/exec/default/web/c?command=ls&command=%2F&error=1&output=1": dial tcp 10.0.0.1:10250: connect: connection refused',
  )
  expect(getErrorMessage({ type: 'call.lost', channel: 'node', reason: 'reset' } as never)).toContain('EOF')
})

expectFullCoverage(apiCommandRunnerMachine)
