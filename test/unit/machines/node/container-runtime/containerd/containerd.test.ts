import { expect, test } from 'vitest'
import { containerdMachine } from '#machines/node/container-runtime/containerd/containerd'
import { expectFullCoverage } from '#test/support/machine-harness'
import containers from './requests/containers.ts'
import {
  CONTAINER_EXIT,
  FROM_KUBELET,
  getContainerId,
  getResponses,
  getTestContainerAddress,
  withRunningContainer,
} from './requests/helpers.ts'
import images from './requests/images.ts'
import restarts from './requests/restart.ts'
import sandboxes from './requests/sandboxes.ts'

test('serves logs from a running container, and from its record after it exits', () => {
  const actor = withRunningContainer()
  const id = getContainerId(actor)
  const requested = actor.on({ type: 'log.request', containerId: id }, FROM_KUBELET)
  const channel = requested.effectsOfType('call')[0]?.channel as string
  expect(requested.on({ type: 'log.response', lines: [] }, { channel }).effectsOfType('respond')).toHaveLength(1)
  expect(getResponses(requested.on({ type: 'call.lost', channel, reason: 'reset' }))[0]).toMatchObject({
    type: 'log.response',
  })
  const exited = actor.on({ type: 'container.exited', id, ...CONTAINER_EXIT })
  expect(getResponses(exited.on({ type: 'log.request', containerId: id }, FROM_KUBELET))[0]).toMatchObject({
    lines: [{ text: 'line\n' }],
  })
})

test('looks up running containers by pod IP', () => {
  const actor = withRunningContainer()
  const lookUp = (ip: string) => getResponses(actor.on({ type: 'pod.lookupRequest', ip }, FROM_KUBELET))[0]
  expect(lookUp('10.244.1.2')).toEqual({ type: 'pod.lookupResponse', containers: [getTestContainerAddress(actor)] })
  expect(lookUp('10.244.1.3')).toEqual({ type: 'pod.lookupResponse', containers: [] })
})

for (const registerTests of [sandboxes, containers, images, restarts]) registerTests()
expectFullCoverage(containerdMachine)
