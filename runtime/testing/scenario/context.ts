/** What the body of a scenario receives: the methods of its cluster, and the conditions. */

import type { AnyStateMachine, EventFromLogic, EventObject } from 'xstate'
import { rejectExtraArguments } from '#actor-model/options/arguments'
import { type MemberCures, refuseUnknownMembers } from '#actor-model/options/members'
import { UsageError } from '#actor-model/options/usage-error'
import type { ApiObject } from '#protocol/objects'
import { Cluster } from '#runtime/cluster/cluster'
import { CLUSTER_CURES, INTERNAL_CLUSTER_MEMBERS } from '#runtime/cluster/guessed-members'
import type { Traffic } from '#runtime/cluster/traffic/traffic'
import type { WaitOptions } from '#runtime/cluster/waits/waiting'
import type { ObjectReference } from '#runtime/cluster-state/names/object-name'
import type { ResourceTypes } from '#runtime/cluster-state/queries/resource-types'
import type { AlwaysHandle, ClusterPredicate } from '../engine/evaluation/condition.ts'
import type { TestRun } from '../engine/run.ts'
import type { Assert } from '../engine/script/assertions.ts'
import { resolveQueriedCluster } from '../engine/warnings/early-assertion.ts'
import { createLinearizable, type ResponseChecks } from '../history/linearizable.ts'
import { createConformsTo } from '../lifecycle/conforms-to.ts'
import type { LifecycleOptions } from '../lifecycle/observe.ts'

type ClusterMethodName = {
  [K in keyof Cluster]: Cluster[K] extends (...args: never) => unknown ? K : never
}[keyof Cluster]

/**
 * The argument of a scenario's test function. Besides the members below, it has all methods of {@link Cluster}, such as
 * `apply`, `run`, `runUntil`, `waitForReady`, `traffic` and `deployment`. Read values that change, such as the time,
 * from `cluster`, as in `cluster.now`.
 *
 * Here, `apply`, `load`, `exec` and `logs` are retried while the API server is unavailable, even if your own fault is
 * the cause.
 */
export interface ScenarioContext extends Pick<Cluster, ClusterMethodName | 'kubectl' | 'helm' | 'faults'> {
  /** The cluster that was created for this run of the scenario. */
  readonly cluster: Cluster
  /**
   * Assertions that work in every test runner. A test must check something in order to pass, and a call of `assert` or
   * of vitest's `expect` is enough. A call of `node:assert` is not, because the simulator cannot see it succeed.
   */
  readonly assert: Assert
  /**
   * Requires `condition` to stay true from now on, and returns at once. The check continues after your test function
   * returns, for at least a minute, and by default for up to 24 simulated hours. See docs/concepts/waiting.md.
   *
   * The condition is called at once, after every write to the Kubernetes API, whenever an actor that it reads handles
   * an event, and about every 50 ms. It may return undefined until it is first true. If it never returns true, the test
   * is inconclusive. To use assertions as the condition, wrap them in `passes`.
   *
   * @returns A handle whose `stop()` ends the check.
   */
  always(name: string, condition: ClusterPredicate): AlwaysHandle
  /**
   * Advances simulated time until `condition` is true, and requires it to stay true. By default, the condition has ten
   * minutes to become true (`within`), and must then stay true for at least a minute (`stableFor`). If it turns false
   * or throws, the wait continues until the timeout. To use assertions as the condition, wrap them in `passes`.
   *
   * If the condition only reads objects, `eventually` returns as soon as it is true, and the simulator checks in the
   * background that it stays true. Your next command or fault is delayed until that check has finished. See
   * docs/concepts/waiting.md.
   *
   * The wait begins after any random fault has ended, and no random fault starts until the check has finished.
   *
   * @throws {UsageError} When the condition throws a `UsageError`. A `ReferenceError` from the condition also ends the
   *   wait at once.
   * @example
   * eventually('web has scaled', (c) => c.deployment('web').availableReplicas === 3, { within: '1m' })
   */
  eventually(name: string, condition: ClusterPredicate, options?: WaitOptions): void
  /**
   * Requires `condition` to be true at some moment in at least one run of the test. Use it with random faults, to show
   * that the test reaches the situation that you wrote it for. The condition is watched from now on, and for up to
   * about a minute after your test function returns.
   */
  sometimes(name: string, condition: ClusterPredicate): void
  /**
   * Requires the objects of a resource to change their state only in the ways that the XState machine allows, from now
   * until the test ends. The test is inconclusive if no such object appears or changes its state. See
   * docs/guides/lifecycles.md.
   *
   * @param resource Any name that kubectl accepts, or one object, such as `pod/web-0`. For a custom resource, apply its
   *   CustomResourceDefinition first.
   * @throws {UsageError} When the resource is unknown, or the machine has parallel or history states.
   * @example
   * conformsTo('pods', podLifecycleMachine)
   */
  conformsTo<R extends keyof ResourceTypes>(
    resource: R,
    machine: AnyStateMachine,
    options?: LifecycleOptions<ResourceTypes[R]>,
  ): void
  conformsTo<T extends ApiObject = ApiObject>(
    resource: ObjectReference,
    machine: AnyStateMachine,
    options?: LifecycleOptions<T>,
  ): void
  /**
   * Checks that a service is linearizable, which means that it behaves as if it handled concurrent requests one at a
   * time. There must be an order of the requests that agrees with when they were sent and answered. When `machine` gets
   * the requests' events in that order, every response must satisfy `checks`. See docs/guides/histories.md.
   *
   * The check runs when the test ends. The test is inconclusive if the search for an order gives up, or if `checks`
   * never got a response to judge.
   *
   * @param machine An XState machine that describes the service when it handles one request at a time. Its initial
   *   state must be the state of the service when the traffic starts.
   * @throws {UsageError} When the traffic has no `operations`, a key of `checks` matches none of them, or the machine
   *   lacks one of their events or has `after` or `invoke`.
   * @example
   * linearizable(requests, counter, { read: (response, after) => Number(response.body) === after.context.n })
   */
  linearizable<Machine extends AnyStateMachine, Event extends EventObject & EventFromLogic<Machine>>(
    requests: Traffic<Event>,
    machine: Machine,
    checks: NoInfer<ResponseChecks<Machine, Event>>,
  ): void
}

