/**
 * Decides what a container runs: a script in the simulated shell, an image behaviour, or nothing if its command is
 * missing or not executable.
 */

import { SortedMap } from '#actor-model/base/sorted-map'
import type { HostClock } from '#actor-model/contract'
import { getBehaviourAnnotation, parseBehaviourAnnotation } from '#api/meta/behaviour-annotation'
import { parseQuantityValue } from '#api/meta/quantity'
import { cleanPath } from '#base/clean-path'
import { getOwnProperty } from '#base/collections/own-property'
import { decodeBase64 } from '#base/encoding/base64'
import type { ContainerConfig, Mount } from '#protocol/cri'
import { PROCESS_ANNOTATION_PREFIX } from '#protocol/host'
import type { ProgramReference } from '#protocol/program'
import type { ImageConfig } from '#protocol/program-image'
import { ASSUMED_RUN_MS, type ContainerExitStatus, type ContainerInput, type ImageProfile } from '#protocol/workload'
import { type ResolvedImageBehaviour, resolveImageBehaviour, resolveUserProfile } from './behaviour.ts'
import { createFileFromBytes } from './file-content.ts'
import type { ContainerFileSystem, MountedVolume } from './files.ts'
import {
  createTextFile,
  DIRECTORY_ENTRY,
  emptyFileSystem,
  findMountForPath,
  getFileEntry,
  isWithinPath,
  resolveAbsolutePath,
  UNKNOWN_CONTENT_KEY,
} from './files.ts'
import { findDatabaseImage, findMissingPasswordVariable, listImageVolumes } from './images/databases.ts'
import { findImageFacts, startsBuiltInServer } from './images/lookup.ts'
import { failsAtStart, type StartedServer, startServer } from './server-start.ts'
import { findDatabasePing, isDatabaseClient } from './shell/commands/database-pings.ts'
import { parseSignalName } from './shell/commands/system.ts'
import { isExecutionDenied } from './shell/permissions.ts'
import type { ContainerSimulationGap, UnsimulatedProgramBehaviour } from './shell/process.ts'
import { isSimulatedCommand } from './shell/shell.ts'
import { classifyUnsimulatedProgram, isBaseImageTool } from './shell/unknown.ts'
import { resolveUser, toProcessSettings } from './shell/user.ts'
import { DEFAULT_PATH } from './shell/variables.ts'
import { addShellScripts, getProgramImage, locatePackage, resolveImageCommand } from './start/image.ts'
import { listStockFiles } from './web/stock-servers.ts'

export interface ContainerProgram extends StartedServer {
  readonly runs: 'script' | 'behaviour' | 'nothing'
  readonly argv: readonly string[]
  /** The fields of `behaviour` that the user has set. They also take precedence over a script. */
  readonly profile: Partial<ImageProfile>
  /** Set if the command is a file that the container's user may not execute. */
  readonly isDenied?: true
  /** Why runc cannot set up the process, whatever its command is. */
  readonly initError?: string
  /** Whether the program may write files that the simulator does not know. */
  readonly writesUnknownFiles?: boolean
  /** In a system pod, the role of the cluster component that this container runs. */
  readonly role?: string
  /** Where the package of the user's own program is. */
  readonly packageFolder?: string
  /** The settings of that program's Dockerfile. */
  readonly imageConfig?: ImageConfig
  /** Reported when the program starts. */
  readonly assumption?: ContainerSimulationGap | undefined
}

