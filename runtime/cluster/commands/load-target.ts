/** `cluster.load`, which refuses a target on which the load would have no effect. */

import * as v from 'valibot'
import { parseOptions } from '#actor-model/options/parse'
import { UsageError } from '#actor-model/options/usage-error'
import { cpuSchema, sizeSchema } from '#api/meta/quantity-schema'
import { isRecord } from '#base/collections/records'
import { closedObject } from '#base/schema'
import { isCreatedByDeployment, RESOURCES_WITH_LOAD_ANNOTATION } from '#machines/addons/metrics-server/load'
import { WORKLOAD_LOAD_ANNOTATION } from '#protocol/metrics'
import { getDefaultNamespace } from '#runtime/cluster-state/names/default-namespace'
import { type ObjectName, type ObjectReference, parseObjectName } from '#runtime/cluster-state/names/object-name'
import { parseNameOptions } from '#runtime/cluster-state/names/query-arguments'
import type { ObjectReader, ReadableCluster } from '#runtime/cluster-state/queries/object-reader'
import type { Kubectl } from './kubectl.ts'

const CALL = 'cluster.load'
const loadSchema = closedObject({ cpu: v.exactOptional(cpuSchema), memory: v.exactOptional(sizeSchema) })

export function setLoad(
  cluster: ReadableCluster & { readonly kubectl: Kubectl },
  object: ObjectReference,
  load: Readonly<Record<string, string>>,
  options: unknown,
): void {
  if (!isRecord(load) || 'namespace' in load)
    throw new UsageError(
      `${CALL}: the second argument has only quantities. Write load('deployment/web', { cpu: '900m' }, { namespace: 'shop' }).`,
    )
  const { reader, system } = cluster
  const context = { call: CALL, profile: reader.profile, namespace: parseNameOptions(CALL, options) }
  const target = parseObjectName(object, context)
  const namespace = target.namespace ?? getDefaultNamespace(system)
  requireLoadTarget(reader, { ...target, namespace })
  parseOptions(loadSchema, load, 'load')
  const entries = Object.entries(load).map(([resource, amount]) => `${resource}=${amount}`)
  cluster.kubectl.annotate(
    object,
    { [WORKLOAD_LOAD_ANNOTATION]: entries.length === 0 ? null : entries.join(',') },
    { namespace, overwrite: true },
  )
}

/** kubectl reports an object that does not exist. */
function requireLoadTarget(reader: ObjectReader, { resource, name, namespace }: ObjectName): void {
  if (!RESOURCES_WITH_LOAD_ANNOTATION.some((each) => each === resource.name))
    throw new UsageError(
      `load: a ${resource.kind} cannot have a load. Name a Deployment, StatefulSet, ReplicaSet or ReplicationController, or add to the usage of any pod with the faults consume-cpu and consume-memory.`,
    )
  const object = reader.find(resource, name, namespace)
  if (object !== undefined && isCreatedByDeployment(object))
    throw new UsageError(`load: ${resource.singular}/${name} belongs to a Deployment. Set the load of that Deployment.`)
}
