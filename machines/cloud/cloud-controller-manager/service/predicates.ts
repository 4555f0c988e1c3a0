/** Decides which Services get a load balancer, which Nodes it targets, and which changes affect it. */
import { type Features, isEnabled } from '#api/versions/features'
import { semanticEqual } from '#base/collections/equality'
import type { CacheDelta } from '#protocol/cache'
import type { Node, Service } from '#protocol/objects'

export const CLEANUP_FINALIZER = 'service.kubernetes.io/load-balancer-cleanup'
const EXCLUSION_LABEL = 'node.kubernetes.io/exclude-from-external-load-balancers'
const AUTOSCALER_TAINT = 'ToBeDeletedByClusterAutoscaler'
const LOAD_BALANCER_FIELDS = [
  'loadBalancerSourceRanges',
  'ports',
  'sessionAffinity',
  'sessionAffinityConfig',
  'loadBalancerIP',
  'externalIPs',
  'externalTrafficPolicy',
  'healthCheckNodePort',
  'ipFamilies',
] as const

export const wantsLoadBalancer = (service: Service | undefined): boolean =>
  service?.spec?.type === 'LoadBalancer' && service.spec.loadBalancerClass === undefined

export const hasCleanupFinalizer = ({ metadata }: Service): boolean =>
  metadata.finalizers?.includes(CLEANUP_FINALIZER) === true

export const needsCleanup = (service: Service): boolean =>
  hasCleanupFinalizer(service) &&
  (service.metadata.deletionTimestamp !== undefined || service.spec?.type !== 'LoadBalancer')

/** A removed Service is ignored, so removing the finalizer by hand leaks the load balancer. */
export function needsServiceSync({ previous, current }: CacheDelta<Service>): boolean {
  if (current === undefined) return false
  if (needsCleanup(current) || wantsLoadBalancer(previous) !== wantsLoadBalancer(current)) return true
  if (previous === undefined || !wantsLoadBalancer(current)) return false
  return (
    previous.metadata.uid !== current.metadata.uid ||
    !semanticEqual(previous.metadata.annotations, current.metadata.annotations) ||
    LOAD_BALANCER_FIELDS.some((field) => !semanticEqual(previous.spec?.[field], current.spec?.[field]))
  )
}

/** What Go's `strconv.ParseBool` reads as false. Any other value excludes a node, even an empty one. */
const FALSE_VALUES = ['0', 'f', 'F', 'false', 'False', 'FALSE']

function isExcluded({ metadata }: Node, features: Features): boolean {
  const value = metadata.labels?.[EXCLUSION_LABEL]
  if (value === undefined) return false
  return !isEnabled(features, 'ParseLoadBalancerExclusion') || !FALSE_VALUES.includes(value)
}

/** Readiness does not count: the load balancer's own health checks detect failed nodes. */
export const isLoadBalancerHost = (node: Node, features: Features): boolean =>
  node.metadata.deletionTimestamp === undefined &&
  !isExcluded(node, features) &&
  !node.spec?.taints?.some(({ key }) => key === AUTOSCALER_TAINT)

export const needsHostSync = ({ previous, current }: CacheDelta<Node>, features: Features): boolean =>
  previous === undefined ||
  current === undefined ||
  isExcluded(previous, features) !== isExcluded(current, features) ||
  previous.spec?.providerID !== current.spec?.providerID

/** Compares two lists that are sorted by name (`nodesSufficientlyEqual`). */
export const areSameHosts = (a: readonly Node[], b: readonly Node[]): boolean =>
  a.length === b.length &&
  a.every(
    ({ metadata, spec }, i) => metadata.name === b[i]?.metadata.name && spec?.providerID === b[i]?.spec?.providerID,
  )