export function resolveContainerProgram(
  { config, image, behaviours }: ContainerInput,
  files = emptyFileSystem,
  isDiskFull = false,
): ContainerProgram {
  const annotation = getBehaviourAnnotation(config.annotations, config.metadata.name)
  const role = config.annotations[PROCESS_ANNOTATION_PREFIX + config.metadata.name]
  if (role !== undefined)
    return {
      runs: 'behaviour',
      argv: [role],
      role,
      profile: {},
      behaviour: resolveImageBehaviour([], image, '', annotation),
    }
  const command = [...(config.command ?? []), ...(config.args ?? [])].join(' ')
  const profile = resolveContainerProfile({ config, image, behaviours }, command, annotation)
  const argv = resolveArguments(resolveImageBehaviour(behaviours, image, command, annotation), config)
  const builtIn = findImageFacts(image).profile ?? {}
  const merged = resolveImageBehaviour(behaviours, image, command, annotation, inferFromPodSpec(builtIn, config, argv))
  const behaviour = hasWorkToFinish(merged, builtIn, config) ? failOnSigterm(merged, profile) : merged
  const initError = findInitError(config)
  if (initError !== undefined) return { runs: 'nothing', argv, behaviour, profile, initError }
  if (namesNoExecutable(config.command?.[0] ?? '')) return { runs: 'nothing', argv, behaviour, profile }
  // The user's own program decides what the container serves and when it exits, whatever else a profile says.
  if (behaviour.program !== undefined)
    return { runs: 'script', behaviour, profile: {}, ...resolveNodeStart(behaviour.program, config, files) }
  const settings = toProcessSettings(config, behaviour)
  const isDenied = isExecutionDenied({ files, settings }, argv[0] ?? '', config.workingDir)
  const program = { argv, behaviour, profile, ...(isDenied && { isDenied }) }
  const runs = chooseRunner(program, config, files)
  if (runs === 'nothing') return { ...program, runs }
  const launch = { config, argv, files, isDiskFull, uid: resolveUser(settings).uid }
  const user = { describesProgram: describesProgram(profile), describesPorts: profile.serves !== undefined }
  const server = startServer(behaviour, launch, user)
  if (runs === 'script') return { ...program, runs, behaviour: server.behaviour }
  const unknownProgram = findProgramAssumption(builtIn, config, argv, mayBeInVolume(argv, files, config.workingDir))
  const isAssumed = !user.describesProgram && !failsAtStart(server)
  const assumption = isAssumed ? (unknownProgram ?? findPasswordAssumption(config)) : undefined
  return { ...program, ...server, runs, assumption, writesUnknownFiles: unknownProgram !== undefined }
}

/** An option, a URL or another path after a space. */
const ARGUMENT_START = /\s(?:--?\w|\w+:\/\/|\.*\/)/
const INTERPRETER_WITH_ARGUMENT =
  /^(?:\S*\/bin\/)?(?:bash|bun|bundle|deno|env|java|node|npm|npx|perl|php|python[\d.]*|ruby|sh|yarn)\s/

/**
 * Whether the first element of a command is a flag, or a whole command line such as `make all`. A name with a slash may
 * be a path with a space, unless it clearly has an argument, as in `/app/server --verbose` or `node dist/main.js`.
 */
export function namesNoExecutable(name: string): boolean {
  if (name.startsWith('-')) return true
  if (!name.includes('/')) return /\s/.test(name)
  return ARGUMENT_START.test(name) || INTERPRETER_WITH_ARGUMENT.test(name)
}

/** The calls in an annotation for the whole pod are those of its server, and not of an init container such as `chown`. */
function resolveContainerProfile(
  { config, image, behaviours }: Pick<ContainerInput, 'config' | 'image' | 'behaviours'>,
  command: string,
  annotation: string,
): Partial<ImageProfile> {
  const profile = resolveUserProfile(behaviours, image, command, annotation)
  const hasOwnAnnotation = `orrery.dev/behaviour.${config.metadata.name}` in config.annotations
  const isRegular = config.origin?.field.includes('.containers[') ?? true
  if (profile.dependsOn === undefined || hasOwnAnnotation || isRegular) return profile
  return { ...profile, dependsOn: resolveUserProfile(behaviours, image, command, '').dependsOn ?? [] }
}

function resolveNodeStart(program: ProgramReference, config: ContainerConfig, files: ContainerFileSystem) {
  const image = getProgramImage(program)
  const packageFolder = locatePackage(image, files, config.workingDir)
  const feature = image.config === undefined ? 'unused-dockerfile' : 'dockerfile'
  return {
    argv: resolveImageCommand(image, config, packageFolder),
    packageFolder,
    ...(image.config && { imageConfig: image.config }),
    ...(image.dockerfileNote && { assumption: { feature, detail: image.dockerfileNote } as const }),
  }
}

