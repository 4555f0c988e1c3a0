/** Finds the objects that a command line names (`resource.Builder` in k8s.io/cli-runtime). */
import { getStorageResourceName } from '#api/conversion/index'
import { findResourceByKind, findResourceByName, type ResourceInfo } from '#api/schema/schema'
import { type LabelRequirement, parseLabelSelector } from '#api/selectors/selector'
import { compareStrings } from '#base/collections/compare'
import { isNotFound } from '#client/errors'
import { isSuccessResponse } from '#client/requests'
import { readManifestTexts } from '#manifests/manifests'
import { formatManifestProblem } from '#manifests/problems'
import type { ManifestObject } from '#protocol/kubectl'
import type { ApiObject } from '#protocol/objects'
import { toApiFailure } from './output.ts'
import { CommandError, type Session, type Steps, toNotSimulated } from './session.ts'

/** An object that a command acts on. */
export interface Target {
  readonly info: ResourceInfo
  readonly name: string
  /** Undefined for a cluster-scoped object. */
  readonly namespace: string | undefined
  /** As in `ManifestObject`. */
  readonly file?: string | undefined
  /** The live object, if it was listed. */
  readonly object?: ApiObject
}
export interface LiveTarget extends Target {
  readonly object: ApiObject
}

/** The client converts a built-in kind itself, but only the API server can call the webhook of a custom resource. */
const toResourceFields = (info: ResourceInfo) => ({
  resource: getStorageResourceName(info),
  ...(info.custom && { apiVersion: info.apiVersion }),
})

/** The fields of a request for the target. */
export const toRequestFields = ({ info, name, namespace }: Target) => ({
  ...toResourceFields(info),
  name,
  ...(namespace !== undefined && { namespace }),
})

export interface SelectionOptions {
  /** The operands that name objects. Default: all of them. */
  readonly operands?: readonly string[]
  /** Whether a type alone selects all its objects, as in `get`. Otherwise it needs a name, a selector or `--all`. */
  readonly listsByDefault?: boolean
  /** Default: the flag `--ignore-not-found`. */
  readonly ignoresNotFound?: boolean
}

/**
 * Resolves `TYPE/NAME…`, `TYPE[,TYPE] NAME…`, `TYPE[,TYPE]` with selectors, and `--filename`. An object that is named is
 * not read, so it may not exist.
 *
 * @throws {CommandError} When the operands and flags do not fit together, or a list fails.
 */
export function* selectTargets(session: Session, options: SelectionOptions = {}): Steps<Target[]> {
  const { operands = session.operands, listsByDefault = false } = options
  const { filename, selector, fieldSelector, all, allNamespaces } = session.flags
  const hasSelector = selector !== undefined || fieldSelector !== undefined
  if (filename !== undefined) {
    if (hasSelector) throw toNotSimulated('a selector together with --filename is not simulated; name the objects')
    if (operands.length > 0) throw new CommandError('when paths are provided, you may not specify resource arguments')
    const manifests = yield* readManifests(session)
    return manifests.map(({ info, object, file }) => ({
      info,
      file,
      name: object.metadata.name,
      namespace: object.metadata.namespace,
    }))
  }
  const [types, ...names] = operands
  if (types === undefined) throw new CommandError('You must provide one or more resources by argument or filename.')
  if (hasSelector && all) throw new CommandError('cannot set --all and --selector at the same time')
  if (!types.includes('/') && names.length === 0) {
    if (!listsByDefault && !hasSelector && !all)
      throw new CommandError('resource(s) were provided, but no name was specified')
    const targets: Target[][] = []
    for (const info of yield* resolveTypes(session, types)) targets.push(yield* listTargets(session, info))
    return targets.flat()
  }
  if (hasSelector || all) throw new CommandError('name cannot be provided when a selector is specified')
  const targets = yield* resolveNames(session, operands)
  if (allNamespaces && targets.some(({ info }) => info.namespaced))
    throw new CommandError('a resource cannot be retrieved by name across all namespaces')
  return targets
}

/**
 * Like `selectTargets`, but reads the objects. One that cannot be read fails the command and is left out, without an
 * error if it is missing and `--ignore-not-found` is set.
 */
export function* selectObjects(session: Session, options?: SelectionOptions): Steps<LiveTarget[]> {
  const ignoresNotFound = options?.ignoresNotFound ?? session.flags.ignoreNotFound
  const found: LiveTarget[] = []
  for (const target of yield* selectTargets(session, options)) {
    if (target.object !== undefined) {
      found.push(target as LiveTarget)
      continue
    }
    const response = yield* session.send({ verb: 'get', ...toRequestFields(target) })
    if (isSuccessResponse(response)) found.push({ ...target, object: response.object as ApiObject })
    else if (!(ignoresNotFound && isNotFound(response))) session.fail(new CommandError(toApiFailure(response)))
  }
  return found
}

