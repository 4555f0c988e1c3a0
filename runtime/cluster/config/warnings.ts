/**
 * The table of all warnings that a test can get, and the option `warnings`, which says what to do about each of them.
 *
 * A warning has an ID, which is a key of `WARNINGS` and may have a subject after a colon, as in `unseen-step:restart`.
 * With `warnings: { '*': 'fail', 'unseen-step': 'off' }`, `getWarningLevel` returns `'off'` for that ID, and `'fail'`
 * for `regression`. The code that detects a problem writes the warning's message. The table holds only the general
 * explanation, from which `npm run update` generates docs/reference/warnings.md.
 */

import * as v from 'valibot'
import { findSimilarName } from '#actor-model/base/nearest'
import { isRecord } from '#base/collections/records'
import { mapOf, oneOf } from '#base/schema'
import { printNotice } from '#runtime/inspection/redaction/log'

export interface WarningDefinition {
  /** The section of the reference. */
  readonly group: 'Conditions' | 'Setup' | 'Models' | 'Fault searches' | 'Operators' | 'Command line'
  /** What has happened and why it matters, as a paragraph of Markdown. */
  readonly meaning: string
  /** What to do about it. */
  readonly cure: string
  /**
   * When the warning proves that a check could not have failed: `'always'`, or the end of the sentence "The test is
   * inconclusive if …". Absent if it never does. The code that raises the warning decides, by setting `isVoid`.
   */
  readonly voidIf?: string
  /** What may follow the ID after a colon, such as "the name of the condition". Absent if nothing may. */
  readonly subject?: string
}

const CONDITION = 'the name of the condition'
const STATE = 'the name of the state'

