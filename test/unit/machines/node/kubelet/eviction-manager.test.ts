import { expect, test } from 'vitest'
import { evictionManagerMachine } from '#machines/node/kubelet/eviction-manager'
import {
  callLostEvent,
  createContainerStatus,
  criFailure,
  criResponse,
  KUBELET_DEPENDENCIES,
  makePendingPod,
} from '#test/support/fixtures/kubelet'
import { expectFullCoverage, startMachine } from '#test/support/machine-harness'

const MI = 2 ** 20
const limited = (name: string) => ({ name, resources: { limits: { 'ephemeral-storage': '1Mi' } } })
const activePods = { type: 'activePods.response', pods: [makePendingPod({ containers: [limited('a'), limited('b')] })] }
const check = <E extends { type: string }>(usage: E) =>
  startMachine(evictionManagerMachine, { parts: KUBELET_DEPENDENCIES })
    .on(usage)
    .after('monitoring interval')
    .on(activePods)
const leaveMemory = (bytes: number) => check({ type: 'usage.hostChanged', usage: { memoryBytes: 8_192 * MI - bytes } })

test('evicts below 100Mi of available memory, and checks again when the pod has stopped', () => {
  expect(leaveMemory(100 * MI).state).toBe('idle')
  const evicting = leaveMemory(100 * MI - 1)
    .after('cleanup poll interval')
    .on(activePods)
  expect(evicting.state).toBe('evicting.polling')
  expect(evicting.on({ ...activePods, pods: [] }).state).toBe('observing')
  expect(evicting.after('cleanup timeout').state).toBe('observing')
})

test.each([
  [MI, undefined],
  [MI + 1, 'Container a exceeded its local ephemeral storage limit "1Mi". '],
  [2 * MI + 1, 'Pod ephemeral local storage usage exceeds the total limit of containers 2Mi. '],
])('compares %d bytes with the container and pod limits', (diskBytes, message) => {
  const actor = check({
    type: 'usage.containerChanged',
    podUid: 'u1',
    container: 'a',
    usage: { memoryBytes: 0, diskBytes, volumeBytes: {} },
  })
  expect(actor.effectsOfType('send').slice(1)).toMatchObject(
    message === undefined ? [] : [{ event: { type: 'pod.kill', message, isDisruption: false } }],
  )
})

test('records a kill by the kernel as an Event of the Node', () => {
  const actor = leaveMemory(100 * MI).on({ type: 'memory.systemOom', processName: 'java', pid: 7 })
  const message = 'System OOM encountered, victim process: java, pid: 7'
  expect(actor.effects).toMatchObject([{ event: { involvedObject: { kind: 'Node' }, reason: 'SystemOOM', message } }])
})

test('removes only the images that no active pod uses, and evicts nothing if the runtime does not list them', () => {
  const images = ['used', 'unused'].map((name) => ({ name, imageRef: name, sizeBytes: 1 }))
  const collecting = check({ type: 'usage.imagesChanged', images, hasFilledDisk: true })
  const container = createContainerStatus()
  const containers = [
    { ...container, imageRef: 'used' },
    { ...container, imageRef: 'unused', pod: { ...container.pod, uid: 'finished' } },
  ]
  expect(collecting.on(criResponse({ containers })).effectsOfType('send')[0]).toMatchObject({
    event: { images: ['unused'] },
  })
  for (const actor of [
    collecting.on(criFailure('x')),
    collecting.on(callLostEvent('list')),
    collecting.after('runtime request timeout'),
  ])
    expect(actor.state).toBe('idle')
})

expectFullCoverage(evictionManagerMachine)
