import type { AnyStateMachine } from 'xstate'
import type { Cluster } from '#runtime/cluster/cluster'
import type { Manifests } from '#runtime/cluster-state/queries/resource-types'
import type { ModelTest } from '#runtime/testing/model/options/test-options'
import type { ScenarioBody } from '#runtime/testing/scenario/scenario'

/** Why the verdicts of a test may differ. Such a test still runs on both sides, and counts towards the agreement. */
export interface KnownDifference {
  /** With `race`, the real verdict depends on timing. With `rights`, the real run is inconclusive. */
  readonly kind: 'race' | 'design' | 'rights'
  readonly reason: string
  /** The verdict of the simulator, which CI checks in place of the real one. */
  readonly simulated: 'passed' | 'failed'
}

interface CaseFields {
  readonly name: string
  /** Whether the test counts lost requests. Tests in other namespaces would use up the rate limit of kube-proxy. */
  readonly runsAlone?: boolean
  readonly knownDifference?: KnownDifference
}

interface ScenarioCase extends CaseFields {
  readonly body: ScenarioBody
}

interface ModelCase extends CaseFields {
  readonly manifests: Manifests
  readonly model: Omit<ModelTest<AnyStateMachine, Cluster>, 'setup'>
}

/** A test that runs on the simulator and on a real cluster. Many fail on purpose, and must do so on both. */
export type VerdictCase = ScenarioCase | ModelCase