export const WARNINGS = {
  'constant-condition': {
    group: 'Conditions',
    meaning:
      'A condition read nothing from the cluster, and its result never changed. It probably uses an object, a list or a snapshot that was fetched earlier, and such values do not update.',
    cure: "Query the cluster inside the condition, as in `(c) => c.deployment('web').available`.",
    voidIf:
      "nothing could have changed the result: the test has no callback, such as a subscriber or a controller, and stores nothing that it reads from the cluster while the condition applies. A model's state may say with `() => true` that it has nothing to check",
    subject: CONDITION,
  },
  'stopped-actor': {
    group: 'Conditions',
    meaning:
      'A condition read an actor, such as a kubelet, that was not running. A stopped actor matches no state, so a condition such as "the actor is not in the state `failed`" is true for that reason alone.',
    cure: 'If the actor is meant to stop, first call `stop()` on the result of `always()`. If another actor replaces it, query that actor inside the condition. If its host is off, power the host on first. If the actor may rightly be stopped, check the `status` of its snapshot.',
    voidIf:
      'the actor has not run since a command or fault, and no other check follows that command or fault. An `always` condition that saw the actor run while time passed gets only the warning',
    subject: CONDITION,
  },
  'unseen-state': {
    group: 'Conditions',
    meaning:
      'An `always` condition asked whether an actor is in a certain state. The actor entered and left that state while it handled a single event, so no snapshot shows the state, and the condition could not notice it.',
    cure: 'Count how often the state was entered, with `cluster.actor(name).countEntries(state)`.',
    voidIf: 'always',
    subject: CONDITION,
  },
  'wrong-namespace': {
    group: 'Conditions',
    meaning:
      'A condition, a `runUntil` or an assertion listed objects in a namespace that never had any of that kind, while another namespace did. Or a check read the output of `kubectl get` for a namespace that never existed.',
    voidIf:
      'the check searched the list, with a selector or a method such as `every` or `filter`, and nothing tried to create such an object in that namespace. It is also inconclusive if the namespace never existed',
    cure: "Pass the right namespace to the query, as in `c.pods({ namespace: 'shop' })`. To assert that a namespace has no such object, use `exists`, the `length` of the whole list, or `kubectl get` with `--namespace`.",
    subject: CONDITION,
  },
  'empty-list': {
    group: 'Conditions',
    meaning:
      "An assertion, a wait or the condition of a model's state rested on `every(…)` over an empty `nodes()`, or over the empty pods of a workload that wants some. `every` is true for an empty list, so no item was checked.",
    voidIf:
      'a healthy pod or node could have satisfied the check. "No pod is ready" is rightly true without pods, so it gets only the warning. So does an assertion on a list that the test sees with items later, and a wait with `stableFor: 0` on a list that had items before',
    cure: 'Also require an item, as in `pods.length > 0 && pods.every(…)`. If the list may be empty, write `pods.length === 0 || pods.every(…)`.',
    subject: CONDITION,
  },
  'cumulative-traffic': {
    group: 'Conditions',
    meaning:
      'An `eventually` condition was true at once, because the totals of `traffic()` include the requests from before your last command or fault. The condition would pass even if every new request failed.',
    cure: "Read only the recent requests, as in `requests.last('30s').succeeded`.",
    voidIf:
      "the test function has not read the traffic's counters, or has let no time pass since its last command or fault. Otherwise the condition may be comparing the totals with earlier ones",
    subject: CONDITION,
  },
  regression: {
    group: 'Conditions',
    meaning:
      'An `eventually` condition passed, and later became false again, although the test gave no further command or fault.',
    cure: 'Look at the change that the warning names. To make this fail the test, add an `always` condition with the same check after the `eventually` call.',
    subject: CONDITION,
  },
  'stale-status': {
    group: 'Conditions',
    meaning:
      'An `always` condition, a `runUntil` or an assertion read a status that nothing was updating, because your test had stopped a controller or the control plane. You also get this warning if an `always` condition is still active when the test ends with the control plane down. See [which statuses are examined](../concepts/verdicts.md#a-stale-status-proves-nothing).',
    voidIf:
      'the value that the check read was wrong. For an assertion, that value must be the last one that the test read, because an earlier one may only have been printed. A wrong `restarts` or `phase` of a pod gets only the warning if the control plane is back at the end of the test',
    cure: "End the fault before the check, or check the requests from `traffic()` in place of a status. To test that a status is frozen, read the workload's `pods` in the same check.",
    subject: CONDITION,
  },
  'unreached-sometimes': {
    group: 'Conditions',
    meaning:
      'A `sometimes` condition was never true in the only run that was made. The full test fails if none of its runs makes the condition true.',
    cure: 'Run the test with all its seeds and faults, with `orrery test` or `scenarioTest`.',
    subject: CONDITION,
  },
  'early-assertion': {
    group: 'Conditions',
    meaning:
      'The last check of the test saw an old value, because the last command or fault had not taken effect yet. That check was an assertion, a `runUntil` that was true at once, or an `always` that was stopped at once.',
    cure: 'Use `eventually` to wait for the new value, or `always` to require that the old value stays. Stop an `always` only after waiting for the effect.',
    voidIf:
      'no time passed between the command or fault and the check, and nothing that the check read had changed. An `always` that began earlier gets only the warning',
  },
  'unchecked-action': {
    group: 'Conditions',
    meaning: 'The test ends with a command or a fault, and nothing checks its effect.',
    cure: 'Add `eventually(…)` or `waitForReady()` after the last command or fault.',
  },
  'late-crash': {
    group: 'Conditions',
    meaning:
      'A container crashed, and no condition of the test noticed. Either it first crashed after your test had ended, or its liveness probe killed it while `eventually` was checking that a condition stays true.',
    cure: "Find out why the container crashes. To make a crash fail the test, add `always('no restarts', (c) => c.pods().every((pod) => pod.restarts === 0))`.",
    subject: 'the workload, such as `Deployment/default/web`',
  },
  'short-look-ahead': {
    group: 'Conditions',
    meaning:
      'The cluster was so busy that [the look-ahead](../concepts/waiting.md#choose-how-far-to-look-ahead), which catches failures after your test ends, reached its limit on work. It stopped within ten simulated minutes, before a timer that was already set, or before it had finished checking an `always` condition that reads the clock.',
    cure: "Set how long to keep running, such as `lookAhead: '24h'` (`--look-ahead 24h`). The work limit then does not apply.",
  },
  'unread-traffic': {
    group: 'Conditions',
    meaning:
      'The test sent requests with `traffic()`, but could not have noticed that they fail. It never read their results, read only their latency, or read the results too early, when at most one request had finished. A failed request does not fail a test by itself.',
    cure: 'Keep the result of `traffic()`, and check its `failed` count after time has passed, or in an `always` condition.',
    voidIf:
      'the test has no other check after the first command or fault during the traffic. If the traffic was never read and no request failed, the test must have no check since the traffic started',
    subject: 'the host of the URL',
  },
  'no-data': {
    group: 'Conditions',
    meaning:
      'An `always` condition that reads `requests.last(…)` is skipped while there are no recent requests. Either such a condition was skipped for the whole time after a command or fault. Or the traffic had already sent all its `requests` before the command or fault, and the later checks read only its counters.',
    cure: 'Keep the traffic running. Or end the condition before that change, by calling `stop()` on the result of `always()`.',
    voidIf:
      'the condition was skipped, or the finished traffic cannot have tested anything else. It may have if, for example, an `always` condition watched it, a request failed, or it started after a fault',
    subject: 'the name of the condition or, for traffic that was used up, the host of the URL',
  },
  'timing-gap': {
    group: 'Conditions',
    meaning:
      'A command, a fault, or the start or stop of traffic [waited for the stability window](../concepts/waiting.md#your-next-change-waits-for-the-stability-window) of `eventually`. During that wait, a workload or the traffic changed, or a number that the test had just read, such as `cluster.now`. Of a workload, only the numbers of ready and finished pods are compared, so a rollout that ends during the wait may go unnoticed. You also get this warning if traffic paused because the workload that sends it had no running pod.',
    voidIf:
      'the test read a counter of `traffic()` just before the wait, the counter changed during the wait, and a later check read that counter again',
    cure: "If the wait is fine, state its length in the `eventually` call, such as `{ stableFor: '1m' }`. To act without waiting, pass `{ stableFor: 0 }`. If you have read a number, call `run('1m')` before you read it. If traffic paused, send it from a workload that keeps running.",
    subject: 'the name of the `eventually` condition or, for traffic, the host of the URL',
  },
  'redirected-traffic': {
    group: 'Conditions',
    meaning:
      'The only successful requests of a `traffic()` call were redirects, such as from HTTP to HTTPS. Redirects are not followed, so the requests never reached your pods.',
    cure: 'Send the traffic to the URL that the redirect leads to. To test the redirect itself, check the `status` that `request()` returns.',
    voidIf: "the test has read neither the traffic's `lastResult` nor its `history`, which show the status",
    subject: 'the host of the URL',
  },
  'unchecked-guards': {
    group: 'Conditions',
    meaning:
      'The state machine that you gave to `conformsTo` or `orrery conform` has guards. The check cannot evaluate guards, so it allowed every guarded transition.',
    cure: 'Check what the guards require with an `always` condition, and then turn this warning off.',
  },

  'unused-profile': {
    group: 'Setup',
    meaning:
      'An entry of the `images` option matched no container of any pod or pod template. Or a call or a DNS lookup reached a container that [has to ignore](container-behaviour.md#slow-calls) its `requestTime` or `cpuPerRequest`.',
    cure: 'Correct the `image` or the `command` of the entry, or remove the entry. Set an ignored key to 0, and inject a fault instead.',
    voidIf:
      "a key was ignored, or if no container has the entry's repository, but one has the same name in another registry or path, or the name with a typo",
    subject: 'the `image` of the entry or, for an ignored key, of the container',
  },
  'broken-reference': {
    group: 'Setup',
    meaning: 'An object [refers to something](#references) that never existed during the test, or never fitted.',
    cure: 'Correct the reference. If your platform supplies the missing object, list it under the option `provided`, add it to the test, or turn the warning off for the object that refers to it.',
    subject: 'the object that has the reference, such as `Ingress/default/web`',
  },
  'unwritable-disk': {
    group: 'Setup',
    meaning:
      'A container probably [cannot use a new disk of your cloud](findings.md#unwritable-disk), although the simulator has let it.',
    cure: 'Set `fsGroup` in the pod, or keep the data of PostgreSQL in a directory below the mount, with `PGDATA`.',
    subject: 'the workload, such as `StatefulSet/default/db`',
  },
  'missing-topology': {
    group: 'Setup',
    meaning:
      "A topology spread constraint, or a required pod affinity or anti-affinity, has a `topologyKey` that no node ever had as a label. The default nodes have no zone and no region. Without the label, an anti-affinity keeps no pods apart, `ScheduleAnyway` spreads nothing, and an affinity or `DoNotSchedule` lets the pod run nowhere. You also get this warning if the pods of a workload could share a ReadWriteOnce claim only because the simulator's local storage put them on one node. With a cloud's disk, a pod on another node would fail with a Multi-Attach error.",
    cure: 'For a zone or a region, set the cluster option `zones`, or pass `--zones`. For another key, correct its spelling, or give the nodes that label with `labels` in the `nodePools` option. For a claim, set the cluster option `cloud` if your cluster has the disks of a cloud.',
    subject:
      'the key, such as `topology.kubernetes.io/zone`, or the claim, such as `PersistentVolumeClaim/default/data`',
  },
  'undeclared-port': {
    group: 'Setup',
    meaning:
      'A request or a probe used a port that is not among the ports that the pod declares. It succeeded only because the simulator assumed that the port is open.',
    cure: "Correct the Service's `targetPort` or the probe's port, or declare the port as a `containerPort`.",
    subject: 'the Service, or the workload of the probe, such as `Service/default/web`',
  },
  'undeclared-dependency': {
    group: 'Setup',
    meaning:
      'A container answered a request of your test or completed a Job, although a host that its settings name, such as its database, was down or blocked. The simulator assumed that the container calls nothing. You also get this warning for an entry of `dependsOn` that had no effect.',
    cure: 'List what the container calls under `dependsOn` in the `images` option; the warning shows the entry to add. If the container needs no other server, write `dependsOn: []`. If an address comes from a Secret that your manifests lack, give its key [a stand-in value](inputs.md#stand-in-values).',
    voidIf: 'the host or the port of an entry of `dependsOn` comes from a placeholder, so that the call is never made',
    subject: 'the workload, such as `Deployment/default/api`',
  },
  'guessed-peer': {
    group: 'Setup',
    meaning:
      'A NetworkPolicy admitted a connection only because of [something that the simulator assumed](network.md#policies-for-another-platform): that an `ipBlock` contains the addresses of your pods, or that a rule without ports covers your DNS server. If that is wrong, your real cluster denies the connection.',
    cure: 'Select pods by their labels, and give DNS a rule for port 53. If the rule is right for your cluster, turn the warning off for that policy.',
    subject: 'the policy, such as `NetworkPolicy/default/web`',
  },
  'unenforced-policy': {
    group: 'Setup',
    meaning:
      "The sender or receiver of a request is selected by a policy that the simulator does not enforce: one of Cilium's or Calico's own kinds, an AdminNetworkPolicy or a ClusterNetworkPolicy. A real cluster may block the request.",
    cure: 'Write the rules as a NetworkPolicy, leave the policy out of the test, or run the test on a real cluster.',
    voidIf:
      'the test itself sent the request, with `request`, `traffic`, `kubectl exec` or `kubectl run -i`, and the policy either has a rule that denies, or isolates the pod. Isolation does not count if a NetworkPolicy selects the pod in that direction, or if another policy allows everything',
    subject: 'the policy, such as `CiliumNetworkPolicy/default/web`',
  },
  'written-object': {
    group: 'Setup',
    meaning:
      'A Secret or ConfigMap was missing from your manifests. A workload is given its name, so the simulator [assumed that this workload creates it](inputs.md#objects-that-a-program-writes), and made up a placeholder. If nothing creates the object, the pods that need it will not start on a real cluster.',
    cure: 'If the workload creates the object, list the object under `creates` in the `images` option or the `orrery.dev/behaviour` annotation. Otherwise add the object to your manifests.',
    subject: 'the object, such as `Secret/default/tls`',
  },
  'stored-data': {
    group: 'Setup',
    meaning:
      'The test depends on [data in a volume](container-behaviour.md#what-a-volume-has-stored) that would be different on a real cluster. Either a database was started with a new password on existing data, and the real image would keep the old password. Or the test read files that a shell script may have changed, in a part that the simulator could not run.',
    cure: 'For a database, keep the password the same across upgrades and installations. For files, move the commands that write them to a shell script that the simulator can run in full.',
    subject: 'the workload that started or was read, such as `StatefulSet/default/db`',
  },
  'unused-code': {
    group: 'Setup',
    meaning:
      'Your controller, webhook function or external system was never called, or the test set a real timer such as `setTimeout`, which does not fire while simulated time passes.',
    cure: "Create an object that your controller or webhook handles, and check the rules of the webhook's configuration. In place of a real timer, call `run('30s')` and then act, or use a timer of RxJS.",
    subject: 'the name of the controller, webhook or external system, or `setTimeout`, `setInterval` or `setImmediate`',
  },
  'failing-code': {
    group: 'Setup',
    meaning:
      'Your controller, webhook function, `fromClient` function or `runKubectl` command failed every time that it ran, or all list requests of a `fromWatch` actor were rejected.',
    cure: 'Correct the cause of the error that the warning shows. If the code fails on purpose, also give it one input for which it succeeds.',
    voidIf:
      'the errors cannot come from a fault that rejects requests. A webhook with `failurePolicy: Ignore` gets only the warning',
  },
  'unfired-fault': {
    group: 'Setup',
    meaning:
      'A fault that your test asked for never fired, for example because its target was already down, or because the test ended or stopped the fault before its start.',
    cure: 'Check the target of the fault, and let time pass beyond its `start`.',
    voidIf: 'always',
  },
  kubectl: {
    group: 'Setup',
    meaning:
      '`apply`, kubectl or Helm printed a warning, for example about a deprecated API, about `memory: 256m`, or about an object that a chart renders twice. Or a kubectl command selected no object.',
    voidIf:
      'a command that changes objects selected none, and a check follows it. A `delete` that only tidies up is exempt: one for finished pods, for objects that are gone already, or for a kind of which the test has no object',
    cure: 'Correct the command or the manifest. If `kubectl delete` may rightly find nothing to delete, add `--ignore-not-found`.',
    subject: 'the verb, such as `apply` or `install`',
  },
  program: {
    group: 'Setup',
    meaning:
      "Your Node.js program emitted a warning in its pod. Or it used a feature in which a fake server, such as the simulator's database, differs from the real one.",
    cure: 'Read the message, and correct your Node.js program if the message applies to it. Otherwise turn the warning off.',
  },
  'upstream-bug': {
    group: 'Setup',
    meaning:
      'The run met a known bug of Kubernetes itself. The simulator reproduces the bug on purpose, because a real cluster of that version has it too.',
    cure: 'Read the Kubernetes issue that the warning links to. If your application can live with the bug, turn the warning off.',
  },

  'unseen-step': {
    group: 'Models',
    meaning:
      "The conditions of the next state are true even without the event that leads there, so the test would pass if the event's function did nothing. For an `after` timer, the warning means that no condition changed when the timer was due.",
    cure: 'In `states`, make the next state check something that is false until the event has happened. If your model checks answers (`meta.answer`), add an event whose answer differs between the two states. If the event should change nothing, turn the warning off for that event.',
    subject: 'the type of the event',
  },
  'state-lapse': {
    group: 'Models',
    meaning:
      "The condition of a state was false for a while, during an event that does not leave that state in your model. Such an event moves between the state's children, has no target, or is ignored.",
    cure: "To make this fail the test, add the condition to the model's `always`. If the interruption is intended, make the state itself the target of the transition.",
    subject: STATE,
  },
  'short-lived-state': {
    group: 'Models',
    meaning:
      'A path of your model ended in a state, and the condition of that state turned false within ten simulated minutes, with no further event.',
    cure: 'Find out what ended the state. If it is meant to end by itself, give it an `after` transition.',
    subject: STATE,
  },
  'impure-guard': {
    group: 'Models',
    meaning:
      'A guard of your model reads the clock or a random number. The paths to test are generated with one fixed time and one random value, so they may miss an outcome of the guard.',
    cure: 'Use `after` for a deadline, or send the time or the random value in an event.',
  },
  'timer-order': {
    group: 'Models',
    meaning:
      'The path generator could not keep track of when each `after` timer of your model is due. A path may therefore fire the timers in an order that their delays make impossible, and fail although your system is correct. With the option `advance`, such a path ends early instead, and its remaining steps are not tested.',
    cure: 'Leave a short, repeating timer out of the model, or exclude the impossible orders with `traversal.filterEvents`.',
  },
  'refused-events': {
    group: 'Models',
    meaning:
      'A guard of your model refuses an event in some state, and no path sends the event there. The test would pass even if your system wrongly accepted the event.',
    cure: 'Set `sendIgnoredEvents: true` to send such events too. If the guards only keep the model small, set `sendIgnoredEvents: false`.',
  },
  'untaken-transitions': {
    group: 'Models',
    meaning:
      'No path takes one of the transitions of your model, although the paths reach the states at both of its ends. Usually its guard is false for every payload that was tried.',
    cure: 'Add an entry to `payloads` that satisfies the guard, or list the event in `allowUnreached`.',
  },
  'missed-state': {
    group: 'Models',
    meaning:
      'In a run with injected faults, an `after` timer ended a state of your model while the run was waiting for a fault to end. The conditions and assertions of that state were skipped in that run. With the option `overlap`, this warning also names a path whose last command the cluster refused in every run with faults.',
    cure: 'Use shorter faults, or give the state a longer `after` delay. For a refused command, let the action cope with unfinished work, as `kubectl delete --ignore-not-found` does.',
  },
  'ignored-cluster': {
    group: 'Models',
    meaning:
      'The `setup` function of your model returned an object with a cluster in a field that is not named `cluster`. No simulated time passes in such a cluster, so it was neither waited for nor checked.',
    cure: 'Name the field `cluster`.',
    voidIf: 'always',
  },
  'ignored-options': {
    group: 'Models',
    meaning:
      'Some options that you set had no effect. For example, `within` cannot apply to a model whose system has no cluster or clock, and the cluster options of the config file do not apply to a model.',
    cure: 'Remove the options that the warning lists, or set them in the place that it names.',
  },

  'untried-faults': {
    group: 'Fault searches',
    meaning:
      'The option `budget`, which limits the number of runs, ended the test before it had tried all faults or seeds.',
    cure: 'Raise `budget` (`--budget`).',
  },
  'no-fault-tested': {
    group: 'Fault searches',
    meaning:
      'The test was meant to run under random faults, but none fired at a time when a condition could notice it. Random faults start only while your test function lets time pass, and not while `eventually` waits.',
    cure: "Let time pass in the test function, for example with `run('2m')`, or make faults more frequent with `every` (`--every`).",
  },
  'no-random-fault': {
    group: 'Fault searches',
    meaning:
      'The faults at the calls and timers of your own code were tested. The test has also asked for random faults, but [none of those fired](#no-fault-tested).',
    cure: "Let time pass in the test function, for example with `run('2m')`, or make faults more frequent with `every` (`--every`).",
  },
  'spared-code': {
    group: 'Fault searches',
    meaning:
      'Faults were injected, but none of them hit your controllers, your Node.js programs or the actors that you spawned.',
    cure: 'Let time pass while your code is running, raise `seeds` (`--seeds`), or choose kinds of faults that can hit your code.',
  },
  'uncompared-state': {
    group: 'Fault searches',
    meaning:
      'A systematic search (`--systematic`) compares the final objects of each run with those of a run without faults. It could not do so for some runs or some fields, usually because values keep changing even without faults. Damage there would go unnoticed.',
    cure: 'List the fields that keep changing in `ignoredFields` (`--ignore-fields`), and check the fields that matter with a condition.',
  },
  'unready-without-faults': {
    group: 'Fault searches',
    meaning:
      'A custom resource, or a workload that your controller manages, was not ready even at the end of the run without faults. Faults are injected only into the work that this run did, so whatever your controller does once the object is ready was not tested.',
    cure: 'Add what the object is waiting for to the test, or let the test wait until the object is ready.',
  },
  'unused-entry': {
    group: 'Fault searches',
    meaning:
      'An entry in your list of accepted findings (`--accepted`), or in the `suppress` setting of `orrery check`, matches no finding. If the entry stays, it may hide the problem when it returns.',
    cure: 'Remove the entry if the problem is fixed. Otherwise correct the entry.',
  },

  'operator-restarted': {
    group: 'Operators',
    meaning:
      'Your operator stopped sending requests although it had work left, so the test restarted it to make it reconcile. The operator may only have been waiting for a long timer, but a restart also hides a missing requeue or watch.',
    cure: "Make the operator's timers shorter than `--requeue-time`, or raise `--requeue-time`.",
  },
  'operator-exited': {
    group: 'Operators',
    meaning: "Your operator's process exited after a fault. The test restarted it, as Kubernetes would.",
    cure: "Handle the error at the end of the operator's log, which the warning shows. If the exit is intended, as after a lost leader election, turn the warning off.",
  },
  'operator-busy': {
    group: 'Operators',
    meaning:
      "Your operator's timers kept causing changes, so the test stopped waiting for the operator to become idle. The test may have judged a state that was not final.",
    cure: 'Make the operator write only when the desired state differs from the present one.',
  },
  'operator-events-denied': {
    group: 'Operators',
    meaning: 'Your operator tried to record a Kubernetes Event, and RBAC forbade it.',
    cure: "Allow the verbs `create` and `patch` on `events` in the operator's Role or ClusterRole.",
  },
  'unmatched-name': {
    group: 'Operators',
    meaning:
      'A label selector in `fromWatch` or `client.list` never matched, and looks like a misspelling of a label that objects had. Or your model ran with `--operator`, and queried an object that never existed on one of its paths. The name may be misspelt, or another path may create the object.',
    cure: 'Correct the selector or the name. If another path creates the object, turn the warning off.',
  },

  'skipped-tests': {
    group: 'Command line',
    meaning:
      'Some tests in the file did not run. `orrery test` runs only scenarios and models, and `orrery run` only scenarios. Both leave out what `skip` or `only` excludes.',
    cure: 'Run the file with its test runner, such as vitest, and remove any `skip` or `only`.',
  },
  'untested-object': {
    group: 'Command line',
    meaning:
      '`orrery run` or `orrery check` could not test an object, such as a workload that has no pods. Any test also warns of a Flux or Argo CD application that was not rendered.',
    cure: "Follow the warning's advice, such as giving a Deployment a replica. `orrery check` only counts most of these cases in its line `Not checked`, unless you set this warning to `fail`.",
  },
  'late-exit': {
    group: 'Command line',
    meaning:
      'Under `orrery run` or `orrery check`, a container exited with code 0 after the workloads were ready, and Kubernetes restarted it. The usual cause is a command such as `sleep 3600`.',
    cure: 'Give the container a command that does not end, such as `sleep infinity`, or run it as a Job.',
  },
  'changed-replay': {
    group: 'Command line',
    meaning:
      'The run of `orrery replay` differs from the recording, because the test, your Node.js program or the build of kube-orrery has changed. The verdict is that of the new run.',
    cure: 'Nothing needs to change if you are checking a fix. To see the original failure, replay with the code that was recorded.',
  },
} as const satisfies Readonly<Record<string, WarningDefinition>>

