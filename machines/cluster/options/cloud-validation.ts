/** Validates the `cloud`, `zones` and `nodePools` options, which may come from YAML or plain JavaScript. */
import { parseQuantity } from '#api/meta/quantity'
import { validateLabels } from '#api/validation/common/labels'
import { validateNode } from '#api/validation/core/nodes'
import type { ErrorList } from '#api/validation/field-errors'
import { cloudProviders } from '#cloud/provider/providers'
import type { Node } from '#protocol/objects'
import { type CloudOptions, DEFAULT_NODE_POOL, listAvailableZones, listZones, type NodePool } from './cloud-options.ts'
import { InvalidOptionsError } from './invalid-options-error.ts'

export const MAX_NODE_POOL_SIZE = 10_000
const POOL_FIELDS: readonly string[] = [
  'name',
  'size',
  'labels',
  'taints',
  'capacity',
  'zones',
  'instanceType',
  'spot',
  'autoReplace',
] satisfies (keyof NodePool)[]

function check(isValid: boolean, message: string): void {
  if (!isValid) throw new InvalidOptionsError(message)
}
const isStringMap = (value: unknown): boolean =>
  typeof value === 'object' &&
  value !== null &&
  !Array.isArray(value) &&
  Object.values(value).every((entry) => typeof entry === 'string')

/** @throws {InvalidOptionsError} When an option is invalid; names the valid values. */
export function validateCloudOptions(options: CloudOptions & { readonly fakeNodes: number }, hasDump: boolean): void {
  const { cloud, zones, nodePools } = options
  if (cloud !== undefined) validateProvider(cloud)
  const [min, max] = [cloud === undefined ? 0 : 1, listAvailableZones(options).length]
  check(
    Number.isInteger(zones) && zones >= min && zones <= max,
    `zones: ${zones} is not valid; use a number from ${min} to ${max}`,
  )
  check(Array.isArray(nodePools), "nodePools: expected a list such as [{ name: 'gpu', size: 2 }]")
  check(
    !hasDump || zones + nodePools.length === 0,
    'cloud, zones and nodePools cannot be used with a cluster dump, whose Nodes have their own labels',
  )
  check(
    cloud === undefined || options.fakeNodes === 0,
    'fakeNodes: cannot be used with a cloud, because they have no instances',
  )
  const names = new Set([DEFAULT_NODE_POOL])
  for (const [i, pool] of nodePools.entries()) {
    validatePool(`nodePools[${i}]`, pool, options)
    check(
      !names.has(pool.name),
      `nodePools[${i}].name: "${pool.name}" is taken; names are unique, and "default" is the pool of the nodes option`,
    )
    names.add(pool.name)
  }
}

function validateProvider(cloud: NonNullable<CloudOptions['cloud']>): void {
  const names = Object.keys(cloudProviders)
  if (typeof cloud !== 'object' || cloud === null)
    check(names.includes(cloud), `cloud: unknown provider "${cloud}"; choose from ${names.join(', ')}`)
  else
    check(
      typeof cloud.name === 'string' &&
        Array.isArray(cloud.zones) &&
        cloud.zones.length > 0 &&
        typeof cloud.instanceMetadata === 'function',
      `cloud: a provider needs a name, zones and an instanceMetadata function; the built-in ones are ${names.join(', ')}`,
    )
}

function validatePool(path: string, pool: NodePool, options: CloudOptions): void {
  check(typeof pool?.name === 'string' && pool.name !== '', `${path}: expected a pool such as { name: 'gpu', size: 2 }`)
  for (const field of Object.keys(pool))
    check(POOL_FIELDS.includes(field), `${path}: unknown field "${field}"; choose from ${POOL_FIELDS.join(', ')}`)
  const { name, size, zones, labels = {}, taints = [], capacity = {}, instanceType = '' } = pool
  check(
    Number.isInteger(size) && size >= 0 && size <= MAX_NODE_POOL_SIZE,
    `${path}.size: ${size} is not a whole number from 0 to ${MAX_NODE_POOL_SIZE}`,
  )
  check(
    options.cloud !== undefined || !(pool.spot || pool.autoReplace),
    `${path}: spot and autoReplace require the cloud option`,
  )
  const clusterZones = listZones(options)
  check(
    zones === undefined ||
      (Array.isArray(zones) && zones.length > 0 && zones.every((zone) => clusterZones.includes(zone))),
    `${path}.zones: expected a list of the cluster's zones (${clusterZones.join(', ') || 'none; set the zones option'})`,
  )
  check(
    isStringMap(labels) && isStringMap(capacity),
    `${path}: labels and capacity map names to strings, such as { cpu: '8' }`,
  )
  check(
    Array.isArray(taints) && taints.every((taint) => isStringMap(taint) && 'key' in taint),
    `${path}.taints: expected a list such as [{ key: 'gpu', effect: 'NoSchedule' }]`,
  )
  for (const [resource, amount] of Object.entries(capacity))
    check(
      parseQuantity(amount) !== undefined,
      `${path}.capacity.${resource}: "${amount}" is not a quantity such as 8 or 32Gi`,
    )
  const errors: ErrorList = []
  validateLabels(errors, 'name', { name })
  validateLabels(errors, 'instanceType', { instanceType })
  validateLabels(errors, 'labels', labels)
  validateNode(errors, { spec: { taints }, status: { capacity } } as Node)
  for (const { field, message } of errors)
    check(false, `${path}.${field.replace(/^(metadata|status)\./, '')}: ${message}`)
}
