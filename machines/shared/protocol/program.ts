/**
 * The interface between the simulation and the user's own Node.js program. An instance of a program is a deterministic
 * function from a sequence of inputs to a sequence of effects, so it can be rebuilt from the log of its inputs.
 */
import type { DnsRecord, DnsRecordType } from './network.ts'
import type { HttpMessage } from './packet.ts'
import type { ProgramImage } from './program-image.ts'

/** Where a program's package is, and its working directory, unless the container has a `workingDir`. */
export const DEFAULT_PACKAGE_FOLDER = '/app'

/** The stand-in for a TLS hello is one line that starts like a handshake record, and so is not valid HTTP. */
export const HELLO_PREFIX = '\x16\x03\x01'

/** A Node.js program, as `loadProgram` returns it. It is plain data, which refers to the package's files on this machine. */
export interface Program {
  /** The entry file, relative to the working directory of `loadProgram`. */
  readonly name: string
  /**
   * Two SHA-256 hashes in hexadecimal, joined by a hyphen: that of the package's code and its lock file, and that of its
   * other files. Results, tests and coverage are left out.
   */
  readonly hash: string
  /** The version of Node.js that runs the program, such as `v26.1.0`. Another version may give another run. */
  readonly nodeVersion: string
  readonly source: ProgramSource
  /** Without it, only the entry is known. */
  readonly image?: ProgramImage
}

/** Where a program's code is on the host. Only the thread that runs the program reads this. */
export interface ProgramSource {
  /** The real, absolute path of the nearest folder with a `package.json`. */
  readonly root: string
  /** The entry file, relative to `root` and with forward slashes. */
  readonly entry: string
  /** The replacement of each import: a module's name, or a path relative to `root` that starts with `./`. */
  readonly alias: Readonly<Record<string, string>>
}

/** What options, snapshots and recordings hold in place of a program. */
export type ProgramReference = Pick<Program, 'name' | 'hash' | 'nodeVersion'>

/** Creates an instance with its own globals and modules. No user code runs before the input `start`. */
export type ProgramFactory = () => ProgramInstance

export interface ProgramInstance {
  /** An instance is only a cache, which may be ended between two inputs to free memory. It is then rebuilt. */
  readonly isDisposed: boolean
  /**
   * Handles one input, and runs the event loop until nothing more is due. It never throws for an error of the program,
   * and must not be called after the effect `exit`.
   */
  handle(input: ProgramInput, system: ProgramSystem): readonly ProgramEffect[]
  dispose(): void
}

/** What a program can read or change synchronously, while it handles one input. */
export interface ProgramSystem {
  /** Differs between clusters and between forks. The program does not see it: it only decides which instances are kept. */
  readonly clusterId: number
  /** The node's monotonic clock, in milliseconds. It does not advance during one input. */
  readonly monotonicMs: number
  /** The node's wall clock, in milliseconds since the Unix epoch. */
  readonly wallClockMs: number
  readonly files: ProgramFiles
}

/** The container's files and volumes. Paths are absolute and normalized. */
export interface ProgramFiles {
  stat(path: string): ProgramFileStatus | undefined
  list(directory: string): readonly string[]
  /** Returns up to `length` bytes, or undefined if the file is gone or only its size is known. */
  read(path: string, position: number, length: number): Uint8Array | undefined
  /** `atMs` is the time on the wall clock. Returns why the change was not made, if it was not. */
  change(
    path: string,
    change: ProgramFileChange,
    atMs: number,
  ): 'EROFS' | 'EBUSY' | 'ENOSPC' | 'unknown-content' | undefined
  /** Notes that the program takes a path to be absent. That is an assumption if the real image may have it. */
  reportMissing(path: string): void
}

export interface ProgramFileStatus {
  readonly kind: 'file' | 'directory'
  /** In bytes. */
  readonly size: number
  /** The permission bits. */
  readonly mode: number
  /** When a program last changed the file. Other writers leave no time, so their files have a `contentHash`. */
  readonly modifiedMs?: number | undefined
  readonly contentHash?: number | undefined
  /** The path at which the volume that contains the file is mounted. */
  readonly mount?: string | undefined
}

