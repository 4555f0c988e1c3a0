/** The rules that involve several cluster options, or the API's validation. The schema has already checked the shapes. */

import type { OptionPath } from '#actor-model/options/invalid-options-error'
import { UsageError } from '#actor-model/options/usage-error'
import { resolveFeatures } from '#api/versions/features'
import { DEFAULT_APISERVER_FLAGS } from '#machines/control-plane/kube-apiserver/flags'
import { getNodesFromClusterDump } from '../topology/dump.ts'
import { parseStaticPod } from '../topology/static-pods.ts'
import { DEFAULT_NODE_POOL, listAvailableZones, listZones } from './cloud-options.ts'
import { findNodeCountProblem, type ResolvedNodePool } from './node-options.ts'
import type { ResolvedClusterOptions } from './schema.ts'
import { findGateProblem } from './version-options.ts'

type Conflicts = Iterable<readonly [path: OptionPath, problem: string]>

/** The options that add nodes or controllers. */
const FULL_CLUSTER_OPTIONS = [
  'nodes',
  'nodePools',
  'fakeNodes',
  'cloud',
  'controllers',
  'systemPods',
  'logging',
  'metricsServer',
  'ingress',
] as const

const isSet = (value: unknown): boolean => [value].flat().some(Boolean)

export function* findConflicts(options: ResolvedClusterOptions): Conflicts {
  const { apiOnly, serviceCidr, ipvsScheduler, proxyMode } = options
  yield* findInvalidGates(options)
  yield* findDumpConflicts(options)
  yield* findCloudConflicts(options)
  yield* findNodePoolConflicts(options)
  yield* findAutoscalerConflicts(options)
  yield* findExcessNodes(options)
  yield* findEtcdConflicts(options)
  yield* findInvalidStaticPods(options)
  for (const name of FULL_CLUSTER_OPTIONS)
    if (apiOnly && isSet(options[name]))
      yield [[name], 'an API-only cluster has no nodes or controllers; remove this option or apiOnly']
  if (!apiOnly && serviceCidr !== DEFAULT_APISERVER_FLAGS.serviceCidr)
    yield [['serviceCidr'], 'can be changed only with apiOnly']
  if (ipvsScheduler !== 'rr' && proxyMode !== 'ipvs')
    yield [['ipvsScheduler'], `has no effect in ${proxyMode} mode; set proxyMode to "ipvs"`]
}

function* findExcessNodes(options: ResolvedClusterOptions): Conflicts {
  const { nodePools, nodes, objects } = options
  const dumped = getNodesFromClusterDump(objects).size
  const workers = dumped || nodePools.reduce((sum, { size }) => sum + size, nodes)
  const problem = findNodeCountProblem(workers, options)
  if (problem !== undefined) yield [['maxObjects'], problem]
}

function* findInvalidGates({ kubernetesVersion, featureGates }: ResolvedClusterOptions): Conflicts {
  for (const [gate, value] of Object.entries(featureGates)) {
    const problem = findGateProblem(kubernetesVersion, gate, value)
    if (problem !== undefined) yield [['featureGates', gate], problem]
  }
}

function* findDumpConflicts(options: ResolvedClusterOptions): Conflicts {
  const nodes = [...getNodesFromClusterDump(options.objects).keys()]
  if (nodes.length === 0) return
  for (const name of nodes)
    if (/^(cp-\d+|lb|network|workstation)$/.test(name))
      yield [['objects'], `the node "${name}" has a reserved host name`]
  if (options.systemPods)
    yield [
      ['systemPods'],
      'cannot be used when the cluster starts from exported objects, which include their own system pods',
    ]
  for (const name of ['cloud', 'zones', 'nodePools'] as const)
    if (isSet(options[name]))
      yield [[name], 'cannot be used when the cluster starts from exported objects, whose Nodes have their own labels']
  for (const name of ['storageClasses', 'ingressClasses', 'priorityClasses'] as const)
    if (options[name] !== undefined)
      yield [[name], 'cannot be used when the cluster starts from exported objects, which include their own classes']
}

function* findCloudConflicts(options: ResolvedClusterOptions): Conflicts {
  const { cloud, zones, fakeNodes } = options
  const min = cloud === undefined ? 0 : 1
  const max = listAvailableZones(options).length
  if (zones < min || zones > max) yield [['zones'], `expected a whole number from ${min} to ${max}, but got ${zones}`]
  if (cloud !== undefined && fakeNodes > 0)
    yield [['fakeNodes'], 'cannot be used with the cloud option, because fake nodes have no cloud instances']
}

function* findNodePoolConflicts(options: ResolvedClusterOptions): Conflicts {
  const names = new Set([DEFAULT_NODE_POOL])
  const zones = listZones(options)
  for (const [i, pool] of options.nodePools.entries()) {
    if (names.has(pool.name))
      yield [
        ['nodePools', i, 'name'],
        `the pool name "${pool.name}" is already in use; each pool needs its own name, and "default" is reserved for the nodes of the option nodes`,
      ]
    names.add(pool.name)
    for (const field of ['spot', 'autoReplace', 'maxSize', 'launchTime'] as const)
      if (pool[field] && options.cloud === undefined) yield [['nodePools', i, field], 'requires the cloud option']
    for (const [field, problem] of findSizeProblems(pool)) yield [['nodePools', i, field], problem]
    for (const [j, zone] of (pool.zones ?? []).entries())
      if (!zones.includes(zone))
        yield [
          ['nodePools', i, 'zones', j],
          `"${zone}" is not one of the cluster's zones (${zones.join(', ') || 'none; set the zones option'})`,
        ]
  }
}

function* findSizeProblems({ size, minSize, maxSize }: ResolvedNodePool): Iterable<[field: string, problem: string]> {
  if (maxSize === undefined) {
    if (minSize !== undefined)
      yield ['minSize', 'has no effect without maxSize, which turns on the cluster autoscaler; add maxSize']
  } else if (minSize !== undefined && minSize > maxSize)
    yield ['minSize', `${minSize} is above the pool's maxSize of ${maxSize}; lower minSize or raise maxSize`]
  else if (size > maxSize)
    yield ['size', `${size} is above the pool's maxSize of ${maxSize}; lower size or raise maxSize`]
  else if (minSize !== undefined && size < minSize)
    yield ['size', `${size} is below the pool's minSize of ${minSize}; raise size or lower minSize`]
}

function* findAutoscalerConflicts({ autoscalerSettings, nodePools }: ResolvedClusterOptions): Conflicts {
  if (Object.keys(autoscalerSettings).length > 0 && nodePools.every(({ maxSize }) => maxSize === undefined))
    yield [['autoscalerSettings'], 'has no effect, because no cluster autoscaler runs; give a node pool a maxSize']
}

function* findEtcdConflicts({ etcd, controlPlanes }: ResolvedClusterOptions): Conflicts {
  if (etcd > controlPlanes)
    yield [
      ['etcd'],
      `${etcd} etcd members need ${etcd} control planes, but the cluster has ${controlPlanes}; raise controlPlanes or lower etcd`,
    ]
}

function* findInvalidStaticPods(options: ResolvedClusterOptions): Conflicts {
  for (const [node, manifests] of Object.entries(options.staticPods))
    for (const [i, manifest] of manifests.entries())
      try {
        parseStaticPod(manifest, node, resolveFeatures(options))
      } catch (error) {
        if (!(error instanceof UsageError)) throw error
        yield [['staticPods', node, i], error.message]
      }
}
