/** The user's own Helm, which plans every release. The simulator imitates nothing about values or templates. */

import { UsageError } from '#actor-model/options/usage-error'
import type { ReadableCluster } from '#runtime/cluster-state/queries/object-reader'

/** How a call of Helm has ended. */
export interface HelmOutput {
  readonly exitCode: number
  readonly stdout: string
  readonly stderr: string
}

export interface HelmProgram {
  /** @throws {UsageError} When Helm is not installed, or is neither version 3 nor 4. */
  getMajorVersion(): 3 | 4
  /**
   * Runs Helm against a read-only view of the cluster, while simulated time stands still. The call changes nothing, and
   * works while the control plane is down. Its output is reused for an equal call, so that a template's random values are
   * the same in every run of a test. A release in JSON lacks `info.first_deployed` and `info.last_deployed`.
   *
   * @param args The arguments after `helm`, such as those of a dry run, `template` or `history`, with `--namespace`.
   * @throws {UsageError} When an argument would make Helm use the network, another cluster or another store.
   */
  read(cluster: ReadableCluster, args: readonly string[]): HelmOutput
  /**
   * Lists what the chart of a command looks for in `.Capabilities.APIVersions`, as `GROUP/VERSION` or
   * `GROUP/VERSION/KIND`.
   *
   * @param args As for `read`.
   */
  listCheckedApis(args: readonly string[]): readonly string[]
  /**
   * Lists the credentials in the chart's default values, and in the files of `--values` and `--set-file`. A command that
   * renders no chart has none.
   *
   * @param args As for `read`.
   */
  listCredentials(args: readonly string[]): readonly string[]
  /**
   * Whether the chart of a command may have a folder `crds/`, as far as that is known without running Helm.
   *
   * @param args As for `read`.
   */
  mayHaveCrds(args: readonly string[]): boolean
  /**
   * Compresses the concatenated parts of a release for its Secret. A part that recurs is compressed once. The bytes
   * differ between machines, so nothing may depend on them.
   */
  gzip(parts: readonly string[]): Uint8Array
  gunzip(bytes: Uint8Array): string
}

let getInstalled: (() => HelmProgram) | undefined

/** The simulation has no I/O, so the entry points that run on Node.js call this. */
export function setHelmProgram(getProgram: () => HelmProgram): void {
  getInstalled = getProgram
}

/** @throws {UsageError} In a browser. */
export function getHelmProgram(): HelmProgram {
  if (getInstalled !== undefined) return getInstalled()
  throw new UsageError(
    'cluster.helm runs the real helm command, which needs Node.js. In a browser, apply the rendered manifests.',
  )
}
