/** The summary of a Service. */
import { compareStrings } from '#base/collections/compare'
import { SERVICE_NAME_LABEL } from '#machines/control-plane/kube-controller-manager/controllers/endpointslice/slice'
import type { ApiObject, EndpointSlice, Pod, Service } from '#protocol/objects'
import { withoutReportingReads } from '#runtime/actor-system/handles/reads'
import { computeLater, type NamespacedView, type ViewKind } from './object-view.ts'
import { selectsPod } from './pod-templates.ts'
import { type ListedPodView, POD_VIEW } from './pod-view.ts'

/**
 * A summary of a Service, as `cluster.service(name)` returns it. The summary describes the moment of the query, and
 * does not update. Reading a field whose value has changed since then throws a `UsageError`, so query again after time
 * has passed.
 */
export interface ServiceView extends NamespacedView<Service> {
  /** `ClusterIP`, `NodePort`, `LoadBalancer` or `ExternalName`. */
  readonly type: string | undefined
  /** The Service's `spec.clusterIP`, which is `None` for a headless Service. */
  readonly clusterIP: string | undefined
  /**
   * The IP addresses of the ready endpoints in the Service's EndpointSlices, sorted as text. kube-proxy learns of a
   * change a moment later, so a request may briefly still go to an address that is no longer listed. A dual-stack
   * Service lists only the addresses of its first IP family.
   */
  readonly endpoints: readonly string[]
  /**
   * The pods that the Service's selector matches, whether they are ready or not. The list is empty if the Service has
   * no selector.
   */
  readonly pods: readonly ListedPodView[]
}

const SLICES = 'endpointslices.discovery.k8s.io'

export const selectSlices = (slices: readonly ApiObject[], service: Service): EndpointSlice[] =>
  (slices as EndpointSlice[]).filter(({ metadata }) => metadata.labels?.[SERVICE_NAME_LABEL] === service.metadata.name)

export function listReadyAddresses(slices: readonly EndpointSlice[], service: Service): string[] {
  const family = service.spec.ipFamilies?.[0] ?? 'IPv4'
  const endpoints = slices.filter(({ addressType }) => addressType === family).flatMap((slice) => slice.endpoints ?? [])
  // The API says to treat an unknown readiness as ready.
  const ready = endpoints.filter(({ conditions }) => conditions?.ready !== false)
  // An endpoint can be in several slices, for example if its ports differ.
  return [...new Set(ready.flatMap(({ addresses }) => addresses.slice(0, 1)))].sort(compareStrings)
}

export const SERVICE_VIEW: ViewKind<ServiceView> = {
  method: 'service',
  resource: 'services',
  lists: { pods: POD_VIEW },
  summarize(source, { namespace, object }, common) {
    const listEndpoints = computeLater(source, (reader) =>
      object === undefined ? [] : listReadyAddresses(selectSlices(reader.list(SLICES, namespace), object), object),
    )
    const listPods = computeLater(source, (reader) =>
      object === undefined ? [] : (reader.list('pods', namespace) as Pod[]).filter((pod) => selectsPod(object, pod)),
    )
    return {
      ...common,
      type: object?.spec.type,
      clusterIP: object?.spec.clusterIP,
      get endpoints() {
        return listEndpoints().slice()
      },
      get pods() {
        return listPods().slice()
      },
    }
  },
  trackSources({ reader, queries }, { namespace, object }, field) {
    if (field !== 'endpoints' || object === undefined) return undefined
    const slices = selectSlices(reader.list(SLICES, namespace), object)
    // These queries tell the test that it depends on kube-controller-manager, which maintains the slices.
    withoutReportingReads(() => {
      for (const { metadata } of slices) queries.find(SLICES, metadata.name, namespace)
    })
    return [...slices, object]
  },
}