export function addImageFiles(
  files: ContainerFileSystem,
  { behaviour, packageFolder }: ContainerProgram,
): ContainerFileSystem {
  if (behaviour.program === undefined || packageFolder === undefined) return files
  return addShellScripts(files, getProgramImage(behaviour.program), packageFolder)
}

export const getStopSignal = ({ imageConfig }: ContainerProgram) =>
  parseSignalName(imageConfig?.stopSignal ?? 'TERM') ?? 'TERM'

/** Decides what stands for the main process of a container that is not a cluster component. The first rule that applies wins. */
function chooseRunner(
  { argv, behaviour, profile, isDenied }: Pick<ContainerProgram, 'argv' | 'behaviour' | 'profile' | 'isDenied'>,
  config: ContainerConfig,
  files: ContainerFileSystem,
): ContainerProgram['runs'] {
  const annotation = getBehaviourAnnotation(config.annotations, config.metadata.name)
  if (replacesCommand(profile, annotation, config)) return 'behaviour'
  if (isDenied) {
    // An unknown entry point may only read the file that its arguments name.
    return config.command !== undefined || behaviour.toolsOnly ? 'nothing' : 'behaviour'
  }
  // As an argument of an unknown entry point, `test` is a subcommand and not test(1).
  const isSubcommand = !behaviour.toolsOnly && argv[0] === 'test' && argv.length === config.args?.length
  if (!isSubcommand && runsInShell(argv, behaviour, files, config)) return 'script'
  const isMissing = behaviour.toolsOnly && !mayBeInVolume(argv, files, config.workingDir)
  return isMissing && annotation === '' && profile.serves === undefined ? 'nothing' : 'behaviour'
}

function resolveArguments(behaviour: ResolvedImageBehaviour, { command, args }: ContainerConfig): readonly string[] {
  return [...(command ?? getDefaultCommand(behaviour, args)), ...(args ?? [])]
}

/** Whether the command is a path in a volume whose files are unknown, such as an image volume. */
const mayBeInVolume = ([name = '']: readonly string[], files: ContainerFileSystem, directory = '/'): boolean =>
  name.includes('/') &&
  findMountForPath(files, resolveAbsolutePath(name, directory))?.files.has(UNKNOWN_CONTENT_KEY) === true

const ASSUMED_STARTUP_MS = 50

/** Returns what the pod spec adds to a built-in profile, which is empty for an unknown image. */
function inferFromPodSpec(
  { serves = [], exits, readyAfterMs, toolsOnly }: Partial<ImageProfile>,
  { origin, ports, stdin }: ContainerConfig,
  argv: readonly string[],
): Partial<ImageProfile> {
  const isServer = serves.length > 0
  const completes = origin?.runsToCompletion === true && stdin !== true && !(isServer && startsBuiltInServer(argv))
  return {
    readyAfterMs: readyAfterMs ?? (toolsOnly ? 0 : ASSUMED_STARTUP_MS),
    exits: exits ?? (completes ? { afterMs: ASSUMED_RUN_MS, code: 0 } : 'never'),
    ...(isServer ? { serves: [...serves, ...ports.map(({ containerPort }) => ({ port: containerPort }))] } : {}),
  }
}

/** Whether the program is on its way to an end, unlike a server, which is done whenever it is asked to stop. */
function hasWorkToFinish(
  behaviour: ResolvedImageBehaviour,
  builtIn: Partial<ImageProfile>,
  { origin }: ContainerConfig,
): boolean {
  const exit = getProgramExit(behaviour)
  if (exit !== undefined && exit.oomKilled !== true) return true
  // A Job's program that hangs or leaks memory has not finished either. A well-known server stays a server in a Job.
  return origin?.runsToCompletion === true && builtIn.onTerm === undefined
}

const SIGTERM_EXIT_CODE = 143

