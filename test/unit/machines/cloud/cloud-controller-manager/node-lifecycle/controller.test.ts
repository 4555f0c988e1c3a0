import { describe, expect, test } from 'vitest'
import { cloudNodeLifecycleControllerMachine } from '#machines/cloud/cloud-controller-manager/node-lifecycle/controller'
import { expectFullCoverage, startMachine } from '#test/support/machine-harness'
import { cloudResult, expectStep } from '../../helpers.ts'
import { changed, failCloudCall, failRequest, INPUT, makeObject, OK } from '../fixtures.ts'

describe('node lifecycle controller', () => {
  const check = (node = makeObject()) =>
    startMachine(cloudNodeLifecycleControllerMachine, INPUT).on(changed('nodes', node)).after('node monitor period')

  test('deletes a node only if the cloud says that its instance is gone', () => {
    for (const next of failCloudCall(check())) expectStep(next, 'idle')
    const deleting = expectStep(check().on(cloudResult(false)), 'deletingNode', /"delete"/)
    expect(deleting.on(OK).effectsOfType('send')).toEqual([])
    for (const next of failRequest(deleting)) expectStep(next, 'idle', /DeletingNodeFailed/)
  })
  test('taints the node of a stopped instance until it is Ready', () => {
    const exists = check().on(cloudResult(true))
    const tainting = expectStep(exists.on(cloudResult(true)), 'updatingTaints', /shutdown/)
    for (const next of [exists.on(cloudResult(false)), ...failCloudCall(exists), ...failRequest(tainting)])
      expectStep(next, 'idle')
    const taints = [{ key: 'node.cloudprovider.kubernetes.io/shutdown', effect: 'NoSchedule' }]
    expectStep(
      check(makeObject({ taints }, {}, { conditions: [{ type: 'Ready', status: 'True' }] })),
      'updatingTaints',
      /"taints":null/,
    )
  })
})

expectFullCoverage(cloudNodeLifecycleControllerMachine)
