/** Reads the ServiceMonitors of the Prometheus operator, which ignores one that matches no Service or port. */

import { type Labels, matchesLabelSet } from '#api/selectors/selector'
import { listEntries } from '#manifests/placeholders'
import type { ApiObject, Service } from '#protocol/objects'
import type { ManifestView } from '../view.ts'

/** Nothing has validated these fields. */
interface MonitorSpec {
  readonly selector?: { readonly matchLabels?: Labels | null; readonly matchExpressions?: unknown } | null
  readonly namespaceSelector?: { readonly any?: boolean; readonly matchNames?: readonly string[] } | null
  readonly endpoints?: readonly { readonly port?: string }[]
}

/** Returns undefined for any other object, and for a monitor whose selector is not just a set of labels. */
export function readServiceMonitor(object: ApiObject, services: readonly Service[]) {
  if (object.kind !== 'ServiceMonitor' || !object.apiVersion.startsWith('monitoring.coreos.com/')) return undefined
  const { selector, namespaceSelector, endpoints }: MonitorSpec = Object(Object(object).spec)
  if (!selector?.matchLabels || selector.matchExpressions) return undefined
  if (Object.values(selector.matchLabels).some((value) => typeof value !== 'string')) return undefined
  const { namespace } = object.metadata
  const named = listEntries(namespaceSelector?.matchNames).map(([, name]) => name)
  const namespaces = named.length > 0 ? named : [namespace]
  return {
    selector: { matchLabels: selector.matchLabels },
    candidates: services.filter(({ metadata }) => namespaceSelector?.any || namespaces.includes(metadata.namespace)),
    // A namespace for monitoring has the Services of Prometheus and its exporters, which come from a chart of their own.
    mayBeForeign:
      namespaceSelector?.any === true ||
      namespaces.some((name) => name !== namespace) ||
      !services.some(({ metadata }) => metadata.namespace === namespace && metadata.name !== 'kubernetes'),
    ports: listEntries(endpoints).flatMap(([, { port }]) => port || []),
  }
}

/** Lists the port names of a monitor that none of its Services has. */
export function checkMonitorPorts({ reader }: ManifestView, object: ApiObject) {
  const monitor = readServiceMonitor(object, reader.list('services') as Service[])
  if (monitor === undefined || monitor.mayBeForeign) return []
  const names = monitor.candidates
    .filter(({ metadata }) => matchesLabelSet(monitor.selector.matchLabels, metadata.labels))
    .flatMap(({ spec }) => spec.ports ?? [])
    .flatMap(({ name }) => name ?? [])
  const intended = names.find((name) => name.includes('metrics')) ?? names[0]
  if (intended === undefined) return []
  const effect = 'No selected Service has a port of that name, so Prometheus scrapes nothing there'
  return monitor.ports
    .filter((port) => !names.includes(port))
    .map((actual) => ({ field: 'port', actual, intended, effect }))
}
