/** Attributes what a container assumes to the manifest that declared it. */

import type { RecordDiagnosticNoteEffect } from '#actor-model/contract'
import { recordSimulatorAssumption } from '#api/assumptions/assumption'
import {
  getBehaviourAnnotation,
  listBehaviourAnnotationErrors,
  mayDropDependency,
} from '#api/meta/behaviour-annotation'
import { parseQuantityValue } from '#api/meta/quantity'
import { cleanPath } from '#base/clean-path'
import { getOwnProperty } from '#base/collections/own-property'
import type { ContainerConfig, Mount } from '#protocol/cri'
import type { ContainerUsage } from '#protocol/node-pressure'
import type { ContainerInput } from '#protocol/workload'
import type { CpuSettings } from './cpu/types.ts'
import type { UnknownAddresses } from './dependencies/types.ts'
import { isVolumePath, isWithinPath, type VolumeFileChange } from './files.ts'
import { findDatabaseImage } from './images/databases.ts'
import type { ContainerProgram } from './program.ts'
import { hasUnreadableFile } from './shell/permissions.ts'
import { type ContainerSimulationGap, type ProcessSettings, type ShellState } from './shell/process.ts'
import { isRunningUnsimulatedProgram } from './shell/unknown.ts'
import { resolveUser, toProcessSettings } from './shell/user.ts'
import { noteIgnoredPassword } from './stored-passwords.ts'
import { listUncountedUsage } from './stress.ts'
import type { WebRequest, WebResponse } from './web/static-files.ts'

const MAX_DETAIL_LENGTH = 200
const USAGE_NAMES = { cpuMillis: 'CPU', memoryBytes: 'memory' }

/** The description of a leak already consists of excerpts, and ends with the likely cause. */
const shortenDetail = (feature: ContainerSimulationGap['feature'], detail: string): string =>
  feature === 'unrepeatable-program' ? detail : detail.slice(0, MAX_DETAIL_LENGTH)

/** Containers that no kubelet created have no manifest, and report nothing. */
export function recordContainerSimulationGap(
  { origin }: ContainerConfig,
  assumptions: readonly ContainerSimulationGap[],
): readonly RecordDiagnosticNoteEffect[] {
  if (origin === undefined) return []
  const notes = assumptions.map(({ feature, detail }) =>
    recordSimulatorAssumption({
      feature,
      object: origin.object,
      field: feature === 'unknown-image' ? `${origin.field}.image` : origin.field,
      detail: shortenDetail(feature, detail).replace(/\p{Cc}/gu, ' '),
    }),
  )
  for (const { detail, passwordHash } of assumptions)
    if (passwordHash !== undefined) notes.push(noteIgnoredPassword({ object: origin.object, detail, passwordHash }))
  return notes
}

type Container = Pick<ContainerInput, 'config' | 'network'> & { readonly program: ContainerProgram }

/** What the kubelet makes of a byte that is not UTF-8 in a Secret's value. */
const REPLACEMENT_CHARACTER = '\ufffd'

/** Lists the assumptions that are known when the container starts. */
export function listStartupGaps(container: Container & UnknownAddresses): readonly ContainerSimulationGap[] {
  const { origin, annotations, metadata, image, command = [], args = [] } = container.config
  const { assumption, behaviour, profile, startFailure } = container.program
  const errors = listBehaviourAnnotationErrors(getBehaviourAnnotation(annotations, metadata.name))
  const gaps = errors.map((detail): ContainerSimulationGap => ({ feature: 'invalid-profile', detail }))
  if (behaviour.program !== undefined && behaviour.dependsOn?.length)
    gaps.push({
      feature: 'invalid-profile',
      detail: 'dependsOn is ignored, because a Node.js program makes its own calls',
    })
  for (const detail of container.unknownAddresses ?? []) gaps.push({ feature: 'dependency-address', detail })
  if (assumption !== undefined) gaps.push(assumption)
  if (startFailure?.isDoubtful) gaps.push({ feature: 'server-start', detail: startFailure.cause })
  gaps.push(...listImageVersionGaps(container.config))
  const uncounted = listUncountedUsage(image, [...command, ...args].join(' '))
    .filter((field) => profile[field] === undefined)
    .map((field) => USAGE_NAMES[field])
  if (uncounted.length > 0)
    gaps.push({
      feature: 'unknown-program',
      detail: `stress, whose ${uncounted.join(' and ')} usage is not fully counted`,
    })
  if (origin?.needsNonRootImage && behaviour.user === undefined) gaps.push({ feature: 'image-user', detail: image })
  // Whether such a container starts depends on the versions of the kubelet and the runtime (kubernetes#139132).
  for (const { key, value } of container.config.envs)
    if (value.includes(REPLACEMENT_CHARACTER))
      gaps.push({ feature: 'process-environment', detail: `the node accepts the variable ${key}, which is not UTF-8` })
  const settings = toProcessSettings(container.config, behaviour)
  for (const mount of container.config.mounts) {
    if (hasUnreadableFile(settings, mount))
      gaps.push({
        feature: 'file-ownership',
        detail: `the mode of a file in the volume ${mount.volume} forbids reading it`,
      })
    // The writes of most programs are not simulated, so the mount alone decides.
    if (mount.source?.isCloudDisk && !mount.readonly && mayRefuseWrites(settings, mount))
      gaps.push({ feature: 'file-ownership', detail: `the disk of the volume ${mount.volume} belongs to root` })
  }
  return [...gaps, ...(origin?.undeclaredServicePorts ?? []).flatMap((port) => listPortGaps(container, port))]
}

