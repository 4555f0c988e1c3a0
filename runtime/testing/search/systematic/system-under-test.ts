/** Adapts a scenario to what a fault search needs: repeatable runs and comparable states. */

import type { ApiObject } from '#protocol/objects'
import type { Cluster } from '#runtime/cluster/cluster'
import { bootCluster, createStepCache } from '#runtime/cluster/create'
import { listUserCode } from '#runtime/faults/user-code'
import type { FinishedRun } from '../../engine/run.ts'
import { type Task, toTaskFunction } from '../../engine/task.ts'
import { executeScenario, type RunScenarioOptions, type Scenario } from '../../scenario/scenario.ts'
import { compareAsJson, EXTERNAL_SYSTEM_KIND, normalizeClusterState } from '../normalized-state.ts'
import { IPV4, UUID } from '../placeholders.ts'

export interface SystemRun extends FinishedRun {
  /** Returns an external operator's log, from the start of the fault to the write at the given simulated time. */
  readonly formatLog?: (writeAtMs?: number) => readonly string[]
}

/**
 * An operator outside the simulation, identified by its user name and a `userAgent`, and reported as the controller
 * `operator`. The system under test must restart the process when `observeClientCrashes` reports a crash.
 */
export interface ExternalOperator {
  readonly user: string
  /** Identifies the script and its seed among those that share what they learn. */
  readonly script?: string
  /** What `calibrate` has found, as JSON data. A worker that takes it over from another need not calibrate. */
  calibration?: unknown
  /**
   * Finds out whether the operator needs restarts to finish its work. It is called after two runs without faults, which
   * show what varies anyway. Returns whether it does, in which case those runs were incomplete.
   */
  calibrate?(options: Pick<RunScenarioOptions, 'within' | 'stableFor'>, mayRun: () => boolean): Task<boolean>
}

export interface SystemUnderTest<R extends SystemRun = SystemRun> {
  readonly ownControllers: readonly string[]
  readonly operator?: ExternalOperator
  /** Runs the system under test on a fork of its booted cluster. */
  run(options: RunScenarioOptions): Task<R>
  normalize(cluster: Cluster, kinds: readonly string[]): readonly string[]
}

export function createScenarioUnderTest(
  scenario: Scenario,
  seed: number,
  ignoredFields: readonly string[] = [],
): SystemUnderTest {
  const booted = bootCluster({ ...scenario.options, seed })
  // Each run reuses the steps of the reference run until its first fault.
  const cache = createStepCache(booted.options, 'search')
  const run = (options: RunScenarioOptions): SystemRun => {
    const cluster = booted.fork()
    cluster.system.useStepCache(cache)
    return executeScenario(scenario, { ...options, cluster })
  }
  return createClusterUnderTest(booted, toTaskFunction(run), ignoredFields)
}

/** @param run Runs the system under test on a cluster that starts out like `booted`. */
export function createClusterUnderTest<R extends SystemRun>(
  booted: Cluster,
  run: SystemUnderTest<R>['run'],
  ignoredFields: readonly string[] = [],
): SystemUnderTest<R> {
  const placements = new Set(booted.get('nodes').flatMap(listNodeAndZoneNames))
  return {
    ownControllers: listUserCode(booted)
      .filter(({ type }) => type !== 'actor')
      .map(({ name }) => name),
    run,
    normalize: (cluster, kinds) =>
      normalizeClusterState(cluster, ignoredFields, kinds)
        .map((text) => maskAllocations(text, placements))
        .sort(),
  }
}

/** Returns a node's name and the names and IDs of its zone. */
const listNodeAndZoneNames = ({ metadata: { name, labels = {} } }: ApiObject): readonly string[] => [
  name,
  ...Object.entries(labels).flatMap(([key, value]) => (/\/zone(-id)?$/.test(key) ? [value] : [])),
]

/** The fields of built-in kinds that depend on placement or on the run's history. */
const RUN_DEPENDENT_FIELDS: ReadonlyMap<string, readonly string[]> = new Map([
  ['Pod', ['restartCount', 'lastState', 'message']],
  ['Node', ['uid', 'nodeInfo', 'providerID', 'addresses', 'images', 'volumesInUse', 'volumesAttached']],
  ['Service', ['nodePort', 'healthCheckNodePort', 'hostname']],
  ['PersistentVolume', ['volumeHandle']],
  ['Endpoints', ['annotations']],
  ['EndpointSlice', ['annotations', 'zone']],
])

/** The kinds in which all IDs and addresses, such as disk IDs and pod CIDRs, are ignored when states are compared. */
const INFRASTRUCTURE_KINDS: ReadonlySet<string> = new Set(['Node', 'CSINode', 'PersistentVolume', 'VolumeAttachment'])
const INFRASTRUCTURE_ID = new RegExp(`${IPV4.source}|${UUID.source}|[0-9a-f]{64}`, 'g')
/** Pod fields whose values are not compared, because a finished pod's IP may since have been given to another pod. */
const ALLOCATED_POD_FIELDS: ReadonlySet<string> = new Set(['podIP', 'podIPs', 'hostIP', 'hostIPs', 'containerID'])
/** Matches the addresses in the ranges of Services (10.96.0.0/12) and pods (10.244.0.0/16 and 240.0.0.0/10). */
const CLUSTER_IP = /\b(10\.(9[6-9]|10\d|11[01]|244)|240\.([1-5]?\d|6[0-3]))\.\d+\.\d+\b(?!\/\d)/g

const isIpOrUidPlaceholder = (value: unknown): boolean => typeof value === 'string' && /<(IP|UID) of /.test(value)

/** Masks the values that depend on timing and have no placeholder, such as node assignments and released IPs. */
function maskAllocations(text: string, placements: ReadonlySet<string>): string {
  const { kind } = JSON.parse(text) as { readonly kind: string }
  const dropped = RUN_DEPENDENT_FIELDS.get(kind) ?? []
  const maskText = (key: string, value: string): string => {
    if (placements.has(value)) return '*'
    if (INFRASTRUCTURE_KINDS.has(kind)) return value.replace(INFRASTRUCTURE_ID, '*')
    if (key === 'uid') return value.replace(UUID, '<UID of no object>')
    return kind === EXTERNAL_SYSTEM_KIND ? value : value.replace(CLUSTER_IP, '<IP of no object>')
  }
  const masked: unknown = JSON.parse(text, (key, value: unknown) => {
    if (dropped.includes(key)) return undefined
    if (kind === 'Pod' && ALLOCATED_POD_FIELDS.has(key)) return '*'
    if (typeof value === 'string') return maskText(key, value)
    if (!Array.isArray(value)) return value
    // A list of IPs or UIDs may have been sorted by its original values, so it is sorted again by placeholder.
    const isUnordered = /^(endpoints|addresses|notReadyAddresses)$/.test(key) || value.every(isIpOrUidPlaceholder)
    return isUnordered ? value.toSorted(compareAsJson) : value
  })
  return JSON.stringify(masked)
}
