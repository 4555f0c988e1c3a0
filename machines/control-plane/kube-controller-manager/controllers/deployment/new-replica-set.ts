/**
 * Builds the ReplicaSet for a Deployment's current pod template (k8s.io/kubernetes/pkg/controller/deployment/sync.go).
 */

import type { Features } from '#api/versions/features'
import { newControllerRef } from '#client/controller/owner-references'
import type { Deployment, ReplicaSet } from '#protocol/objects'
import { computeDeploymentHash, getSpecReplicas, POD_TEMPLATE_HASH_LABEL } from './replica-sets.ts'
import { getNextRevision, setNewReplicaSetAnnotations, setReplicasAnnotations } from './revision.ts'
import { computeNewReplicaSetSize } from './scaling.ts'
import { computeMaxSurge } from './surge.ts'

export function buildNewReplicaSet(
  deployment: Deployment,
  oldReplicaSets: readonly ReplicaSet[],
  features: Features,
): ReplicaSet {
  const { metadata, spec } = deployment
  const hash = computeDeploymentHash(deployment, features)
  const labels = { ...spec.template.metadata?.labels, [POD_TEMPLATE_HASH_LABEL]: hash }
  const annotations = setNewReplicaSetAnnotations(undefined, deployment, getNextRevision(oldReplicaSets))
  return {
    apiVersion: 'apps/v1',
    kind: 'ReplicaSet',
    metadata: {
      name: generateReplicaSetName(metadata.name, hash),
      ...(metadata.namespace === undefined ? {} : { namespace: metadata.namespace }),
      labels,
      annotations: setReplicasAnnotations(
        annotations,
        getSpecReplicas(deployment),
        getSpecReplicas(deployment) + computeMaxSurge(deployment),
      ),
      ownerReferences: [newControllerRef(deployment)],
    },
    spec: {
      replicas: computeNewReplicaSetSize(deployment, oldReplicaSets, 0),
      ...(spec.minReadySeconds === undefined ? {} : { minReadySeconds: spec.minReadySeconds }),
      selector: { ...spec.selector, matchLabels: { ...spec.selector.matchLabels, [POD_TEMPLATE_HASH_LABEL]: hash } },
      template: { ...spec.template, metadata: { ...spec.template.metadata, labels } },
    },
  } as ReplicaSet
}

/** The Deployment's name is truncated so that name and hash fit this limit (`generateReplicaSetName`). */
const MAX_NAME_LENGTH = 253
const generateReplicaSetName = (name: string, hash: string): string =>
  `${name.slice(0, MAX_NAME_LENGTH - hash.length - 1)}-${hash}`
