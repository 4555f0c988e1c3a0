/** The schemas of what a node registers: labels, taints and capacity, alone and in node pools. */

import * as v from 'valibot'
import { millisecondsSchema } from '#actor-model/options/parse'
import { parseMilliValue } from '#api/meta/quantity'
import { cpuSchema, isAmount, sizeSchema } from '#api/meta/quantity-schema'
import { splitTaintChange } from '#api/meta/taint-text'
import { validateLabels } from '#api/validation/common/labels'
import { validateNode } from '#api/validation/core/nodes'
import type { ErrorList } from '#api/validation/field-errors'
import { resolveFeatures } from '#api/versions/features'
import {
  booleanSchema,
  closedObject,
  expecting,
  listOf,
  mapOf,
  oneOf,
  stringOf,
  stringOr,
  stringSchema,
  wholeNumber,
} from '#base/schema'
import { formatObjectLimitProblem, NODE_WEIGHT } from '#machines/control-plane/kube-apiserver/admission/object-limit'
import type { Node } from '#protocol/objects'

export const MAX_NODE_POOL_SIZE = 10_000

/** How many objects a worker counts as. Most are for its pods, which take five times the memory of those on fake nodes. */
const WORKER_WEIGHT = 100

/** Returns why this many workers, with the fake nodes, exceed `maxObjects`; undefined if they do not. */
export function findNodeCountProblem(
  workers: number,
  { fakeNodes, maxObjects }: { readonly fakeNodes: number; readonly maxObjects: number },
): string | undefined {
  const weight = workers * WORKER_WEIGHT + fakeNodes * NODE_WEIGHT
  if (weight <= maxObjects) return undefined
  return formatObjectLimitProblem(
    `${workers} workers and ${fakeNodes} fake nodes need as much memory as ${weight} objects`,
    maxObjects,
  )
}

/** Rejects a value that the API server would reject, with the API server's message. */
const acceptedByApi = <T>(validate: (errors: ErrorList, value: T) => void) =>
  v.rawCheck<T>(({ dataset, addIssue }) => {
    const errors: ErrorList = []
    if (dataset.typed) validate(errors, dataset.value)
    for (const { message } of errors) addIssue({ message })
  })

const labelKeySchema = v.pipe(
  stringSchema,
  acceptedByApi((errors, key) => validateLabels(errors, '', { [key]: '' })),
)
const labelValueSchema = v.pipe(
  stringSchema,
  acceptedByApi((errors, value) => validateLabels(errors, '', { value })),
)
export const labelsSchema = mapOf(labelValueSchema, labelKeySchema)

const notCount = expecting('a count such as 8')
const countSchema = v.pipe(
  v.union([v.string(), v.number()], notCount),
  v.transform((amount) => String(amount)),
  v.check(isAmount, notCount),
)
const resourceNameSchema = stringOf(
  'cpu, memory, pods, ephemeral-storage, hugepages-SIZE or a name such as nvidia.com/gpu',
  (name) => /^(cpu|memory|pods|ephemeral-storage|(hugepages|attachable-volumes)-.+|[^/]+\/[^/]+)$/.test(name),
)
const isCounted = (resource: string): boolean => resource === 'pods' || resource.includes('/')

function getAmountSchema(resource: string): v.GenericSchema<string | number, string> {
  if (isCounted(resource) || resource.startsWith('attachable-volumes-')) return countSchema
  return resource === 'cpu' ? cpuSchema : sizeSchema
}

export const capacitySchema = v.pipe(
  mapOf(countSchema, resourceNameSchema, getAmountSchema),
  v.check(
    (capacity) =>
      Object.entries(capacity).every(([name, amount]) => !isCounted(name) || parseMilliValue(amount) % 1_000 === 0),
    'expected whole numbers of pods and of extended resources such as nvidia.com/gpu',
  ),
)

const taintSchema = closedObject({
  /** The key that a toleration must match. */
  key: labelKeySchema,
  /** The taint's value. Default: none. */
  value: v.exactOptional(labelValueSchema),
  /** What happens to pods that do not tolerate the taint. */
  effect: oneOf<string>(['NoSchedule', 'PreferNoSchedule', 'NoExecute']),
})

const taintTextSchema = v.pipe(
  stringOf('a taint such as "gpu=true:NoSchedule"', (text) => splitTaintChange(text)?.isRemoval === false),
  v.transform((text) => splitTaintChange(text)?.taint as v.InferInput<typeof taintSchema>),
  taintSchema,
)

export const nodePoolSchema = closedObject({
  /**
   * The pool's name, which its nodes get as the value of their node pool label. The nodes of the cluster option `nodes`
   * form the pool `default`.
   */
  name: v.pipe(labelValueSchema, v.nonEmpty(expecting('a name such as "gpu"'))),
  /** The initial number of nodes. */
  size: wholeNumber(0, MAX_NODE_POOL_SIZE),
  /**
   * The size below which the cluster autoscaler does not shrink the pool. If a lost instance takes the pool below this
   * size, the autoscaler replaces it. Requires `maxSize`. Default 0.
   */
  minSize: v.exactOptional(wholeNumber(0, MAX_NODE_POOL_SIZE)),
  /**
   * Turns on the cluster autoscaler, which grows the pool up to this size. Requires the cluster option `cloud`. By
   * default, the pool has a fixed size.
   */
  maxSize: v.exactOptional(wholeNumber(1, MAX_NODE_POOL_SIZE)),
  /**
   * How long the cloud takes to provide a new instance, before that instance boots. Requires the cluster option
   * `cloud`. Default `'30s'`.
   */
  launchTime: v.exactOptional(v.pipe(millisecondsSchema, v.gtValue(0, 'must be greater than zero'))),
  /** Extra labels of each node. */
  labels: v.exactOptional(labelsSchema),
  /** The taints that each node registers with: text such as `'gpu=true:NoSchedule'`, or objects as in a Node. */
  taints: v.exactOptional(
    v.pipe(
      listOf(stringOr(taintTextSchema, taintSchema)),
      acceptedByApi((errors, taints) =>
        validateNode(errors, { spec: { taints }, status: {} } as Node, resolveFeatures()),
      ),
    ),
  ),
  /** Overrides entries of the cluster's `capacity`, such as `{ cpu: '16', 'nvidia.com/gpu': '1' }`. */
  capacity: v.exactOptional(capacitySchema),
  /** The zones that the nodes are spread over. Default: all zones of the cluster. */
  zones: v.exactOptional(v.pipe(listOf(stringSchema), v.minLength(1, expecting('at least one zone')))),
  /**
   * The value of the nodes' instance type label. It does not affect their capacity. The default depends on the cloud
   * provider.
   */
  instanceType: v.exactOptional(labelValueSchema),
  /** Gives the nodes the provider's spot labels and taints. Requires the cluster option `cloud`. Default false. */
  spot: v.exactOptional(booleanSchema),
  /**
   * Starts a new node when an instance is deleted or interrupted. Requires the cluster option `cloud`. Default false.
   */
  autoReplace: v.exactOptional(booleanSchema),
})

/** A group of identical worker nodes, for the cluster option `nodePools`. */
export interface NodePool extends Readonly<v.InferInput<typeof nodePoolSchema>> {}

/** A node pool as `cluster.options` has it, whose quantities are all strings. */
export interface ResolvedNodePool extends Readonly<v.InferOutput<typeof nodePoolSchema>> {}
