import { expect, test } from 'vitest'
import { toPodInfo } from '#machines/control-plane/kube-scheduler/cache/pod-info'
import { schedulingGatesPlugin } from '#machines/control-plane/kube-scheduler/plugins/scheduling-gates'
import { makePodWithRequests } from '#test/support/fixtures/scheduler'

test('rejects a pod with scheduling gates in PreEnqueue', () => {
  const gated = makePodWithRequests('web', { spec: { schedulingGates: [{ name: 'a' }, { name: 'b' }] } } as object)
  expect(schedulingGatesPlugin.preEnqueue?.(toPodInfo(gated))?.reasons).toEqual(['waiting for scheduling gates: [a b]'])
  expect(schedulingGatesPlugin.preEnqueue?.(toPodInfo(makePodWithRequests('web')))).toBeUndefined()
})
