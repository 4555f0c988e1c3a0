/** Applies what the catalogue of images says about the start of a server: its ports, and what makes it exit. */
import type { RecordDiagnosticNoteEffect } from '#actor-model/contract'
import type { ContainerConfig } from '#protocol/cri'
import type { ResolvedImageBehaviour } from './behaviour.ts'
import { findImageFacts, startsBuiltInServer } from './images/lookup.ts'
import type { ServerStart, StartFailure } from './images/types.ts'
import { findStartupError, findStockServer, type ServerLaunch, type StockServer } from './web/stock-servers.ts'

export interface StartedServer {
  readonly behaviour: ResolvedImageBehaviour
  /** Set if the program is a well-known web server in its default configuration. */
  readonly webServer?: StockServer
  /** Set if the program fails when another process listens on this port. */
  readonly exclusivePort?: number
  /** The ports that accept connections only from within the pod. */
  readonly localPorts?: readonly number[]
  /** Set if a stock server may listen on more ports than `behaviour` lists. */
  readonly mayHaveOtherPorts?: true
  /** Why the server exits at its start. If that is doubtful, the server runs, and the container reports an assumption. */
  readonly startFailure?: StartFailure
}

const FAILED_START_MS = 10

function findServerStart(launch: ServerLaunch): ServerStart {
  const { server, version, web } = findImageFacts(launch.config.image)
  const start = server?.start?.({ ...launch, version }) ?? {}
  // The row of a web server checks the command itself. Any other command may be a script that starts the server.
  if (web !== undefined || startsBuiltInServer(launch.argv)) return start
  return { ...start, mayHaveOtherPorts: true, failure: undefined }
}

const PORT_LINE = /^[ \t]*(?:\w+[-_])?port[ \t=]+["']?([1-9]\d{0,4})\b/gim

/** Lists the ports that the files of ConfigMaps and Secrets set, as in `port = 3307`. The server may not read them. */
const listPortsInFiles = ({ files }: ServerLaunch): number[] =>
  files.mounts
    .flatMap((mount) => (mount.ownerGroup === undefined ? [] : mount.files.values()))
    .flatMap(({ content }) => [...content.matchAll(PORT_LINE)].map(([, port]) => Number(port)))

function listServedPorts(
  { ports = [], mayHaveOtherPorts }: ServerStart,
  usual: readonly number[],
  launch: ServerLaunch,
) {
  if (mayHaveOtherPorts) return [...usual, ...ports, ...listPortsInFiles(launch)]
  const { config } = launch
  // A `containerPort` opens nothing, but another process in the pod may listen on it.
  return config.origin?.hasCompanion ? [...ports, ...config.ports.map(({ containerPort }) => containerPort)] : ports
}

/**
 * Returns what is known of a stock server beyond its profile.
 *
 * @param user What the user's own profile describes, which takes precedence.
 */
export function startServer(
  behaviour: ResolvedImageBehaviour,
  launch: ServerLaunch,
  user: { readonly describesProgram: boolean; readonly describesPorts: boolean },
): StartedServer {
  const found = findServerStart(launch)
  const startFailure = user.describesProgram ? undefined : (found.failure ?? findStartupError(launch))
  if (startFailure !== undefined && !startFailure.isDoubtful) {
    const logs = [{ afterMs: 0, stream: 'stderr', text: startFailure.log }] as const
    const exits = { afterMs: FAILED_START_MS, code: 1 }
    return { behaviour: { ...behaviour, logs, exits }, startFailure }
  }
  if (user.describesPorts) return { behaviour }
  if (found.mayHaveAnyPort) {
    const { serves: _, ...withoutPorts } = behaviour
    return { behaviour: withoutPorts }
  }
  const webServer = findStockServer(launch)
  const start: ServerStart = webServer === undefined ? found : { ports: [webServer.port] }
  const usual = (behaviour.serves ?? []).map(({ port }) => port)
  const serves = [...new Set(listServedPorts(start, usual, launch))].map((port) => ({ port }))
  const mayHaveOtherPorts = usual.length > 0 && (start.ports === undefined || start.mayHaveOtherPorts)
  return {
    behaviour: start.ports === undefined ? behaviour : { ...behaviour, serves },
    ...(mayHaveOtherPorts && { mayHaveOtherPorts }),
    ...(startFailure && { startFailure }),
    ...(found.localPorts?.length && { localPorts: found.localPorts }),
    ...(webServer && { webServer: { ...webServer, isClusterPartial: behaviour.assumesPartialCluster } }),
    ...(webServer && !user.describesProgram && { exclusivePort: webServer.port }),
  }
}

export const failsAtStart = ({ startFailure }: StartedServer): boolean =>
  startFailure !== undefined && !startFailure.isDoubtful

/** The topic of the notes on the stock servers that have exited at their start, by the address of the container. */
export const START_FAILURE_TOPIC = 'start-failure'

export interface StartFailureNote extends Pick<StartFailure, 'cause' | 'fix'> {
  /** The workload, as `Kind/namespace/name`. */
  readonly object: string
  readonly container: string
}

/** The topic of the notes on the connections that a server has refused because it listens only within its pod. */
export const LOCAL_PORT_TOPIC = 'local-port'

export interface LocalPortNote extends Pick<StartFailureNote, 'object' | 'container'> {
  readonly port: number
}

export function noteLocalPort({ origin, metadata }: ContainerConfig, port: number): RecordDiagnosticNoteEffect[] {
  if (origin === undefined) return []
  const value: LocalPortNote = { object: origin.object, container: metadata.name, port }
  return [{ do: 'note', topic: LOCAL_PORT_TOPIC, key: Object.values(value).join(' '), value }]
}

export function noteStartFailure(
  server: StartedServer,
  { origin, metadata }: ContainerConfig,
  address: string,
): RecordDiagnosticNoteEffect[] {
  if (origin === undefined || server.startFailure === undefined || !failsAtStart(server)) return []
  const { cause, fix } = server.startFailure
  const value: StartFailureNote = { object: origin.object, container: metadata.name, cause, fix }
  return [{ do: 'note', topic: START_FAILURE_TOPIC, key: address, value }]
}