export type ProgramFileChange =
  | { readonly type: 'create'; readonly kind: 'file' | 'directory'; readonly mode: number }
  | { readonly type: 'write'; readonly position: number; readonly bytes: Uint8Array }
  | { readonly type: 'truncate'; readonly size: number }
  | { readonly type: 'attributes'; readonly attributes: { readonly mode?: number; readonly modifiedMs?: number } }
  /** Copies one entry with its attributes, but not the children of a directory. As a part of a rename, it needs no space. */
  | { readonly type: 'copy'; readonly from: string; readonly isRename: boolean }
  | { readonly type: 'remove' }
  /** Changes nothing, and only finds out whether the path is writable. */
  | { readonly type: 'check' }

/** Bytes as text with one character for each, as in the encoding `latin1`. */
export type Bytes = string

/** The program numbers the connections that it opens from 1. The simulation numbers those that it accepts from -1. */
export type SocketId = number

/**
 * What a connection carries. Two programs exchange `bytes`. Every other party, such as a probe, traffic, a profile, the
 * ingress controller or the API server, knows only whole `http` messages, which the program's side turns into bytes
 * and back. The program itself always sees an ordinary socket.
 */
export type SocketMode = 'bytes' | 'http'

export interface SocketEndpoints {
  readonly localIp: string
  readonly localPort: number
  readonly remoteIp: string
  readonly remotePort: number
}

/** The socket options `TCP_KEEPIDLE`, `TCP_KEEPINTVL` and `TCP_KEEPCNT` of tcp(7). */
export interface KeepAlive {
  readonly idleMs: number
  readonly intervalMs: number
  readonly count: number
}

/** The messages on an open connection. Each arrives as an input, and leaves as an effect, in order. */
export type SocketMessage = { readonly socket: SocketId } & (
  | { readonly type: 'socket.data'; readonly bytes: Bytes }
  /** The sender will write no more (FIN). */
  | { readonly type: 'socket.end' }
  /** The sender has aborted the connection (RST). */
  | { readonly type: 'socket.reset' }
  /** With `acceptsPartial`, the client is a program behind a proxy, and can take a partial response. */
  | ({
      readonly type: 'http.request'
      readonly method: string
      readonly path: string
      readonly acceptsPartial?: true
    } & HttpMessage)
  /**
   * `body` is undefined if the server has none to give, as a profile, or if it is not UTF-8.
   * With `isPartial`, as for a watch, `socket.data` continues the body, and `socket.end` ends it.
   * After the status 101, they carry the new protocol in both directions.
   */
  | ({ readonly type: 'http.response'; readonly status: number; readonly isPartial?: true } & HttpMessage)
)

export type ProgramInput =
  | {
      readonly type: 'start'
      /** The absolute path of the script in the container. By default, the loaded entry runs. */
      readonly script?: string
      /** The name by which Node.js was started. Default `node`. */
      readonly argv0?: string | undefined
      /** The options between that name and the script. */
      readonly execArgv?: readonly string[]
      /** Set by `tsx` and `ts-node`, under which a JavaScript file may import TypeScript. */
      readonly loadsTypeScript?: boolean
      /** Set by `--expose-gc`. */
      readonly exposesGc?: boolean
      /** The modules of `--require` and `--import`, from the command and `NODE_OPTIONS`. They load in this order. */
      readonly preloads?: readonly { readonly kind: 'require' | 'import'; readonly specifier: string }[]
      /** Where the package is in the container. Default `/app`. */
      readonly packageFolder?: string
      /** The arguments after the script's name. */
      readonly args: readonly string[]
      readonly env: Readonly<Record<string, string>>
      readonly cwd: string
      /** As PID 1, a program ignores a signal for which it has no handler. */
      readonly pid: number
      readonly uid: number
      readonly hostname: string
      readonly ip: string
      readonly stdin: string
      readonly seed: number
    }
  /** The time of the last effect `wake` has come. */
  | { readonly type: 'timer' }
  /** The name is such as `SIGTERM`. SIGKILL never arrives. */
  | { readonly type: 'signal'; readonly name: string }
  /** `error` is Node's code, such as `ENOTFOUND` or `EAI_AGAIN`. */
  | {
      readonly type: 'dns.answer'
      readonly id: number
      readonly records: readonly DnsRecord[]
      readonly error?: string
    }
  | ({
      readonly type: 'socket.accepted' | 'socket.connected'
      readonly socket: SocketId
      readonly mode: SocketMode
    } & SocketEndpoints)
  /** A connection could not be opened, or has broken. `code` is Node's, such as `ECONNREFUSED` or `ETIMEDOUT`. */
  | { readonly type: 'socket.failed'; readonly socket: SocketId; readonly code: string }
  | SocketMessage