const RETRIED_METHODS: readonly string[] = ['apply', 'load', 'exec', 'logs'] satisfies ClusterMethodName[]

/** The methods that throw once the scenario has ended. Queries still work, because a replay may call user code. */
const METHODS_FORBIDDEN_AFTER_END: readonly string[] = [
  ...RETRIED_METHODS,
  'run',
  'runUntil',
  'waitForReady',
  'request',
  'traffic',
]

/** The members of `Cluster` that are not methods. A copy of one could be out of date. */
const CLUSTER_VALUES = ['now', 'revision', 'assumptions', 'options', 'zones', 'cloud', 'etcd', 'staticPods', 'trace$']

const CURES: MemberCures = {
  ...CLUSTER_CURES,
  ...Object.fromEntries(CLUSTER_VALUES.map((name) => [name, `Write cluster.${name}.`])),
  expect: "Import it from 'vitest', or take assert.",
  passes: "Import it from 'kube-orrery'.",
  never: "Write always('…', (c) => !…).",
}

export function createScenarioContext(run: TestRun): ScenarioContext {
  const { cluster } = run
  let isClosed = false
  cluster.waitDefaults = run.options
  run.onFinish(() => {
    isClosed = true
    cluster.waitDefaults = {}
  })
  const methods = Object.entries(Object.getOwnPropertyDescriptors(Cluster.prototype))
    .filter(([name, { value }]) => typeof value === 'function' && name !== 'constructor')
    .map(([name]) => {
      const call = (...args: unknown[]): unknown => {
        if (isClosed && METHODS_FORBIDDEN_AFTER_END.includes(name))
          throw new UsageError(`${name}: called after the scenario ended. Remove timers and callbacks.`)
        const queried = resolveQueriedCluster(cluster)
        return Reflect.apply(Reflect.get(queried, name), queried, args)
      }
      const retry = (...args: unknown[]): unknown =>
        cluster.kubectl.runner.retrier.throughEveryOutage(() => call(...args))
      return [name, RETRIED_METHODS.includes(name) ? retry : call]
    })
  const context: ScenarioContext = {
    ...(Object.fromEntries(methods) as Pick<Cluster, ClusterMethodName>),
    cluster,
    assert: run.assertions.assert,
    kubectl: cluster.kubectl,
    helm: cluster.helm,
    faults: cluster.faults,
    always(name, condition) {
      rejectExtraArguments('always(name, condition)', arguments)
      return run.conditions.always(name, condition)
    },
    eventually(name, condition, options) {
      rejectExtraArguments('eventually(name, condition, options)', arguments)
      run.conditions.eventually(name, condition, options)
    },
    sometimes(name, condition) {
      rejectExtraArguments('sometimes(name, condition)', arguments)
      run.conditions.sometimes(name, condition)
    },
    conformsTo: createConformsTo(run),
    linearizable: createLinearizable(run),
  }
  return refuseUnknownMembers(context, 'the argument of a scenario', {
    cures: CURES,
    internal: INTERNAL_CLUSTER_MEMBERS,
  })
}
