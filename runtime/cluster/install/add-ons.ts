/**
 * Turns on the add-ons that manifests call for: an Ingress presupposes an ingress controller, and an autoscaler
 * metrics-server. This is decided before the boot. If the first Ingress started the controller, requests would fail
 * until it is ready. If the add-ons always ran, they would slow every cluster.
 */

import { tryCall } from '#actor-model/base/try-call'
import { withCustomResources } from '#api/schema/custom-resource'
import { resolveFeatures } from '#api/versions/features'
import { getApiProfile } from '#api/versions/profile'
import { findController } from '#machines/addons/ingress/controllers/index'
import { getManifestId } from '#manifests/source-position'
import type { ManifestObject } from '#protocol/kubectl'
import type { ApiObject, networking } from '#protocol/objects'
import {
  type ClusterOptions,
  type ResolvedClusterOptions,
  resolveClusterOptions,
} from '#runtime/cluster-state/options/options'
import { flattenManifestLists } from '#runtime/cluster-state/topology/dump'
import { readManifestsToApply } from './read-manifests.ts'

/** A Gateway needs the controller even without a route, because the controller writes its status. */
const ROUTE_RESOURCES = [
  'ingresses.networking.k8s.io',
  'httproutes.gateway.networking.k8s.io',
  'gateways.gateway.networking.k8s.io',
]
const AUTOSCALER_RESOURCE = 'horizontalpodautoscalers.autoscaling'

/** Whoever brings an IngressClass also brings its controller, unless that is a cloud's load balancer. */
function bringsController({ kind, spec }: { readonly kind?: string; readonly spec?: unknown }): boolean {
  if (kind !== 'IngressClass') return false
  const controller = findController([(spec as networking.IngressClass['spec'])?.controller])
  return controller?.isCloudLoadBalancer !== true
}

/**
 * Returns the options to add for these manifests. There are none for an add-on whose option is set, even to false.
 * The result also has the internal `inferredAddOns`, so spread all of it.
 *
 * @example
 * createCluster({ ...options, ...inferAddOns(options, manifests) })
 */
export function inferAddOns(
  options: ClusterOptions,
  manifests: readonly ManifestObject[],
): Pick<ClusterOptions, 'ingress' | 'metricsServer'> {
  if (options.apiOnly) return {}
  const existing = (options.objects ?? []) as readonly ApiObject[]
  const objects = [...manifests.map(({ object }) => object), ...flattenManifestLists(existing)]
  const mayInferIngress = options.ingress === undefined && !objects.some(bringsController)
  const route = mayInferIngress && manifests.find(({ resource }) => ROUTE_RESOURCES.includes(resource))
  const autoscaler =
    options.metricsServer === undefined && manifests.find(({ resource }) => resource === AUTOSCALER_RESOURCE)
  if (!route && !autoscaler) return {}
  const inferred: ClusterOptions = {
    ...(route && { ingress: true }),
    ...(autoscaler && { metricsServer: true }),
    inferredAddOns: {
      ...options.inferredAddOns,
      ...(route && { ingress: getManifestId(route) }),
      ...(autoscaler && { metricsServer: getManifestId(autoscaler) }),
    },
  }
  return inferred
}

/**
 * Resolves the options, with the add-ons that their own `manifests` call for.
 *
 * @throws {InvalidOptionsError} When an option is unknown or invalid.
 */
export function resolveWithAddOns(options: ClusterOptions): ResolvedClusterOptions {
  const resolved = resolveClusterOptions(options)
  const { manifests, namespace } = options
  if (manifests === undefined) return resolved
  const profile = withCustomResources(getApiProfile(resolveFeatures(resolved)), resolved.resources)
  // The set-up reads the manifests again, and reports their errors.
  const located = tryCall(() => readManifestsToApply(manifests, profile, {}, namespace)) ?? []
  return { ...resolved, ...inferAddOns(options, located) } as ResolvedClusterOptions
}
