/** Bugs that only an asymmetrical fixture exposes: a component takes the first for the last, or one for all. */
import { expect, test } from 'vitest'
import type { AnyStateMachine } from 'xstate'
import { SortedMap } from '#actor-model/base/sorted-map'
import { type CompilableAction, createActionHelpers } from '#actor-model/contract'
import { builtInMachines } from '#machines/catalogue'
import type { JobSyncContext } from '#machines/control-plane/kube-controller-manager/controllers/job/sync'
import type { ReplicaSetSyncContext } from '#machines/control-plane/kube-controller-manager/controllers/replicaset/sync'
import type { StatefulSetSyncContext } from '#machines/control-plane/kube-controller-manager/controllers/statefulset/sync'
import type { SchedulingAttempt } from '#machines/control-plane/kube-scheduler/scheduling-cycle'
import type { ProbeState } from '#machines/node/kubelet/probe/probe-state'
import type { CacheDelta } from '#protocol/cache'
import type { Job, Node, Pod } from '#protocol/objects'
import { runModel } from '#runtime/public-api/testing'
import { sampleRows } from '#test/support/soak'

/** Returns a copy of a built-in machine in which one action gets a distorted context or event. */
function distortInput<C, E = object>(
  id: string,
  name: string,
  distort: (context: C, event: E) => { context?: C; event?: E },
): AnyStateMachine {
  const machine = builtInMachines.find((candidate) => candidate.id === id) as AnyStateMachine
  const original = machine.implementations.actions[name] as unknown as { compilable: CompilableAction }
  const { kind, run } = original.compilable
  const createAction = createActionHelpers()[kind] as (handler: CompilableAction['run']) => never
  const action = createAction((context, event, delivery) => {
    const input = { context, event, ...distort(context, event) }
    return run(input.context as never, input.event as never, delivery)
  })
  return machine.provide({ actions: { [name]: action } })
}

const mapValues = <V>(map: SortedMap<V>, change: (value: V) => V) =>
  SortedMap.of(map.entries().map(([key, value]) => [key, change(value)] as const))

type ListBug = <T>(list: readonly T[]) => T[]
const keepFirst: ListBug = (list) => list.slice(0, 1)
const keepLast: ListBug = (list) => list.slice(-1)
const reverse: ListBug = (list) => list.toReversed()

type TimeBug = (time: string) => string
const LONG_AGO = '2000-01-01T00:00:00Z'
const ignoreAge: TimeBug = () => LONG_AGO
const reverseAge: TimeBug = (time) => new Date(2 * Date.parse(LONG_AGO) - Date.parse(time)).toISOString()

const misreadStartTimes = (bug: TimeBug) =>
  distortInput<{ attempt: SchedulingAttempt }>('scheduler', 'run preemption dry run', (context) => {
    const { attempt } = context
    const podStates = mapValues(attempt.snapshot.podStates, (state) => {
      const { pod } = state.info
      const status = { ...pod.status, startTime: bug(pod.status?.startTime ?? LONG_AGO) }
      return { ...state, info: { ...state.info, pod: { ...pod, status } } }
    })
    return { context: { ...context, attempt: { ...attempt, snapshot: { ...attempt.snapshot, podStates } } } }
  })

const ignorePodAges = () =>
  distortInput<ReplicaSetSyncContext>('replicaset', 'delete excess pods', (context) => {
    const pods = mapValues(context.pods, (pod) => {
      const conditions = (pod.status?.conditions ?? []).map((condition) => ({
        ...condition,
        lastTransitionTime: LONG_AGO,
      }))
      return {
        ...pod,
        metadata: { ...pod.metadata, creationTimestamp: LONG_AGO },
        status: { ...pod.status, conditions },
      }
    })
    return { context: { ...context, pods } }
  })

const misreadPolicy = ({ rules: ruleBug, values: valueBug }: { rules?: ListBug; values?: ListBug }) =>
  distortInput<JobSyncContext>('job', 'count pods and plan changes', (context) => {
    const job = structuredClone(context.job) as Job
    const rules = job.spec.podFailurePolicy?.rules ?? []
    for (const { action, onExitCodes } of rules) {
      if (action === 'FailJob' && onExitCodes && valueBug)
        Object.assign(onExitCodes, { values: valueBug(onExitCodes.values) })
    }
    const podFailurePolicy = { rules: ruleBug?.(rules) ?? rules }
    return { context: { ...context, job: { ...job, spec: { ...job.spec, podFailurePolicy } } } }
  })

