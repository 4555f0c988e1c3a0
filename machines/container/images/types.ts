/** The shape of a row in the catalogue of stock images. */
import type { ContainerConfig } from '#protocol/cri'
import type { ImageProfile } from '#protocol/workload'
import type { ContainerFileSystem } from '../files.ts'

export type BuiltInProfile = Omit<ImageProfile, 'image' | 'command'>

/** The numbers of a version, such as `[8, 6]` for the tag `8.6-alpine`. Empty if the tag names no version. */
export type Version = readonly number[]

export interface StockImage {
  /** Where the facts come from: the image's Dockerfile and entry point. */
  readonly source: string
  /** Full names without a tag, such as `docker.io/library/redis`. A `*` stands for any text. */
  readonly repositories: readonly string[]
  /**
   * The last parts of further repositories, in any registry, that hold the same software. Such a namesake, like
   * `registry.example.com/tools/alpine`, is built by someone else, so it gets only the fields of `NamesakeFacts`.
   */
  readonly otherNames?: readonly string[]
  /** The `FROM` of its default variant. The row inherits each field that it does not set, except from a base image. */
  readonly builtOn?: StockImage
  /** Matches the tags by which other images say that they are built on this one, as `17-alpine` does. */
  readonly variantTag?: RegExp
  /** Matches the tags of its repositories that this row does not describe. */
  readonly excludedTag?: RegExp
  /** Finds the version in a tag, as its first group. By default, a tag begins with the version. */
  readonly versionTag?: RegExp
  /** Its `/bin/sh`, if that is the same in all its variants. An image with `ash` has the tools of BusyBox. */
  readonly shell?: 'ash' | 'dash'
  /** The tools that the simulated shell has, and this base image lacks. */
  readonly missingTools?: readonly string[]
  /** Whether its `nslookup` sends its own queries, without the C library. */
  readonly hasStandaloneNslookup?: (version: Version) => boolean
  /** Set for a base image without packages: its directories besides those of every image, each with its owner's UID. */
  readonly directoryOwners?: Readonly<Record<string, number>>
  /** Set if its entry point is `node`, which a Dockerfile that starts from it inherits. */
  readonly hasNodeEntryPoint?: true
  /** Set if its entry point is this program, whose arguments declare its usage of CPU and memory. */
  readonly stressProgram?: 'stress' | 'stress-ng'
  /** Set for a server that a team runs beside its own application. A row with `database` is one anyway. */
  readonly isDataStore?: true
  /** Its size, user, ports and timings. The user's own profile takes precedence. */
  readonly profile?: BuiltInProfile
  readonly server?: ImageServer
  /** A function gets the mounts too, with which it can settle what a tag without a version leaves open. */
  readonly database?: DatabaseImage | ((version: Version, mountPaths: readonly string[]) => DatabaseImage)
  readonly web?: WebImage
}

export interface ImageServer {
  /** The name of the server's process. */
  readonly process: string
  /** The command that starts the server. Default: `process`. */
  readonly command?: string
  /** Tells how the server starts in a container. Without it, the ports of `profile` and the `containerPort`s are open. */
  readonly start?: (launch: ImageLaunch) => ServerStart
}

/** A container that is about to start. launch.ts has helpers that read it. */
export interface ImageLaunch {
  readonly config: ContainerConfig
  /** The container's `command` and `args`. */
  readonly argv: readonly string[]
  readonly files: ContainerFileSystem
  readonly version: Version
}

export interface ServerStart {
  /** Where the server listens. Undefined if nothing is known beyond the row's `profile`. */
  readonly ports?: readonly number[]
  /** Those of `ports` that accept connections only from within the pod. */
  readonly localPorts?: readonly number[]
  /** Set if `ports` may be incomplete, so that the usual ports and the `containerPort`s stay open too. */
  readonly mayHaveOtherPorts?: boolean
  /** Set if an unknown program has written the configuration. Every port is then open, as in an unknown image. */
  readonly mayHaveAnyPort?: true
  readonly failure?: StartFailure | undefined
}

/** Why a server exits with the code 1 at its start. */
export interface StartFailure {
  /** What the real image prints, without timestamps and long explanations. */
  readonly log: string
  /** A clause for findings and for the reports of failed tests. */
  readonly cause: string
  /** A sentence that says what to change. */
  readonly fix: string
  /** Set if something unknown may prevent the exit. The server then runs, with the assumption `server-start`. */
  readonly isDoubtful?: boolean
}

/** A user that the image creates. Of each list of variables, the first that is set applies. */
export interface DatabaseAccount {
  readonly userVariables: readonly string[]
  readonly defaultUser?: string
  readonly passwordVariables: readonly string[]
}

export interface DatabaseImage {
  /** The port of the server's own protocol, unless the server answers HTTP there too, as MongoDB does. */
  readonly nonHttpPort?: number
  readonly accounts?: readonly DatabaseAccount[]
  /** Set if the server is often used for data that may be lost. */
  readonly mayBeCache?: true
  /** The `VOLUME` lines of its Dockerfile. */
  readonly volumes: readonly string[]
  /** Where the server keeps its data by default. */
  readonly directory: string
  /** The command line of a server that takes its data directory as an operand, which is the first group. */
  readonly serverCommand?: RegExp
  /** Without this variable, the server reads a configuration file, so its data directory is not known. */
  readonly requiredVariable?: string
  /** A symbolic link of the image that leads to the data. The runtime follows it for a mount, and the simulator does not. */
  readonly link?: string
  /** The variables that move the data. The first that is set applies. */
  readonly directoryVariables?: readonly string[]
  /**
   * The passwords that it takes only when it initializes its data. Each is a list of variables, of which the first that
   * is set applies. The same name with `_FILE` names a file that has the value.
   */
  readonly passwords: readonly (readonly string[])[]
  /** To initialize its data, the image needs one of these variables. The first is the usual one. */
  readonly initVariables?: readonly string[]
  /** The version that it stores with its data, or an empty text if the tag does not tell. */
  readonly dataVersion?: string
  /** Set if it initializes no directory that contains lost+found, as the root of a new disk does. */
  readonly refusesLostAndFound?: boolean
  /** Returns the folder within the data directory, if each node name has data of its own. */
  readonly getNodeFolder?: (variables: Readonly<Record<string, string>>) => string
  /** Set if the paths depend on a version that the tag does not give. */
  readonly isVersionAssumed?: true
}

/** A web server in its default configuration. */
export interface WebImage {
  readonly server: { readonly kind: 'nginx' | 'apache'; readonly root: string; readonly port: number }
  /** Matches the command lines that start the server as the image does. */
  readonly command: RegExp
  /** A mount at, in or above one of these may change the configuration. */
  readonly configPaths: readonly string[]
  /** With this variable, the entry point reads the configuration from a folder outside `configPaths`. */
  readonly configVariable?: string
  /** Matches the mounts that only add sites, and so leave the paths of the main configuration file in force. */
  readonly siteFolders?: RegExp
  readonly pages: Readonly<Record<string, string>>
  /** What the server creates when it starts: the first directory of its cache, and its PID file. */
  readonly writes: { readonly cache?: string; readonly pid: string }
}
