import { expect, test } from 'vitest'
import {
  findRestartBackoff,
  getLifecycleHookError,
  increaseRestartBackoff,
  isInRestartBackoff,
  resolveContainerPort,
  runLifecycleHook,
} from '#machines/node/kubelet/pod/start-container'
import { createPodWorkerContext } from '#machines/node/kubelet/pod/worker'
import {
  createContainerStatus,
  createExitedContainer,
  createPodRuntimeState,
  createPodWorkerInput,
  makePendingPod,
  POD_WORKER_ADDRESS,
  START_TIME_MS,
} from '#test/support/fixtures/kubelet'

test('resolves a port by number or name', () => {
  const spec = { name: 'c', ports: [{ name: 'web', containerPort: 8080 }] }
  expect([resolveContainerPort(1, spec), resolveContainerPort('web', spec), resolveContainerPort('81', spec)]).toEqual([
    1, 8080, 81,
  ])
})
test('sends exec hooks to the runtime and HTTP hooks to the container', () => {
  const addresses = { runtime: 'containerd/node-1', self: POD_WORKER_ADDRESS }
  expect(runLifecycleHook({ exec: { command: ['a'] } }, { name: 'c' }, 'x', addresses)).toMatchObject([
    { to: 'containerd/node-1', event: { call: 'ExecSync' } },
  ])
  expect(runLifecycleHook({ httpGet: { port: 80 } }, { name: 'c' }, 'x', addresses)).toMatchObject([
    { to: 'container/node-1/x', event: { path: '/' } },
  ])
  expect(runLifecycleHook({ tcpSocket: { port: 1 } }, { name: 'c' }, 'x', addresses)).toEqual([])
})
test('formats the error of a failed exec hook', () => {
  const exec = { exec: { command: ['sh', '-c', 'echo bad; exit 5'] } }
  expect(getLifecycleHookError(exec, 'c', makePendingPod(), { exitCode: 5, stdout: 'bad\n', stderr: '' })).toBe(
    'Exec lifecycle hook ([sh -c echo bad; exit 5]) for Container "c" in Pod "web_default(u1)" failed - error: ' +
      'command \'sh -c echo bad; exit 5\' exited with 5: , message: "bad\\n"',
  )
  expect(getLifecycleHookError(exec, 'c', makePendingPod(), { exitCode: 0 })).toBeUndefined()
})
test('an HTTP hook succeeds with any status code', () => {
  const http = { httpGet: { port: 80, path: '/x' } }
  expect(getLifecycleHookError(http, 'c', makePendingPod(), { statusCode: 404 })).toBeUndefined()
  expect(getLifecycleHookError(http, 'c', makePendingPod(), { error: 'connection refused' })).toBe(
    'HTTP lifecycle hook (/x) for Container "c" in Pod "web_default(u1)" failed - error: connection refused',
  )
})
test('restart backoff starts at the last observed exit and ignores a kill in the current sync', () => {
  const actions = { killPod: false, createSandbox: false, attempt: 0, kill: [], start: ['c'] }
  const createContext = (view: ReturnType<typeof createPodRuntimeState>) => ({
    ...createPodWorkerContext(createPodWorkerInput()),
    syncSnapshot: view,
    actions,
  })
  const first = createContext(createPodRuntimeState(createContainerStatus()))
  expect(increaseRestartBackoff(first, START_TIME_MS)).toEqual({})
  const second = createContext(createPodRuntimeState(createContainerStatus({ attempt: 1 }), createExitedContainer(0)))
  const after = { ...second, ...increaseRestartBackoff(second, START_TIME_MS + 6_000) }
  expect(findRestartBackoff(after, 'c')).toEqual({ ms: 10_000, at: START_TIME_MS + 6_000 })
  expect(isInRestartBackoff(after, START_TIME_MS + 9_000)).toBe(true)
  expect(isInRestartBackoff(after, START_TIME_MS + 10_000)).toBe(false)
})
