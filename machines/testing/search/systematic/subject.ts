/** Adapts scenarios and convergence tests to what a fault search needs: repeatable runs and comparable states. */
import type { Cluster } from '#cluster/cluster'
import { BUILT_IN_MACHINES, createCluster } from '#cluster/create'
import type { ApiObject } from '#protocol/objects'
import { StepCache } from '#runtime/actor-system/step-cache'
import type { FinishedRun } from '../../engine/run.ts'
import { executeScenario, type RunScenarioOptions, type Scenario } from '../../scenario/scenario.ts'
import { CONVERGENCE_TIMEOUT, ConvergenceScript } from '../convergence/script.ts'
import type { ConvergenceTest } from '../convergence/types.ts'
import { ALLOCATED_VALUE, compareAsJson, EXTERNAL_SYSTEM_KIND, normalizeClusterState } from '../normalized-state.ts'

export interface SearchSubject {
  readonly ownControllers: readonly string[]
  /**
   * A client outside the simulation, whose requests have this user name and a `userAgent`. It counts as the controller
   * `operator`. The subject restarts its process when `observeClientCrashes` says so.
   */
  readonly operator?: { readonly user: string }
  readonly externalSystems?: Cluster['options']['externalSystems']
  /** Runs the subject on a fork of its booted cluster. */
  run(options: RunScenarioOptions): FinishedRun
  normalize(cluster: Cluster, kinds: readonly string[]): readonly string[]
}

export function createScenarioSubject(
  scenario: Scenario,
  seed: number,
  ignoredFields: readonly string[] = [],
): SearchSubject {
  const booted = createCluster({ ...scenario.options, seed })
  const cache = createStepCache(booted)
  const run: SearchSubject['run'] = (options) => {
    const cluster = booted.fork()
    cluster.system.useStepCache(cache)
    return executeScenario(scenario, { ...options, cluster })
  }
  return createClusterSubject(booted, run, ignoredFields)
}

/**
 * Lets each run reuse the steps of the first, which has no faults, up to its own fault. The script and the user's
 * controllers run in full, because a closure cannot be forked.
 */
const createStepCache = ({ options }: Cluster): StepCache =>
  new StepCache(({ machine }) => options.schedulerPlugins.length === 0 && BUILT_IN_MACHINES.has(machine))

/** @param run Runs the subject on a cluster that starts out like `booted`. */
export function createClusterSubject(
  booted: Cluster,
  run: SearchSubject['run'],
  ignoredFields: readonly string[] = [],
): SearchSubject {
  const placements = new Set(booted.get('nodes').flatMap(listPlacementNames))
  return {
    ownControllers: booted.options.controllers.map(({ descriptor }) => descriptor.name),
    externalSystems: booted.options.externalSystems,
    run,
    normalize: (cluster, kinds) =>
      normalizeClusterState(cluster, ignoredFields, kinds)
        .map((text) => maskAllocations(text, placements))
        .sort(),
  }
}

export function createConvergenceSubject(
  test: ConvergenceTest,
  seed: number,
  ignoredFields: readonly string[] = [],
): SearchSubject {
  const initial = ConvergenceScript.create(test, seed).startController()
  const { name } = test.controller.descriptor
  const cache = createStepCache(initial.cluster)
  return {
    ownControllers: [name],
    run(options) {
      const script = initial.fork()
      script.cluster.system.useStepCache(cache)
      const body: Scenario['body'] = ({ eventually }) => eventually(test.expectedState, () => script.isConverged)
      const within = options.within ?? CONVERGENCE_TIMEOUT
      return executeScenario({ name, options: {}, body }, { ...options, within, cluster: script.cluster })
    },
    normalize: (cluster, kinds) =>
      normalizeClusterState(cluster, [...(test.ignoredFields ?? []), ...ignoredFields], kinds),
  }
}

/** Returns a node's name and the names and IDs of its zone. */
const listPlacementNames = ({ metadata: { name, labels = {} } }: ApiObject): readonly string[] => [
  name,
  ...Object.entries(labels).flatMap(([key, value]) => (/\/zone(-id)?$/.test(key) ? [value] : [])),
]

/** The fields of built-in kinds that depend on placement or on the run's history. */
const HISTORY_FIELDS: ReadonlyMap<string, readonly string[]> = new Map([
  ['Pod', ['restartCount', 'lastState', 'message']],
  ['Node', ['uid', 'nodeInfo', 'providerID', 'addresses', 'images', 'volumesInUse', 'volumesAttached']],
  ['Service', ['nodePort', 'healthCheckNodePort', 'hostname']],
  ['PersistentVolume', ['volumeHandle']],
  ['Endpoints', ['annotations']],
  ['EndpointSlice', ['annotations', 'zone']],
])

/** Hides what a full cluster allocates differently when the timing changes: nodes, zones, addresses and IDs. */
function maskAllocations(text: string, placements: ReadonlySet<string>): string {
  const { kind } = JSON.parse(text) as { readonly kind: string }
  const dropped = HISTORY_FIELDS.get(kind) ?? []
  // The IPs that remain in the state of an external system were not allocated by the cluster.
  const withoutIds = kind === EXTERNAL_SYSTEM_KIND ? text : text.replace(ALLOCATED_VALUE, '*')
  const masked: unknown = JSON.parse(withoutIds, (key, value: unknown) => {
    if (dropped.includes(key)) return undefined
    if (typeof value === 'string') return placements.has(value) ? '*' : value
    const isUnordered = Array.isArray(value) && /^(endpoints|addresses|notReadyAddresses)$/.test(key)
    return isUnordered ? value.toSorted(compareAsJson) : value
  })
  return JSON.stringify(masked)
}