/** Reports that the version of a database is a guess, if that decides whether a volume of the pod has its data. */
function listImageVersionGaps({ image, mounts }: ContainerConfig): readonly ContainerSimulationGap[] {
  const listMountPaths = () => mounts.map(({ containerPath }) => cleanPath(containerPath))
  const database = findDatabaseImage(image, listMountPaths)
  if (!database?.isVersionAssumed) return []
  const overlapsVolume = (path: string) =>
    database.volumes.some((volume) => isWithinPath(path, volume) || isWithinPath(volume, path))
  if (!listMountPaths().some(overlapsVolume)) return []
  return [{ feature: 'image-volume', detail: `${image} is assumed to keep its data in ${database.volumes.join(', ')}` }]
}

/** Reports a program whose writes are not simulated, and which therefore keeps working on a full disk. */
export function listFullDiskGaps({
  config,
  program,
  shell,
}: Container & { readonly shell: ShellState }): readonly ContainerSimulationGap[] {
  const isUnsimulated = program.runs === 'behaviour' || shell.processes.some(isRunningUnsimulatedProgram)
  const isBuiltIn = (program.role ?? program.behaviour.actor) !== undefined
  return isUnsimulated && !isBuiltIn ? [{ feature: 'full-disk', detail: config.image }] : []
}

/** Whether the owner of a persistent volume may keep the container's user from writing. */
function mayRefuseWrites(settings: ProcessSettings, { source, fsGroup }: Mount): boolean {
  if (resolveUser(settings).uid === 0) return false
  // A new directory of the node ignores `fsGroup`, but its provisioner has opened it to everyone.
  const isOpen = source?.supportsFsGroup ?? source?.isNew
  return fsGroup === undefined || !isOpen
}

/** The topic of the notes about the calls in `dependsOn` that are left out. */
export const DROPPED_CALL_TOPIC = 'dropped-call'

export type DroppedCallNote = {
  /** The workload, as `Kind/namespace/name`. */
  readonly object: string
  readonly container: string
} & (
  | {
      /** What is wrong with the format, and what to write. */
      readonly problem: string
    }
  | {
      /** See `UnknownAddresses.placeholderAddresses`. */
      readonly placeholderAddress: string
    }
)

/** The assumptions alone do not say why a call is left out, or tell it from another invalid part of a profile. */
export function noteDroppedCalls({
  config: { origin, annotations, metadata },
  formatProblems = [],
  placeholderAddresses = [],
}: Container & UnknownAddresses): readonly RecordDiagnosticNoteEffect[] {
  if (origin === undefined) return []
  const problems = [...formatProblems]
  const annotation = getBehaviourAnnotation(annotations, metadata.name)
  if (mayDropDependency(annotation)) {
    const errors = new Set(listBehaviourAnnotationErrors(annotation))
    problems.push(`a part of its annotation orrery.dev/behaviour is ignored: ${[...errors].join('; ')}.`)
  }
  const caller = { object: origin.object, container: metadata.name }
  const notes: DroppedCallNote[] = [
    ...problems.map((problem) => ({ ...caller, problem })),
    ...placeholderAddresses.map((placeholderAddress) => ({ ...caller, placeholderAddress })),
  ]
  return notes.map((value) => ({ do: 'note', topic: DROPPED_CALL_TOPIC, key: Object.values(value).join(' '), value }))
}