/** A kind of warning, without a subject. */
export type WarningName = keyof typeof WARNINGS

/**
 * The ID of a warning, which it prints in square brackets. An ID such as `unseen-step` means every warning of that
 * kind, and `unseen-step:restart` means only the one about `restart`.
 */
export type WarningId = WarningName | `${WarningName}:${string}`

/** `'warn'` prints a warning, `'fail'` makes it fail the test, and `'off'` drops it. */
export type WarningLevel = 'warn' | 'fail' | 'off'

/**
 * What to do about each warning, by its ID. A specific ID such as `unseen-step:restart` takes precedence over
 * `unseen-step`, which takes precedence over `*`. Without a level, a warning is printed, and makes the test inconclusive if it proves that a check could not have failed. See docs/reference/warnings.md.
 *
 * @example
 * { '*': 'fail', 'unseen-step:restart': 'off' }
 */
export type WarningLevels = { readonly [Id in WarningId | '*']?: WarningLevel }

/** Splits an ID at its first colon. A subject may have further ones, as an image does. */
export function parseWarningId(id: string): { readonly name: string; readonly subject: string | undefined } {
  const colon = id.indexOf(':')
  if (colon < 0) return { name: id, subject: undefined }
  return { name: id.slice(0, colon), subject: id.slice(colon + 1) }
}

