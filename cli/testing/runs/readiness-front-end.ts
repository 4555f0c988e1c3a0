/** What `orrery run` asks of the test engine when it is given manifests and no test. */
import { isOutcomeOfBuiltInScript } from '#runtime/testing/engine/evaluation/classify-error'
import { type FrontEnd, USER_TEST } from '#runtime/testing/engine/front-end'
import {
  monitorDeclarations,
  monitorQueriedNames,
  monitorTrafficSenders,
  monitorUserCode,
} from '#runtime/testing/engine/monitors/monitors'
import { monitorManifests } from '#runtime/testing/engine/warnings/lint'
import { monitorTopologyKeys } from '#runtime/testing/engine/warnings/missing-topology'
import { monitorWrittenObjects } from '#runtime/testing/engine/warnings/written-objects'

export const READINESS_TEST: FrontEnd = {
  ...USER_TEST,
  // The user has written no script, so the advice on how to write one is left out.
  monitors: [
    monitorUserCode,
    monitorQueriedNames,
    monitorDeclarations,
    monitorTrafficSenders,
    monitorManifests,
    monitorWrittenObjects,
    monitorTopologyKeys,
  ],
  isTestOutcome: isOutcomeOfBuiltInScript,
  suggestCauses: () => [],
}
