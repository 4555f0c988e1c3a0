/**
 * The lifecycles of Pods, Nodes, Jobs and PersistentVolumeClaims, as Kubernetes implements them. They allow whatever
 * its own components can store, also under faults. They are specifications for `conformsTo`, and run in no component.
 * states.ts names the state that an object is in.
 *
 * `lifecycleMachines` has two more: that of a container, which is only a picture, and that of a Helm release, from
 * helm-release.ts. A machine's `meta.slide` selects the states and arrows of its short picture.
 */

import { type AnyStateMachine, createMachine } from 'xstate'
import { helmReleaseLifecycleMachine } from './helm-release.ts'

/**
 * A pod is bound once, and neither a terminal phase nor a deletion is undone.
 * Upstream: `getPhase` and `generateAPIPodStatus` in pkg/kubelet/kubelet_pods.go.
 */
export const podLifecycleMachine = createMachine({
  id: 'pod-lifecycle',
  initial: 'Absent',
  states: {
    Absent: { on: { create: 'Active.Unscheduled', 'create with nodeName': 'Active.Bound.Starting' } },
    Active: {
      initial: 'Unscheduled',
      states: {
        Unscheduled: { description: 'Pending, without a node.', on: { bind: 'Bound' } },
        Bound: {
          initial: 'Starting',
          states: {
            Starting: { description: 'Pending, on a node.', on: { 'containers start': 'Running' } },
            Running: { description: 'Ready or not.', on: { 'sandbox is recreated': 'Starting' } },
          },
          on: {
            'containers succeed': '#pod-lifecycle.Finished.Succeeded',
            'fail, evict or reject': '#pod-lifecycle.Finished.Failed',
          },
        },
      },
      on: { delete: 'Terminating', 'delete at once': 'Deleted' },
    },
    Terminating: {
      on: { 'containers succeed': 'Finished.Succeeded', 'containers fail': 'Finished.Failed', remove: 'Deleted' },
    },
    Finished: { initial: 'Succeeded', states: { Succeeded: {}, Failed: {} }, on: { remove: 'Deleted' } },
    Deleted: { type: 'final' },
  },
  meta: {
    slide: {
      title: 'The phases of a pod',
      states: {
        Unscheduled: 'Pending: without a node',
        Starting: 'Pending: on a node',
        Running: 'Running',
        Succeeded: 'Succeeded',
        Failed: 'Failed',
      },
      arrows: {
        'Unscheduled > Starting': 'bind',
        'Starting > Running': 'containers start',
        'Running > Succeeded': 'containers succeed',
        'Running > Failed': 'fail or evict',
        'Starting > Failed': 'fail, evict or reject',
      },
    },
  },
})

/**
 * A node never loses its Ready condition, and becomes Unknown only after it has registered.
 * Upstream: `tryUpdateNodeHealth` in pkg/controller/nodelifecycle.
 */
export const nodeLifecycleMachine = createMachine({
  id: 'node-lifecycle',
  initial: 'Absent',
  states: {
    Absent: {
      on: { register: 'Registered.NotReady', 'register as ready': 'Registered.Ready', create: 'Registered.NoStatus' },
    },
    Registered: {
      initial: 'NoStatus',
      states: {
        NoStatus: { on: { 'report not ready': 'NotReady', 'report ready': 'Ready', 'no heartbeat': 'Unknown' } },
        NotReady: { on: { 'report ready': 'Ready', 'no heartbeat': 'Unknown' } },
        Ready: { on: { 'report not ready': 'NotReady', 'no heartbeat': 'Unknown' } },
        Unknown: { on: { 'report not ready': 'NotReady', 'report ready': 'Ready' } },
      },
      on: { delete: 'Deleted' },
    },
    Deleted: { type: 'final' },
  },
})

/**
 * A Job's outcome is final once it is decided, even while its pods still terminate.
 * Upstream: `syncJob` in pkg/controller/job.
 */
export const jobLifecycleMachine = createMachine({
  id: 'job-lifecycle',
  initial: 'Absent',
  states: {
    Absent: { on: { create: 'Present' } },
    Present: {
      initial: 'Undecided',
      states: {
        Undecided: {
          initial: 'Pending',
          states: {
            Pending: { on: { start: 'Running', suspend: 'Suspended' } },
            Running: { on: { suspend: 'Suspended' } },
            Suspended: { on: { resume: 'Running' } },
          },
          on: {
            succeed: 'SuccessCriteriaMet',
            'succeed, no pod left': 'Complete',
            fail: 'FailureTarget',
            'fail, no pod left': 'Failed',
          },
        },
        SuccessCriteriaMet: { on: { 'pods terminate': 'Complete' } },
        FailureTarget: { on: { 'pods terminate': 'Failed' } },
        Complete: {},
        Failed: {},
      },
      on: { delete: 'Deleted' },
    },
    Deleted: { type: 'final' },
  },
})

