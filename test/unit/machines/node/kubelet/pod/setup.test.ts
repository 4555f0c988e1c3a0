import { expect, test } from 'vitest'
import { podWorkerSetup } from '#machines/node/kubelet/pod/setup'

test('a machine can be created from the pod worker setup', () => {
  expect(podWorkerSetup.createMachine({ context: {} as never, initial: 'idle', states: { idle: {} } }).id).toBeDefined()
})
