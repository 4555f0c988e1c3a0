/** The tests whose verdicts are compared between the simulator and a real cluster. */
import { type Cluster, createCluster, type Scenario, scenario } from 'kube-orrery'
import type { AnyStateMachine } from 'xstate'
import type { ClusterOptions } from '#runtime/cluster-state/options/options'
import type { ModelTest } from '#runtime/testing/model/options/test-options'
import { CONFIGURATION_CASES } from './cases/configuration.ts'
import { DEPLOYMENT_CASES } from './cases/deployments.ts'
import { HOOK_CASES } from './cases/hooks.ts'
import { MODEL_CASES } from './cases/models.ts'
import { POLICY_CASES } from './cases/policies.ts'
import { PROBE_CASES } from './cases/probes.ts'
import { REQUEST_CASES } from './cases/requests.ts'
import { RESIZE_CASES } from './cases/resizing.ts'
import { RESTART_CASES } from './cases/restarts.ts'
import { SIDECAR_CASES } from './cases/sidecars.ts'
import { WORKLOAD_CASES } from './cases/workloads.ts'
import type { VerdictCase } from './types.ts'

/** The longest come first, so that a concurrent run does not end by waiting for one of them. */
export const VERDICT_CASES: readonly VerdictCase[] = [
  ...MODEL_CASES,
  ...CONFIGURATION_CASES,
  ...WORKLOAD_CASES,
  ...DEPLOYMENT_CASES,
  ...POLICY_CASES,
  ...PROBE_CASES,
  ...RESTART_CASES,
  ...SIDECAR_CASES,
  ...HOOK_CASES,
  ...RESIZE_CASES,
  ...REQUEST_CASES,
]

export function createTest(
  testCase: VerdictCase,
  options: ClusterOptions,
): Scenario | ModelTest<AnyStateMachine, Cluster> {
  if ('body' in testCase) return scenario(testCase.name, options, testCase.body)
  return {
    ...testCase.model,
    setup() {
      const cluster = createCluster(options)
      cluster.apply(testCase.manifests)
      return cluster
    },
  }
}
