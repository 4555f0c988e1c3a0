/** containerd's container lifecycle: CRI create, start, stop and remove, and events from container processes. */

import { SortedMap } from '#actor-model/base/sorted-map'
import {
  type ActionResult,
  type Effect,
  type EventDeliveryMetadata,
  monitor,
  send,
  setTimer,
  spawnProcess,
} from '#actor-model/contract'
import { parseImageName } from '#api/meta/image-name'
import { parseQuantityValue } from '#api/meta/quantity'
import { createContainerFileSystem, resolveContainerProgram } from '#machines/container/program'
import { exceedsMemoryLimit } from '#machines/container/usage'
import type {
  ContainerEvent,
  CreateContainer,
  RemoveContainer,
  StartContainer,
  StopContainer,
  UpdateContainerResources,
} from '#protocol/cri'
import { kubeletActor } from '#protocol/kubelet'
import type { ContainerInput, VolumeFile } from '#protocol/workload'
import { findImage } from '../images.ts'
import { RUNTIME_PROFILES, resolveShortImageName } from '../profiles.ts'
import {
  addPendingCriCaller,
  type ContainerdContext,
  failCriCall,
  getContainerAddress,
  getPendingCriCallers,
  getSandboxAddress,
  publishContainerEvent,
  respondToCriCall,
} from './context.ts'
import {
  type ContainerExitRecord,
  type ContainerRecord,
  deleteContainerdRecord,
  generateContainerdId,
  persistContainerRecord,
  persistSandboxRecord,
  type SandboxRecord,
  toCriContainerStatus,
} from './records.ts'
import { CONTAINER_CREATE_MS } from './timings.ts'
import {
  announceVolumeHolders,
  checkMountSources,
  createMountSources,
  getVolumeKey,
  reportEarlierNestedFiles,
} from './volumes.ts'

export function createContainer(
  runtime: ContainerdContext,
  request: CreateContainer,
  delivery: EventDeliveryMetadata,
): ActionResult<ContainerdContext> {
  const { podSandboxId, config } = request
  const sandbox = runtime.sandboxes.get(podSandboxId)
  if (sandbox === undefined)
    return [{}, failCriCall(delivery, 'NotFound', `failed to find sandbox id "${podSandboxId}": not found`)]
  const image = findImage(
    runtime.images,
    runtime.behaviours,
    resolveShortImageName(runtime.name, runtime.behaviours, config.image),
  )
  if (image === undefined) {
    const { full } = parseImageName(config.image)
    return [{}, failCriCall(delivery, 'NotFound', `failed to create containerd container: image "${full}": not found`)]
  }
  // Simulated nodes have no Localhost seccomp profiles.
  const { seccompLocalhostRef: profile } = config
  if (profile !== undefined)
    return [{}, failCriCall(delivery, 'Unknown', RUNTIME_PROFILES[runtime.name].formatSeccompError(profile))]
  const { name, attempt } = config.metadata
  const id = generateContainerdId(delivery.seed, 'container', podSandboxId, name, attempt, sandbox.containers.length)
  const record: ContainerRecord = {
    id,
    sandbox: podSandboxId,
    config,
    pod: sandbox.config.metadata,
    image: image.repoTags[0] ?? config.image,
    imageRef: image.imageRef,
    createdAt: delivery.at,
    startedAt: 0,
    exit: undefined,
  }
  const failure = checkMountSources(runtime, record.pod.uid, config)
  if (failure !== undefined) return [{}, failCriCall(delivery, 'Unknown', failure.error, failure)]
  const error = findNameConflict(runtime, record, sandbox) ?? findCreateError(runtime, record, sandbox)
  if (error !== undefined) return [{}, failCriCall(delivery, 'Unknown', error)]
  return persistAndSpawnContainer(runtime, record, { ...sandbox, containers: [...sandbox.containers, id] }, delivery)
}

/** A container reserves its name and attempt, so the retry of a call that has timed out cannot add a second. */
function findNameConflict(runtime: ContainerdContext, record: ContainerRecord, sandbox: SandboxRecord) {
  const { config, pod } = record
  const { name, attempt } = config.metadata
  const ownerId = sandbox.containers.find((id) => {
    const other = runtime.containers.get(id)
    if (other === undefined || other.exit !== undefined) return false
    return other.config.metadata.name === name && other.config.metadata.attempt === attempt
  })
  if (ownerId === undefined) return undefined
  const fullName = [name, pod.name, pod.namespace, pod.uid, attempt].join('_')
  return RUNTIME_PROFILES[runtime.name].formatNameConflict({
    kind: 'container',
    name: fullName,
    podName: pod.name,
    ownerId,
    refusedId: record.id,
  })
}