/** With an exit code of 0, a Job would count a pod that was evicted in the middle of its work as a success. */
function failOnSigterm(behaviour: ResolvedImageBehaviour, profile: Partial<ImageProfile>): ResolvedImageBehaviour {
  const { onTerm } = behaviour
  const hasTermCode = typeof profile.onTerm === 'object' && profile.onTerm.code !== undefined
  if (onTerm === 'ignored' || hasTermCode) return behaviour
  return { ...behaviour, onTerm: { afterMs: onTerm.afterMs, code: SIGTERM_EXIT_CODE } }
}

const describesProgram = ({ exits, serves, readyAfterMs, health, onTerm, logs }: Partial<ImageProfile>): boolean =>
  (exits ?? serves ?? readyAfterMs ?? health ?? onTerm ?? logs) !== undefined

/** An annotation that describes a pod's server must not replace the scripts of its init containers. */
const replacesCommand = (
  { exits, command }: Partial<ImageProfile>,
  annotation: string,
  { origin }: ContainerConfig,
): boolean =>
  (exits ?? command) !== undefined ||
  (origin?.runsToCompletion !== true && describesProgram(parseBehaviourAnnotation(annotation)))

/** A built-in profile describes only the image's own program. */
function findProgramAssumption(
  { serves, logs }: Partial<ImageProfile>,
  { image }: ContainerConfig,
  argv: readonly string[],
  isFromVolume: boolean,
): ContainerSimulationGap | undefined {
  const [name = ''] = argv
  const feature = classifyUnsimulatedProgram(name)
  if (isFromVolume) return { feature, detail: name }
  if (feature !== 'network-client' && (serves ?? logs) === undefined) return { feature: 'unknown-image', detail: image }
  return startsBuiltInServer(argv) ? undefined : { feature, detail: name }
}

function findPasswordAssumption(config: ContainerConfig): ContainerSimulationGap | undefined {
  const variable = findMissingPasswordVariable(config)
  return variable === undefined ? undefined : { feature: 'database-password', detail: `${variable} was not found` }
}

/** Returns how the program ends by itself, if it does. */
export const getProgramExit = ({ exits }: ImageProfile) => (exits === 'never' ? undefined : exits)

/** Whether the command is a simulated tool, another tool of a base image, or a script file with known content. */
export function runsInShell(
  argv: readonly string[],
  behaviour: ResolvedImageBehaviour,
  files: ContainerFileSystem,
  config: ContainerConfig,
): boolean {
  // Only the shell can tell whether a command leads to a file of the user's package.
  if (behaviour.program !== undefined) return true
  const [name = ''] = argv
  if (isSimulatedCommand(argv, behaviour.toolsOnly !== true) || (behaviour.toolsOnly === true && isBaseImageTool(name)))
    return true
  if (!behaviour.toolsOnly && isDatabaseClient(argv)) {
    const variables = Object.fromEntries(config.envs.map(({ key, value }) => [key, value]))
    if (findDatabasePing(argv, variables, files) !== undefined) return true
  }
  const directory = config.workingDir ?? '/'
  return (
    name.includes('/') && getFileEntry(files, resolveAbsolutePath(name, directory))?.content.startsWith('#!') === true
  )
}

/** An unknown program in a script behaves as it would without the script. */
export const inferUnsimulatedProgramBehaviour = (behaviour: ResolvedImageBehaviour): UnsimulatedProgramBehaviour => ({
  exits: getProgramExit(behaviour),
  onTerm: behaviour.onTerm === 'ignored' ? undefined : behaviour.onTerm,
})

/** A base image has a CMD but no ENTRYPOINT, so the pod's `args` replace its default command. */
const getDefaultCommand = (
  { toolsOnly, entrypoint = [] }: ResolvedImageBehaviour,
  args: readonly string[] | undefined,
): readonly string[] => (toolsOnly === true && args !== undefined ? [] : entrypoint)

/** Creates the exit status of a container whose command runc cannot execute. */
export function createStartErrorStatus(program: ContainerProgram, clock: HostClock): ContainerExitStatus {
  const error = formatRuncStartError(program)
  const message = `failed to create containerd task: failed to create shim task: OCI runtime create failed: runc create failed: ${error}`
  return {
    startedAt: 0,
    finishedAt: clock.at,
    exitCode: 128,
    reason: 'StartError',
    message,
    terminationMessage: '',
    log: [],
  }
}

