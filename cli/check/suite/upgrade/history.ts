/** The versions of the application in its repository, each loaded and transformed as `loadConfig` does it. */
import { getErrorMessage } from '#actor-model/base/error-message'
import type { ApiProfile } from '#api/schema/schema'
import type { LocatedManifest } from '#manifests/problems'
import type { ApiObject } from '#protocol/objects'
import type { Suppression } from '#runtime/cluster/config/check-settings'
import { InvalidManifestError } from '#runtime/cluster/install/invalid-manifest-error'
import { type ClusterOptions, omitSetupOptions } from '#runtime/cluster-state/options/options'
import { InvalidInputError } from '../../../common/errors.ts'
import { type ConfigOrigin, getConfiguredProfile } from '../../../input/config.ts'
import { withConfiguredManifests } from '../../../input/configured-manifests.ts'
import { toTransformedObjects } from '../../../input/transform.ts'
import { readEarlierConfig, withEarlierConfig } from '../../revision/earlier-config.ts'
import { Inputs } from '../../revision/inputs.ts'
import { type Application, loadRevision, withRevision } from '../../revision/load.ts'
import { Repository } from '../../revision/repository.ts'
import { hasCharts, renderApplicationUpgrade } from '../../upgrade.ts'
import { readApplication } from '../run.ts'
import { requireParent } from './base-commit.ts'

/** An earlier version of the application. */
export interface Version {
  readonly commit: string
  /** What a test would install. It is empty if the commit has no manifests, or if they have `problems`. */
  readonly objects: readonly ApiObject[]
  readonly problems: readonly string[]
  /** The suppressions in its own config file. */
  readonly suppress: readonly Suppression[]
  /**
   * Returns the present objects as an upgrade from this version applies them, if they have a chart.
   *
   * @throws {UpgradeRefusedError} When Helm refuses that upgrade.
   */
  renderUpgrade(): readonly ApiObject[] | undefined
}

/** A folder of manifests can have many commits that change only its other files. */
const MAX_COMMITS_PER_VERSION = 50

export class History {
  readonly repository: Repository
  readonly inputs: Inputs
  /** The objects of the working tree. */
  readonly objects: readonly ApiObject[]
  private readonly app: ClusterOptions
  private readonly origin: ConfigOrigin
  private readonly profile: ApiProfile
  private readonly present: Application
  private readonly versions = new Map<string, Promise<Version>>()

  /** @throws {InvalidInputError} When the manifests are in no Git repository. */
  constructor(app: ClusterOptions, origin: ConfigOrigin) {
    const { config, loadOptions, renderedCharts, read, manifests } = origin
    this.app = app
    this.origin = origin
    this.profile = getConfiguredProfile(omitSetupOptions(origin.app))
    const flags = { ...loadOptions, loadedConfig: config, needsWholeChart: true, renderedCharts }
    this.present = withConfiguredManifests([], flags)
    this.repository = new Repository(this.present.paths[0] ?? config.file)
    this.inputs = new Inputs(this.repository, [config.file, ...read])
    this.objects = this.toObjects(manifests, this.present)
  }

  /** @throws {InvalidInputError} When a submodule or a chart of that commit is missing; gives the commands to get it. */
  load(commit: string): Promise<Version> {
    return this.versions.getOrInsertComputed(commit, () => this.read(commit))
  }

  /**
   * Returns the last commit before the one that gave the inputs the content which they have in `commit`.
   *
   * @throws {InvalidInputError} When a shallow clone lacks that commit.
   */
  findPreviousCommit(commit: string): string | undefined {
    const { repository, inputs } = this
    const args = ['rev-list', '--first-parent', `--max-count=${MAX_COMMITS_PER_VERSION}`, commit]
    for (const each of repository.run([...args, '--', ...inputs.listOutermost()]).match(/\w+/g) ?? []) {
      const parent = requireParent(repository, each)
      if (parent === undefined || inputs.haveChanged(parent, each)) return parent
    }
    return undefined
  }

  private async read(commit: string): Promise<Version> {
    const { repository, inputs, present, origin, profile } = this
    const config = await readEarlierConfig(repository, commit, origin.config)
    const revision = { repository, commit, inputs }
    const versions = { earlier: withEarlierConfig(present, origin.loadOptions, config), present }
    const { base, fetchCommands } = loadRevision(revision, versions, profile, origin.manifests)
    if (fetchCommands.length > 0) {
      const heading = `The commit ${commit.slice(0, 7)} needs submodules or charts that are not on this computer. Run:`
      throw new InvalidInputError([heading, ...fetchCommands].join('\n'))
    }
    const installed = base !== undefined && 'manifests' in base ? base.manifests : []
    const renderUpgrade = () => {
      if (!hasCharts(origin.manifests)) return undefined
      const upgraded = renderApplicationUpgrade(present, installed, profile, (load) =>
        withRevision(revision, versions, load),
      )
      return upgraded && this.toObjects(upgraded, present)
    }
    const version = { commit, objects: [], problems: [], suppress: config?.values.check?.suppress ?? [], renderUpgrade }
    if (base === undefined || 'problems' in base) return { ...version, ...base }
    try {
      return { ...version, objects: this.toObjects(installed, versions.earlier) }
    } catch (error) {
      if (error instanceof InvalidManifestError) return { ...version, problems: error.message.split('\n') }
      const problem = `The option transform of loadConfig fails for the manifests of ${commit.slice(0, 7)}`
      throw new InvalidInputError(`${problem}: ${getErrorMessage(error)}. It must also handle earlier versions.`)
    }
  }

  private toObjects(loaded: readonly LocatedManifest[], { flags }: Application): ApiObject[] {
    const { app, origin } = this
    // Only the present version has a planned release, whose annotation would make equal objects differ.
    const manifests = loaded.map(({ release: _, ...manifest }) => manifest)
    const objects = toTransformedObjects(manifests, flags.namespace, origin.loadOptions.transform)
    const isOverridden = app.namespace !== this.present.flags.namespace
    const namespace = (isOverridden ? app.namespace : flags.namespace) ?? 'default'
    const version = { ...omitSetupOptions(app), manifests: objects, namespace }
    return readApplication(version, { ...origin, manifests }, []).manifests
  }
}
