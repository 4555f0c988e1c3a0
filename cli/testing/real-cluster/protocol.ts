/** The messages between a test and the thread that talks to a real cluster. */
import { performance } from 'node:perf_hooks'
import type { KubectlFile } from '#protocol/kubectl'
import type { ApiObject } from '#protocol/objects'
import type {
  DiscoveredResource,
  RealEvent,
  ResourceReference,
  StartOptions,
} from '#runtime/cluster/real-connection/connection'

/** Returns the Unix time in milliseconds, from a monotonic clock that all threads share and fake timers leave alone. */
export const readClock = (): number => performance.timeOrigin + performance.now()

export interface ConnectionLimits {
  /** How long the server may be silent or unreachable. */
  readonly timeoutMs: number
  /** A server that does not answer for this long has an outage. */
  readonly outageMs: number
  /** How long the cleanup waits for finalizers to be removed, before it names them. */
  readonly finalizerWaitMs: number
}

export const DEFAULT_LIMITS: ConnectionLimits = {
  timeoutMs: 30_000,
  outageMs: 2_000,
  // The namespace controller begins after five seconds, and operators then need time for their finalizers.
  finalizerWaitMs: 10_000,
}

export interface SessionOptions extends ConnectionLimits {
  readonly context: string
  /** The real name of the namespace to create. */
  readonly namespace: string
  /** What the test calls that namespace: the cluster option `namespace`, or `default`. */
  readonly alias: string
  /** The path of the private folder to create. */
  readonly folder: string
}

/** The two names of the test's namespace. */
export type NamespaceNames = Pick<SessionOptions, 'namespace' | 'alias'>

export interface PreparedCommand {
  /** Such as `rollout status`. */
  readonly verb: string
  readonly argv: readonly string[]
  /** Present if the program is Helm, and not kubectl. */
  readonly helm?: {
    /** It lacks `KUBECONFIG`. */
    readonly env: NodeJS.ProcessEnv
    /** Whether the command is a dry run. Its standard output keeps the real name of the namespace. */
    readonly isPlan: boolean
  }
  /** Whether the command runs until it is interrupted. */
  readonly isEndless: boolean
  readonly stdin: string | undefined
  /** What to write before the command starts. `content` is undefined for a path that does not exist. */
  readonly files: readonly {
    readonly path: string
    readonly originalPath: string
    readonly content: KubectlFile | undefined
  }[]
}

export interface ProcessOutput {
  readonly exitCode: number
  readonly stdout: string
  readonly stderr: string
}

export interface RestRequest {
  readonly method: string
  readonly path: string
  readonly headers?: Readonly<Record<string, string>>
  readonly body?: string | undefined
}

export interface RestResponse {
  readonly code: number
  readonly body: string
  readonly warnings: readonly string[]
}

/** What the test's thread can ask of the worker. It blocks until the reply. */
export interface SessionCalls {
  /** Checks the cluster without writing to it. */
  inspect(): { version: string; resources: DiscoveredResource[]; notes: string[] }
  /** Returns the path of the kubeconfig that has the test's credentials. */
  createSandbox(): string
  watch(resource: ResourceReference): ApiObject[]
  list(resource: ResourceReference): ApiObject[]
  /** Returns the names of the Services in the test's namespace and in the real namespace that has the name of its alias. */
  listServiceNames(): string[]
  /** Waits until the server answers and all watches are connected. Returns whether events may have been delayed. */
  confirm(): boolean
  confirmLeaders(): void
  start(id: number, command: PreparedCommand, options: StartOptions): void
  interrupt(id: number): void
  send(id: number, request: RestRequest): void
  /** Returns what could not be cleaned up. */
  close(): string[]
}

export type WorkerCommand =
  | { readonly type: 'open'; readonly options: SessionOptions }
  | { readonly type: 'call'; readonly id: number; readonly method: keyof SessionCalls; readonly args: unknown[] }

export interface CommandExit {
  readonly type: 'exit'
  readonly id: number
  readonly output: ProcessOutput
  /** Whether the command has ended by itself, and there was an outage while it ran. */
  readonly hadOutage: boolean
}

/** Events call the namespace by its alias. The test's thread interprets output and responses. */
export type WorkerEvent =
  | Exclude<RealEvent, { type: 'exit' | 'response' }>
  | CommandExit
  | { readonly type: 'response'; readonly id: number; readonly response: RestResponse }

export type WorkerMessage =
  | { readonly type: 'event'; readonly event: WorkerEvent; readonly clockMs: number }
  | { readonly type: 'reply'; readonly id: number; readonly value: unknown }
  /** The connection cannot be used any more, except to close it. */
  | { readonly type: 'failure'; readonly message: string }