function findCreateError(runtime: ContainerdContext, record: ContainerRecord, sandbox: SandboxRecord) {
  const { formatCreateError } = RUNTIME_PROFILES[runtime.name]
  if (formatCreateError === undefined) return undefined
  const input = buildContainerInput(runtime, record, sandbox, '')
  const program = resolveContainerProgram(input, createContainerFileSystem(input))
  const lacksExecutable = program.runs === 'nothing' && program.initError === undefined
  return lacksExecutable ? formatCreateError(program.argv[0] ?? '', program.isDenied === true) : undefined
}

function persistAndSpawnContainer(
  runtime: ContainerdContext,
  record: ContainerRecord,
  sandbox: SandboxRecord,
  delivery: EventDeliveryMetadata,
): ActionResult<ContainerdContext> {
  const { id } = record
  const address = getContainerAddress(runtime, id)
  const [{ volumes }, volumeWrites] = createMountSources(runtime, record.pod.uid, record.config)
  const change = {
    volumes,
    containers: runtime.containers.set(id, record),
    sandboxes: runtime.sandboxes.set(sandbox.id, sandbox),
    waiting: addPendingCriCaller(runtime, `create ${id}`, delivery),
  }
  return [
    change,
    [
      ...volumeWrites,
      persistContainerRecord(record),
      persistSandboxRecord(sandbox),
      spawnProcess(address, 'container', {
        ...buildContainerInput({ ...runtime, volumes }, record, sandbox, delivery.self),
        stopsWithRuntime: !RUNTIME_PROFILES[runtime.name].liveRestore,
        ...(record.config.resources.podMemoryLimit !== undefined && {
          siblingMemoryBytes: sumMemoryUsage(runtime, sandbox),
        }),
      }),
      ...announceVolumeHolders({ ...runtime, ...change }, record),
      ...reportEarlierNestedFiles({ ...runtime, volumes }, record.config),
      monitor(address),
      ...publishContainerEvent(runtime, toContainerEvent(runtime, record, 'CONTAINER_CREATED_EVENT')),
      setTimer(`create ${id}`, CONTAINER_CREATE_MS, { type: 'container.prepared', id }),
    ],
  ]
}

/** Sums the memory of a pod's live containers, except those that are about to be killed for exceeding a limit. */
function sumMemoryUsage(runtime: ContainerdContext, sandbox: SandboxRecord): number {
  return sandbox.containers.reduce((sum, id) => {
    const record = runtime.containers.get(id)
    if (record === undefined || record.exit !== undefined) return sum
    const behaviour = getBehaviour(runtime, record, sandbox)
    return exceedsMemoryLimit(behaviour, record.config, sum) ? sum : sum + (behaviour.memoryBytes ?? 0)
  }, 0)
}

const getBehaviour = (runtime: ContainerdContext, record: ContainerRecord, sandbox: SandboxRecord) =>
  resolveContainerProgram(buildContainerInput(runtime, record, sandbox, '')).behaviour

export function buildContainerInput(
  runtime: ContainerdContext,
  { id, config, image }: ContainerRecord,
  sandbox: SandboxRecord,
  self: string,
) {
  const { uid } = sandbox.config.metadata
  const volumes: Record<string, SortedMap<VolumeFile>> = {}
  const volumeKeys: Record<string, string> = {}
  for (const mount of config.mounts) {
    const key = getVolumeKey(runtime, uid, mount)
    if (mount.files === undefined) volumeKeys[mount.volume] = key
    const files = runtime.volumes.get(key)
    if (files !== undefined) volumes[mount.volume] = files
  }
  const { hostname, metadata, portMappings } = sandbox.config
  const network = {
    ip: sandbox.ips[0] ?? '',
    nodeIP: runtime.nodeIP,
    pod: `${metadata.namespace}/${metadata.name}`,
    sandbox: getSandboxAddress(runtime, sandbox.id),
    ports: portMappings.map(({ containerPort }) => containerPort),
  }
  const { behaviours } = runtime
  return {
    runtime: self,
    id,
    podUid: uid,
    network,
    hostname,
    config,
    image,
    behaviours,
    volumes,
    volumeKeys,
    ...(RUNTIME_PROFILES[runtime.name].ignoresImageVolumes && ({ ignoresImageVolumes: true } as const)),
  } satisfies ContainerInput
}

