import { describe, expect, test } from 'vitest'
import {
  bindClaimToVolume,
  evaluateClaimBinding,
} from '#machines/control-plane/kube-controller-manager/controllers/persistentvolume-binder/evaluate-claim'
import type { ApiObject, PersistentVolumeClaim } from '#protocol/objects'
import {
  BIND_COMPLETED_METADATA,
  claimRefTo,
  makeClaim,
  makePodWithClaim,
  makeStorageCaches,
  makeStorageClass,
  makeVolume,
} from '../volume-fixtures.ts'

const evaluate = (pvc: PersistentVolumeClaim, ...objects: readonly ApiObject[]) =>
  evaluateClaimBinding(pvc, makeStorageCaches(pvc, ...objects))
const withEvent = (reason: string, message: string) => ({ event: { reason, message } })
const a = makeClaim('a')

describe('a claim with volumeName', () => {
  const named = makeClaim('a', { volumeName: 'v' })
  const mismatch = (message: string) => withEvent('VolumeMismatch', `Cannot bind to requested volume "v": ${message}`)

  test('matches that volume if it is available or pre-bound to the claim', () => {
    for (const v of [
      makeVolume('v'),
      makeVolume('v', claimRefTo(named)),
      makeVolume('v', { claimRef: { namespace: 'default', name: 'a' } }),
    ])
      expect(evaluate(named, v)).toMatchObject({ is: 'matched', volume: v })
  })
  test('waits without an Event if the volume does not exist', () => {
    expect(evaluate(named)).toEqual({ is: 'waiting' })
  })
  test.each([
    [
      makeVolume('v', claimRefTo(makeClaim('b'))),
      withEvent('FailedBinding', 'volume "v" already bound to a different claim.'),
    ],
    [makeVolume('v', {}, 'Available', { deletionTimestamp: 'now' }), mismatch('the volume is marked for deletion "v"')],
    [makeVolume('v', { capacity: { storage: '1Mi' } }), mismatch('requested PV is too small')],
    [makeVolume('v', { storageClassName: 'fast' }), mismatch('storageClassName does not match')],
    [makeVolume('v', { volumeMode: 'Block' }), mismatch('incompatible volumeMode')],
    [makeVolume('v', { accessModes: ['ReadOnlyMany'] }), mismatch('incompatible accessMode')],
  ])('does not match an unsuitable volume (%#)', (v, expected) => {
    expect(evaluate(named, v)).toMatchObject({ is: 'waiting', ...expected })
  })
})

test('a bound claim keeps its volume or becomes Lost', () => {
  const bound = makeClaim('a', { volumeName: 'v' }, BIND_COMPLETED_METADATA)
  expect(evaluate(bound, makeVolume('v', claimRefTo(a))).is).toBe('matched')
  expect(evaluate(bound, makeVolume('v')).is).toBe('matched')
  expect(evaluate(bound, makeVolume('v', claimRefTo(makeClaim('b'))))).toMatchObject({
    is: 'lost',
    event: { reason: 'ClaimMisbound' },
  })
  const lostMessage = 'Bound claim has lost its PersistentVolume. Data on the volume is lost!'
  expect(evaluate(bound)).toMatchObject({ is: 'lost', ...withEvent('ClaimLost', lostMessage) })
  expect(evaluate(makeClaim('a', {}, BIND_COMPLETED_METADATA))).toMatchObject({
    is: 'lost',
    event: { reason: 'ClaimLost' },
  })
})

describe('a claim without volumeName', () => {
  const delayedClass = makeStorageClass('late', 'csi.x', { volumeBindingMode: 'WaitForFirstConsumer' })
  const delayedClaim = makeClaim('a', { storageClassName: 'late' })

  test('matches a suitable volume', () => {
    expect(evaluate(a, makeVolume('v'))).toMatchObject({ is: 'matched', volume: { metadata: { name: 'v' } } })
  })
  test('and without a class gets the default class, or a FailedBinding Event', () => {
    const { storageClassName: _, ...spec } = a.spec
    const bare = { ...a, spec }
    const plainClass = makeStorageClass('usual', 'csi.x')
    const annotations = { 'storageclass.kubernetes.io/is-default-class': 'true' }
    const defaultClass = { ...plainClass, metadata: { ...plainClass.metadata, annotations } }
    expect(evaluate(bare, plainClass, defaultClass)).toEqual({ is: 'needs-default-class', default: 'usual' })
    const noVolumeMessage = 'no persistent volumes available for this claim and no storage class is set'
    expect(evaluate(bare)).toMatchObject(withEvent('FailedBinding', noVolumeMessage))
    expect(evaluate(a, defaultClass)).toMatchObject(withEvent('FailedBinding', noVolumeMessage))
  })
  test('waits for its pods to be scheduled under WaitForFirstConsumer', () => {
    const unplaced = { nodeName: '' }
    const [p, q] = [makePodWithClaim('p', 'a', unplaced), makePodWithClaim('q', 'a', unplaced)]
    const evaluateWithPods = (...pods: readonly ApiObject[]) => evaluate(delayedClaim, delayedClass, ...pods)
    expect(evaluateWithPods(makePodWithClaim('placed', 'a'), makePodWithClaim('r', 'b', unplaced))).toMatchObject(
      withEvent('WaitForFirstConsumer', 'waiting for first consumer to be created before binding'),
    )
    expect(evaluateWithPods(p)).toMatchObject(withEvent('WaitForPodScheduled', 'waiting for pod p to be scheduled'))
    expect(evaluateWithPods(p, q)).toMatchObject(
      withEvent('WaitForPodScheduled', 'waiting for pods p,q to be scheduled'),
    )
  })
  test('is provisioned once a node is selected, if its class exists', () => {
    const placed = makeClaim('a', delayedClaim.spec, { annotations: { 'volume.kubernetes.io/selected-node': 'n' } })
    expect(evaluate(placed, delayedClass)).toEqual({ is: 'needs-provisioning', provisioner: 'csi.x' })
    const missing = 'storageclass.storage.k8s.io "late" not found'
    expect(evaluate(placed)).toMatchObject({ is: 'waiting', ...withEvent('ProvisioningFailed', missing) })
  })
})

test('binding sets volumeName and the binding annotations', () => {
  const v = makeVolume('v')
  const bound = bindClaimToVolume(a, v)
  const annotations = { 'pv.kubernetes.io/bind-completed': 'yes', 'pv.kubernetes.io/bound-by-controller': 'yes' }
  expect(bound).toMatchObject({ metadata: { annotations }, spec: { volumeName: 'v' } })
  expect(bindClaimToVolume(bound, v)).toBe(bound)
  expect(bindClaimToVolume(makeClaim('a', { volumeName: 'v' }), v).metadata.annotations).toEqual(
    BIND_COMPLETED_METADATA.annotations,
  )
})
