import { expect, test } from 'vitest'
import { CRD_RESOURCE } from '#api/crd/crd'
import {
  crdEstablishingController,
  definitionEstablishmentMachine,
} from '#machines/control-plane/apiextensions/establishing'
import { makeCaches, objectInput, syncRequestedEvent } from '#test/support/fixtures/controllers'
import { ESTABLISHED_CONDITION, makeAcceptedCrdStatus, makeCrd, WIDGET_NAMES } from '#test/support/fixtures/crd'
import { startMachine } from '#test/support/machine-harness'

const startSync = (...crds: readonly ReturnType<typeof makeCrd>[]) =>
  startMachine(definitionEstablishmentMachine, objectInput('widgets.example.com')).on(
    syncRequestedEvent(makeCaches({ [CRD_RESOURCE]: crds })),
  )

test('establishes a CRD once its names are accepted', () => {
  expect(startSync(makeCrd({}, makeAcceptedCrdStatus())).effectsOfType('call')[0]?.event).toMatchObject({
    ...{ verb: 'update', subresource: 'status', name: 'widgets.example.com' },
    body: { status: { conditions: [{ type: 'NamesAccepted' }, { type: 'Established', status: 'True' }] } },
  })
  expect(startSync(makeCrd()).effectsOfType('call')).toEqual([])
  expect(
    startSync(makeCrd({}, makeAcceptedCrdStatus(WIDGET_NAMES, ESTABLISHED_CONDITION))).effectsOfType('call'),
  ).toEqual([])
  expect(startSync().done).toBe(true)
})

test('enqueues only CRDs that were deleted or are ready to be established', () => {
  const getEnqueuedKeys = (current?: object) =>
    crdEstablishingController.mapToKeys(
      CRD_RESOURCE,
      { key: 'w', previous: undefined, current: current as never },
      {} as never,
    )
  expect([
    getEnqueuedKeys(makeCrd()),
    getEnqueuedKeys(makeCrd({}, makeAcceptedCrdStatus())),
    getEnqueuedKeys(),
  ]).toEqual([[], ['w'], ['w']])
})
