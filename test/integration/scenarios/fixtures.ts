/** The scenarios in docs/examples/scenarios, and the options with which they are checked. */
import { fileURLToPath } from 'node:url'
import type { Scenario } from '#runtime/testing/scenario/scenario'
import type { CheckScenarioOptions } from '#runtime/testing/search/seeds'
import { nodeDrainScenario } from '../../../docs/examples/scenarios/drained-node.ts'
import { controlPlaneLossScenario } from '../../../docs/examples/scenarios/lost-control-plane.ts'
import { etcdLeaderLossScenario } from '../../../docs/examples/scenarios/lost-leader.ts'
import { partitionedEtcdMinorityScenario } from '../../../docs/examples/scenarios/partitioned-minority.ts'
import { rollbackScenario } from '../../../docs/examples/scenarios/rollback.ts'
import { autoscalingScenario } from '../../../docs/examples/scenarios/rush-hour.ts'
import { shopDemoScenario } from '../../../docs/examples/scenarios/shop.ts'

export const EXAMPLE_SCENARIOS: Readonly<Record<string, Scenario>> = {
  shop: shopDemoScenario,
  'drained-node': nodeDrainScenario,
  'lost-control-plane': controlPlaneLossScenario,
  'partitioned-minority': partitionedEtcdMinorityScenario,
  rollback: rollbackScenario,
  'rush-hour': autoscalingScenario,
  'lost-leader': etcdLeaderLossScenario,
}

export const getScenarioPath = (name: string): string =>
  fileURLToPath(new URL(`../../../docs/examples/scenarios/${name}.ts`, import.meta.url))

export const SOAK_OPTIONS: CheckScenarioOptions = { every: '15s', settles: true }
