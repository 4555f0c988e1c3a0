/** Chooses the application, the cluster and the kinds of fault that a seed tests. */
import { fileURLToPath } from 'node:url'
import { deriveRandom } from '#actor-model/contract'
import { createScenarioSetup, ScenarioRunner } from '#cli/testing/runs/run-scenario'
import type { LoadedScenario } from '#cli/testing/test-files/load'
import { CONTAINER_RUNTIME_NAMES } from '#protocol/container-runtimes'
import type { ResolvedClusterOptions } from '#runtime/cluster-state/options/options'
import type { Scenario } from '#runtime/testing/scenario/scenario'
import * as applications from './applications.ts'

export const APPLICATIONS: readonly Scenario[] = Object.values(applications).sort((a, b) =>
  a.name.localeCompare(b.name),
)
const APPLICATIONS_FILE = fileURLToPath(new URL('applications.ts', import.meta.url))

interface NodeLoss {
  readonly kind: 'power' | 'partition'
  readonly host: string
  /** The time from the start of the application. */
  readonly afterMs: number
}

const choose = <const T>(seed: number, label: string, values: readonly T[]): T =>
  values[deriveRandom(seed, label) % values.length] as T

function chooseClusterOptions(seed: number): Partial<ResolvedClusterOptions> {
  const cloud = choose(seed, 'cloud', [undefined, undefined, 'aws', 'gcp', 'azure'])
  return {
    runtime: choose(seed, 'runtime', CONTAINER_RUNTIME_NAMES),
    cni: choose(seed, 'cni', ['kindnet', 'flannel', 'calico']),
    proxyMode: choose(seed, 'proxy mode', ['iptables', 'ipvs', 'nftables']),
    ...(cloud && { cloud }),
    // These cost several times as much as a plain cluster, so each is chosen for one seed in twelve.
    ...(deriveRandom(seed, 'system pods') % 12 === 0 && { systemPods: true }),
    ...(deriveRandom(seed, 'control planes') % 12 === 0 && { controlPlanes: 3 }),
  }
}

/** A pod is evicted after five minutes on a lost node, which no random fault lasts. */
function chooseNodeLoss(seed: number): NodeLoss | undefined {
  if (deriveRandom(seed, 'loses a node') % 2 === 0) return undefined
  return {
    kind: choose(seed, 'kind of loss', ['power', 'partition']),
    host: choose(seed, 'lost node', ['node-1', 'node-2']),
    afterMs: deriveRandom(seed, 'time of loss') % 120_000,
  }
}

/** The loss counts as a generated fault, so the waits of the application allow for it. */
function withNodeLoss(application: LoadedScenario, { kind, host, afterMs }: NodeLoss): LoadedScenario {
  return {
    ...application,
    body(context) {
      const { cluster, faults } = context
      const fault = kind === 'power' ? { kind, host } : { kind, from: host }
      faults.inject({ ...fault, start: cluster.now + afterMs, duration: '10m' }, { owner: 'generated' })
      return application.body(context)
    },
  }
}

/**
 * Consecutive seeds take the applications in turn. Every fifth has all kinds of fault, and the others the default kinds.
 * Half of the seeds also lose a node for ten minutes.
 */
export function planRecoveryRun(seed: number): { readonly title: string; readonly runner: ScenarioRunner } {
  const chosen = { ...(APPLICATIONS[seed % APPLICATIONS.length] as Scenario), file: APPLICATIONS_FILE }
  const loss = chooseNodeLoss(seed)
  const application = loss === undefined ? chosen : withNodeLoss(chosen, loss)
  const clusterOptions = chooseClusterOptions(seed)
  // Faults go on starting after the lost node has returned.
  const options = { faults: seed % 5 === 0 ? 'all' : 'default', every: '15s', until: '25m', seed, seeds: 1 } as const
  const setup = createScenarioSetup(application, clusterOptions, { kind: 'seeds', options })
  const lossText = loss === undefined ? '' : ` and a long ${loss.kind} fault of ${loss.host}`
  return {
    title: `${application.name} with ${options.faults} faults${lossText} on ${JSON.stringify(clusterOptions)}`,
    runner: new ScenarioRunner(application, setup),
  }
}
