/** What the manifest check asks of the test engine. */
import { isOutcomeOfBuiltInScript } from '#runtime/testing/engine/evaluation/classify-error'
import { type FrontEnd, USER_TEST } from '#runtime/testing/engine/front-end'
import { monitorDeclarations, monitorTrafficSenders, monitorUserCode } from '#runtime/testing/engine/monitors/monitors'
import { monitorWrittenObjects } from '#runtime/testing/engine/warnings/written-objects'

export const MANIFEST_CHECK: FrontEnd = {
  ...USER_TEST,
  // The check has findings of its own for broken references, undeclared ports and the warnings of the API server.
  monitors: [monitorUserCode, monitorDeclarations, monitorTrafficSenders, monitorWrittenObjects],
  isTestOutcome: isOutcomeOfBuiltInScript,
  suggestCauses: () => [],
}
