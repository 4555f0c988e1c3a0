/** Summaries of workloads for conditions and assertions. Counts are 0 where the API omits them. */
import type { AnyStateMachine } from 'xstate'
import { isControlledBy } from '#client/controller/owner-references'
import type { cronJobMachine } from '#control-plane/kube-controller-manager/controllers/cronjob/cron-job'
import type { jobMachine } from '#control-plane/kube-controller-manager/controllers/job/job'
import type { kubeletMachine } from '#node/kubelet/kubelet'
import type { podWorkerMachine } from '#node/kubelet/pod-worker'
import type {
  ApiObject,
  CronJob,
  DaemonSet,
  Deployment,
  Job,
  Node,
  Pod,
  ReplicaSet,
  StatefulSet,
} from '#protocol/objects'
import { ActorHandle } from '#runtime/actor-handle'
import type { ActorSystem } from '#runtime/actor-system'
import { followObjectActor } from './actors.ts'
import { hasTrueCondition, isReady, toDeploymentView } from './views.ts'
import { countReplicas, getContainerStatuses } from './workloads.ts'

interface ViewSource {
  readonly system: ActorSystem
  get(resource: string, namespace?: string): readonly ApiObject[]
  object(resource: string, name: string, namespace?: string): ApiObject | undefined
}

/** An object as it was when the view was made. A missing object has counts of 0 and flags that are false. */
export interface ObjectView<T, M extends AnyStateMachine> {
  readonly object: T | undefined
  /** The actor responsible for the object: its reconciler in the current leader, its pod worker or its kubelet. */
  readonly actor: ActorHandle<M>
}
export interface WorkloadView<T, M extends AnyStateMachine> extends ObjectView<T, M> {
  /** The workload's pods at the time this field is read, including terminating ones. */
  readonly pods: readonly Pod[]
}
/** A Deployment, StatefulSet, DaemonSet or ReplicaSet. */
export interface ReplicatedView<T, M extends AnyStateMachine> extends WorkloadView<T, M> {
  /** `spec.replicas`, or a DaemonSet's `desiredNumberScheduled`. */
  readonly desiredReplicas: number
  /** `status.replicas`, or a DaemonSet's `currentNumberScheduled`. */
  readonly replicas: number
  readonly readyReplicas: number
  readonly availableReplicas: number
  readonly updatedReplicas: number
  /** Whether the latest generation was observed and all desired replicas are available. */
  readonly available: boolean
  /** Whether the rollout is complete too, as in `kubectl rollout status`. */
  readonly rolledOut: boolean
  /** The image of the first container in the pod template. */
  readonly image: string | undefined
}
export interface JobView extends WorkloadView<Job, typeof jobMachine> {
  /** Numbers of pods. */
  readonly active: number
  readonly succeeded: number
  readonly failed: number
  /** Whether the Job has succeeded. */
  readonly complete: boolean
  /** Whether the Job has succeeded or failed. */
  readonly finished: boolean
}
export interface CronJobView extends WorkloadView<CronJob, typeof cronJobMachine> {
  /** The number of running Jobs. */
  readonly active: number
}
export interface PodView extends ObjectView<Pod, typeof podWorkerMachine> {
  readonly ready: boolean
  readonly phase: string | undefined
  readonly node: string | undefined
  /** The sum over all containers. */
  readonly restarts: number
}
export interface NodeView extends ObjectView<Node, typeof kubeletMachine> {
  readonly ready: boolean
}

/** Keeps the whole machine out of assertion diffs and JSON. */
const hideActor = <T extends object>(view: T): T => Object.defineProperty(view, 'actor', { enumerable: false })

const INTERMEDIATE_OWNERS: Readonly<Record<string, string>> = { deployment: 'replicasets', cronjob: 'jobs' }

