/** The summary of a pod, and the lists of pods in other summaries. */

import { abbreviateInput } from '#actor-model/options/abbreviate-input'
import { checkArguments } from '#actor-model/options/arguments'
import { type MemberCures, refuseMembers } from '#actor-model/options/members'
import { stringSchema } from '#actor-model/options/schema'
import { UsageError } from '#actor-model/options/usage-error'
import { summarizePod } from '#api/printers/pod-row'
import { isPodActive } from '#client/controller/pod-utils'
import type { podWorkerMachine } from '#machines/node/kubelet/pod-worker'
import { type core, objectKey, type Pod } from '#protocol/objects'
import type { ContainerTerminatedReason, ContainerWaitingReason, PodFailureReason } from '#protocol/pod-reasons'
import type { ActorSystem } from '#runtime/actor-system/actor-system'
import { getEvaluation } from '#runtime/actor-system/handles/reads'
import { requireUnchangedPart, type ViewOf, type ViewSource } from './checked-view.ts'
import { ObjectReader } from './object-reader.ts'
import {
  type CommonFields,
  createHandle,
  type ListSource,
  type NamespacedView,
  type OwnFields,
  type QueriedObject,
  toViews,
  type ViewKind,
  type ViewWithActor,
} from './object-view.ts'
import { findProgramActor, type ProgramActorSnapshot } from './programs.ts'
import { isReady } from './views.ts'
import { getContainerStatuses } from './workloads.ts'

/** A pod's `status.phase`. */
export type PodPhase = 'Pending' | 'Running' | 'Succeeded' | 'Failed' | 'Unknown'

/** What the STATUS column shows for one container. The last four values occur only on a real cluster. */
type ContainerStatusText =
  | ContainerWaitingReason
  | ContainerTerminatedReason
  | `${'ExitCode' | 'Signal'}:${number}`
  | 'PreCreateHookError'
  | 'PreStartHookError'
  | 'RegistryUnavailable'
  | 'SignatureValidationFailed'

/**
 * The STATUS column of `kubectl get pods`, such as `CrashLoopBackOff` or `Init:0/2`. A misspelt status does not compile.
 * A real cluster or your own controller can write other reasons, which you can compare with `String(pod.statusText)`.
 */
export type PodStatusText =
  | ''
  | PodPhase
  | PodFailureReason
  | ContainerStatusText
  | `Init:${ContainerStatusText | `${number}/${number}`}`
  | 'SchedulingGated'
  | 'NotReady'
  | 'Terminating'
  | 'NodeLost'
  | 'Preempting'
  | 'UnexpectedAdmissionError'

/**
 * A summary of a pod, as `cluster.pod(name)` returns it. The summary describes the moment of the query, and does not
 * update. Reading a field whose value has changed since then throws a `UsageError`, so query again after time has
 * passed.
 */
export interface PodView extends NamespacedView<Pod>, ViewWithActor<typeof podWorkerMachine> {
  /**
   * The name of the pod's node, or undefined until the pod is scheduled. You can still read the name after the pod has
   * been deleted.
   */
  readonly nodeName: string | undefined
  /**
   * The pod's `status.podIP`, or undefined until it has one. You can still read the address after the pod has been
   * deleted.
   */
  readonly ip: string | undefined
  /** The image of the first container, as the pod's spec gives it. */
  readonly image: string | undefined
  /** The pod's `status.phase`, such as `Pending` or `Running`. It is undefined if the pod does not exist. */
  readonly phase: PodPhase | undefined
  /** The STATUS column of `kubectl get pods`, such as `CrashLoopBackOff`. It is empty for a missing pod. */
  readonly statusText: PodStatusText
  /** Whether the pod exists and its status condition `Ready` is True. */
  readonly ready: boolean
  /** The sum of the restart counts of the pod's containers, including its init containers. */
  readonly restarts: number
  /**
   * Returns the status of one container: a regular or init container, a sidecar or an ephemeral container. It is
   * undefined if the pod does not exist, or if its kubelet has not reported the container yet. Like a summary, the
   * result does not update, and reading a field that has changed since throws a `UsageError`.
   *
   * @throws {UsageError} When the pod has no such container, or the status has changed since you queried the pod.
   * @example
   * cluster.runUntil((c) => c.pod('api-0').container('migrate')?.state?.terminated?.exitCode === 0)
   */
  container(name: string): core.ContainerStatus | undefined
  /**
   * Returns the current snapshot of an XState actor inside a Node.js program that runs in this pod. It returns
   * undefined if no running program has started such an actor. A condition that calls this method is evaluated each
   * time the actor handles an event.
   *
   * @param id The ID of the actor, or of its machine. If several actors match, the one that most recently handled an
   *   event is used.
   * @example
   * cluster.runUntil((c) => c.pod('api-0').machine('checkout')?.matches('paying'))
   */
  machine(id: string): ProgramActorSnapshot | undefined
}

/**
 * A summary of a pod in a list, such as the result of `cluster.pods()`. The pod exists, so `object`, `image` and
 * `phase` are always defined.
 */
export interface ListedPodView extends PodView {
  readonly object: Pod
  readonly image: string
  readonly phase: PodPhase
}

function findContainerStatus(pod: Pod | undefined, name: string): core.ContainerStatus | undefined {
  const statuses = pod && [...getContainerStatuses(pod), ...(pod.status?.ephemeralContainerStatuses ?? [])]
  return statuses?.find((status) => status.name === name)
}

/** A misspelt name would otherwise pass for a container that is not running. */
function requireContainer(pod: Pod, name: string): void {
  const { initContainers = [], containers, ephemeralContainers = [] } = pod.spec
  const names = [...initContainers, ...containers, ...ephemeralContainers].map((container) => container.name)
  if (names.includes(name)) return
  throw new UsageError(
    `the pod ${objectKey(pod)} has no container "${abbreviateInput(name)}". Its containers are: ${names.join(', ')}.`,
  )
}

