/** The controllers that a cluster runs: the built-in ones, configured for its API, and the user's. */

import type { CustomResourceOptions } from '#api/schema/custom-resource'
import { resolveFeatures } from '#api/versions/features'
import { DEFAULT_KUBERNETES_VERSION, type KubernetesVersion } from '#api/versions/releases'
import { memoize } from '#base/collections/memoize'
import { memoizeByIdentity } from '#base/collections/memoize-by-identity'
import { type ControllerRegistration, filterEnabledControllers } from '#client/controller/registration'
import { toDiscoveredResources } from '#client/discovery'
import { IPAM_BLOCK_RESOURCE } from '#machines/addons/calico/blocks'
import { csiRegistrations } from '#machines/addons/csi/index'
import { localPathProvisionerRegistrations } from '#machines/addons/local-path-provisioner/index'
import {
  createDisruptionRegistration,
  disruptionRegistration,
} from '#machines/control-plane/kube-controller-manager/controllers/disruption/index'
import {
  createGarbageCollectorRegistration,
  garbageCollectorRegistration,
} from '#machines/control-plane/kube-controller-manager/controllers/garbage-collector/index'
import {
  createHpaRegistration,
  hpaRegistration,
} from '#machines/control-plane/kube-controller-manager/controllers/horizontal-pod-autoscaler/index'
import { builtInControllers } from '#machines/control-plane/kube-controller-manager/controllers/index'
import {
  createNamespaceRegistration,
  namespaceRegistration,
} from '#machines/control-plane/kube-controller-manager/controllers/namespace/index'
import {
  createResourceQuotaRegistration,
  resourceQuotaRegistration,
} from '#machines/control-plane/kube-controller-manager/controllers/resourcequota/index'
import type { ResolvedClusterOptions } from '../options/options.ts'

const withCalicoResources = memoizeByIdentity((resources: readonly CustomResourceOptions[]) => [
  ...resources,
  IPAM_BLOCK_RESOURCE,
])

/**
 * The custom resources that the API serves from the start, without a CRD: those of the cluster option `resources`, and
 * Calico's IPAM blocks.
 */
export const listStoredCustomResources = ({
  resources,
  cni,
}: Pick<ResolvedClusterOptions, 'resources' | 'cni'>): readonly CustomResourceOptions[] =>
  cni === 'calico' ? withCalicoResources(resources) : resources

export const listClusterControllers = ({
  controllers,
  cni,
  csi,
  featureGates,
  kubernetesVersion,
  localVolumes,
  resources,
}: ResolvedClusterOptions): readonly ControllerRegistration[] => [
  ...filterEnabledControllers(
    getBuiltInControllers(kubernetesVersion)(listStoredCustomResources({ resources, cni })),
    resolveFeatures({ kubernetesVersion, featureGates }),
  ),
  ...(csi ? csiRegistrations : []),
  ...(localVolumes ? localPathProvisionerRegistrations : []),
  ...controllers,
]

/**
 * Returns the built-in controllers, of which five must know the kinds that the API serves. It is memoized per release
 * and resource list, because recompiling their statecharts takes longer than creating a cluster.
 */
const getBuiltInControllers = memoize((release: KubernetesVersion) =>
  memoizeByIdentity((resources: readonly CustomResourceOptions[]): readonly ControllerRegistration[] => {
    if (release === DEFAULT_KUBERNETES_VERSION && resources.length === 0) return builtInControllers
    const kinds = toDiscoveredResources(resources)
    const replacements = new Map([
      [disruptionRegistration, createDisruptionRegistration(kinds)],
      [garbageCollectorRegistration, createGarbageCollectorRegistration(release, kinds)],
      [hpaRegistration, createHpaRegistration(kinds)],
      [namespaceRegistration, createNamespaceRegistration(release, kinds)],
      [resourceQuotaRegistration, createResourceQuotaRegistration(release, kinds)],
    ])
    return builtInControllers.map((controller) => replacements.get(controller) ?? controller)
  }),
)
