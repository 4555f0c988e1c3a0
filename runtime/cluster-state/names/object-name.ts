/** The one parser for the names of objects. Every query, fault, command and diagram that takes a name calls it. */

import { findSimilarName } from '#actor-model/base/nearest'
import { abbreviateInput } from '#actor-model/options/abbreviate-input'
import { UsageError } from '#actor-model/options/usage-error'
import {
  type ApiProfile,
  findResourceByAlias,
  findResourceByKind,
  findResourceByName,
  type ResourceInfo,
} from '#api/schema/schema'

/** The key under which a summary gives its own name, in the form `shop/deployment/web` or `node/node-1`. */
export const FULL_NAME: unique symbol = Symbol.for('kube-orrery.fullName')

/** The result of a query such as `cluster.pod(name)`. */
export interface NamedSummary {
  readonly [FULL_NAME]: string
}

/** The fields that identify a Kubernetes object. */
export interface NamedObject {
  readonly apiVersion?: string | undefined
  readonly kind?: string | undefined
  readonly metadata?: { readonly name?: string | undefined; readonly namespace?: string | undefined } | undefined
}

/**
 * Names one object, in any of these forms:
 *
 * - `'deployment/web'`, with any spelling of the kind that kubectl accepts, such as `deploy` or `deployments.apps`.
 * - `'shop/deployment/web'`, which includes the namespace.
 * - `'web'`, if the call implies the kind. The bare name of a node works wherever a node can be named.
 * - The result of a query, such as `cluster.pod(name)`, or a Kubernetes object.
 */
export type ObjectReference = string | NamedSummary | NamedObject

/** The last argument of a call that takes the name of an object. */
export interface NamespaceOptions {
  /**
   * The object's namespace. The default is that of `kubectl config set-context`, or else the cluster option
   * `namespace`, or else `default`. It is ignored for a cluster-scoped object.
   */
  readonly namespace?: string | undefined
}

export interface ObjectName {
  readonly resource: ResourceInfo
  /** Undefined for a cluster-scoped object, and if neither the reference nor the options give a namespace. */
  readonly namespace: string | undefined
  readonly name: string
}

export interface NameContext extends NamespaceOptions {
  /** The call as the user knows it, such as `cluster.pod`. It begins the message of an error. */
  readonly call: string
  readonly profile: ApiProfile
  /** The kind of a bare name. Without it, a bare name is refused. */
  readonly defaultResource?: ResourceInfo | undefined
  /** The resources that the call can act on. Default: all. */
  readonly allowedResources?: readonly ResourceInfo[] | undefined
}

/**
 * Parses the name of an object. It does not check that the object exists, and does not fill in the default namespace,
 * because lists such as `events` cover all namespaces.
 *
 * @throws {UsageError} When the name is malformed, its kind is unknown or not allowed, or it contradicts `namespace`.
 */
export function parseObjectName(reference: unknown, context: NameContext): ObjectName {
  const { text, namespace, kind, name } = splitObjectName(reference, context)
  const fail = (problem: string): never => {
    throw new UsageError(`${context.call}: ${problem}`)
  }
  const resource =
    (kind === undefined ? context.defaultResource : findResource(context.profile, kind)) ??
    fail(describeMissingKind(text, context))

  const { allowedResources } = context
  if (allowedResources?.every((allowed) => allowed.name !== resource.name)) {
    const allowedKinds = allowedResources.map((allowed) => allowed.kind).join(', ')
    fail(`"${text}" has the kind ${resource.kind}, but this call takes only: ${allowedKinds}.`)
  }

  return { resource, namespace: resource.namespaced ? namespace : undefined, name }
}

const BARE_NAME_PATTERN = /^[^/ ]+$/

/** Whether a reference is only a name, such as `'web'`, which `splitObjectName` would return as it is. */
export const isBareName = (reference: unknown): reference is string =>
  typeof reference === 'string' && BARE_NAME_PATTERN.test(reference)

/** A name whose kind has not been looked up. */
export interface NameParts {
  /** The name as the user wrote it, or that of the summary or object. */
  readonly text: string
  readonly namespace: string | undefined
  /** Undefined for a bare name. */
  readonly kind: string | undefined
  readonly name: string
}

type SplitContext = Pick<NameContext, 'call' | 'namespace'> & Partial<Pick<NameContext, 'profile'>>

/**
 * The first step of `parseObjectName`. It serves alone where there is no API to look a kind up in, as in a recorded run.
 *
 * @throws {UsageError} When the name is malformed, or contradicts `namespace`.
 */
