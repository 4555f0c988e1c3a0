import { expect, test } from 'vitest'
import {
  protectedVolumeMachine,
  volumeProtectionController,
} from '#machines/control-plane/kube-controller-manager/controllers/persistentvolume-protection/index'
import type { PersistentVolume } from '#protocol/objects'
import { objectInput, syncRequestedEvent } from '#test/support/fixtures/controllers'
import { startMachine } from '#test/support/machine-harness'
import { makeStorageCaches, makeVolume } from '../volume-fixtures.ts'

const TERMINATING = { deletionTimestamp: 'now', finalizers: ['kubernetes.io/pv-protection'] }
const writtenFinalizers = (...volumes: readonly PersistentVolume[]) =>
  startMachine(protectedVolumeMachine, objectInput('v'))
    .on(syncRequestedEvent(makeStorageCaches(...volumes)))
    .effectsOfType('call')
    .map(({ event }) => (event as { body?: PersistentVolume }).body?.metadata.finalizers)

test('a terminating volume keeps its finalizer while it is Bound', () => {
  expect(writtenFinalizers(makeVolume('v', {}, 'Bound', TERMINATING))).toEqual([])
  expect(writtenFinalizers(makeVolume('v', {}, 'Released', TERMINATING))).toEqual([[]])
})
test('adds a missing finalizer and ignores volumes that have it', () => {
  expect(writtenFinalizers(makeVolume('v'))).toEqual([['kubernetes.io/pv-protection']])
  const withFinalizer = makeVolume('v', {}, 'Bound', { finalizers: TERMINATING.finalizers })
  expect([writtenFinalizers(withFinalizer), writtenFinalizers()]).toEqual([[], []])
  const enqueuedKeys = (now: PersistentVolume) =>
    volumeProtectionController.mapToKeys('persistentvolumes', { key: 'v', previous: undefined, current: now }, {})
  expect([enqueuedKeys(withFinalizer), enqueuedKeys(makeVolume('v'))]).toEqual([[], ['v']])
})