const STATE_CURE = 'Use "ready", "state?.running", "state?.waiting" or "state?.terminated".'
/** The names that a pod's summary or a command's result has, and a `ContainerStatus` lacks. */
const CONTAINER_CURES: MemberCures = {
  restarts: 'Use "restartCount".',
  statusText: 'Use "state?.waiting?.reason" or "state?.terminated?.reason".',
  phase: STATE_CURE,
  status: STATE_CURE,
  exitCode: 'Use "state?.terminated?.exitCode", or "lastState?.terminated?.exitCode" after a restart.',
}
const containerGuard = {}
refuseMembers(containerGuard, 'the ContainerStatus from container(name)', CONTAINER_CURES)

/** Like a summary, the status refuses the fields that it lacks, and those that have changed since it was read. */
function guardContainerStatus(view: ViewOf<Pod>, status: core.ContainerStatus, name: string): core.ContainerStatus {
  const evaluation = getEvaluation()
  return new Proxy(status, {
    get(_, field) {
      // The guard cannot be the status's prototype: the status is shared, and strict comparisons include prototypes.
      if (Object.hasOwn(CONTAINER_CURES, field)) return Reflect.get(containerGuard, field)
      const mayChange = typeof field === 'string' && field !== 'name' && !(field in Object.prototype)
      const isOfThisEvaluation = evaluation !== undefined && evaluation === getEvaluation()
      if (mayChange && !isOfThisEvaluation) {
        const readField = (pod: Pod | undefined): unknown => Reflect.get(findContainerStatus(pod, name) ?? {}, field)
        requireUnchangedPart(view, `"${field}" of the container ${name}`, readField)
      }
      return Reflect.get(status, field)
    },
  })
}

function readContainer(view: ViewOf<Pod>, name: string): core.ContainerStatus | undefined {
  const findStatus = (pod: Pod | undefined) => findContainerStatus(pod, name)
  const present = requireUnchangedPart(view, `the status of the container ${name}`, findStatus)
  if (present !== undefined) requireContainer(present, name)
  // The read goes through the view, so that a failure shows the fields that a condition has used.
  const status = findStatus(view.object)
  return status && guardContainerStatus(view, status, name)
}

export const countRestarts = (pod: Pod): number =>
  getContainerStatuses(pod).reduce((sum, { restartCount }) => sum + restartCount, 0)

function readPod(
  source: ViewSource,
  { name, namespace, object }: QueriedObject<Pod>,
  common: CommonFields,
): CommonFields & OwnFields<PodView> {
  const getPod = () => source.queries.find('pods', name, namespace) as Pod | undefined
  const findPodIn = (fork: ActorSystem) =>
    new ObjectReader(fork, source.options).find('pods', name, namespace) as Pod | undefined
  return {
    // After a spread, V8 would order the getters behind the method.
    name: common.name,
    namespace: common.namespace,
    labels: common.labels,
    nodeName: object?.spec.nodeName,
    ip: object?.status?.podIP,
    image: object?.spec.containers[0]?.image,
    phase: object?.status?.phase as PodPhase | undefined,
    statusText: object === undefined ? '' : (summarizePod(object).reason as PodStatusText),
    ready: isReady(object),
    restarts: object === undefined ? 0 : countRestarts(object),
    get actor() {
      let node = object?.spec.nodeName
      return createHandle<typeof podWorkerMachine>(source, 'pod-worker', (system) => {
        const pod = system === source.system ? getPod() : findPodIn(system)
        node = pod?.spec.nodeName ?? node
        return `${node ?? 'unscheduled'}/${namespace}/${name}`
      })
    },
    // In a getter, `this` is the view even if the test destructures the method.
    get container() {
      return (...args: [name: string]) => {
        checkArguments('container(name)', args, [stringSchema])
        return readContainer(this as PodView, args[0])
      }
    },
    machine(id) {
      checkArguments('machine(id)', arguments, [stringSchema])
      source.reader.mirror?.refuse('pod().machine')
      const pod = getPod()
      return pod && findProgramActor(source.system, pod, id)
    },
  }
}

export const POD_VIEW: ViewKind<PodView> = {
  method: 'pod',
  resource: 'pods',
  isSelfContained: true,
  summarize: readPod,
  // A test keeps a pod in order to delete it, and then asks where it was. A StatefulSet's next pod has the same name.
  outlasts(field, earlier, present) {
    if (field !== 'nodeName' && field !== 'ip') return false
    const hasGone = present.object?.metadata.uid !== earlier.object?.metadata.uid
    return earlier[field] !== undefined && hasGone
  },
}

/** The `lists` of a kind of summary that has `pods` and `activePods`. */
export const POD_LISTS = { pods: POD_VIEW, activePods: POD_VIEW }

/** Adds the fields `pods` and `activePods`, which call `listPods` only when they are read. */
export function withPodLists<Fields extends object>(fields: Fields, listPods: () => readonly Pod[]) {
  const define = (field: string, get: () => readonly Pod[]) =>
    Object.defineProperty(fields, field, { get, enumerable: true, configurable: true })
  define('pods', () => listPods().slice())
  define('activePods', () => listPods().filter(isPodActive))
  return fields as Fields & { readonly pods: readonly Pod[]; readonly activePods: readonly Pod[] }
}

/** Implements `Cluster.pods`. */
export const listPodViews = (source: ListSource, options: unknown): ListedPodView[] =>
  toViews(source, POD_VIEW, source.queries.select('cluster.pods', 'pods', options)) as ListedPodView[]
