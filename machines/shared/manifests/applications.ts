/** What loading has made of the Flux and Argo CD objects in an input. Annotations carry it to the check. */
import type { ApiObject } from '#protocol/objects'
import { hasSyncOption } from './hooks.ts'
import type { LocatedManifest } from './problems.ts'
import { getManifestId } from './source-position.ts'

/** The value says why the objects that an application installs are not in the input. */
export const NOT_RENDERED_ANNOTATION = 'orrery.dev/not-rendered'
/** The value lists the variables or values that were unknown when an application was rendered. */
export const UNKNOWN_VALUES_ANNOTATION = 'orrery.dev/unknown-values'
/** The value lists the Git sources that were assumed to match the working tree. */
export const ASSUMED_SOURCES_ANNOTATION = 'orrery.dev/assumed-sources'
/** The value lists the fields that rendering has ignored, although they may change what is deployed. */
export const UNMODELLED_FIELDS_ANNOTATION = 'orrery.dev/unmodelled-fields'
/**
 * The value is a digest of what the input has and loading cannot interpret: the files of an application that was not
 * rendered, or encrypted values. With it, a change to that content is a change to the object.
 */
export const UNREAD_CONTENT_ANNOTATION = 'orrery.dev/unread-content'

export const getUnreadContent = (object: ApiObject | undefined): string | undefined =>
  object?.metadata.annotations?.[UNREAD_CONTENT_ANNOTATION]

export const getNotRenderedReason = ({ metadata }: ApiObject): string | undefined =>
  metadata.annotations?.[NOT_RENDERED_ANNOTATION]

/** Whether only its operator can render the object, so that no input or flag would let the check test it. */
export const isGenerator = ({ kind }: ApiObject): boolean => kind === 'ApplicationSet' || kind === 'ResourceSet'

export const listUnrenderedApplications = (manifests: readonly LocatedManifest[]) =>
  manifests.flatMap((manifest) => {
    const reason = getNotRenderedReason(manifest.object)
    return reason === undefined ? [] : { object: getManifestId(manifest), reason }
  })

const findApplication = ({ source }: LocatedManifest, input: readonly LocatedManifest[]): ApiObject | undefined =>
  input.find((each) => getManifestId(each) === source?.application)?.object

interface PruningSettings {
  readonly prune?: boolean
  readonly syncPolicy?: { readonly automated?: { readonly prune?: boolean } }
}

/** Whether it is certain that an object is deleted once the input is `after`, which lacks it. Helm always prunes. */
export function isKnownToBePruned(manifest: LocatedManifest, after: readonly LocatedManifest[]): boolean {
  const application = findApplication(manifest, after)
  if (application === undefined || application.kind === 'HelmRelease') return manifest.source?.renderedBy === 'helm'
  const { spec } = application as { readonly spec?: PruningSettings }
  return (spec?.prune ?? spec?.syncPolicy?.automated?.prune) === true
}

/** Whether the Flux Kustomization that installs an object recreates it when an immutable field changes. */
export function isForcedByApplication(manifest: LocatedManifest, input: readonly LocatedManifest[]): boolean {
  const application = findApplication(manifest, input) as
    | (ApiObject & { readonly spec?: { readonly force?: boolean } })
    | undefined
  return application?.kind === 'Kustomization' && application.spec?.force === true
}

/** How a tool updates an object: with client-side apply, with server-side apply, or as `kubectl replace` does. */
export type ApplyMethod = 'client' | 'server' | 'replace'

interface ApplySettings {
  readonly syncPolicy?: { readonly syncOptions?: unknown }
  readonly install?: { readonly serverSideApply?: boolean }
  readonly upgrade?: { readonly serverSideApply?: string }
}

/** Follows `applyObject` and `shouldUseServerSideApply` in Argo CD's gitops-engine. */
function getArgoMethod({ metadata }: ApiObject, { syncPolicy }: ApplySettings): ApplyMethod {
  const shared = [syncPolicy?.syncOptions].flat()
  const isSet = (option: string): boolean => shared.includes(option) || hasSyncOption(metadata.annotations, option)
  if (isSet('Replace=true')) return 'replace'
  const isDisabled = hasSyncOption(metadata.annotations, 'ServerSideApply=false')
  return isSet('ServerSideApply=true') && !isDisabled ? 'server' : 'client'
}

/** By default, the upgrade of a HelmRelease keeps the method of its installation. */
function getHelmReleaseMethod({ install, upgrade }: ApplySettings): ApplyMethod {
  if (upgrade?.serverSideApply === 'enabled') return 'server'
  return upgrade?.serverSideApply === 'disabled' || install?.serverSideApply === false ? 'client' : 'server'
}

/** Returns a function that gives the method of the tool that installs an object of `input`. The default tool is kubectl. */
export function createApplyMethodFinder(input: readonly LocatedManifest[]): (manifest: LocatedManifest) => ApplyMethod {
  const objects = new Map(input.map((each) => [getManifestId(each), each.object]))
  return ({ object, source }) => {
    const id = source?.application
    if (id === undefined) return source?.isServerSide ? 'server' : 'client'
    const settings = (objects.get(id) as { readonly spec?: ApplySettings } | undefined)?.spec ?? {}
    if (id.startsWith('Application/')) return getArgoMethod(object, settings)
    return id.startsWith('HelmRelease/') ? getHelmReleaseMethod(settings) : 'server'
  }
}