/** Reports the throttling of a container that has no requests for it to slow down. */
export function listThrottlingGaps(settings: CpuSettings): readonly ContainerSimulationGap[] {
  const { steadyMillis, limitMillis, podLimitMillis } = settings
  const exceedsLimit = limitMillis > 0 && steadyMillis > limitMillis
  // A container does not know how much of the pod's limit the others use.
  const mayExceedPodLimit = steadyMillis > 0 && podLimitMillis > 0
  if (!exceedsLimit && !mayExceedPodLimit) return []
  return [{ feature: 'cpu-throttling', detail: `the container needs ${steadyMillis}m of CPU` }]
}

/** Reports writes to persistent storage that a real volume may have refused. Anyone may write to an emptyDir. */
export function listVolumeWriteGaps(
  { config, program }: Container,
  changes: readonly VolumeFileChange[],
  usage: ContainerUsage | undefined,
): readonly ContainerSimulationGap[] {
  const gaps: ContainerSimulationGap[] = []
  for (const mount of config.mounts) {
    const { volume, source } = mount
    if (source === undefined) continue
    if (!changes.some((change) => change.volume === volume && isVolumePath(change.path))) continue
    // `listStartupGaps` has reported a cloud disk.
    if (!source.isCloudDisk && mayRefuseWrites(toProcessSettings(config, program.behaviour), mount))
      gaps.push({ feature: 'file-ownership', detail: `a write to the volume ${volume}` })
    const usedBytes = getOwnProperty(usage?.volumeBytes, volume) ?? 0
    if (source.capacity !== undefined && usedBytes > parseQuantityValue(source.capacity))
      gaps.push({ feature: 'volume-capacity', detail: `the volume ${volume} has a capacity of ${source.capacity}` })
  }
  return gaps
}

/** Reports a success that the real server may not give. The client reports that it has read an unknown body. */
export function listResponseGaps(
  request: WebRequest | undefined,
  { isAssumed, skippedWrite }: WebResponse,
): readonly ContainerSimulationGap[] {
  if (skippedWrite !== undefined) return [{ feature: 'skipped-write', detail: skippedWrite }]
  if (!isAssumed) return []
  if (!request?.isProbe || request.target === '/') return []
  return [{ feature: 'unknown-response', detail: `a probe of ${request.target.split('?', 1)[0]}` }]
}

/** The `detail` that identifies an `undeclared-port` assumption. */
export const describePortAssumption = (port: number, state: 'open' | 'closed'): string =>
  `port ${port} is assumed to be ${state}`

/** Reports a port that contradicts the pod's declared ports or the built-in profile. */
export function listPortGaps({ config, network, program }: Container, port: number): readonly ContainerSimulationGap[] {
  const { serves, toolsOnly } = program.behaviour
  if (toolsOnly || program.profile.serves !== undefined || program.role !== undefined) return []
  const { webServer } = program
  const isDeclared = config.ports.some(({ containerPort }) => containerPort === port)
  if (webServer !== undefined && port !== webServer.port && isDeclared) {
    const state = serves?.some((served) => served.port === port) ? 'open' : 'closed'
    const detail = `${describePortAssumption(port, state)}; the image listens on ${webServer.port}`
    return [{ feature: 'web-server-port', detail }]
  }
  const known = [
    ...(network?.ports ?? []),
    ...config.ports.map(({ containerPort }) => containerPort),
    ...(serves ?? []).map((served) => served.port),
  ]
  if (known.length === 0 || known.includes(port)) return []
  return [
    { feature: 'undeclared-port', detail: describePortAssumption(port, serves === undefined ? 'open' : 'closed') },
  ]
}

/** The topic of the notes about the connections that were accepted only because their port is assumed to be open. */
export const ASSUMED_PORT_TOPIC = 'assumed-port'

export interface AssumedPortNote {
  /** The workload, as `Kind/namespace/name`. */
  readonly object: string
  readonly port: number
}

/** The assumption alone does not show that a port was used, because each `targetPort` of a Service causes it. */
export function noteAssumedPort(container: Container, port: number): readonly RecordDiagnosticNoteEffect[] {
  const object = container.config.origin?.object
  if (object === undefined || container.program.behaviour.serves !== undefined) return []
  if (listPortGaps(container, port).length === 0) return []
  const value: AssumedPortNote = { object, port }
  return [{ do: 'note', topic: ASSUMED_PORT_TOPIC, key: `${object} ${port}`, value }]
}