/** Combines the option from several places. For the same ID, a later one takes precedence. */
export function mergeWarningLevels(...sources: readonly (WarningLevels | undefined)[]): WarningLevels | undefined {
  const given = sources.filter((levels) => levels !== undefined)
  // A single value is passed on as it is, so that validation can still reject one that is not an object.
  return given.length > 1 ? Object.assign({}, ...given) : given[0]
}

/** Returns the level of the most specific entry that matches the ID. */
export function getWarningLevel(levels: WarningLevels | undefined, id: WarningId): WarningLevel {
  const name = parseWarningId(id).name as WarningName
  return levels?.[id] ?? levels?.[name] ?? levels?.['*'] ?? 'warn'
}

/** Whether the work of finding a warning is needed: it is on, at least for some subject. */
export function isWarningOn(levels: WarningLevels | undefined, id: WarningId): boolean {
  if (getWarningLevel(levels, id) !== 'off') return true
  return Object.entries(levels ?? {}).some(([key, level]) => key.startsWith(`${id}:`) && level !== 'off')
}

function suggestId(name: string): string {
  const similar = findSimilarName(name, Object.keys(WARNINGS))
  const suggestion = similar === undefined ? '' : `Did you mean "${similar}"? `
  return `${suggestion}The IDs are listed in docs/reference/warnings.md.`
}