export function completeCreateContainer(runtime: ContainerdContext, id: string): ActionResult<ContainerdContext> {
  const operation = `create ${id}`
  const callers = getPendingCriCallers(runtime, operation)
  return [
    { waiting: runtime.waiting.delete(operation) },
    callers.map((caller) => respondToCriCall(caller, { containerId: id })),
  ]
}

export const formatContainerNotFoundError = (id: string): string =>
  `an error occurred when try to find container "${id}": not found`

export function startContainer(
  runtime: ContainerdContext,
  { containerId: id }: StartContainer,
  delivery: EventDeliveryMetadata,
): ActionResult<ContainerdContext> {
  const record = runtime.containers.get(id)
  if (record === undefined) return [{}, failCriCall(delivery, 'NotFound', formatContainerNotFoundError(id))]
  if (record.startedAt > 0 || record.exit !== undefined) {
    const state = record.exit === undefined ? 'CONTAINER_RUNNING' : 'CONTAINER_EXITED'
    return [
      {},
      failCriCall(
        delivery,
        'Unknown',
        `failed to set starting state for container "${id}": container is in ${state} state`,
      ),
    ]
  }
  return [
    { waiting: addPendingCriCaller(runtime, `start ${id}`, delivery) },
    send(getContainerAddress(runtime, id), { type: 'container.start' }),
  ]
}

export function handleContainerStarted(
  runtime: ContainerdContext,
  id: string,
  at: number,
): ActionResult<ContainerdContext> {
  const previous = runtime.containers.get(id)
  if (previous === undefined) return [{}, []]
  const record = { ...previous, startedAt: at }
  return [
    { containers: runtime.containers.set(id, record), waiting: runtime.waiting.delete(`start ${id}`) },
    [
      persistContainerRecord(record),
      ...publishContainerEvent(runtime, toContainerEvent(runtime, record, 'CONTAINER_STARTED_EVENT')),
      ...getPendingCriCallers(runtime, `start ${id}`).map((caller) => respondToCriCall(caller)),
    ],
  ]
}

/**
 * Records a container's exit and releases its process. Pending StopContainer calls succeed, and pending StartContainer
 * calls fail.
 */
export function handleContainerExit(
  runtime: ContainerdContext,
  id: string,
  exit: ContainerExitRecord,
): ActionResult<ContainerdContext> {
  const previous = runtime.containers.get(id)
  const release = send(getContainerAddress(runtime, id), { type: 'container.delete' })
  if (previous === undefined || previous.exit !== undefined) return [{}, release]
  const record: ContainerRecord = { ...previous, exit }
  const containers = runtime.containers.set(id, record)
  return [
    {
      containers,
      waiting: runtime.waiting.delete(`start ${id}`).delete(`stop ${id}`),
    },
    [
      persistContainerRecord(record),
      release,
      ...announceVolumeHolders({ ...runtime, containers }, record),
      ...publishContainerEvent(runtime, toContainerEvent(runtime, record, 'CONTAINER_STOPPED_EVENT')),
      ...getPendingCriCallers(runtime, `start ${id}`).map((caller) =>
        failCriCall(
          caller,
          'Unknown',
          RUNTIME_PROFILES[runtime.name].formatStartError?.(id, exit.message) ?? exit.message,
        ),
      ),
      ...getPendingCriCallers(runtime, `stop ${id}`).map((caller) => respondToCriCall(caller)),
    ],
  ]
}

/** Records the exit of a container that vanished because its shim was killed (137) or the host lost power (255). */
export function handleContainerLost(
  runtime: ContainerdContext,
  id: string,
  exitCode: 137 | 255,
  at: number,
): ActionResult<ContainerdContext> {
  const previous = runtime.containers.get(id)
  if (previous === undefined || previous.exit !== undefined) return [{}, []]
  return handleContainerExit(runtime, id, {
    startedAt: previous.startedAt,
    finishedAt: at,
    exitCode,
    reason: exitCode === 255 ? 'Unknown' : 'Error',
    message: '',
    terminationMessage: '',
    log: [],
  })
}

export function stopContainer(
  runtime: ContainerdContext,
  request: StopContainer,
  delivery: EventDeliveryMetadata,
): ActionResult<ContainerdContext> {
  const { containerId: id, timeoutSeconds } = request
  const record = runtime.containers.get(id)
  if (record === undefined || record.exit !== undefined || record.startedAt === 0)
    return [{}, respondToCriCall(delivery)]
  const stopEvent = { type: 'container.stop', graceMs: timeoutSeconds * 1_000 } as const
  return [
    { waiting: addPendingCriCaller(runtime, `stop ${id}`, delivery) },
    [
      send(getContainerAddress(runtime, id), stopEvent),
      ...(RUNTIME_PROFILES[runtime.name].cancelsStop ? [monitor(kubeletActor.at(runtime.node))] : []),
    ],
  ]
}

