import { describe, expect, test } from 'vitest'
import { resolveLogLocation } from '#machines/control-plane/kube-apiserver/pod-subresources/log-location'
import type { ApiRequest } from '#protocol/api'
import type { Node, Pod } from '#protocol/objects'

const request = (body: object = {}): ApiRequest => ({
  type: 'api.request',
  user: { name: 'a', groups: [] },
  verb: 'get',
  resource: 'pods',
  subresource: 'log',
  name: 'p',
  body,
})
const node = { apiVersion: 'v1', kind: 'Node', metadata: { name: 'n' } } as Node
const pod = (spec: object, status: object = {}): Pod =>
  ({ apiVersion: 'v1', kind: 'Pod', metadata: { name: 'p' }, spec: { nodeName: 'n', ...spec }, status }) as Pod
const [a, b, init] = ['a', 'b', 'init'].map((name) => ({ name, image: 'i' }))
const locate = (target: Pod | undefined, body: object = {}): unknown =>
  resolveLogLocation(request(body), target, () => node)
const getErrorMessage = (target: Pod | undefined, body: object = {}): string | undefined =>
  (locate(target, body) as { status?: { message: string } }).status?.message
const withState = (state: object, lastState: object = {}) =>
  pod({ containers: [a] }, { containerStatuses: [{ name: 'a', containerID: 'containerd://now', state, lastState }] })

describe('the container name', () => {
  test('is optional for a single-container pod', () => {
    expect(locate(withState({ running: {} }))).toMatchObject({ container: 'a', containerId: 'now', node: 'n' })
  })
  test('is required for a multi-container pod', () => {
    expect(getErrorMessage(pod({ containers: [a, b], initContainers: [init] }))).toBe(
      'a container name must be specified for pod p, choose one of: [a b] or one of the init containers: [init]',
    )
  })
  test('must exist in the pod', () => {
    expect(getErrorMessage(pod({ containers: [a] }), { container: 'zz' })).toBe('container zz is not valid for pod p')
  })
})

describe('the log', () => {
  test('is unavailable before the container is created', () => {
    const cases = [
      ['ContainerCreating', 'ContainerCreating'],
      ['ErrImagePull', "image can't be pulled"],
      ['ImagePullBackOff', 'trying and failing to pull image'],
    ]
    for (const [reason, text] of cases)
      expect(getErrorMessage(withState({ waiting: { reason } }))).toBe(
        `container "a" in pod "p" is waiting to start: ${text}`,
      )
    expect(getErrorMessage(pod({ containers: [a] }))).toBe('container "a" in pod "p" is not available')
  })
  test('is requested from the node even if the running container has no ID', () => {
    const kwokPod = pod({ containers: [a] }, { containerStatuses: [{ name: 'a', state: { running: {} } }] })
    expect(locate(kwokPod)).toMatchObject({ node: 'n', containerId: '' })
  })
  test('comes from the previous container while a restart is pending', () => {
    const crashed = withState(
      { waiting: { reason: 'CrashLoopBackOff' } },
      { terminated: { containerID: 'containerd://old' } },
    )
    expect(locate(crashed)).toMatchObject({ containerId: 'old' })
    expect(locate(crashed, { previous: true })).toMatchObject({ containerId: 'old' })
    expect(getErrorMessage(withState({ running: {} }), { previous: true })).toBe(
      'previous terminated container "a" in pod "p" not found',
    )
  })
})

test('rejects invalid PodLogOptions', () => {
  expect(getErrorMessage(undefined, { tailLines: -1 })).toBe(
    'PodLogOptions "p" is invalid: tailLines: Invalid value: -1: must be greater than or equal to 0',
  )
  expect(getErrorMessage(undefined, { sinceSeconds: 0 })).toContain(
    'sinceSeconds: Invalid value: 0: must be greater than 0',
  )
  expect(getErrorMessage(undefined, { limitBytes: 0 })).toContain('limitBytes')
  expect(getErrorMessage(undefined, { sinceSeconds: 1, sinceTime: '2026-01-01T00:00:00Z' })).toContain('at most one of')
})