function findIdProblem(id: string): string | undefined {
  if (id === '*') return undefined
  const { name, subject } = parseWarningId(id)
  if (!Object.hasOwn(WARNINGS, name)) return `there is no warning "${name}". ${suggestId(name)}`
  if (subject === undefined) return undefined
  const definition: WarningDefinition = WARNINGS[name as WarningName]
  if (definition.subject === undefined) return `the warning "${name}" has no subject. Remove ":${subject}".`
  if (subject === '' || subject === '*') return `to mean every subject, write only "${name}".`
  return undefined
}

const idSchema = v.pipe(
  v.string(),
  v.check(
    (id) => findIdProblem(id) === undefined,
    ({ input }) => findIdProblem(input) as string,
  ),
)

/**
 * Drops each entry that turns off an unknown warning, with a notice, so that a release can retire a warning. Any other
 * level stays an error, because the user would rely on a check that does not happen.
 */
function dropUnknownOffEntries(levels: unknown): unknown {
  if (!isRecord(levels)) return levels
  const unknownIds = Object.keys(levels).filter((id) => {
    const { name } = parseWarningId(id)
    // A pattern such as `late-*` was never an ID, and the name must be safe to print.
    return levels[id] === 'off' && /^[\w-]+$/.test(name) && !Object.hasOwn(WARNINGS, name)
  })
  for (const id of unknownIds) {
    const { name } = parseWarningId(id)
    printNotice(`There is no warning "${name}", so turning it off has no effect. ${suggestId(name)}`)
  }
  if (unknownIds.length === 0) return levels
  return Object.fromEntries(Object.entries(levels).filter(([id]) => !unknownIds.includes(id)))
}

