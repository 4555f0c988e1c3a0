import { describe, expect, test } from 'vitest'
import { type AnyStateMachine, createMachine } from 'xstate'
import type { ApiObject } from '#protocol/objects'
import { createCluster } from '#runtime/cluster/create'
import { StateTracker } from '#runtime/inspection/lifecycle/history'
import {
  claimLifecycleMachine,
  jobLifecycleMachine,
  nodeLifecycleMachine,
  podLifecycleMachine,
} from '#runtime/inspection/lifecycle/machines'
import { getStateNames } from '#runtime/inspection/lifecycle/states'
import { ConformanceChecker } from '#runtime/testing/lifecycle/conformance'
import { ObservedLifecycle, observeLifecycle } from '#runtime/testing/lifecycle/observe'
import { executeScenario, type ScenarioBody, scenario } from '#runtime/testing/scenario/scenario'

/** Whether a machine allows an object to go from one state to another. */
function allows(machine: AnyStateMachine, from: string, to: string): boolean {
  const tracker = new StateTracker(({ apiVersion }) => apiVersion)
  const checker = new ConformanceChecker(machine, String)
  const inState = (apiVersion: string) => ({ apiVersion, kind: 'Thing', metadata: { name: 'a' } })
  const changes = [
    ...(from === 'Absent' ? [] : tracker.add({ type: 'existing', object: inState(from) })),
    ...(to === 'Deleted'
      ? tracker.add({ type: 'deleted', object: inState(from) })
      : tracker.add({ type: from === 'Absent' ? 'created' : 'updated', object: inState(to) })),
  ]
  return changes.every((change) => checker.check(change) === undefined)
}

test('a phase named Absent or Deleted is not the state of an object that does not exist', () => {
  const tracker = new StateTracker()
  const lifecycle = new ObservedLifecycle('Thing')
  const inPhase = (phase: string) => ({ apiVersion: 'v1', kind: 'Thing', metadata: { name: 'a' }, status: { phase } })
  const changes = [
    ...tracker.add({ type: 'created', object: inPhase('Absent') }),
    ...tracker.add({ type: 'updated', object: inPhase('Deleted') }),
    ...tracker.add({ type: 'deleted', object: inPhase('Deleted') }),
  ]
  for (const change of changes) lifecycle.add(change)
  expect(Object.keys(lifecycle.config.states)).toEqual(['Absent', 'Absent (status)', 'Deleted (status)', 'Deleted'])
  const checker = new ConformanceChecker(lifecycle.machine, String)
  expect([changes.flatMap((change) => checker.check(change) ?? []), checker.checked]).toEqual([[], 3])
})

const NODE_STATES = 'NotReady Ready Unknown Deleted'
const JOB_ENDINGS = 'SuccessCriteriaMet FailureTarget Complete Failed Deleted'

test.each<[string, AnyStateMachine, Record<string, string>]>([
  [
    'pod',
    podLifecycleMachine,
    {
      Absent: 'Unscheduled Starting',
      Unscheduled: 'Starting Terminating Deleted',
      Starting: 'Running Terminating Succeeded Failed Deleted',
      Running: 'Starting Terminating Succeeded Failed Deleted',
      Terminating: 'Succeeded Failed Deleted',
      Succeeded: 'Deleted',
      Failed: 'Deleted',
    },
  ],
  [
    'node',
    nodeLifecycleMachine,
    {
      Absent: 'NoStatus NotReady Ready',
      NoStatus: NODE_STATES,
      NotReady: 'Ready Unknown Deleted',
      Ready: 'NotReady Unknown Deleted',
      Unknown: 'NotReady Ready Deleted',
    },
  ],
  [
    'job',
    jobLifecycleMachine,
    {
      Absent: 'Pending',
      Pending: `Running Suspended ${JOB_ENDINGS}`,
      Running: `Suspended ${JOB_ENDINGS}`,
      Suspended: `Running ${JOB_ENDINGS}`,
      SuccessCriteriaMet: 'Complete Deleted',
      FailureTarget: 'Failed Deleted',
      Complete: 'Deleted',
      Failed: 'Deleted',
    },
  ],
  [
    'claim',
    claimLifecycleMachine,
    {
      Absent: 'Pending',
      Pending: 'Bound Lost Terminating Deleted',
      Bound: 'Lost Terminating Deleted',
      Lost: 'Bound Terminating Deleted',
      Terminating: 'Deleted',
    },
  ],
])('the %s lifecycle allows exactly these transitions', (_, machine, expected) => {
  const [, ...states] = Object.keys(expected)
  const listAllowed = (from: string) =>
    [...states, ...(from === 'Absent' ? [] : ['Deleted'])].filter((to) => to !== from && allows(machine, from, to))
  expect(Object.fromEntries(Object.keys(expected).map((from) => [from, listAllowed(from).join(' ')]))).toEqual(expected)
})

