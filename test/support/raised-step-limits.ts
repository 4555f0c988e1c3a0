/**
 * The tests that may take more steps than the default limit of `step-limits.ts`. They are listed here and not in their
 * own files, because users copy the examples' tests, and because a reviewer can then see what CI spends its time on.
 *
 * A test takes a few thousand steps more if it is the first in its process to boot its cluster, so leave some room.
 */
export interface RaisedStepLimit {
  /** The path of the test's file, relative to the repository. */
  readonly file: string
  /** Matches the titles of the tests, including those of their suites. */
  readonly tests: RegExp
  /** The limit of each test. */
  readonly steps: number
  /** Why fewer steps would not show the same. */
  readonly reason: string
}

const FAILING_SEARCH = 'The test runs a search, which repeats a scenario under many faults, and shrinks what it finds.'
const PASSING_SEARCH = 'The test runs a search that finds no failure, and so does not stop early.'
const MANIFEST_CHECK = 'A check deploys its manifests, and then observes each experiment until the cluster has settled.'
const TWO_CHECKS = 'The test checks a faulty and a sound input, and each check deploys them and runs an experiment.'
const PATCH_CHECK = 'The check runs its experiments, and repeats them to verify each patch that it suggests.'
const LOOK_AHEAD_BUDGET = "The test is about the look-ahead's budget, so it has to use up those steps."
const BUSY_LOOK_AHEAD = 'The cluster never becomes idle, so the default look-ahead uses up its budget of steps.'
const NO_SKIPPING = 'The test compares with a run that skips no idle time.'
const MODEL_PATHS = 'The test runs several paths of a model, each with its stability windows.'
const RECORDING = 'The replay lasts as long as the recording of the real cluster.'
const RECORDING_SEARCH =
  'A search follows if a stored run no longer matches its recording. `npm run reference -- --update` stores new runs.'