const knownLevelsSchema = mapOf(oneOf(['warn', 'fail', 'off']), idSchema)

export const warningLevelsSchema: v.GenericSchema<WarningLevels> = {
  ...knownLevelsSchema,
  '~run': ({ value }, config) => knownLevelsSchema['~run']({ value: dropUnknownOffEntries(value) }, config),
}

/**
 * The key under which `loadConfig` adds the config file's `warnings` to the cluster options that it returns. They are an
 * option of the test, which takes them from there. A symbol survives `{ ...options }`, and no validation sees it.
 */
export const CONFIGURED_WARNINGS = Symbol.for('kube-orrery.configured-warnings')

/** Gives a test the `warnings` of the config file from which its cluster options came. Its own take precedence. */
export function withConfiguredWarnings<Test extends { readonly warnings?: WarningLevels | undefined }>(
  test: Test,
  clusterOptions: unknown,
): Test {
  const configured: WarningLevels | undefined = Object(clusterOptions)[CONFIGURED_WARNINGS]
  return configured === undefined ? test : { ...test, warnings: mergeWarningLevels(configured, test.warnings) }
}

/** By the resolved options of a cluster, which its forks share. */
const configuredWarningsOfClusters = new WeakMap<object, WarningLevels>()

/** Remembers the config file's `warnings` for a model whose `setup` has created the cluster from these options. */
export function noteConfiguredWarnings(cluster: { readonly options: object }, givenOptions: object): void {
  const configured: WarningLevels | undefined = Reflect.get(givenOptions, CONFIGURED_WARNINGS)
  if (configured !== undefined) configuredWarningsOfClusters.set(cluster.options, configured)
}

/** Returns the `warnings` of the config file from which `createCluster` got its options, if any. */
export const findConfiguredWarnings = (cluster: { readonly options: object }): WarningLevels | undefined =>
  configuredWarningsOfClusters.get(cluster.options)
