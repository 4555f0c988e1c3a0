/** The controllers of kube-controller-manager, sorted by name. */

import { type ControllerRegistration, defineQueueController } from '#client/controller/registration'
import { attachDetachRegistration } from './attach-detach/index.ts'
import { bootstrapSignerRegistration, tokenCleanerRegistration } from './bootstrap-tokens/index.ts'
import { certificateRegistrations } from './certificates/index.ts'
import { clusterRoleAggregationRegistration } from './clusterrole-aggregation/index.ts'
import { cronJobRegistration } from './cronjob/index.ts'
import { daemonSetController } from './daemonset/controller.ts'
import { daemonSetMachine } from './daemonset/daemon-set.ts'
import { deploymentController } from './deployment/controller.ts'
import { deploymentMachine } from './deployment/deployment.ts'
import { disruptionRegistration, podDisruptionRegistration } from './disruption/index.ts'
import { endpointsRegistration } from './endpoints/index.ts'
import { endpointSliceRegistration } from './endpointslice/index.ts'
import { endpointSliceMirroringRegistration } from './endpointslice-mirroring/index.ts'
import { ephemeralVolumeRegistration } from './ephemeral-volume/index.ts'
import { garbageCollectorRegistration } from './garbage-collector/index.ts'
import { hpaRegistration } from './horizontal-pod-autoscaler/index.ts'
import { jobRegistration, orphanedJobPodRegistration } from './job/index.ts'
import { namespaceRegistration } from './namespace/index.ts'
import { nodeIpamRegistration } from './node-ipam/index.ts'
import { nodeLifecycleRegistration } from './node-lifecycle/index.ts'
import { claimBinderRegistration, persistentVolumeRegistration } from './persistentvolume-binder/index.ts'
import { volumeExpanderRegistration } from './persistentvolume-expander/index.ts'
import { pvProtectionRegistration } from './persistentvolume-protection/index.ts'
import { pvcProtectionRegistration } from './persistentvolumeclaim-protection/index.ts'
import { podGcRegistration } from './pod-gc/index.ts'
import { createReplicaSetController, replicaSetController } from './replicaset/controller.ts'
import { replicaSetKind, replicationControllerKind } from './replicaset/kind.ts'
import { createReplicaSetMachine } from './replicaset/replica-set.ts'
import { resourceClaimRegistration } from './resourceclaim/index.ts'
import { resourceQuotaRegistration } from './resourcequota/index.ts'
import { rootCaPublisherRegistration } from './root-ca-cert-publisher/index.ts'
import { serviceAccountRegistration } from './serviceaccount/index.ts'
import { serviceAccountTokenRegistration } from './serviceaccount-token/index.ts'
import { statefulSetController } from './statefulset/controller.ts'
import { statefulSetMachine } from './statefulset/stateful-set.ts'
import { taintEvictionRegistration } from './taint-eviction/index.ts'
import { nodeTtlRegistration } from './ttl/index.ts'
import { ttlAfterFinishedRegistration } from './ttl-after-finished/index.ts'

export const builtInControllers: readonly ControllerRegistration[] = [
  attachDetachRegistration,
  bootstrapSignerRegistration,
  ...certificateRegistrations,
  clusterRoleAggregationRegistration,
  cronJobRegistration,
  defineQueueController(daemonSetController, daemonSetMachine),
  defineQueueController(deploymentController, deploymentMachine),
  disruptionRegistration,
  podDisruptionRegistration,
  endpointsRegistration,
  endpointSliceRegistration,
  endpointSliceMirroringRegistration,
  ephemeralVolumeRegistration,
  garbageCollectorRegistration,
  hpaRegistration,
  jobRegistration,
  orphanedJobPodRegistration,
  namespaceRegistration,
  nodeIpamRegistration,
  nodeLifecycleRegistration,
  claimBinderRegistration,
  persistentVolumeRegistration,
  volumeExpanderRegistration,
  pvProtectionRegistration,
  pvcProtectionRegistration,
  podGcRegistration,
  defineQueueController(replicaSetController, createReplicaSetMachine(replicaSetKind)),
  defineQueueController(
    createReplicaSetController(replicationControllerKind),
    createReplicaSetMachine(replicationControllerKind),
  ),
  resourceClaimRegistration,
  resourceQuotaRegistration,
  rootCaPublisherRegistration,
  serviceAccountRegistration,
  serviceAccountTokenRegistration,
  defineQueueController(statefulSetController, statefulSetMachine),
  taintEvictionRegistration,
  tokenCleanerRegistration,
  nodeTtlRegistration,
  ttlAfterFinishedRegistration,
]
