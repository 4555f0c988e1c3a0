/** The one parser for the options that select objects. It has the selector syntax and the fields of the API server. */

import * as v from 'valibot'
import { abbreviateInput } from '#actor-model/options/abbreviate-input'
import { parseOptions } from '#actor-model/options/parse'
import { closedObject, expecting, stringOf } from '#actor-model/options/schema'
import { UsageError } from '#actor-model/options/usage-error'
import type { ResourceInfo } from '#api/schema/schema'
import { matchesLabelRequirements } from '#api/selectors/selector'
import { memoize } from '#base/collections/memoize'
import type { SelectableResource } from '#machines/control-plane/kube-apiserver/watch-cache/selectable-fields'
import {
  isSelectionPredicate,
  matchesSelectionPredicate,
  parseSelectionPredicate,
} from '#machines/control-plane/kube-apiserver/watch-cache/selection-predicate'
import type { ApiObject } from '#protocol/objects'
import { findImpossibleField } from './impossible-fields.ts'

/** Selectors as text, in the syntax of kubectl. An object must match both. */
export interface SelectorOptions {
  /** As for `kubectl get -l`, such as `'app=web'` or `'tier in (web,api),!canary'`. */
  readonly labelSelector?: string | undefined
  /**
   * As for `kubectl get --field-selector`, such as `'status.phase=Pending'`. A field that the API server does not
   * support in selectors causes an error, and so does a value that the field cannot have.
   */
  readonly fieldSelector?: string | undefined
}

/** Selects the objects of a list. */
export interface ListOptions extends SelectorOptions {
  /**
   * The namespace to list. By default, all namespaces are listed. It is ignored for a cluster-scoped kind, such as
   * Node.
   */
  readonly namespace?: string | undefined
}

/** A label selector and a field selector, of which at least one is not empty. */
export interface ObjectSelector {
  /** Empty if there is only a field selector. */
  readonly labelSelector: string
  /** Both selectors, for a report: `app=web,status.phase=Pending`. */
  readonly text: string
  /** The node and the namespace that the field selector requires, if any. */
  readonly fieldNames: readonly { readonly resource: 'nodes' | 'namespaces'; readonly name: string }[]
  matches(object: ApiObject): boolean
  /** Ignores the field selector. */
  matchesLabels(object: ApiObject): boolean
}

/** The result of parsing `ListOptions`. */
export interface Selection {
  /** Undefined for all namespaces, and for a cluster-scoped resource. */
  readonly namespace: string | undefined
  /** Undefined if every object is selected. */
  readonly selector: ObjectSelector | undefined
}

const LABEL_SELECTOR_CURE = "write labelSelector: 'app=web'"
const FIELD_SELECTOR_CURE = "write fieldSelector: 'status.phase=Running'"

/** The cures of `closedObject` for an object that has `selectorEntries`. */
export const SELECTOR_CURES: Readonly<Record<string, string>> = {
  label: LABEL_SELECTOR_CURE,
  labels: LABEL_SELECTOR_CURE,
  matchingLabels: LABEL_SELECTOR_CURE,
  matchLabels: LABEL_SELECTOR_CURE,
  selector: LABEL_SELECTOR_CURE,
  fields: FIELD_SELECTOR_CURE,
  matchingFields: FIELD_SELECTOR_CURE,
}

/** The schemas of `SelectorOptions`. They check the types, and `parseSelector` checks the text. */
export const selectorEntries = {
  labelSelector: v.optional(v.string(expecting("text such as 'app=web'"))),
  fieldSelector: v.optional(v.string(expecting("text such as 'status.phase=Running'"))),
}

export const namespaceSchema: v.GenericSchema<string> = stringOf(
  'the name of a namespace',
  (name) => name !== '' && !name.includes('/'),
)

const listOptionsSchema = closedObject(
  { namespace: v.optional(namespaceSchema), ...selectorEntries },
  { ...SELECTOR_CURES, allNamespaces: 'a list covers all namespaces unless you name one, so leave it out' },
)

const SELECT_ALL: Selection = { namespace: undefined, selector: undefined }

