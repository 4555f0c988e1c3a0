/** Turns the options of `createCluster` into a complete and valid configuration. */

import { mapValues } from '#actor-model/base/collections'
import { InvalidOptionsError } from '#actor-model/options/invalid-options-error'
import { parseOptions } from '#actor-model/options/parse'
import { isSystemWorkload } from '#machines/addons/kubeadm/manifests'
import type { ApiObject, Pod } from '#protocol/objects'
import type { Latency } from '#runtime/actor-system/state/network'
import { findLatestCreationTime, flattenManifestLists, getNodesFromClusterDump } from '../topology/dump.ts'
import { findConflicts } from './conflicts.ts'
import { resolveSchedulerConfiguration } from './scheduler-options.ts'
import {
  type ClusterOptions,
  clusterOptionsSchema,
  inferredAddOnsSchema,
  type ResolvedClusterOptions,
  type SetupOptions,
} from './schema.ts'

export { type ClusterOptions, InvalidOptionsError, type ResolvedClusterOptions, type SetupOptions }

const NO_LATENCY = { base: 0, jitter: 0 }
const API_ONLY_DEFAULTS: Partial<ResolvedClusterOptions> = {
  nodes: 0,
  disabledAdmissionPlugins: ['ServiceAccount'],
  latencies: { loopback: NO_LATENCY, lan: NO_LATENCY, processingFactor: 0 },
  diskTime: 0,
  bootTime: 0,
}
const NO_RESOURCES: ResolvedClusterOptions['resources'] = []

/**
 * Fills in the defaults and validates the options.
 *
 * @throws {InvalidOptionsError} When an option is unknown or invalid.
 */
export function resolveClusterOptions(given: ClusterOptions): ResolvedClusterOptions {
  const parsed = omitSetupOptions(parseClusterOptions(given))
  const setupOption = findSetupOption(given)
  if (setupOption !== undefined && !parsed.ready)
    throw InvalidOptionsError.at([setupOption], 'needs a cluster that has booted; remove "ready: false"')
  const defaults = Object.entries(deriveDefaults(parsed)).filter(([name]) => Reflect.get(given, name) === undefined)
  const copied = { ...parsed, ...Object.fromEntries(defaults), ...copyData(parsed) }
  const options = { ...copied, ...deriveOptionsFromDump(copied) }
  for (const [path, problem] of findConflicts(options)) throw InvalidOptionsError.at(path, problem)
  resolveSchedulerConfiguration(options)
  return options
}

/**
 * Checks the form of the options. `cluster.options` and a recording name the reason for an inferred add-on beside that
 * add-on's own option. Anywhere else, `inferredAddOns` is an unknown field.
 *
 * @internal
 */
export function parseClusterOptions(given: ClusterOptions, call?: string): ResolvedClusterOptions & SetupOptions {
  const { inferredAddOns, ...options }: ClusterOptions = Object(given)
  const hasAddOn = options.ingress !== undefined || options.metricsServer !== undefined
  if (inferredAddOns === undefined || !hasAddOn) return parseOptions(clusterOptionsSchema, given, call)
  return {
    ...parseOptions(clusterOptionsSchema, options, call),
    inferredAddOns: parseOptions(inferredAddOnsSchema, inferredAddOns, 'inferredAddOns'),
  }
}

type ResolvedLatency = ResolvedClusterOptions['latencies']['lan']
const toLatency = ({ base, jitter }: ResolvedLatency): Latency => ({ baseMs: base, jitterMs: jitter })

/** Returns the options of the actor system that concern time. */
export function toSystemTimes({ epoch, diskTime, latencies }: ResolvedClusterOptions) {
  const { loopback, lan, pairs, ...others } = latencies
  const links = {
    loopback: toLatency(loopback),
    lan: toLatency(lan),
    ...(pairs && { pairs: mapValues(pairs, toLatency) }),
  }
  return { epochMs: epoch, diskMs: diskTime, latencies: { ...links, ...others } }
}

/** Returns the options on which the boot depends. Only these are stored, and only these are taken from a recording. */
export function omitSetupOptions<Options extends ClusterOptions>(options: Options): Omit<Options, keyof SetupOptions> {
  const { namespace: _namespace, manifests: _manifests, provided: _provided, ...others } = options
  return others
}

/** Returns the name of an option that `omitSetupOptions` would remove, if one is set. */
export const findSetupOption = (options: ClusterOptions): keyof SetupOptions | undefined =>
  (['namespace', 'manifests', 'provided'] as const).find((name) => options[name] !== undefined)

/** The defaults that depend on other options. They replace those of the schema. */
const deriveDefaults = (options: ResolvedClusterOptions): Partial<ResolvedClusterOptions> => ({
  etcd: [5, 3].find((members) => members <= options.controlPlanes) ?? 1,
  logging: options.systemPods,
  ...(options.cloud !== undefined && { zones: 1 }),
  ...(options.nodePools.length > 0 && { nodes: 0 }),
  ...(options.apiOnly && API_ONLY_DEFAULTS),
})

/** Values derived from these are cached by object identity, so a cluster must not share them with the caller. */
function copyData(options: ResolvedClusterOptions) {
  const { objects, images, staticPods, schedulerConfiguration, resources: declared, controllers } = options
  const all = [...controllers.flatMap((controller) => controller.resources ?? []), ...declared]
  const resources = [...new Map(all.map((each) => [`${each.plural}.${each.version}.${each.group}`, each])).values()]
  return {
    ...structuredClone({ objects: withoutSystemObjects(objects), images, staticPods }),
    ...(schedulerConfiguration !== undefined && structuredClone({ schedulerConfiguration })),
    resources: resources.length === 0 ? NO_RESOURCES : structuredClone(resources),
  }
}

/** Removes what `systemPods` added from a dump of a simulated cluster, because the new cluster has its own components. */
function withoutSystemObjects(objects: readonly ApiObject[]): readonly ApiObject[] {
  const items = flattenManifestLists(objects)
  if (!items.some(isSystemWorkload)) return objects
  return items.filter((object) => {
    const { name, namespace } = object.metadata
    const node = object.kind === 'Node' ? name : (object as Pod).spec?.nodeName
    const isDnsService = namespace === 'kube-system' && name.startsWith('kube-dns')
    return !(isSystemWorkload(object) || isDnsService || /^cp-\d+$/.test(node ?? ''))
  })
}

/** Takes the node count from a dump, and starts the clock no earlier than the creation of its newest object. */
function deriveOptionsFromDump({ objects, epoch }: ResolvedClusterOptions): Partial<ResolvedClusterOptions> {
  const nodes = getNodesFromClusterDump(objects).size
  return nodes === 0 ? {} : { nodes, epoch: Math.max(epoch, findLatestCreationTime(objects) ?? 0) }
}
