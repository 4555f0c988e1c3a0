/** What a matcher asks of the test engine. Its run is only one line of a test, which goes on afterwards. */

import { type FrontEnd, USER_TEST } from '#runtime/testing/engine/front-end'
import {
  monitorCommandWarnings,
  monitorControllerProgress,
  monitorQueriedNames,
  monitorTrafficSenders,
} from '#runtime/testing/engine/monitors/monitors'
import { monitorActorLoops, monitorWriteLoops } from '#runtime/testing/engine/monitors/spawned-actors'
import { endOnEarlierRefusal } from '#runtime/testing/engine/real-cluster'
import { monitorDroppedCalls } from '#runtime/testing/engine/warnings/dropped-calls'
import { monitorGuessedPeers } from '#runtime/testing/engine/warnings/guessed-peers'
import { monitorIgnoredCosts } from '#runtime/testing/engine/warnings/ignored-costs'
import { monitorStoredData } from '#runtime/testing/engine/warnings/stored-data'
import { monitorUnenforcedPolicies } from '#runtime/testing/engine/warnings/unenforced-policies'

export const MATCHER: FrontEnd = {
  ...USER_TEST,
  // Unused faults, webhooks and traffic are not reported, because the rest of the test may still use them.
  monitors: [
    monitorControllerProgress,
    monitorActorLoops,
    monitorWriteLoops,
    monitorQueriedNames,
    monitorTrafficSenders,
    monitorCommandWarnings,
    monitorDroppedCalls,
    monitorGuessedPeers,
    monitorUnenforcedPolicies,
    monitorStoredData,
    monitorIgnoredCosts,
    endOnEarlierRefusal,
  ],
  lateFailureRemedy: 'set "lookAhead" in the options of toAlwaysSatisfy',
  // A matcher's condition must see the same `Date` as the test around it, with whose times it is compared.
  createScope: () => (code) => code(),
  // The test around the matcher ends its traffic, looks for late crashes, and confirms the connection to a real cluster.
  afterSettling: undefined,
  beforeLookAhead: undefined,
  beforeFinish: undefined,
}
