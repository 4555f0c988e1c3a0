/** What is known of the image of the user's program. It decides how a container's command leads to the program. */

/** Paths are relative to the program's package, with forward slashes. */
export interface ProgramImage {
  /** The files that `node` can run, without those in `node_modules`. */
  readonly modules: readonly string[]
  /** The files of the installed commands that are Node.js scripts, by command. */
  readonly dependencyCommands: Readonly<Record<string, string>>
  /** The text of each shell script by its path, which is absolute for a copy that the Dockerfile makes. */
  readonly shellScripts: Readonly<Record<string, string>>
  /** `dist`, `build` and TypeScript's `outDir`. */
  readonly buildFolders: readonly string[]
  readonly manifest: PackageManifest
  /** The settings of the Dockerfile, if one is used. */
  readonly config?: ImageConfig
  /** Says that the Dockerfile is used, or why it is not. Undefined if there is none. */
  readonly dockerfileNote?: string
}

/** The fields of `package.json` that decide how the program starts. */
interface PackageManifest {
  readonly name?: string | undefined
  readonly version?: string | undefined
  readonly main?: string | undefined
  readonly scripts?: Readonly<Record<string, string>> | undefined
}

/** The settings of a Dockerfile's last stage, as in the `config` of an OCI image. */
export interface ImageConfig {
  readonly entrypoint: readonly string[]
  readonly cmd: readonly string[]
  readonly env: Readonly<Record<string, string>>
  /** An absolute path. Default `/`. */
  readonly workingDir: string
  /** A name such as `SIGINT`, or a number. Default `SIGTERM`. */
  readonly stopSignal: string
  /** What the name of the base image implies. It decides which shell `sh` is. */
  readonly distribution: 'alpine' | 'debian' | undefined
}
