/** Computes the desired Endpoints of a Service (`syncService` in pkg/controller/endpoint/endpoints_controller.go). */

import { type Features, isEnabled } from '#api/versions/features'
import { semanticEqual } from '#base/collections/equality'
import type { Endpoints, Pod, Service } from '#protocol/objects'
import { withSearchedContainers } from '../../endpoint-tracking/pod.ts'
import { withTriggerTimeAnnotation } from '../../endpoint-tracking/trigger-time.ts'
import { computeEndpointSubsets, truncateEndpointSubsets } from './subsets.ts'

const HEADLESS_SERVICE_LABEL = 'service.kubernetes.io/headless'
const MANAGED_BY_LABELS = { 'endpoints.kubernetes.io/managed-by': 'endpoint-controller' }
const OVER_CAPACITY_ANNOTATION = 'endpoints.kubernetes.io/over-capacity'

/** Returns the Endpoints to write, or `undefined` if `current` is up to date. */
export function computeDesiredEndpoints(
  service: Service,
  pods: readonly Pod[],
  current: Endpoints | undefined,
  triggerTime: string | undefined,
  features: Features,
): Endpoints | undefined {
  const allSubsets = computeEndpointSubsets(service, withSearchedContainers(pods, features))
  const subsets = truncateEndpointSubsets(allSubsets)
  const labels = {
    ...service.metadata.labels,
    ...(isEnabled(features, 'EndpointsManagedByLabel') ? MANAGED_BY_LABELS : {}),
  }
  if (
    current !== undefined &&
    semanticEqual(current.subsets, subsets) &&
    semanticEqual(withoutHeadlessLabel(current.metadata.labels), labels)
  )
    return undefined
  const annotations = withOverCapacityAnnotation(
    withTriggerTimeAnnotation(current?.metadata.annotations, triggerTime),
    subsets !== allSubsets,
  )
  const {
    labels: _,
    annotations: __,
    ...metadata
  } = current?.metadata ?? {
    name: service.metadata.name,
    ...(service.metadata.namespace === undefined ? {} : { namespace: service.metadata.namespace }),
  }
  const nextLabels = isHeadless(service) ? { ...labels, [HEADLESS_SERVICE_LABEL]: '' } : withoutHeadlessLabel(labels)
  return {
    apiVersion: 'v1',
    kind: 'Endpoints',
    metadata: {
      ...metadata,
      ...(Object.keys(nextLabels).length === 0 ? {} : { labels: nextLabels }),
      ...(annotations === undefined ? {} : { annotations }),
    },
    ...(subsets.length === 0 ? {} : { subsets: [...subsets] }),
  }
}

type StringMap = Readonly<Record<string, string>>

/** The headless label is added by the controller, not copied from the Service. */
function withoutHeadlessLabel(labels: StringMap = {}): Record<string, string> {
  const { [HEADLESS_SERVICE_LABEL]: _, ...rest } = labels
  return rest
}

function withOverCapacityAnnotation(
  annotations: StringMap | undefined,
  isTruncated: boolean,
): Record<string, string> | undefined {
  const { [OVER_CAPACITY_ANNOTATION]: _, ...rest } = annotations ?? {}
  const next = isTruncated ? { ...rest, [OVER_CAPACITY_ANNOTATION]: 'truncated' } : rest
  return Object.keys(next).length === 0 ? undefined : next
}

const isHeadless = ({ spec }: Service): boolean => spec.clusterIP === 'None' || !spec.clusterIP
