/** What a lint rule may read: the user's objects, and the cluster to which they have been applied. */

import { memoizeByIdentity } from '#base/collections/memoize-by-identity'
import type { LocatedManifest } from '#manifests/problems'
import type { ApiObject } from '#protocol/objects'
import type { ResolvedClusterOptions } from '#runtime/cluster-state/options/options'
import type { ObjectHistory } from '#runtime/cluster-state/queries/object-history'
import {
  type ContainerSettings,
  hasPodTemplate,
  listWorkloadSettings,
  type Setting,
  type SettingSource,
} from '#runtime/cluster-state/queries/settings'

/** `reader` has the present objects of the cluster. Like `history`, it takes full names, such as `deployments.apps`. */
export interface ManifestView extends SettingSource {
  /** The manifests as they were written, with their files and all hooks. */
  readonly manifests: readonly LocatedManifest[]
  /** The workloads among the manifests, including all hooks. They may lack the API server's defaults. */
  readonly workloads: readonly ApiObject[]
  /** The objects that an installation applies: as the cluster has stored them, or else as they were written. */
  readonly objects: readonly ApiObject[]
  /** Those of `objects` that the cluster has stored. They are valid, have their defaults, and have no null fields. */
  readonly stored: readonly ApiObject[]
  /** Every version of every object that the cluster has had. */
  readonly history: ObjectHistory
  readonly options: Pick<ResolvedClusterOptions, 'externalHosts' | 'images' | 'ingress'> &
    Partial<Pick<ResolvedClusterOptions, 'objects'>>
  /** Whether the user has asked to assume that the real cluster has whatever the manifests lack. */
  readonly assumeMissing?: boolean
  /** Whether the object has visibly failed. The report of that failure then stands for its cause. */
  hasFailed(object: ApiObject): boolean
  /** Returns the value of a setting for a message, without secrets. Returns undefined if it must not be shown. */
  formatValue(setting: Setting): string | undefined
}

export const listStoredWorkloads = ({ stored }: ManifestView): ApiObject[] => stored.filter(hasPodTemplate)

export const listWorkingObjects = (view: ManifestView): ApiObject[] =>
  view.stored.filter((object) => !view.hasFailed(object))

/** Lists each container of the `workloads`, with its variables, arguments and files. */
export const listAllContainers = memoizeByIdentity((view: ManifestView): readonly ContainerSettings[] =>
  view.workloads.flatMap((workload) => listWorkloadSettings(view, workload)),
)