/** `pods` and `actor` are computed on demand, because conditions make a view after every API write. */
export function createWorkloadView<T extends ApiObject, M extends AnyStateMachine>(
  source: ViewSource,
  kind: string,
  name: string,
  namespace: string,
): WorkloadView<T, M> {
  const object = source.object(kind, name, namespace) as T | undefined
  const listControlled = (resource: string | undefined, owners: readonly ApiObject[]) =>
    resource === undefined
      ? owners
      : source.get(resource, namespace).filter((child) => owners.some((owner) => isControlledBy(child, owner)))
  return hideActor({
    object,
    get actor() {
      return followObjectActor<M>(source.system, kind, `${namespace}/${name}`)
    },
    get pods() {
      return listControlled('pods', listControlled(INTERMEDIATE_OWNERS[kind], object ? [object] : [])) as Pod[]
    },
  })
}

export function createReplicatedView<
  T extends Deployment | StatefulSet | DaemonSet | ReplicaSet,
  M extends AnyStateMachine,
>(source: ViewSource, kind: string, name: string, namespace: string): ReplicatedView<T, M> {
  const view = createWorkloadView<T, M>(source, kind, name, namespace)
  const { object } = view
  const status = (object?.status ?? {}) as Partial<NonNullable<Deployment['status'] & DaemonSet['status']>>
  const { desired = 0, reported = 0, rolledOut = false } = object === undefined ? {} : countReplicas(object)
  const available = (status.observedGeneration ?? 0) >= (object?.metadata.generation ?? 1) && reported >= desired
  const replicas = status.replicas ?? status.currentNumberScheduled ?? 0
  const summary = {
    desiredReplicas: desired,
    replicas,
    readyReplicas: status.readyReplicas ?? status.numberReady ?? 0,
    availableReplicas: reported,
    updatedReplicas: kind === 'replicaset' ? replicas : (status.updatedReplicas ?? status.updatedNumberScheduled ?? 0),
    available,
    rolledOut: available && rolledOut,
    image: object?.spec.template?.spec?.containers[0]?.image,
  }
  return Object.assign(view, summary, kind === 'deployment' ? toDeploymentView(object as Deployment) : {})
}

export function createJobView(source: ViewSource, name: string, namespace: string): JobView {
  const view = createWorkloadView<Job, typeof jobMachine>(source, 'job', name, namespace)
  const { active = 0, succeeded = 0, failed = 0 } = view.object?.status ?? {}
  const complete = hasTrueCondition(view.object, 'Complete')
  return Object.assign(view, {
    active,
    succeeded,
    failed,
    complete,
    finished: complete || hasTrueCondition(view.object, 'Failed'),
  })
}

export function createCronJobView(source: ViewSource, name: string, namespace: string): CronJobView {
  const view = createWorkloadView<CronJob, typeof cronJobMachine>(source, 'cronjob', name, namespace)
  return Object.assign(view, { active: view.object?.status?.active?.length ?? 0 })
}

const createHandle = <M extends AnyStateMachine>({ system }: ViewSource, machineId: string, getPath: () => string) =>
  new ActorHandle(system, system.internals.logics.get(machineId)?.machine as M, () => `${machineId}/${getPath()}`)

export function createPodView(source: ViewSource, name: string, namespace: string): PodView {
  const getPod = () => source.object('pods', name, namespace) as Pod | undefined
  const object = getPod()
  let node = object?.spec.nodeName
  return hideActor({
    object,
    node,
    ready: isReady(object),
    phase: object?.status?.phase,
    restarts: (object ? getContainerStatuses(object) : []).reduce((sum, { restartCount }) => sum + restartCount, 0),
    get actor() {
      return createHandle<typeof podWorkerMachine>(source, 'pod-worker', () => {
        node = getPod()?.spec.nodeName ?? node
        return `${node ?? 'unscheduled'}/${namespace}/${name}`
      })
    },
  })
}

export function createNodeView(source: ViewSource, name: string): NodeView {
  const object = source.object('nodes', name) as Node | undefined
  return hideActor({
    object,
    ready: isReady(object),
    get actor() {
      return createHandle<typeof kubeletMachine>(source, 'kubelet', () => name)
    },
  })
}
