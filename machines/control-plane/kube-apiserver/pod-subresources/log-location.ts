/**
 * Resolves the container for a log request (`LogLocation` in pkg/registry/core/pod/strategy.go and the kubelet's
 * `validateContainerLogStatus`).
 */
import type { PodLogOptions } from '#api/printers/pod-log'
import { findContainerStatus, listAllContainers } from '#client/controller/pod-utils'
import type { ApiRequest, Status } from '#protocol/api'
import { getRuntimeAddress, type RuntimeAddress } from '#protocol/container-runtimes'
import type { core, Node, Pod } from '#protocol/objects'
import { newInvalidStatus, type StatusCauses } from '../registry/validation.ts'
import { newBadRequest, newInternalError, newNotFound, withContainerDown, withUnavailableBackend } from '../statuses.ts'

/** A container's node and runtime ID. */
export interface ContainerLocation {
  readonly node: string
  readonly nodeIP: string
  /** The address of the node's container runtime. */
  readonly runtime: RuntimeAddress
  readonly container: string
  readonly containerId: string
}
/** An unscheduled pod has no log yet, which results in a 204 response. */
export type LogLocationResult = ContainerLocation | { readonly status: Status } | 'unscheduled'

/**
 * @param pod The requested pod, or undefined if it does not exist.
 * @param getNode Looks up a Node by name.
 */
export function resolveLogLocation(
  request: ApiRequest,
  pod: Pod | undefined,
  getNode: (name: string) => Node | undefined,
): LogLocationResult {
  const { name = '' } = request
  const options = (request.body ?? {}) as PodLogOptions
  const causes = validatePodLogOptions(options)
  if (causes.length > 0) return { status: newInvalidStatus('PodLogOptions', '', name, causes) }
  if (pod === undefined) return { status: newNotFound('pods', name) }
  const container = options.container ?? getSoleContainerName(pod)
  if (container === undefined) return { status: newBadRequest(formatContainerRequired(pod)) }
  if (!listAllContainers(pod.spec).some((candidate) => candidate.name === container))
    return { status: newBadRequest(`container ${container} is not valid for pod ${name}`) }
  const { nodeName = '' } = pod.spec
  if (nodeName === '') return 'unscheduled'
  const podNode = getNode(nodeName)
  if (podNode === undefined) return { status: newNotFound('pods', nodeName) }
  const id = resolveContainerId(pod, container, options.previous === true)
  if (typeof id !== 'string') return id
  const nodeIP = podNode.status?.addresses?.find(({ type }) => type === 'InternalIP')?.address ?? ''
  const runtime = getRuntimeAddress(nodeName, podNode.status?.nodeInfo?.containerRuntimeVersion)
  return { node: nodeName, nodeIP, runtime, container, containerId: id }
}

const getSoleContainerName = ({ spec }: Pod): string | undefined =>
  spec.containers.length === 1 ? spec.containers[0]?.name : undefined

function formatContainerRequired({ spec, metadata }: Pod): string {
  const joinNames = (list: readonly { readonly name: string }[]): string => list.map(({ name }) => name).join(' ')
  const { initContainers = [], ephemeralContainers = [] } = spec
  const init = initContainers.length > 0 ? ` or one of the init containers: [${joinNames(initContainers)}]` : ''
  const ephemeral =
    ephemeralContainers.length > 0 ? ` or one of the ephemeral containers: [${joinNames(ephemeralContainers)}]` : ''
  return `a container name must be specified for pod ${metadata.name}, choose one of: [${joinNames(spec.containers)}]${init}${ephemeral}`
}

/** Returns the container ID from the pod's status, or the error that explains why no log is available. */
function resolveContainerId(pod: Pod, container: string, previous: boolean): LogLocationResult | string {
  const { metadata } = pod
  const reject = (reason: string): LogLocationResult => ({ status: newBadRequest(reason) })
  const status = findContainerStatus(pod, container)
  if (status === undefined) return reject(`container "${container}" in pod "${metadata.name}" is not available`)
  const previousId = status.lastState?.terminated?.containerID
  if (previous) {
    return previousId === undefined
      ? reject(`previous terminated container "${container}" in pod "${metadata.name}" not found`)
      : stripRuntimePrefix(previousId)
  }
  const { running, terminated, waiting } = status.state ?? {}
  // A running container needs no ID here, because containers simulated by kwok have none.
  if (running !== undefined) return stripRuntimePrefix(status.containerID ?? '')
  const terminatedId = terminated?.containerID ?? previousId ?? ''
  if (terminatedId !== '') return stripRuntimePrefix(terminatedId)
  const message = `container "${container}" in pod "${metadata.name}" is waiting to start: ${formatWaitingReason(waiting)}`
  return { status: withContainerDown(newBadRequest(message)) }
}

function formatWaitingReason(waiting: core.ContainerStateWaiting | undefined): string {
  const reason = waiting?.reason ?? 'no logs yet'
  if (reason === 'ErrImagePull') return "image can't be pulled"
  return reason === 'ImagePullBackOff' ? 'trying and failing to pull image' : reason
}

/** Extracts the ID from `containerd://<id>`. */
const stripRuntimePrefix = (id: string): string => id.slice(id.indexOf('://') + 3)

/** Models `ValidatePodLogOptions` in pkg/apis/core/validation. */
function validatePodLogOptions({ tailLines, sinceSeconds, sinceTime, limitBytes }: PodLogOptions): StatusCauses {
  const causes: StatusCauses[number][] = []
  const addInvalid = (field: string, message: string) =>
    causes.push({ reason: 'FieldValueInvalid', message: `Invalid value: ${message}`, field })
  if (tailLines !== undefined && tailLines < 0)
    addInvalid('tailLines', `${tailLines}: must be greater than or equal to 0`)
  if (limitBytes !== undefined && limitBytes < 1) addInvalid('limitBytes', `${limitBytes}: must be greater than 0`)
  if (sinceSeconds !== undefined && sinceTime !== undefined) {
    const message = 'Forbidden: at most one of `sinceTime` or `sinceSeconds` may be specified'
    causes.push({ reason: 'FieldValueForbidden', message, field: '' })
  } else if (sinceSeconds !== undefined && sinceSeconds < 1)
    addInvalid('sinceSeconds', `${sinceSeconds}: must be greater than 0`)
  return causes
}

/** Builds the 500 Status for a log request whose node is unreachable. */
export function newKubeletDialError(
  { namespace = '', name = '' }: ApiRequest,
  location: ContainerLocation,
  reason: string,
): Status {
  const { nodeIP, container } = location
  const url = `https://${nodeIP}:10250/containerLogs/${namespace}/${name}/${container}`
  return withUnavailableBackend('kubelet', newInternalError(`Get "${url}": dial tcp ${nodeIP}:10250: ${reason}`))
}
