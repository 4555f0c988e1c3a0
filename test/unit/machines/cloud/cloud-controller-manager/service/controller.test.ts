import { describe, expect, test } from 'vitest'
import { serviceLbControllerMachine } from '#machines/cloud/cloud-controller-manager/service/controller'
import { CLEANUP_FINALIZER } from '#machines/cloud/cloud-controller-manager/service/predicates'
import { serviceLoadBalancerMachine } from '#machines/cloud/cloud-controller-manager/service/service-load-balancer'
import { expectFullCoverage, startMachine } from '#test/support/machine-harness'
import { CLOUD_ERROR, cloudResult, expectStep } from '../../helpers.ts'
import { changed, ELSEWHERE, failCloudCall, failRequest, INPUT, makeObject, OK, sync } from '../fixtures.ts'

describe('service controller', () => {
  const service = makeObject({ type: 'LoadBalancer' })
  const finalized = makeObject(service.spec, { finalizers: [CLEANUP_FINALIZER] })
  const retyped = makeObject({ type: 'ClusterIP' }, finalized.metadata)
  const start = (object: object) => startMachine(serviceLoadBalancerMachine, INPUT).on(sync('services', object))
  const startController = (object: object) =>
    startMachine(serviceLbControllerMachine, INPUT).on(changed('nodes')).on(changed('services', object))
  const finished = (outcome: string) => ({ type: 'sync.finished', key: 'a', outcome })

  test('adds the finalizer, ensures the load balancer and publishes its address', () => {
    for (const next of failRequest(start(service)))
      expectStep(next, 'idle', /failed to add load balancer cleanup finalizer/)
    const ensuring = expectStep(
      start(service).on(OK).on({ type: 'hosts.listed', nodes: [] }),
      'syncing.ensuring',
      /UnAvailable.*EnsureLoadBalancer/,
    )
    expectStep(ensuring.on(CLOUD_ERROR), 'idle', /failed to ensure load balancer: boom/)
    const publishing = expectStep(
      ensuring.on(cloudResult({ ingress: [{ ip: '1.2.3.4' }] })),
      'syncing.updatingStatus',
      /1.2.3.4/,
    )
    for (const next of failRequest(publishing)) expectStep(next, 'idle', /failed to update load balancer status/)
    expectStep(publishing.on(OK), 'idle', /"done"/)
  })
  test('deletes the load balancer before the finalizer when the type changes', () => {
    const deleting = expectStep(start(retyped).on(cloudResult(true)), 'syncing.deleting', /EnsureLoadBalancerDeleted/)
    const removing = deleting.on(cloudResult())
    for (const next of failRequest(removing)) expectStep(next, 'idle', /failed to remove/)
    expectStep(removing.on(OK), 'gone', /DeletedLoadBalancer/)
    expectStep(start(makeObject(retyped.spec)).on(cloudResult(false)), 'gone')
  })
  test('deletes the load balancer of a Service that vanished while it was queued', () => {
    const deleting = expectStep(start(finalized).on(ELSEWHERE), 'idle', /"done"/).on(sync('services'))
    for (const next of failCloudCall(deleting)) expectStep(next, 'idle', /DeleteLoadBalancerFailed/)
    expectStep(deleting.on(cloudResult()), 'gone', /DeletedLoadBalancer/)
  })
  test('retries a cleanup after its backoff or at the resync, and ignores a loadBalancerClass', () => {
    const failed = expectStep(
      startController(retyped).on(finished('failed')),
      'running.watchingNodes',
      /"afterMs":5000/,
    )
    for (const type of ['key.due', 'resync.due'])
      expectStep(failed.on({ type, key: 'a' }), 'running.watchingNodes', /sync.requested/)
    expect(startController(makeObject({ ...service.spec, loadBalancerClass: 'x' })).effectsOfType('spawn')).toEqual([])
  })
  test('follows a failed host update with a full sync, unless the load balancer is gone', () => {
    const ensuring = startController(service).on({ type: 'hosts.requested', key: 'a', service })
    const nodeJoined = changed('nodes', makeObject())
    expect(ensuring.on(finished('gone')).on(nodeJoined).effects).toEqual([])
    const updating = ensuring.on(finished('done')).on(nodeJoined)
    expectStep(updating.on(cloudResult()), 'running.watchingNodes', /UpdatedLoadBalancer/)
    expect(updating.on(ELSEWHERE).effects).toEqual([])
    for (const checking of failCloudCall(updating)) {
      expect(checking.on(cloudResult(false)).effects).toEqual([])
      for (const next of [checking.on(cloudResult(true)), ...failCloudCall(checking)])
        expectStep(next, 'running.watchingNodes', /new hosts \[a\] .*nodes: 1\], error: .*sync.requested/)
    }
  })
})

expectFullCoverage(serviceLbControllerMachine)
expectFullCoverage(serviceLoadBalancerMachine)