export function splitObjectName(reference: unknown, context: SplitContext): NameParts {
  const text = toNameText(reference, context)
  const standard = convertReportedName(text, context.profile)
  if (standard !== undefined)
    throw new UsageError(
      `${context.call}: "${text}" is how reports print an object, but calls do not accept that form. Write '${standard}'.`,
    )
  const parts = text.split('/')
  if (parts.length > 3 || parts.includes(''))
    throw new UsageError(
      `${context.call}: "${abbreviateInput(text)}" is not the name of an object. Write KIND/NAME or NAMESPACE/KIND/NAME, such as 'deployment/web'.`,
    )
  const namespace = parts.at(-3) ?? context.namespace
  if (context.namespace !== undefined && namespace !== context.namespace)
    throw new UsageError(
      `${context.call}: "${text}" is in the namespace "${namespace}", but the option namespace is "${context.namespace}". Give only one.`,
    )
  return { text, namespace, kind: parts.at(-2), name: parts.at(-1) as string }
}

/**
 * Returns `shop/pod/db` for `Pod/shop/db` and `Pod shop/db`, and `node/node-1` for `Node node-1`, which reports and
 * results contain. Returns undefined for other text. A namespace has no capital letters, so no valid name is converted.
 */
export function convertReportedName(text: string, profile?: ApiProfile): string | undefined {
  const [, kind, namespace, name] = /^([A-Z]\w*)(?:[ /]([a-z0-9-]+)\/| )([^\s/]+)$/.exec(text) ?? []
  if (kind === undefined) return undefined
  if (namespace !== undefined) return `${namespace}/${kind.toLowerCase()}/${name}`
  // The name of a role may contain a space.
  const isKind = profile !== undefined && findResource(profile, kind) !== undefined
  return isKind ? `${kind.toLowerCase()}/${name}` : undefined
}

/** Returns the form that `parseObjectName` accepts everywhere: `shop/pod/web-0`, or `node/node-1`. */
export function formatObjectName({ resource, namespace, name }: ObjectName, profile: ApiProfile): string {
  // A custom resource can share its singular name with another resource, such as Knative's Service.
  const isSingularUnique = findResourceByAlias(profile, resource.singular)?.name === resource.name
  const kindAndName = `${isSingularUnique ? resource.singular : resource.name}/${name}`
  return namespace === undefined ? kindAndName : `${namespace}/${kindAndName}`
}

const findResource = (profile: ApiProfile, kind: string): ResourceInfo | undefined =>
  findResourceByName(profile, kind) ?? findResourceByAlias(profile, kind)

function toNameText(reference: unknown, { call, profile }: SplitContext): string {
  if (typeof reference === 'string') return reference
  if (typeof reference === 'object' && reference !== null) {
    if (FULL_NAME in reference) return (reference as NamedSummary)[FULL_NAME]
    const { apiVersion = '', kind, metadata } = reference as NamedObject
    if (typeof kind === 'string' && typeof metadata?.name === 'string') {
      const resource = profile && findResourceByKind(profile, apiVersion, kind)
      if (profile === undefined || resource === undefined)
        return [metadata.namespace, kind, metadata.name].filter(Boolean).join('/')
      return formatObjectName({ resource, namespace: metadata.namespace, name: metadata.name }, profile)
    }
  }
  throw new UsageError(
    `${call}: expected a name such as 'deployment/web', the result of a query such as cluster.pod('web'), or a Kubernetes object, but got ${describeValue(reference)}.`,
  )
}

function describeValue(value: unknown): string {
  if (Array.isArray(value)) return 'a list'
  if (typeof value === 'function') return 'a function'
  return typeof value === 'object' && value !== null ? 'an object without a kind and a name' : String(value)
}

function describeMissingKind(text: string, { profile, defaultResource }: NameContext): string {
  const parts = text.split('/')
  const name = parts.at(-1)
  const kind = parts.at(-2)
  if (kind === undefined)
    return `"${abbreviateInput(text)}" has no kind. Write KIND/NAME, such as 'deployment/${abbreviateInput(name)}' or 'pod/${abbreviateInput(name)}'.`
  const problem = `the API has no kind "${kind}".`
  const similar = findSimilarName(
    kind,
    profile.resources.map(({ singular }) => singular),
  )
  const suggestion = similar === undefined ? '' : ` Did you mean '${parts.with(parts.length - 2, similar).join('/')}'?`
  if (parts.length === 3) return problem + suggestion
  const withNamespace = `'${kind}/${defaultResource?.singular ?? 'KIND'}/${abbreviateInput(name)}'`
  const example = defaultResource === undefined ? `, such as '${kind}/pod/${abbreviateInput(name)}'` : ''
  return `${problem}${suggestion} If "${kind}" is a namespace, write ${withNamespace}${example}, or pass { namespace: '${kind}' }.`
}