/**
 * Parses the `ListOptions` of a call.
 *
 * @param call The call as the user knows it, such as `cluster.pods`. It begins the message of an error.
 * @throws {UsageError} For an unknown key, a malformed selector, or a field that the resource cannot be selected by.
 */
export function parseSelection(call: string, resource: ResourceInfo, options: unknown): Selection {
  if (options === undefined) return SELECT_ALL
  rejectTextAsOptions(call, options)
  const parsed = parseOptions(listOptionsSchema, options, call)
  return {
    namespace: resource.namespaced ? parsed.namespace : undefined,
    selector: parseSelector(call, resource, parsed),
  }
}

/** @throws {UsageError} When a namespace or a selector is given as a positional argument. */
export function rejectTextAsOptions(call: string, options: unknown): void {
  if (typeof options !== 'string') return
  const key = /[=!(]/.test(options) ? 'labelSelector' : 'namespace'
  const problem = `${call}: expected options, but got the text "${abbreviateInput(options)}".`
  if (key === 'namespace' && options.includes('/'))
    throw new UsageError(
      `${problem} Write options such as { namespace: 'shop' }. For the pods of a workload, write cluster.deployment('web').pods.`,
    )
  throw new UsageError(`${problem} Write { ${key}: '${abbreviateInput(options)}' }.`)
}

/**
 * Returns undefined if both selectors are missing or empty.
 *
 * @throws {UsageError} With the API server's message, if it would refuse a selector. Also for a field selector
 *   that it would accept, but that has an impossible value.
 */
export function parseSelector(
  call: string,
  resource: SelectableResource,
  { labelSelector = '', fieldSelector = '' }: SelectorOptions,
): ObjectSelector | undefined {
  if (labelSelector === '' && fieldSelector === '') return undefined
  const selector = getCompiler(resource)(labelSelector)(fieldSelector)
  if (typeof selector !== 'string') return selector
  const isLabelSelectorValid = typeof getCompiler(resource)(labelSelector)('') !== 'string'
  const option = isLabelSelectorValid
    ? `fieldSelector "${abbreviateInput(fieldSelector)}"`
    : `labelSelector "${abbreviateInput(labelSelector)}"`
  throw new UsageError(`${call}: the ${option} is not valid for ${resource.name}: ${selector}`)
}

/** Returns the objects that a selector matches. Without a selector, it returns `objects` itself. */
export function filterBySelector<T extends ApiObject>(objects: T[], selector: ObjectSelector | undefined): T[] {
  return selector === undefined ? objects : objects.filter(selector.matches)
}

type Compiler = (labelSelector: string) => (fieldSelector: string) => ObjectSelector | string

/** A condition repeats its queries after every write, so each selector is parsed only once. */
const compilers = new WeakMap<SelectableResource, Compiler>()

function getCompiler(resource: SelectableResource): Compiler {
  const known = compilers.get(resource)
  if (known !== undefined) return known
  const compiler: Compiler = memoize((labelSelector: string) =>
    memoize((fieldSelector: string) => compileSelector(resource, labelSelector, fieldSelector)),
  )
  compilers.set(resource, compiler)
  return compiler
}

/** Returns a message if a selector is invalid. */
function compileSelector(
  resource: SelectableResource,
  labelSelector: string,
  fieldSelector: string,
): ObjectSelector | string {
  const predicate = parseSelectionPredicate({ options: { labelSelector, fieldSelector } }, resource)
  if (!isSelectionPredicate(predicate)) return predicate.message
  const problem = findImpossibleField(resource.name, fieldSelector)
  if (problem !== undefined) return problem
  const fieldNames = predicate.fields.flatMap(({ field, value: name, equal }): ObjectSelector['fieldNames'] => {
    if (!equal || name === '') return []
    if (field === 'spec.nodeName') return [{ resource: 'nodes', name }]
    return field === 'metadata.namespace' ? [{ resource: 'namespaces', name }] : []
  })
  return {
    labelSelector,
    fieldNames,
    text: [labelSelector, fieldSelector].filter((each) => each !== '').join(','),
    matches: (object) => matchesSelectionPredicate(predicate, object),
    matchesLabels: ({ metadata }) => matchesLabelRequirements(predicate.labels, metadata.labels),
  }
}
