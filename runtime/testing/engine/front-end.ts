/**
 * What differs between the kinds of test. Each front end, such as scenarios or the vitest matchers, keeps its own record
 * in its own folder, and builds it from `USER_TEST`.
 */

import type { Cluster } from '#runtime/cluster/cluster'
import { describeHiddenVolumes } from './diagnostics/hidden-volumes.ts'
import { describeMissingOperators, type FailureSubject } from './diagnostics/missing-operators.ts'
import { describeStartFailures } from './diagnostics/start-failures.ts'
import { isAuthoringError } from './errors.ts'
import type { LookAheadPlan } from './look-ahead/plan.ts'
import {
  monitorCommandWarnings,
  monitorDeclarations,
  monitorInvariants,
  monitorQueriedNames,
  monitorTraffic,
  monitorUserCode,
} from './monitors/monitors.ts'
import { monitorActorCalls, monitorActorLoops, monitorWriteLoops } from './monitors/spawned-actors.ts'
import { confirmConnection, endOnEarlierRefusal, finishRealTraffic } from './real-cluster.ts'
import type { Monitor, RunContext } from './run-context.ts'
import { createScriptScope } from './script/script-scope.ts'
import { monitorDroppedCalls } from './warnings/dropped-calls.ts'
import { monitorCommandSelections } from './warnings/empty-selections.ts'
import { monitorGuessedPeers } from './warnings/guessed-peers.ts'
import { monitorIgnoredCosts } from './warnings/ignored-costs.ts'
import { watchForLateCrash } from './warnings/late-crashes.ts'
import { monitorManifests } from './warnings/lint.ts'
import { monitorTopologyKeys } from './warnings/missing-topology.ts'
import { monitorRealTimers } from './warnings/real-timers.ts'
import { monitorRedirectedTraffic } from './warnings/redirected-traffic.ts'
import { monitorStoredData } from './warnings/stored-data.ts'
import { monitorUndeclaredDependencies } from './warnings/undeclared-dependencies.ts'
import { monitorUndeclaredPorts } from './warnings/undeclared-ports.ts'
import { monitorUnenforcedPolicies } from './warnings/unenforced-policies.ts'
import { monitorWrittenObjects } from './warnings/written-objects.ts'

/** What one kind of test asks of its runs. */
export interface FrontEnd {
  /** Start the checks that the run makes besides its conditions. Their findings are reported in this order. */
  readonly monitors: readonly ((run: RunContext) => Monitor | undefined)[]
  /** Returns the function inside which `runTest` does all its work, for example to replace `Date`. */
  readonly createScope: (cluster: Cluster) => <T>(code: () => T) => T
  /** Whether generated faults are timed from the script's commands. If not, the front end calls `beginAction` itself. */
  readonly anchorsFaultsToScript: boolean
  /** Whether an exception gives the run a verdict. Any other exception is a mistake in the test, and is rethrown. */
  readonly isTestOutcome: (error: unknown) => boolean
  /** Returns guesses at the cause of a failure, as lines for its report. */
  readonly suggestCauses: (cluster: Cluster, failure: FailureSubject) => string[]
  /** Completes "If the condition need not hold that long, …" for an `always` that fails in the look-ahead. */
  readonly lateFailureRemedy: string
  /** Is called at the end of the settle period, unless an exception has interrupted it. */
  readonly afterSettling?: ((run: RunContext) => void) | undefined
  /** Is called just before the look-ahead advances time. */
  readonly beforeLookAhead?: ((run: RunContext, plan: LookAheadPlan) => void) | undefined
  /** Is called when the run is over, even after a failure, while it still observes the cluster. */
  readonly beforeFinish?: ((run: RunContext) => void) | undefined
}

/** A whole test that a user has written. To add a rule for such tests, add a monitor to this list. */
export const USER_TEST: FrontEnd = {
  monitors: [
    monitorUserCode,
    monitorActorLoops,
    monitorWriteLoops,
    monitorActorCalls,
    monitorRealTimers,
    monitorQueriedNames,
    monitorDeclarations,
    monitorTraffic,
    monitorRedirectedTraffic,
    monitorCommandWarnings,
    monitorCommandSelections,
    monitorManifests,
    monitorUndeclaredPorts,
    monitorTopologyKeys,
    monitorUndeclaredDependencies,
    monitorDroppedCalls,
    monitorGuessedPeers,
    monitorUnenforcedPolicies,
    monitorStoredData,
    monitorIgnoredCosts,
    monitorWrittenObjects,
    monitorInvariants,
    endOnEarlierRefusal,
  ],
  createScope: createScriptScope,
  anchorsFaultsToScript: true,
  isTestOutcome: (error) => !isAuthoringError(error),
  suggestCauses: (cluster, failure) => [
    ...describeMissingOperators(cluster, failure),
    ...describeStartFailures(cluster),
    ...describeHiddenVolumes(cluster),
  ],
  lateFailureRemedy: 'set "lookAhead"',
  afterSettling: finishRealTraffic,
  beforeLookAhead: (run, { extent }) => watchForLateCrash(run, { continuesInFork: extent === 'minimum' }),
  beforeFinish: confirmConnection,
}
