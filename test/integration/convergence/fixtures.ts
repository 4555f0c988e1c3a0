/** The convergence test fixture of each controller, by controller name. Every controller must have one. */

import { csiRegistrations } from '#machines/addons/csi/index'
import { localPathProvisionerRegistrations } from '#machines/addons/local-path-provisioner/index'
import { cloudControllers } from '#machines/cloud/cloud-controller-manager/index'
import { builtInControllers } from '#machines/control-plane/kube-controller-manager/controllers/index'
import type { ConvergenceTest } from '#test/support/convergence/types'
import { hpaFixture } from './fixtures/autoscalers.ts'
import { CERTIFICATE_FIXTURES } from './fixtures/certificates.ts'
import { CLOUD_FIXTURES } from './fixtures/cloud.ts'
import { CSI_FIXTURES } from './fixtures/csi.ts'
import { daemonSetFixture } from './fixtures/daemon-sets.ts'
import * as budgets from './fixtures/disruption-budgets.ts'
import type { ConvergenceFixture } from './fixtures/fixture.ts'
import * as housekeeping from './fixtures/housekeeping.ts'
import * as jobs from './fixtures/jobs.ts'
import * as nodes from './fixtures/nodes.ts'
import * as quotas from './fixtures/quotas.ts'
import { resourceClaimFixture } from './fixtures/resource-claims.ts'
import * as roles from './fixtures/roles.ts'
import * as services from './fixtures/services.ts'
import * as statefulSets from './fixtures/stateful-sets.ts'
import * as volumes from './fixtures/volumes.ts'
import * as workloads from './fixtures/workloads.ts'

/** The controllers of both controller managers and the storage add-ons. */
export const CONTROLLERS_UNDER_TEST = [
  ...builtInControllers,
  ...cloudControllers,
  ...csiRegistrations,
  ...localPathProvisionerRegistrations,
]

export const CONVERGENCE_FIXTURES: Readonly<Record<string, ConvergenceFixture>> = {
  ...CERTIFICATE_FIXTURES,
  ...CSI_FIXTURES,
  'clusterrole-aggregation': roles.clusterRoleAggregationFixture,
  ...CLOUD_FIXTURES,
  cronjob: jobs.cronJobFixture,
  daemonset: daemonSetFixture,
  deployment: workloads.deploymentFixture,
  replicaset: workloads.replicaSetFixture,
  replicationcontroller: workloads.replicationControllerFixture,
  statefulset: statefulSets.statefulSetFixture,
  disruption: budgets.disruptionBudgetFixture,
  'pod-disruption': budgets.stalePodDisruptionFixture,
  endpoints: services.endpointsFixture,
  endpointslice: services.endpointSliceFixture,
  'endpointslice-mirroring': services.endpointSliceMirroringFixture,
  'horizontal-pod-autoscaler': hpaFixture,
  job: jobs.jobFixture,
  'orphaned-job-pod': jobs.orphanedJobPodFixture,
  resourcequota: quotas.resourceQuotaFixture,
  'serviceaccount-token': housekeeping.serviceAccountTokenFixture,
  'garbage-collector': housekeeping.garbageCollectorFixture,
  namespace: housekeeping.namespaceFixture,
  'root-ca-certificate-publisher': housekeeping.rootCaFixture,
  serviceaccount: housekeeping.serviceAccountFixture,
  'node-ipam': nodes.nodeIpamFixture,
  'node-lifecycle': nodes.nodeLifecycleFixture,
  'pod-garbage-collector': nodes.podGcFixture,
  'persistentvolume-binder': volumes.pvcBinderFixture,
  persistentvolume: volumes.pvReclaimFixture,
  'persistentvolume-protection': volumes.pvProtectionFixture,
  'persistentvolumeclaim-protection': volumes.pvcProtectionFixture,
  'resource-claim': resourceClaimFixture,
  'ephemeral-volume': volumes.ephemeralVolumeFixture,
  'local-path-provisioning': volumes.localPathProvisioningFixture,
  'local-path-deletion': volumes.localPathDeletionFixture,
  'taint-eviction': nodes.taintEvictionFixture,
  ttl: nodes.nodeTtlFixture,
  'ttl-after-finished': jobs.ttlAfterFinishedFixture,
}

/**
 * Builds a controller's convergence test.
 *
 * @throws {Error} When the controller has no fixture.
 */
export function getConvergenceTest(name: string): ConvergenceTest {
  const fixture = CONVERGENCE_FIXTURES[name]
  if (fixture === undefined)
    throw new Error(
      `Controller ${name} has no convergence fixture: add one to the fixtures folder and register it in CONVERGENCE_FIXTURES`,
    )
  const { dependencies = [], ...rest } = fixture
  return { controller: findController(name), ...rest, dependencies: dependencies.map(findController) }
}

function findController(name: string): ConvergenceTest['controller'] {
  const registration = CONTROLLERS_UNDER_TEST.find(({ descriptor }) => descriptor.name === name)
  if (registration === undefined) throw new Error(`Unknown controller: ${name}`)
  return registration
}