/** Resolves types that are separated by commas. `all` stands for the resources of that category. */
export function* resolveTypes(session: Session, types: string): Steps<ResourceInfo[]> {
  const infos: ResourceInfo[] = []
  for (const alias of types.split(',')) {
    if (alias === 'all') {
      const profile = yield* session.discover()
      const names = new Set(
        profile.resources.filter(({ categories }) => categories.includes('all')).map(({ name }) => name),
      )
      infos.push(...[...names].map((name) => findResourceByName(profile, name) as ResourceInfo))
    } else infos.push(yield* session.resolveType(alias))
  }
  return infos
}

/** Resolves `TYPE/NAME…` or `TYPE[,TYPE] NAME…`. */
export function* resolveNames(session: Session, operands: readonly string[]): Steps<Target[]> {
  const [types = '', ...names] = operands
  const toTarget = (info: ResourceInfo, name: string): Target => ({
    info,
    name,
    namespace: info.namespaced ? session.namespace : undefined,
  })
  if (operands.includes('')) throw new CommandError('resource name may not be empty')
  if (!operands.some((operand) => operand.includes('/')))
    return (yield* resolveTypes(session, types)).flatMap((info) => names.map((name) => toTarget(info, name)))
  const targets: Target[] = []
  for (const operand of operands) {
    const [type, name, ...rest] = operand.split('/')
    if (!type || !name || rest.length > 0)
      throw new CommandError(
        `arguments in resource/name form must have a single resource and name, unlike number ${targets.length + 1}`,
      )
    targets.push(toTarget(yield* session.resolveType(type), name))
  }
  return targets
}

/** The fields of a list or a watch with the session's namespace and selectors. */
export function toListFields(session: Session, info: ResourceInfo) {
  const { selector, fieldSelector, allNamespaces } = session.flags
  return {
    ...toResourceFields(info),
    ...(info.namespaced && !allNamespaces && { namespace: session.namespace }),
    options: { ...(selector && { labelSelector: selector }), ...(fieldSelector && { fieldSelector }) },
  }
}

/** Lists the objects of a resource that the session's namespace and selectors select. */
export function* listTargets(session: Session, info: ResourceInfo): Steps<LiveTarget[]> {
  const { list } = yield* session.request({ verb: 'list', ...toListFields(session, info) })
  const objects = list?.objects.values() ?? []
  return objects.map((object) => ({ info, name: object.metadata.name, namespace: object.metadata.namespace, object }))
}

/**
 * Parses a label selector that kubectl evaluates itself.
 *
 * @throws {CommandError} When the selector is malformed.
 */
export function parseSelector(text: string): readonly LabelRequirement[] {
  const parsed = parseLabelSelector(text)
  if (parsed.error !== undefined) throw new CommandError(`the label selector is not valid: ${parsed.error}`)
  return parsed.value.requirements
}

/** The files of a directory that `--filename` reads. */
export const MANIFEST_EXTENSION = /\.(?:json|ya?ml)$/

/**
 * Reads the objects of `--filename`.
 *
 * @throws {CommandError} When a manifest is malformed, has an unknown kind, or contradicts `--namespace`.
 */
export function* readManifests(session: Session): Steps<(ManifestObject & { readonly info: ResourceInfo })[]> {
  const texts = (session.flags.filename ?? []).flatMap((path) => {
    const content = session.readFile(path)
    if (typeof content === 'string') return [{ file: path === '-' ? 'STDIN' : path, text: content }]
    const names = Object.keys(content).filter((name) => MANIFEST_EXTENSION.test(name))
    return names.sort(compareStrings).map((name) => ({ file: `${path}/${name}`, text: content[name] as string }))
  })
  const profile = yield* session.discover()
  // Given as the namespace of each text, it is not added to the objects as a Namespace to create.
  const { manifests, problems } = readManifestTexts(
    texts.map((text) => ({ ...text, namespace: session.namespace })),
    profile,
  )
  if (problems.length > 0) throw new CommandError(problems.map(formatManifestProblem).join('\n'))
  if (manifests.length === 0 && session.name !== 'replace')
    throw new CommandError(`no objects passed to ${session.name}`)
  return manifests.flatMap(({ resource, object, writtenVersion, source }) => {
    if (source?.warning !== undefined) session.warn(source.warning)
    const { namespace = session.namespace } = object.metadata
    if (session.flags.namespace && namespace !== session.namespace)
      throw new CommandError(
        `the namespace from the provided object "${namespace}" does not match the namespace "${session.namespace}". You must pass '--namespace=${namespace}' to perform this operation.`,
      )
    const info = findResourceByKind(profile, writtenVersion ?? object.apiVersion, object.kind)
    if (info !== undefined) return { resource, object, writtenVersion, info, file: source?.file }
    const problem = `no matches for kind "${object.kind}" in version "${object.apiVersion}"\nensure CRDs are installed first`
    session.fail(new CommandError(`resource mapping not found for name: "${object.metadata.name}": ${problem}`))
    return []
  })
}