const misreadContainers = (bug: ListBug) =>
  distortInput<JobSyncContext>('job', 'count pods and plan changes', (context) => {
    const pods = mapValues<Pod>(context.pods, (pod) => ({
      ...pod,
      status: { ...pod.status, containerStatuses: bug(pod.status?.containerStatuses ?? []) },
    }))
    return { context: { ...context, pods } }
  })

const misreadTaints = (bug: ListBug) =>
  distortInput<object, { deltas: CacheDelta<Node>[] }>(
    'taint-eviction-controller',
    'handle node taint changes',
    (_, event) => {
      const deltas = event.deltas.map((delta) => {
        const node = delta.current
        if (node === undefined) return delta
        return { ...delta, current: { ...node, spec: { ...node.spec, taints: bug(node.spec?.taints ?? []) } } }
      })
      return { event: { ...event, deltas } }
    },
  )

/** Of the pods that must go, the controller sees only the one whose name sorts last. */
const sortOrdinalsAsText = () =>
  distortInput<StatefulSetSyncContext>('statefulset', 'plan pod and PVC operations', (context) => {
    const [kept, ...condemned] = context.pods
    if (context.set?.spec.replicas !== 1 || kept === undefined) return {}
    const byName = condemned.toSorted((a, b) => (a.metadata.name < b.metadata.name ? -1 : 1))
    return { context: { ...context, pods: [kept, ...keepLast(byName)] } }
  })

/** A count of zero after a failure means that the failure has caused a restart. */
const keepFailureAfterRestart = () =>
  distortInput<ProbeState>('probe-worker', 'count a failure', (context) =>
    context.consecutiveResults === 0 ? { context: { ...context, consecutiveResults: 1 } } : {},
  )

const PREEMPT = 'addFourPods preemptForCpu'
const RESTART = 'create passStartupProbe failLivenessThreeTimes'
const TWO_RETRIES = 'podSucceeds podSucceeds podFails podFails'

test.for<[model: string, bug: string, machine: AnyStateMachine, path: string]>(
  sampleRows(
    [
      ['scheduler', 'preempts the oldest pod', misreadStartTimes(reverseAge), PREEMPT],
      ['scheduler', 'ignores the age of a victim', misreadStartTimes(ignoreAge), PREEMPT],
      ['deployment', 'ignores the age of a surplus pod', ignorePodAges(), 'create scaleUpAndDown'],
      ['job', 'reads only the first exit code of a rule', misreadPolicy({ values: keepFirst }), 'podExitsWith1And44'],
      ['job', 'reads only the last exit code of a rule', misreadPolicy({ values: keepLast }), 'podExitsWith42And1'],
      ['job', 'reads only the first rule', misreadPolicy({ rules: keepFirst }), `${TWO_RETRIES} podExitsWith3And0`],
      ['job', 'follows the last rule that matches', misreadPolicy({ rules: reverse }), 'podExitsWith42And1'],
      ['job', 'reads only the first container', misreadContainers(keepFirst), 'podExitsWith1And44'],
      ['job', 'reads only the last container', misreadContainers(keepLast), 'podExitsWith42And1'],
      ['node-lifecycle', 'reads only the first taint', misreadTaints(keepFirst), 'addTwoTaints'],
      ['node-lifecycle', 'reads only the last taint', misreadTaints(keepLast), 'addTwoTaints'],
      ['stateful-set', 'sorts ordinals as text', sortOrdinalsAsText(), 'createFromOrdinal8 scaleTo1'],
      ['kubelet', 'counts a failure from before a restart', keepFailureAfterRestart(), `${RESTART} failFirstTwoProbes`],
    ],
    4,
  ),
)('the model %s fails if its component %s', async ([name, , machine, path]) => {
  const { createModel } = await import(`../../../docs/examples/components/${name}.ts`)
  const events = path.split(' ').map((type) => ({ type }))
  const { failures } = await runModel({ ...createModel({ machines: [machine] }), paths: [events] })
  // The shortest failing path has every step, so the component works until the last one.
  expect(failures).toMatchObject([{ kind: expect.stringMatching(/^(assertion|eventually)$/), events }])
})
