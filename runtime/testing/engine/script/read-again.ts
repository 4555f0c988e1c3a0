import type { Cluster } from '#runtime/cluster/cluster'
import { filterBySelector } from '#runtime/cluster-state/names/selection'
import type { ObjectRead } from '#runtime/cluster-state/queries/reads'
import { readViewFields } from '#runtime/cluster-state/queries/view-fields'

/** Repeats a read on the present state. It bypasses the cluster's queries, so that the test is not credited with it. */
export function readAgain(cluster: Cluster, read: Omit<ObjectRead, 'value'>): unknown {
  const { resource, namespace, name, selector, field } = read
  const { system, options, reader } = cluster
  if (name === undefined) return filterBySelector(reader.list(resource, namespace), selector)
  if (field === 'object') return reader.find(resource, name, namespace)
  const source = { system, options, reader, queries: reader }
  return Reflect.get(readViewFields(source, { resource, name, namespace }), field)
}