/**
 * A PersistentVolumeClaim that was bound never becomes Pending again.
 * Upstream: `syncUnboundClaim` and `syncBoundClaim` in pkg/controller/volume/persistentvolume.
 */
export const claimLifecycleMachine = createMachine({
  id: 'claim-lifecycle',
  meta: { slide: { title: 'The phases of a claim', states: { Pending: 'Pending', Bound: 'Bound', Lost: 'Lost' } } },
  initial: 'Absent',
  states: {
    Absent: { on: { create: 'Active' } },
    Active: {
      initial: 'Pending',
      states: {
        Pending: { on: { bind: 'Bound', 'restored without its volume': 'Lost' } },
        Bound: { on: { 'volume disappears': 'Lost' } },
        Lost: { on: { 'volume returns': 'Bound' } },
      },
      on: { delete: 'Terminating', 'delete without finalizers': 'Deleted' },
    },
    Terminating: { on: { 'finalizers are removed': 'Deleted' } },
    Deleted: { type: 'final' },
  },
})

/**
 * The `state` of a container in its pod's status, with the usual reasons. It is a picture rather than a specification:
 * a container is not an API object, and the kubelet does not report a state that ends before its next sync.
 * Upstream: `convertToAPIContainerStatuses` in pkg/kubelet/kubelet_pods.go.
 */
export const containerLifecycleMachine = createMachine({
  id: 'container-lifecycle',
  initial: 'Waiting',
  states: {
    Waiting: {
      initial: 'ContainerCreating',
      states: {
        ContainerCreating: {
          description: 'In a pod with init containers, this reason is PodInitializing.',
          on: { 'pull fails': 'ErrImagePull', 'Secret or ConfigMap is missing': 'CreateContainerConfigError' },
        },
        ErrImagePull: { on: { 'back off': 'ImagePullBackOff' } },
        ImagePullBackOff: { on: { 'pull fails again': 'ErrImagePull' } },
        CreateContainerConfigError: {},
        CrashLoopBackOff: { description: 'The delay doubles from 10 s to 5 min.' },
      },
      on: { start: 'Running' },
    },
    Running: {
      description: 'Ready or not.',
      on: {
        'exit with 0': 'Terminated.Completed',
        'exit with another code': 'Terminated.Error',
        'run out of memory': 'Terminated.OOMKilled',
      },
    },
    Terminated: {
      description: 'The restartPolicy decides whether the container runs again.',
      initial: 'Completed',
      states: { Completed: {}, Error: {}, OOMKilled: {} },
      on: { 'first restart': 'Running', 'later restart': 'Waiting.CrashLoopBackOff' },
    },
  },
  meta: {
    slide: {
      title: 'The states of a container',
      states: {
        Waiting: 'Waiting: ContainerCreating, ImagePullBackOff, CrashLoopBackOff and other reasons',
        Running: 'Running',
        Terminated: 'Terminated: Completed, Error or OOMKilled',
      },
      arrows: {
        'Waiting > Running': 'start',
        'Running > Terminated': 'exit or kill',
        'Terminated > Running': 'first restart',
        'Terminated > Waiting': 'back off before a later restart',
      },
    },
  },
})

const kinds = new Map<AnyStateMachine, string>([
  [podLifecycleMachine, 'Pod'],
  [nodeLifecycleMachine, 'Node'],
  [jobLifecycleMachine, 'Job'],
  [claimLifecycleMachine, 'PersistentVolumeClaim'],
  [containerLifecycleMachine, 'container'],
  [helmReleaseLifecycleMachine, 'Helm release'],
])

export const lifecycleMachines: readonly AnyStateMachine[] = [...kinds.keys()]

export const findLifecycleMachine = (kind: string): AnyStateMachine | undefined =>
  lifecycleMachines.find((machine) => kinds.get(machine) === kind)

/** For the id of a built-in lifecycle, returns the resource whose observed lifecycle shows its states. */
export function suggestLifecycleResource(machineId: string): string | undefined {
  // A container is no API object, but its pod's state names its reason.
  if (machineId === containerLifecycleMachine.id) return 'pods'
  // The state of a release's Secret says nothing about the release.
  if (machineId === helmReleaseLifecycleMachine.id) return undefined
  const machine = lifecycleMachines.find(({ id }) => id === machineId)
  return machine && `${kinds.get(machine)?.toLowerCase()}s`
}

/** Describes the mistake if the machine is the built-in lifecycle of another kind. */
export function findKindMismatch(machine: AnyStateMachine, kind: string): string | undefined {
  const expected = kinds.get(machine) ?? kind
  return expected === kind ? undefined : `${machine.id} describes a ${expected}, not a ${kind}`
}