test("a child's transition hides its parent's, and onDone needs a final child", () => {
  const machine = createMachine({
    initial: 'Up',
    states: {
      Up: {
        initial: 'A',
        states: { A: { on: { stop: 'B' } }, B: {}, C: { type: 'final' } },
        on: { stop: 'Down' },
        onDone: 'Done',
      },
      Down: {},
      Done: {},
    },
  })
  expect([allows(machine, 'A', 'Down'), allows(machine, 'B', 'Down')]).toEqual([false, true])
  expect([allows(machine, 'B', 'Done'), allows(machine, 'C', 'Done')]).toEqual([false, true])
})

test('a nested state may be named by its dotted path', () => {
  const states = { Up: { initial: 'A', states: { A: { on: { next: 'B' } }, B: {} } } }
  expect(allows(createMachine({ initial: 'Up', states }), 'Up.A', 'Up.B')).toBe(true)
})

test.each([
  [{ phase: 'Lit', conditions: [{ type: 'Ready', status: 'True' }] }, 'Lit'],
  [{ conditions: ['Synced', 'Ready'].map((type) => ({ type, status: 'True' })) }, 'Ready+Synced'],
  [{ conditions: [{ type: 'Ready', status: 'False' }] }, 'NotReady'],
  [{ conditions: null }, 'NoStatus'],
])('a custom resource with the status %j is %s', (status, name) => {
  const object = { apiVersion: 'example.com/v1', kind: 'Pod', metadata: { name: 'a' }, status }
  expect(getStateNames(object as ApiObject)).toEqual([name])
})

describe('in a cluster', () => {
  const booted = createCluster({ nodes: 1 })
  const POD = '{apiVersion: v1, kind: Pod, metadata: {name: web}, spec: {containers: [{name: web, image: nginx}]}}'
  const judge = (body: ScenarioBody) =>
    executeScenario(scenario('lifecycle', {}, body), { cluster: booted.fork(), stableFor: '15s' })
  const phases = (on: object) =>
    createMachine({
      id: 'phases',
      initial: 'Pending',
      states: { Pending: { on }, Running: { on: { exit: 'Succeeded' } }, Succeeded: {} },
    })

  test('an observed machine accepts the same run, in which a name is used twice', () => {
    const play = ({ apply, run, kubectl }: Pick<typeof booted, 'apply' | 'run' | 'kubectl'>) => {
      apply(POD)
      run('10s')
      kubectl.delete('pod/web')
      run('35s')
      apply(POD)
    }
    let machine: AnyStateMachine = podLifecycleMachine
    judge((context) => {
      const lifecycle = observeLifecycle(context.cluster, 'pods', { namespace: 'default' })
      play(context)
      expect(lifecycle.transitions).toContainEqual(expect.objectContaining({ to: 'Pending (unscheduled)', count: 2 }))
      expect(lifecycle.transitions).toContainEqual(
        expect.objectContaining({ to: 'Pending (scheduled)', writer: 'kube-scheduler' }),
      )
      machine = lifecycle.machine
    })
    expect(machine.id).toBe('Pod lifecycle')
    const verdict = judge((context) => {
      context.conformsTo('pods', machine, { namespace: 'default' })
      context.conformsTo('pods', podLifecycleMachine)
      context.conformsTo('pods', phases({ start: 'Running' }))
      play(context)
    })
    expect(verdict).toMatchObject({ status: 'passed', coverage: { conditions: 3 } })
  })

  test('an illegal transition after the body fails, with its object and writer', () => {
    const { failures } = judge(({ conformsTo, apply }) => {
      conformsTo('pods', phases({}))
      apply(POD)
    })
    const message = expect.stringMatching(/from Pending to Running \(written by kubelet at [\d.]+s\)/)
    expect(failures).toMatchObject([{ object: 'Pod/default/web', message }])
  })

  test('a creation alone is checked', () => {
    const verdict = judge(({ conformsTo, apply }) => {
      conformsTo('pods', phases({}), { namespace: 'default', state: () => 'Pending' })
      apply(POD)
    })
    expect(verdict.status).toBe('passed')
  })

  test('a guarded transition is allowed, with a warning', () => {
    const { status, warnings } = judge(({ conformsTo, apply }) => {
      conformsTo('pods', phases({ start: { guard: () => false, target: 'Running' } }), { namespace: 'default' })
      apply(POD)
    })
    expect([status, warnings.map(({ id }) => id)]).toEqual(['passed', [expect.stringContaining('unchecked-guards')]])
  })

  test('a built-in lifecycle rejects another kind', () => {
    expect(() => judge(({ conformsTo }) => conformsTo('pods', jobLifecycleMachine))).toThrow('a Job, not a Pod')
  })

  test.each([
    ['no object', 'jobs', jobLifecycleMachine, {}],
    ['no change', 'nodes', nodeLifecycleMachine, {}],
    ['another namespace', 'pods', podLifecycleMachine, { namespace: 'shop' }],
    ['no state', 'pods', podLifecycleMachine, { state: () => undefined }],
  ])('%s is inconclusive', (_, resource, machine, options) => {
    const { status } = judge(({ conformsTo, apply }) => {
      conformsTo('pods', podLifecycleMachine)
      conformsTo(resource, machine, options)
      apply(POD)
    })
    expect(status).toBe('inconclusive')
  })
})