export type ProgramEffect =
  | { readonly type: 'output'; readonly stream: 'stdout' | 'stderr'; readonly text: string }
  /** Replaces the time, on the monotonic clock, of the next input `timer`. Undefined cancels it. */
  | { readonly type: 'wake'; readonly atMs: number | undefined }
  /** The last effect. The simulation closes the sockets that are still open, as the kernel would. */
  | { readonly type: 'exit'; readonly code: number; readonly crash?: ProgramCrash }
  /** Sends a signal to the container's process `pid`, which may be the program itself. */
  | { readonly type: 'kill'; readonly pid: number; readonly name: string }
  | { readonly type: 'listen'; readonly port: number; readonly isLoopbackOnly: boolean }
  | { readonly type: 'unlisten'; readonly port: number }
  | { readonly type: 'dns.query'; readonly id: number; readonly name: string; readonly record: DnsRecordType }
  /** `host` is the name that `ip` was resolved from, if any. It is only shown to the user. */
  | {
      readonly type: 'socket.connect'
      readonly socket: SocketId
      readonly ip: string
      readonly port: number
      readonly host: string
    }
  /** The program has closed the socket, after `socket.end` or `socket.reset`. Data that still arrives is answered with a reset. */
  | { readonly type: 'socket.close'; readonly socket: SocketId }
  /** Sets the keep-alive probes of an open connection. Undefined turns them off. */
  | { readonly type: 'socket.keepAlive'; readonly socket: SocketId; readonly keepAlive: KeepAlive | undefined }
  | SocketMessage
  /** The program did something that is not simulated, which makes the test inconclusive even if it catches the error. */
  | { readonly type: 'unsupported'; readonly call: string; readonly place: string }
  /** The program relies on something that is assumed, which is reported and does not affect the verdict. */
  | {
      readonly type: 'assumption'
      readonly feature: 'tls' | 'program-runtime'
      readonly detail: string
      /** Set for what the seed does not control, which is named if a rebuilt instance then differs. */
      readonly isUnrepeatable?: true
    }
  /** The program has called `process.emitWarning` with the code `ORRERY_WARNING` or `ORRERY_MAY_CAUSE_FAILURE`. The test shows the text once. */
  | { readonly type: 'warning'; readonly text: string; readonly mayCauseFailure?: true }
  | ProgramActorChanged

/** An uncaught error or an unhandled rejection. */
export interface ProgramCrash {
  /** Such as `TypeError: x is not a function`. */
  readonly message: string
  /** The topmost frame in the user's own source, such as `src/server.ts:12:5`. */
  readonly place: string | undefined
}

/** An XState actor inside the program has taken a step. All of it is JSON data. */
export interface ProgramActorChanged {
  readonly type: 'actor'
  /** Unique within the instance. */
  readonly sessionId: string
  /** The actor's own id, and that of its machine, with a number if a different machine has the same id. */
  readonly id: string
  readonly machineId: string
  /** The machine's configuration without functions. Only the first step of each machine has it. */
  readonly config?: object
  readonly event: { readonly type: string }
  /** The transitions that were taken, as their indices in the machine's statechart. */
  readonly transitions?: readonly number[]
  readonly value: unknown
  readonly context: unknown
  readonly status: 'active' | 'done' | 'error' | 'stopped'
  readonly tags: readonly string[]
}

/** The part of a program's start that its command line and its shell determine. */
export type ProgramCommand = Pick<
  Extract<ProgramInput, { type: 'start' }>,
  | 'script'
  | 'argv0'
  | 'execArgv'
  | 'preloads'
  | 'exposesGc'
  | 'loadsTypeScript'
  | 'packageFolder'
  | 'args'
  | 'env'
  | 'cwd'
  | 'pid'
  | 'stdin'
>
