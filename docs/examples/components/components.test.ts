import type { ModelTest } from 'kube-orrery/testing'
import { testModel } from 'kube-orrery/vitest'
import { describe } from 'vitest'
import type { AnyStateMachine } from 'xstate'
import { IS_SOAK, sampleRows } from '#test/support/soak'
import apiServer from './api-server.ts'
import cloudControllerManager from './cloud-controller-manager.ts'
import clusterAutoscaler from './cluster-autoscaler.ts'
import containerRuntime from './container-runtime.ts'
import daemonSet from './daemon-set.ts'
import deployment from './deployment.ts'
import etcd from './etcd.ts'
import garbageCollector from './garbage-collector.ts'
import job from './job.ts'
import { createModel as createProxyModel } from './kube-proxy.ts'
import kubelet from './kubelet.ts'
import leaderElection from './leader-election.ts'
import nodeLifecycle from './node-lifecycle.ts'
import scheduler from './scheduler.ts'
import statefulSet from './stateful-set.ts'

/** A warning would mean that a model checks less than it seems to, so it fails the test. */
function testStrictly<M extends AnyStateMachine, S>(model: ModelTest<M, S>): void {
  testModel({ ...model, warnings: { '*': 'fail', ...model.warnings } })
}

testStrictly(etcd)
testStrictly(apiServer)
testStrictly(scheduler)
testStrictly(deployment)
testStrictly(nodeLifecycle)
testStrictly(kubelet)

// These components have tests of their own, so their models run only every night.
if (IS_SOAK) {
  testStrictly(statefulSet)
  testStrictly(daemonSet)
  testStrictly(job)
  testStrictly(garbageCollector)
  testStrictly(leaderElection)
  testStrictly(cloudControllerManager)
  testStrictly(clusterAutoscaler)
  testStrictly(containerRuntime)
}
describe.each(sampleRows(['iptables', 'nftables', 'ipvs'] as const, 1))('%s', (proxyMode) => {
  testStrictly(createProxyModel({ proxyMode }))
})
