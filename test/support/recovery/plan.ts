/** Chooses the application, the cluster and the kinds of fault that a seed tests. */
import { fileURLToPath } from 'node:url'
import { createScenarioSetup, ScenarioRunner } from '#cli/runs/run-scenario'
import type { ResolvedClusterOptions } from '#cluster-core/options/options'
import { CONTAINER_RUNTIME_NAMES } from '#protocol/container-runtimes'
import { deriveRandom } from '#runtime/actor/contract'
import type { Scenario } from '#testing/scenario/scenario'
import * as applications from './applications.ts'

export const APPLICATIONS: readonly Scenario[] = Object.values(applications).sort((a, b) =>
  a.name.localeCompare(b.name),
)
const APPLICATIONS_FILE = fileURLToPath(new URL('applications.ts', import.meta.url))

function chooseClusterOptions(seed: number): Partial<ResolvedClusterOptions> {
  const choose = <const T>(label: string, values: readonly T[]): T =>
    values[deriveRandom(seed, label) % values.length] as T
  const cloud = choose('cloud', [undefined, undefined, 'aws', 'gcp', 'azure'])
  return {
    runtime: choose('runtime', CONTAINER_RUNTIME_NAMES),
    cni: choose('cni', ['kindnet', 'flannel', 'calico']),
    proxyMode: choose('proxy mode', ['iptables', 'ipvs', 'nftables']),
    ...(cloud && { cloud }),
    // These cost several times as much as a plain cluster, so each is chosen for one seed in twelve.
    ...(deriveRandom(seed, 'system pods') % 12 === 0 && { systemPods: true }),
    ...(deriveRandom(seed, 'control planes') % 12 === 0 && { controlPlanes: 3 }),
  }
}

/** Consecutive seeds take the applications in turn. Every fifth has all kinds of fault, and the others the default kinds. */
export function planRecoveryRun(seed: number): { readonly title: string; readonly runner: ScenarioRunner } {
  const application = { ...(APPLICATIONS[seed % APPLICATIONS.length] as Scenario), file: APPLICATIONS_FILE }
  const clusterOptions = chooseClusterOptions(seed)
  const options = { faults: seed % 5 === 0 ? 'all' : 'default', every: '15s', seed, seeds: 1 } as const
  const setup = createScenarioSetup(application, clusterOptions, { kind: 'seeds', options })
  return {
    title: `${application.name} with ${options.faults} faults on ${JSON.stringify(clusterOptions)}`,
    runner: new ScenarioRunner(application, setup),
  }
}
