/** Computes the etcd transactions that create missing bootstrap objects and correct modified ones. */

import { generateUid } from '#api/meta/names'
import { deepFreeze } from '#base/collections/deep-freeze'
import { formatRfc3339 } from '#base/time/time'
import type { TxnRequest } from '#protocol/etcd'
import type { ApiObject } from '#protocol/objects'
import { markServiceCidrReady } from '../registry/resources/service-cidrs.ts'
import { getRegistryStrategy } from '../registry/strategy.ts'
import { computeNextGeneration } from '../registry/update.ts'
import { toEtcdKey } from '../storage/etcd-keys.ts'
import { buildOptimisticPut } from '../storage/etcd-requests.ts'
import { withoutResourceVersion } from '../storage/versioner.ts'
import { getResourceCache, type WatchCache } from '../watch-cache/watch-cache.ts'
import { type BootstrapObject, getDefaultBootstrapObjects } from './default-objects.ts'
import { reconcileBootstrapObject } from './reconciliation.ts'
import { type ApiserverStartInfo, buildApiserverObjects } from './server-objects.ts'

type FlowSchema = ApiObject & { readonly spec?: { readonly priorityLevelConfiguration: { readonly name: string } } }

/** @param keys The etcd keys to consider. Default: all. */
export const computeBootstrapWrites = (
  cache: WatchCache,
  startInfo: ApiserverStartInfo,
  keys?: readonly string[],
): readonly TxnRequest[] =>
  [...getDefaultBootstrapObjects(startInfo.profile), ...buildApiserverObjects(startInfo)].flatMap((desired) => {
    const { resourceInfo, path, object } = desired
    const key = toEtcdKey(resourceInfo, path)
    if (keys !== undefined && !keys.includes(key)) return []
    const stored = getResourceCache(cache, resourceInfo.name).objects.get(path)
    if (stored === undefined) return buildOptimisticPut(key, 0, prepareNewObject(desired, startInfo), undefined)
    const corrected = reconcileBootstrapObject(resourceInfo.group, stored, object)
    if (corrected === undefined) return []
    const generation = computeNextGeneration(corrected, stored, resourceInfo)
    const withGeneration =
      generation === undefined ? corrected : { ...corrected, metadata: { ...corrected.metadata, generation } }
    return buildOptimisticPut(
      key,
      Number(stored.metadata.resourceVersion),
      withoutResourceVersion(withGeneration),
      undefined,
    )
  })

function prepareNewObject(
  { resourceInfo, path, object }: BootstrapObject,
  { seed, at }: ApiserverStartInfo,
): ApiObject {
  const strategy = getRegistryStrategy(resourceInfo)
  const identity = { uid: generateUid(seed, resourceInfo.name, path, at), creationTimestamp: formatRfc3339(at) }
  const metadata = { ...object.metadata, ...(strategy.hasGeneration ? { ...identity, generation: 1 } : identity) }
  const prepared = strategy.prepareForCreate({ ...object, metadata } as ApiObject)
  if (resourceInfo.kind === 'FlowSchema')
    return deepFreeze({ ...prepared, ...buildFlowSchemaStatus(prepared as FlowSchema, at) })
  return deepFreeze(resourceInfo.kind === 'ServiceCIDR' ? markServiceCidrReady(prepared, at) : prepared)
}

/**
 * Returns the status that the API Priority and Fairness controller sets once it finds the referenced priority level.
 */
function buildFlowSchemaStatus({ spec }: FlowSchema, at: number) {
  const level = spec?.priorityLevelConfiguration.name
  const condition = {
    type: 'Dangling',
    status: 'False',
    lastTransitionTime: formatRfc3339(at),
    reason: 'Found',
    message: `This FlowSchema references the PriorityLevelConfiguration object named "${level}" and it exists`,
  }
  return { status: { conditions: [condition] } }
}