/** No runtime starts a process in less memory. Such a limit has the wrong unit, as `256m` for `256Mi` has. */
const MIN_MEMORY_LIMIT_BYTES = 256 * 1_024

function findInitError({ envs, resources }: ContainerConfig): string | undefined {
  // A binary key of a Secret may have such a byte.
  const invalid = envs.find(({ value }) => value.includes('\0'))
  if (invalid !== undefined)
    return `error during container init: invalid environment variable "${invalid.key}": value contains nul byte (\\x00)`
  const isLimitTooLow = isTooLowToStart(resources.limits?.['memory'])
  return isLimitTooLow ? 'container init was OOM-killed (memory limit too low?)' : undefined
}

/** Whether the runtime's own init process exceeds a memory limit, before the container's command runs. */
export function isTooLowToStart(memoryLimit: string | number | undefined): boolean {
  const limitBytes = parseQuantityValue(memoryLimit)
  return limitBytes > 0 && limitBytes < MIN_MEMORY_LIMIT_BYTES
}

function formatRuncStartError({ argv, isDenied, initError }: ContainerProgram): string {
  if (initError === undefined) return formatRuncExecError(argv[0] ?? '', isDenied === true)
  return `unable to start container process: ${initError}: unknown`
}

/** Returns runc's error for a command that is missing from the image or not executable. */
export const formatRuncExecError = (name: string, isDenied: boolean): string =>
  `unable to start container process: exec: "${name}": ${describeExecFailure(name, isDenied)}: unknown`
function describeExecFailure(name: string, isDenied: boolean): string {
  if (!name.includes('/')) return 'executable file not found in $PATH'
  return isDenied || NON_EXECUTABLE_FILES.has(name) ? 'permission denied' : `stat ${name}: no such file or directory`
}
/** Non-executable files that every image has or that the kubelet mounts. */
const NON_EXECUTABLE_FILES: ReadonlySet<string> = new Set(
  ['passwd', 'group', 'hosts', 'hostname', 'resolv.conf'].map((name) => `/etc/${name}`),
)

export function buildContainerEnv(
  { envs }: ContainerConfig,
  hostname: string,
  uid = 0,
  imageEnv: ImageConfig['env'] = {},
): Readonly<Record<string, string>> {
  return {
    PATH: DEFAULT_PATH,
    HOSTNAME: hostname,
    HOME: uid === 0 ? '/root' : '/',
    ...imageEnv,
    ...Object.fromEntries(envs.map(({ key, value }) => [key, value])),
  }
}

/** The top-level directories of a typical image. */
const ROOT_DIRECTORIES = SortedMap.of(
  ['bin', 'dev', 'dev/shm', 'etc', 'home', 'lib', 'proc', 'root', 'sys', 'tmp', 'usr', 'var'].map(
    (name) => [`/${name}`, DIRECTORY_ENTRY] as const,
  ),
)

/** Host paths that hold files of the node's operating system. */
const NODE_SYSTEM_DIRECTORY = /^host:(?:\/?$|\/(?:boot|dev|etc|lib|proc|run|sys|usr|var\/(?:log|run))(?:\/|$))/
export const isNodeSystemPath = (source: Mount['source']): boolean => NODE_SYSTEM_DIRECTORY.test(source?.id ?? '')

/** Whether the mount point may be a file that the simulator has not created. */
function mayMountUnknownFile({ image, subPath, source }: Mount): boolean {
  if (image !== undefined) return subPath !== undefined
  const type = source?.hostPathType ?? 'Directory'
  return type === 'FileOrCreate' ? isNodeSystemPath(source) : !type.startsWith('Directory')
}

/**
 * Mounts an empty directory for each `VOLUME` of the image (`volumeMounts` in containerd's container_create.go). That
 * shows only within a volume of the pod, whose files it hides, or on a read-only root. Elsewhere the writable layer,
 * which ends with the container too, stands for it.
 */
