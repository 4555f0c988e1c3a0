/** Finds custom resources for which an operator might create pods. The check does not run operators. */

import type { SimulatorAssumption } from '#api/assumptions/assumption'
import { findResourceByName } from '#api/schema/schema'
import type { ApiObject } from '#protocol/objects'
import { listWorkloads } from '#runtime/cluster/waits/readiness'
import type { Workload } from '#runtime/cluster-state/queries/workloads'
import { isIntendedWorkload, mayActIn, mayCreatePods } from '#runtime/lint/references/suppliers'
import type { ClusterView } from './objects.ts'

export const listCustomResources = (cluster: ClusterView): ApiObject[] =>
  cluster
    .get('customresourcedefinitions')
    .filter(({ metadata }) => findResourceByName(cluster.reader.profile, metadata.name) !== undefined)
    .flatMap(({ metadata }) => cluster.reader.list(metadata.name))

/** Lists the custom resources for which an operator may create pods. */
export const listCustomObjects = (cluster: ClusterView): ApiObject[] =>
  listCustomResources(cluster).filter(mayCreatePods)

/**
 * A Service or PodDisruptionBudget may select no pods because the operator that would create the pods is not running.
 * Returns the simulator's assumption about operators, if a custom resource could own pods in that namespace. Returns
 * undefined if a workload there has the same name or nearly matches the selector, which suggests a wrong selector.
 */
export function findMissingOperatorAssumption(
  cluster: ClusterView,
  owner: ApiObject,
  selector: Readonly<Record<string, string>> = {},
): SimulatorAssumption | undefined {
  const isIntended = (workload: Workload) => isIntendedWorkload(owner, selector, workload)
  const couldOwnPods = (object: ApiObject) => mayActIn(object, owner.metadata.namespace)
  if (!listCustomObjects(cluster).some(couldOwnPods) || listWorkloads(cluster).some(isIntended)) return undefined
  return findUnrunOperatorAssumption(cluster)
}

/** The simulator serves a Gateway, but does not create the pods and the Service that its real controller would. */
export const findUnrunOperatorAssumption = ({ assumptions }: ClusterView): SimulatorAssumption | undefined =>
  assumptions.find(({ feature }) => feature === 'operator') ??
  assumptions.find(({ feature }) => feature === 'gateway-status')
