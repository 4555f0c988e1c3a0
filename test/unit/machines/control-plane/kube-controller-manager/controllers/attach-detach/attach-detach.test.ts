import { expect, test } from 'vitest'
import {
  ATTACH_DETACH_CACHES,
  attachDetachControllerMachine,
} from '#machines/control-plane/kube-controller-manager/controllers/attach-detach/attach-detach'
import { formatMultiAttachError } from '#machines/control-plane/kube-controller-manager/controllers/attach-detach/desired-state'
import type { OperationInput } from '#machines/control-plane/kube-controller-manager/controllers/attach-detach/operation'
import type { ApiObject } from '#protocol/objects'
import {
  cacheChangedEvent,
  cacheFilledEvent,
  controllerInput,
  makeNode,
  makeObject,
  makeRunningPod,
} from '#test/support/fixtures/controllers'
import { expectFullCoverage, startMachine } from '#test/support/machine-harness'
import { callLostEvent, errorResponse, okResponse } from '#test/unit/machines/shared/client/response-fixtures'
import { CSI_CLAIM, CSI_VOLUME, CSI_VOLUME_NAME, makeAttachment, makePodWithClaim } from '../volume-fixtures.ts'

const metadata = { annotations: { 'volumes.kubernetes.io/controller-managed-attach-detach': 'true' } }
const MOUNTED = { volumesAttached: [{ name: CSI_VOLUME_NAME }], volumesInUse: [CSI_VOLUME_NAME] }
const POD = makePodWithClaim('p', 'data')
const FROM_NODE = { channel: 'node-1' }

function start(overrides: Readonly<Record<string, readonly ApiObject[]>>) {
  const objects: typeof overrides = {
    nodes: [makeNode('node-1', 'True', { metadata })],
    persistentvolumeclaims: [CSI_CLAIM],
    persistentvolumes: [CSI_VOLUME],
    ...overrides,
  }
  return ATTACH_DETACH_CACHES.reduce(
    (actor, { resource }) => actor.on(cacheFilledEvent(resource, objects[resource] ?? [])),
    startMachine(attachDetachControllerMachine, controllerInput, 'controller/cp-1', { at: 0 }),
  )
}
type Actor = ReturnType<typeof start>
const operations = (actor: Actor) => actor.effectsOfType('spawn').map(({ input }) => input as OperationInput)
const finish = (actor: Actor, succeeded: boolean) =>
  actor.on({ ...operations(actor)[0], type: 'operation.finished', succeeded }).after('next pass')
const passAt = (actor: Actor, at: number) => actor.on({ type: 'deadline.reached' }, { at }).after('next pass')

test('attaches the volume of a new pod, and reports it until the write succeeds', () => {
  const idle = start({})
  expect(idle.state).toBe('running.reconciled')
  const reporting = finish(idle.on(cacheChangedEvent('pods', [POD], [undefined, POD])).after('next pass'), true)
  for (const failure of [errorResponse(500, 'no'), callLostEvent('node-1')])
    expect(reporting.on(failure, FROM_NODE).after('next pass').effectsOfType('call')).toMatchObject([
      { event: { body: { status: { volumesAttached: [{ name: CSI_VOLUME_NAME }] } } } },
    ])
  expect(reporting.on(okResponse(), FROM_NODE).effectsOfType('call')).toEqual([])
})

test('doubles the backoff of a failing attach', () => {
  const failed = finish(passAt(finish(start({ pods: [POD] }).after('next pass'), false), 500), false)
  expect([1_499, 1_500].map((at) => operations(passAt(failed, at)).length)).toEqual([0, 1])
})

test('ignores unmanaged nodes and drivers that need no attach', () => {
  const driver = makeObject('storage.k8s.io/v1', 'CSIDriver', 'a.io', { spec: { attachRequired: false } })
  expect(
    start({ pods: [POD], nodes: [makeNode('node-1')] })
      .after('next pass')
      .effectsOfType('spawn'),
  ).toEqual([])
  expect(
    start({ pods: [POD], 'csidrivers.storage.k8s.io': [driver] })
      .after('next pass')
      .effectsOfType('spawn'),
  ).toEqual([])
})

test('forces a detach after six minutes, from an unready node only, and updates the Node first', () => {
  const waitOn = (ready: string) =>
    start({ nodes: [makeNode('node-1', ready, { metadata, status: MOUNTED })] }).after('next pass')
  expect(passAt(waitOn('True'), 360_000).effectsOfType('call')).toEqual([])
  expect(passAt(waitOn('Unknown'), 359_999).effectsOfType('call')).toEqual([])
  const forced = passAt(waitOn('Unknown'), 360_000)
  expect(operations(forced)).toEqual([])
  expect(operations(forced.on(okResponse(), FROM_NODE))).toMatchObject([{ kind: 'detach' }])
})

test('detaches a VolumeAttachment that no pod needs after a restart', () => {
  expect(
    operations(start({ 'volumeattachments.storage.k8s.io': [makeAttachment()] }).after('next pass')),
  ).toMatchObject([{ kind: 'detach' }])
})

test('a Multi-Attach error does not name pods of other namespaces', () => {
  expect(
    formatMultiAttachError('v', POD, [makeRunningPod('a'), makeRunningPod('b', { metadata: { namespace: 'other' } })]),
  ).toBe('Multi-Attach error for volume "v" Volume is already used by pod(s) a and 1 pod(s) in different namespaces')
})

expectFullCoverage(attachDetachControllerMachine)