function mountImageVolumes({ image, mounts, readonlyRootfs }: ContainerConfig): MountedVolume[] {
  const listMountPaths = () => mounts.map(({ containerPath }) => cleanPath(containerPath))
  const database = findDatabaseImage(image, listMountPaths)
  if (database === undefined) return []
  const mountPaths = listMountPaths()
  return listImageVolumes(database, mountPaths)
    .filter((path) => readonlyRootfs || mountPaths.some((mountPath) => isWithinPath(path, mountPath)))
    .map((path) => ({ path, volume: path, subPath: '', readOnly: false, isImageVolume: true, files: SortedMap.of() }))
}

/** Creates a container's initial file system: standard directories, files in `/etc` and its volume mounts. */
export function createContainerFileSystem({
  config,
  hostname,
  volumes,
  volumeKeys,
  ignoresImageVolumes,
}: ContainerInput): ContainerFileSystem {
  let files = ROOT_DIRECTORIES.set('/etc/hostname', createTextFile(`${hostname}\n`))
  for (const [path, file] of listStockFiles(config.image)) files = files.set(path, file)
  if (config.etcFiles !== undefined)
    files = files
      .set('/etc/hosts', createTextFile(config.etcFiles.hosts))
      .set('/etc/resolv.conf', createTextFile(config.etcFiles.resolvConf))
  const mounts = config.mounts.map((mount): MountedVolume => {
    const volumeFiles = Object.hasOwn(volumes, mount.volume) ? volumes[mount.volume] : undefined
    const key = getOwnProperty(volumeKeys, mount.volume)
    const hasFsGroupModes = mount.fsGroup !== undefined && mount.source?.supportsFsGroup && volumeFiles?.size
    const mounted = {
      ...toMountedVolume(mount),
      ...(key !== undefined && { key }),
      ...(hasFsGroupModes ? { hasFsGroupModes: true as const } : {}),
    }
    const known = volumeFiles ?? mounted.files
    const mayBeFile = mayMountUnknownFile(mount)
    if (!mayBeFile && mount.image === undefined && !isNodeSystemPath(mount.source)) return { ...mounted, files: known }
    const files = known.set(UNKNOWN_CONTENT_KEY, DIRECTORY_ENTRY)
    return { ...mounted, hasUnknownContent: true, ...(mayBeFile && { mayBeFile }), files }
  })
  if (!ignoresImageVolumes) mounts.push(...mountImageVolumes(config))
  if (config.readonlyRootfs !== true) return { ...emptyFileSystem, files, mounts }
  return { readOnly: true, writablePaths: ['/dev', '/proc', config.terminationMessagePath], files, mounts }
}

/** The directories of a node that are in memory. */
const NODE_MEMORY_DIRECTORY = /^host:\/(?:dev|proc|run|sys|var\/run)(?:\/|$)/

export function toMountedVolume({
  volume,
  isTmpfs,
  containerPath,
  subPath,
  readonly,
  files,
  modes,
  directoryMode,
  source,
  isSourceUnknown,
  fsGroup = 0,
}: Mount): MountedVolume {
  const entries = Object.entries(files ?? {}).map(([path, content]) => {
    const mode = getOwnProperty(modes, path)
    const file =
      typeof content === 'string' ? createTextFile(content) : createFileFromBytes(decodeBase64(content.base64).bytes)
    return [`/${path}`, { ...file, ...(mode !== undefined && { mode }) }] as const
  })
  const isRemote = source?.filesystem !== undefined || isSourceUnknown
  const isInMemory = isTmpfs || NODE_MEMORY_DIRECTORY.test(source?.id ?? '')
  return {
    path: cleanPath(containerPath),
    volume,
    subPath: subPath === undefined || subPath === '' ? '' : `/${subPath}`,
    readOnly: readonly,
    ...((isRemote || isInMemory) && { isOffNodeDisk: true }),
    ...(directoryMode !== undefined && { directoryMode }),
    ...(files !== undefined && { ownerGroup: fsGroup }),
    ...((isSourceUnknown || (source !== undefined && !source.isNew)) && { mayHaveEarlierFiles: true }),
    files: SortedMap.of(entries),
  }
}