/** The kubelet's exit cancels its calls, and `stopContainer` in container_stop.go then returns before the SIGKILL. */
export function cancelContainerStops(runtime: ContainerdContext): ActionResult<ContainerdContext> {
  const stopping = runtime.containers
    .values()
    .filter(({ id }) => getPendingCriCallers(runtime, `stop ${id}`).length > 0)
  return [
    { waiting: stopping.reduce((waiting, { id }) => waiting.delete(`stop ${id}`), runtime.waiting) },
    stopping.map(({ id }) => send(getContainerAddress(runtime, id), { type: 'container.cancelStop' })),
  ]
}

/** Ends the process of a container that is being removed. If the container still runs, it is killed first. */
export function deleteContainerProcess(runtime: ContainerdContext, id: string): Effect[] {
  const record = runtime.containers.get(id)
  if (record === undefined || record.exit !== undefined) return []
  const address = getContainerAddress(runtime, id)
  const kill = record.startedAt > 0 ? [send(address, { type: 'container.stop', graceMs: 0 })] : []
  return [...kill, send(address, { type: 'container.delete' })]
}

export function removeContainer(
  runtime: ContainerdContext,
  { containerId: id }: RemoveContainer,
  delivery: EventDeliveryMetadata,
): ActionResult<ContainerdContext> {
  const record = runtime.containers.get(id)
  if (record === undefined) return [{}, respondToCriCall(delivery)]
  const sandboxes = runtime.sandboxes.update(record.sandbox, (sandbox) =>
    sandbox === undefined ? undefined : { ...sandbox, containers: sandbox.containers.filter((other) => other !== id) },
  )
  const sandbox = sandboxes.get(record.sandbox)
  return [
    { containers: runtime.containers.delete(id), sandboxes },
    [
      ...deleteContainerProcess(runtime, id),
      ...(sandbox === undefined ? [] : [persistSandboxRecord(sandbox)]),
      deleteContainerdRecord('container', id),
      respondToCriCall(delivery),
      ...publishContainerEvent(runtime, toContainerEvent(runtime, record, 'CONTAINER_DELETED_EVENT')),
    ],
  ]
}

export function updateContainerResources(
  runtime: ContainerdContext,
  request: UpdateContainerResources,
  delivery: EventDeliveryMetadata,
): ActionResult<ContainerdContext> {
  const { containerId: id, resources } = request
  const previous = runtime.containers.get(id)
  if (previous === undefined) return [{}, failCriCall(delivery, 'NotFound', formatContainerNotFoundError(id))]
  const record = { ...previous, config: { ...previous.config, resources } }
  const error = checkMemoryLimits(runtime, record)
  if (error !== undefined) return [{}, failCriCall(delivery, 'FailedPrecondition', error)]
  return [
    { containers: runtime.containers.set(id, record) },
    [
      persistContainerRecord(record),
      send(getContainerAddress(runtime, id), { type: 'limits.changed', resources }),
      respondToCriCall(delivery),
    ],
  ]
}

const toContainerEvent = (
  { name }: ContainerdContext,
  record: ContainerRecord,
  kind: ContainerEvent['kind'],
): ContainerEvent => ({
  kind,
  pod: record.pod,
  container: toCriContainerStatus(record, name),
})

/** Upstream's kubelet makes this check, with the usage that the runtime reports (`validateMemoryResizeAction`). */
function checkMemoryLimits(runtime: ContainerdContext, record: ContainerRecord): string | undefined {
  const sandbox = runtime.sandboxes.get(record.sandbox)
  if (sandbox === undefined) return undefined
  const { resources, metadata } = record.config
  const check = (subject: string, limit: string | undefined, usage: number) => {
    const bytes = parseQuantityValue(limit)
    if (bytes === 0 || usage <= bytes) return undefined
    return `cannot decrease memory limits: attempting to set ${subject} memory limit (${bytes}) below current usage (${usage})`
  }
  return (
    check(
      `container "${metadata.name}"`,
      resources.limits?.['memory'],
      getBehaviour(runtime, record, sandbox).memoryBytes ?? 0,
    ) ?? check('pod', resources.podMemoryLimit, sumMemoryUsage(runtime, sandbox))
  )
}