export const RAISED_STEP_LIMITS: readonly RaisedStepLimit[] = [
  {
    file: 'test/integration/cli/init/command.test.ts',
    tests: /a hook needs too early/,
    steps: 45_000,
    reason: "The check waits for the hook's timeout.",
  },
  {
    file: 'test/e2e/package/saved-tests.test.ts',
    tests: /is saved$/,
    steps: 80_000,
    reason: 'Saving runs the script again, for up to three wordings of the test.',
  },
  {
    file: 'test/e2e/cli/guides.test.ts',
    tests: /^your-application.md quotes/,
    steps: 60_000,
    reason: 'The guide quotes the report of all cases of checkTest.',
  },
  {
    file: 'test/integration/manifest-check/placement.test.ts',
    tests: /whichever experiments run/,
    steps: 45_000,
    reason: 'The test needs a rollout that gets stuck and the loss of a node in one check.',
  },
  {
    file: 'test/integration/cli/init/verdicts.test.ts',
    tests: /the tests pass/,
    steps: 90_000,
    reason: 'The test runs a whole generated project: the check, a scenario and the paths of a model.',
  },
  {
    file: 'docs/examples/bugs/bugs.test.ts',
    tests: /finds kubernetes#|missed-event exposes/,
    steps: 110_000,
    reason: FAILING_SEARCH,
  },
  {
    file: 'docs/examples/custom-controller/controller.test.ts',
    tests: /with faults/,
    steps: 60_000,
    reason: 'One search finds and shrinks the bug, and the same search then passes with the fix.',
  },
  {
    file: 'docs/examples/lessons/lessons.test.ts',
    tests: /overload/,
    steps: 110_000,
    reason: 'The lesson needs enough requests to overload a container, and each takes steps.',
  },
  {
    file: 'test/integration/cli/inspector/lesson-stops.test.ts',
    tests: /the setup of the file/,
    steps: 55_000,
    reason: 'The file records and replays every built-in lesson once.',
  },
  {
    file: 'docs/examples/starter/upgrade.test.ts',
    tests: /release → rollBack/,
    steps: 50_000,
    reason: 'The starter sends requests throughout two rollouts.',
  },
  {
    file: 'docs/examples/statechart-controllers/controllers.test.ts',
    tests: /the agent drains its node/,
    steps: 40_000,
    reason: PASSING_SEARCH,
  },
  {
    file: 'docs/examples/statechart-controllers/elector.test.ts',
    tests: /a leader that fences its writes passes/,
    steps: 70_000,
    reason: PASSING_SEARCH,
  },
  {
    file: 'test/bench/model-mistakes/catalogue.test.ts',
    tests: /a sound model passes/,
    steps: 50_000,
    reason: MODEL_PATHS,
  },
  {
    file: 'test/bench/step-counts.test.ts',
    tests: /faults-500|check-|sixfold/,
    steps: 120_000,
    reason: 'The test counts the steps of a benchmark, whose size is fixed.',
  },
  {
    file: 'test/e2e/cli/guides.test.ts',
    tests: /^autoscaling\.md quotes/,
    steps: 45_000,
    reason: "The example runs an incident and its fix, each on its own cluster and with the autoscaler's real timers.",
  },
  {
    file: 'test/e2e/cli/guides.test.ts',
    tests: /^check-manifests.md quotes/,
    steps: 600_000,
    reason: 'The guide checks the whole example shop under drains and the loss of nodes.',
  },
  {
    file: 'test/e2e/cli/guides.test.ts',
    tests:
      /^(built-in-machines|check-changes|dependencies|helm|histories|models|scenarios|your-own-controller).md quotes/,
    steps: 140_000,
    reason: 'The test runs an example of a guide as it is written, which is a search, a check or a model.',
  },
  {
    file: 'test/integration/cli/commands/compare.test.ts',
    tests: /^(variants that cannot|a variant's values)/,
    steps: 50_000,
    reason: 'A comparison deploys each variant with five seeds.',
  },
  {
    file: 'test/e2e/cli/invocations.test.ts',
    tests: /^operators > /,
    steps: 80_000,
    reason: 'An operator runs in real time, so the steps of its search vary.',
  },
  {
    file: 'test/e2e/helm/oracle.test.ts',
    tests: /agrees with the real one/,
    steps: 80_000,
    reason: 'The cluster keeps running while the real Helm works, so the steps vary with the speed of the machine.',
  },
  {
    file: 'test/e2e/inspector/frame.test.ts',
    tests: /a failed model is complete/,
    steps: 60_000,
    reason: 'The report needs a model whose failing path has been shrunk.',
  },
  {
    file: 'test/e2e/inspector/map.test.ts',
    tests: /ten nodes and 100 pods/,
    steps: 40_000,
    reason: 'The test is about a large cluster.',
  },
  {
    file: 'test/e2e/inspector/model.test.ts',
    tests: /a report shows the failing path/,
    steps: 70_000,
    reason: 'The report needs a model whose failing path has been shrunk.',
  },
  {
    file: 'test/e2e/kubectl/oracle.test.ts',
    tests: /of the real kubectl/,
    steps: 400_000,
    reason: 'One test runs all the command lines of a file, and its steps vary with the speed of the real kubectl.',
  },
  {
    file: 'test/e2e/operator/search.test.ts',
    tests: /finds |requeue|ignores renewals|shows the (log|fault)/,
    steps: 250_000,
    reason: 'An operator runs in real time, so the steps of its search vary.',
  },
  {
    file: 'test/e2e/serve/state.test.ts',
    tests: /3 control planes|"controlPlanes":3/,
    steps: 50_000,
    reason: 'Raft sends heartbeats while three control planes run, before and after their state is restored.',
  },
  {
    file: 'test/e2e/workers/workers.test.ts',
    tests: /--systematic/,
    steps: 50_000,
    reason: 'The test runs a systematic search on the main thread, to compare with that of the workers.',
  },
  {
    file: 'test/integration/cli/commands/test.test.ts',
    tests: /deliberate race|short failure report/,
    steps: 110_000,
    reason: FAILING_SEARCH,
  },
  {
    file: 'test/integration/cli/input/programs.test.ts',
    tests: /judged again with a repaired program/,
    steps: 50_000,
    reason: 'The replay runs the scenario to its end, including the default look-ahead.',
  },
  {
    file: 'test/integration/cli/testing/jobs/model-jobs.test.ts',
    tests: /a model that survives faults/,
    steps: 40_000,
    reason: PASSING_SEARCH,
  },
  {
    file: 'test/integration/cli/output/canaries.test.ts',
    tests: /no output has a credential/,
    steps: 100_000,
    reason: 'The test runs every command that has an output.',
  },
  {
    file: 'test/integration/cli/testing/test-files/test-file.test.ts',
    tests: /is shrunk and replayed/,
    steps: 80_000,
    reason: FAILING_SEARCH,
  },
  {
    file: 'test/integration/cloud/zone-outage.test.ts',
    tests: /recovers from a zone outage/,
    steps: 40_000,
    reason: 'The whole example shop goes through an outage that outlasts the eviction timeout.',
  },
  {
    file: 'test/integration/convergence/convergence.test.ts',
    tests: /^(deployment|endpointslice) >/,
    steps: 40_000,
    reason: PASSING_SEARCH,
  },
  {
    file: 'test/integration/dependencies/idle-time.test.ts',
    tests: /after a long idle time|hours after the script/,
    steps: 60_000,
    reason: 'The test compares with a run that skips no idle time, or looks hours ahead under traffic.',
  },
  {
    file: 'test/integration/diagrams/component-table.test.ts',
    tests: /the setup of the file/,
    steps: 200_000,
    reason: 'The pictures are compared with sample runs that start every component.',
  },
  {
    file: 'test/integration/diagrams/flow-runs.test.ts',
    tests: /every main flow/,
    steps: 120_000,
    reason: 'The stories together take the main flow of every machine.',
  },
  {
    file: 'test/integration/diagrams/guide-pictures.test.ts',
    tests: /^surge\.svg/,
    steps: 80_000,
    reason: 'The picture needs two minutes of requests, and a pod autoscaler that measures for twenty.',
  },
  {
    file: 'test/integration/equivalence/clusters.test.ts',
    tests: /the XState engine computes every step/,
    steps: 50_000,
    reason: 'The same run is computed by both engines.',
  },
  {
    file: 'test/integration/equivalence/machines.test.ts',
    tests: /the setup of the file/,
    steps: 270_000,
    reason: 'The sample runs supply real inputs for every machine.',
  },
  {
    file: 'test/integration/etcd/control-planes.test.ts',
    tests: /are replaced under|leaves a learner|a replacement takes/,
    steps: 90_000,
    reason: 'Raft sends heartbeats throughout the minutes that a change of members takes.',
  },
  {
    file: 'test/integration/etcd/generate-schedule.test.ts',
    tests: /stay linearizable|is detected within/,
    steps: 70_000,
    reason: 'The test runs many random schedules of requests and faults against a cluster of etcd members.',
  },
  {
    file: 'test/integration/etcd/maintenance.test.ts',
    tests: /skipping idle time does not change/,
    steps: 50_000,
    reason: NO_SKIPPING,
  },
  {
    file: 'test/integration/explanations/causes.test.ts',
    tests: /generated case 15/,
    steps: 40_000,
    reason: 'The case runs with its causes alone, with a further fault, and without the faults that are named.',
  },
  { file: 'test/integration/idle-time/cases.test.ts', tests: /skips a good part/, steps: 80_000, reason: NO_SKIPPING },
  {
    file: 'test/integration/idle-time/sleeping-probes.test.ts',
    tests: /with and without sleeping probes/,
    steps: 50_000,
    reason: NO_SKIPPING,
  },
  {
    file: 'test/integration/intent/intent.test.ts',
    tests: /random losses/,
    steps: 70_000,
    reason: "The case is a user's test as it was written, which covers many seeds.",
  },
  {
    file: 'test/integration/runtime/testing/engine/loops/actor-loops.test.ts',
    tests: /keeps creating objects/,
    steps: 40_000,
    reason: 'The actor has to reach the limit that stops it.',
  },
  {
    file: 'test/integration/library/controller-calls.test.ts',
    tests: /reports its work afterwards/,
    steps: 40_000,
    reason: PASSING_SEARCH,
  },
  {
    file: 'test/integration/library/kubectl-callers.test.ts',
    tests: /timed out after 1h10m/,
    steps: 70_000,
    reason: 'The test waits for the default limit of rollout status.',
  },
  {
    file: 'test/integration/library/targets.test.ts',
    tests: /fails by default if it trusts its cache/,
    steps: 80_000,
    reason: FAILING_SEARCH,
  },
  {
    file: 'test/integration/library/verdict-examples.test.ts',
    tests: /traffic whose sender/,
    steps: 50_000,
    reason: BUSY_LOOK_AHEAD,
  },
  {
    file: 'test/integration/library/vitest.test.ts',
    tests: /an object that appears later/,
    steps: 50_000,
    reason: BUSY_LOOK_AHEAD,
  },
  {
    file: 'test/integration/library/warnings.test.ts',
    tests: /a systematic search fails on a warning/,
    steps: 40_000,
    reason: 'The test runs a search to its end, because only then is the warning given.',
  },
  {
    file: 'test/integration/runtime/faults/inside-pods.test.ts',
    tests: /are shrunk/,
    steps: 40_000,
    reason: FAILING_SEARCH,
  },
  {
    file: 'test/integration/runtime/testing/engine/look-ahead/late-failures.test.ts',
    tests: /has used up its steps/,
    steps: 50_000,
    reason: LOOK_AHEAD_BUDGET,
  },
  {
    file: 'test/integration/runtime/testing/engine/look-ahead/late-problems.test.ts',
    tests: /uses up the steps|reads the servers|lacks a ConfigMap|fails a long Job/,
    steps: 50_000,
    reason: 'The test is about a look-ahead in a cluster that stays busy, which takes most or all of its budget.',
  },
  {
    file: 'test/integration/runtime/testing/engine/look-ahead/look-ahead.test.ts',
    tests: /the budget of steps|is n(ever|ot) skipped/,
    steps: 120_000,
    reason: "The test is about the look-ahead's budget, or about work that a look-ahead must not skip.",
  },
  {
    file: 'test/integration/runtime/testing/engine/warnings/late-crashes.test.ts',
    tests: /with an unrelated always/,
    steps: 40_000,
    reason: BUSY_LOOK_AHEAD,
  },
  {
    file: 'test/integration/runtime/testing/search/systematic/failures-and-downtime.test.ts',
    tests: /is not ready, unless|is questioned/,
    steps: 70_000,
    reason: 'The test runs one or two searches, and in each run a workload never becomes ready.',
  },
  {
    file: 'test/integration/runtime/testing/search/systematic/harm.test.ts',
    tests: /the setup of the file/,
    steps: 50_000,
    reason: 'The tests share the results of searches.',
  },
  {
    file: 'test/integration/runtime/testing/search/systematic/races.test.ts',
    tests: /replaces periodically/,
    steps: 40_000,
    reason: PASSING_SEARCH,
  },
  {
    file: 'test/integration/manifest-check/causes.test.ts',
    tests: /appears only with the faulty input/,
    steps: 60_000,
    reason: TWO_CHECKS,
  },
  {
    file: 'test/integration/manifest-check/dependencies.test.ts',
    tests: /the findings for/,
    steps: 70_000,
    reason: MANIFEST_CHECK,
  },
  {
    file: 'test/integration/manifest-check/incidents.test.ts',
    tests: /is found by/,
    steps: 60_000,
    reason: TWO_CHECKS,
  },
  {
    file: 'test/integration/manifest-check/route-pauses.test.ts',
    tests: /the suggested pause suits GKE/,
    steps: 45_000,
    reason: PATCH_CHECK,
  },
  {
    file: 'test/integration/manifest-check/patches.test.ts',
    tests: /patches are verified although/,
    steps: 120_000,
    reason: PATCH_CHECK,
  },
  {
    file: 'test/integration/manifest-check/properties.test.ts',
    tests: /preStop sleep extends|passes every experiment|does not help/,
    steps: 60_000,
    reason: 'The check runs every experiment, or repeats one to verify the patch that it suggests.',
  },
  {
    file: 'test/integration/manifest-check/references.test.ts',
    tests: /its Service is renamed|an error with its namespace/,
    steps: 50_000,
    reason: MANIFEST_CHECK,
  },
  {
    file: 'test/integration/manifest-check/upgrade.test.ts',
    tests: /a claim is renamed/,
    steps: 50_000,
    reason: TWO_CHECKS,
  },
  {
    file: 'test/integration/manifest-check/verdicts.test.ts',
    tests: /no additional pod|only sleeps/,
    steps: 50_000,
    reason: MANIFEST_CHECK,
  },
  {
    file: 'test/integration/model/built-in.test.ts',
    tests: /the coverage has not fallen/,
    steps: 200_000,
    reason:
      'Alone, as in `npm run update`, it records every sample run, and one waits until a node pool retries a launch.',
  },
  {
    file: 'test/integration/model/faults.test.ts',
    tests: /neither the model nor|are shrunk|the shrunk path/,
    steps: 70_000,
    reason: FAILING_SEARCH,
  },
  { file: 'test/integration/model/replay.test.ts', tests: /replayed/, steps: 140_000, reason: FAILING_SEARCH },
  {
    file: 'test/integration/model/starter.test.ts',
    tests: /without preStop/,
    steps: 60_000,
    reason: "The starter's model sends requests throughout its rollouts.",
  },
  {
    file: 'test/integration/model/watches.test.ts',
    tests: /a hold within the budget/,
    steps: 60_000,
    reason: LOOK_AHEAD_BUDGET,
  },
  {
    file: 'test/integration/networking/data-path.test.ts',
    tests: /survives its node/,
    steps: 50_000,
    reason: 'Twenty requests a second are sent until a lost node has left the Service, also in a fork and a replay.',
  },
  {
    file: 'test/integration/nodes/host-loss.test.ts',
    tests: /the setup of the file/,
    steps: 50_000,
    reason: 'The tests share a cluster with three control planes and every add-on, which has to become ready.',
  },
  {
    file: 'test/integration/oracle/oracle.test.ts',
    tests: /^case (0|11)$/,
    steps: 50_000,
    reason: 'The generated case is played for the oracle, and may run again in another front end.',
  },
  {
    file: 'test/integration/recovery/sweep.test.ts',
    tests: /recovers if/,
    steps: 50_000,
    reason: 'The node is interrupted in the middle of an activity, and the checks of its recovery follow.',
  },
  {
    file: 'test/reference/controllers/controllers.test.ts',
    tests: /matches except/,
    steps: 360_000,
    reason: RECORDING_SEARCH,
  },
  { file: 'test/reference/faults/faults.test.ts', tests: /matches except/, steps: 140_000, reason: RECORDING },
  {
    file: 'test/reference/node/node-object.test.ts',
    tests: /the setup of the file/,
    steps: 80_000,
    reason: 'The setup tries seeds and phases until a run agrees with the recording.',
  },
  { file: 'test/reference/node/node.test.ts', tests: /matches except/, steps: 540_000, reason: RECORDING_SEARCH },
]
