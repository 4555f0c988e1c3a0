import { expect, test } from 'vitest'
import { withVolumePhase } from '#machines/control-plane/kube-controller-manager/controllers/persistentvolume-binder/volume-phase'
import { makeVolume } from '../volume-fixtures.ts'

test('a phase change clears the status message', () => {
  const failed = withVolumePhase(makeVolume('v'), 'Failed', 'no plugin')
  expect(failed.status).toEqual({ phase: 'Failed', message: 'no plugin' })
  expect(withVolumePhase(failed, 'Available').status).toEqual({ phase: 'Available' })
})
