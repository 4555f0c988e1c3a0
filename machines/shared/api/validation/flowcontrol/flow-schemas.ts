/**
 * Validation of FlowSchemas (pkg/apis/flowcontrol/validation). The immutability of the mandatory built-in FlowSchemas
 * is not modelled.
 */

import { getOwnProperty } from '#base/collections/own-property'
import type { ApiObject, flowcontrol } from '#protocol/objects'
import { validateDns1123Label, validateDns1123Subdomain } from '../common/formats.ts'
import {
  addInvalidFieldErrors,
  type ErrorList,
  fieldForbidden,
  fieldInvalid,
  fieldNotSupported,
  fieldRequired,
  GoLiteral,
} from '../field-errors.ts'
import { toGoStringSlice } from '../go-values.ts'

type Subject = Partial<flowcontrol.Subject>
/** Go serializes an empty list without `omitempty` as null. */
type NullableList<T> = readonly T[] | null | undefined
type RuleLists = Readonly<Record<string, NullableList<string>>>
type ResourceRule = RuleLists & { readonly clusterScope?: never }
interface FlowSchema extends ApiObject {
  readonly spec?: {
    readonly matchingPrecedence?: number
    readonly distinguisherMethod?: { readonly type?: string }
    readonly priorityLevelConfiguration?: { readonly name?: string }
    readonly rules?: readonly {
      readonly subjects?: NullableList<Subject>
      readonly resourceRules?: readonly ResourceRule[]
      readonly nonResourceRules?: readonly RuleLists[]
    }[]
  }
}

const MAX_PRECEDENCE = 10_000
const DISTINGUISHER_METHODS = ['ByNamespace', 'ByUser']

/** Ports `ValidateFlowSchema`. The caller validates ObjectMeta first. */
export function validateFlowSchema(errors: ErrorList, { metadata, spec = {} }: FlowSchema): void {
  validatePrecedence(errors, metadata.name, spec.matchingPrecedence ?? 0)
  const { type = '' } = spec.distinguisherMethod ?? { type: DISTINGUISHER_METHODS[0] }
  if (!DISTINGUISHER_METHODS.includes(type)) {
    const goValue = new GoLiteral(`flowcontrol.FlowDistinguisherMethod{Type:${JSON.stringify(type)}}`)
    errors.push(fieldNotSupported('spec.distinguisherMethod.type', goValue, DISTINGUISHER_METHODS))
  }
  const [childPath, { name = '' }] = ['spec.priorityLevelConfiguration.name', spec.priorityLevelConfiguration ?? {}]
  if (name === '') errors.push(fieldRequired(childPath, 'must reference a priority level'))
  else addInvalidFieldErrors(errors, childPath, name, validateDns1123Subdomain(name))
  for (const [i, { subjects: rawList, resourceRules = [], nonResourceRules = [] }] of (spec.rules ?? []).entries()) {
    const [rulePath, subjects] = [`spec.rules[${i}]`, rawList ?? []]
    if (subjects.length === 0)
      errors.push(fieldRequired(`${rulePath}.subjects`, 'subjects must contain at least one value'))
    for (const [j, subject] of subjects.entries()) validateSubject(errors, `${rulePath}.subjects[${j}]`, subject)
    if (resourceRules.length + nonResourceRules.length === 0)
      errors.push(fieldRequired(rulePath, 'at least one of resourceRules and nonResourceRules has to be non-empty'))
    for (const [j, policyRule] of resourceRules.entries())
      validateResourceRule(errors, `${rulePath}.resourceRules[${j}]`, policyRule)
    for (const [j, policyRule] of nonResourceRules.entries())
      validateNonResourceRule(errors, `${rulePath}.nonResourceRules[${j}]`, policyRule)
  }
}

function validatePrecedence(errors: ErrorList, name: string, precedence: number): void {
  const messages = [
    ...(precedence <= 0 ? ['must be a positive value'] : []),
    ...(precedence > MAX_PRECEDENCE ? [`must not be greater than ${MAX_PRECEDENCE}`] : []),
    ...(precedence === 1 && name !== 'exempt' ? ["only the schema named 'exempt' may have matchingPrecedence 1"] : []),
  ]
  addInvalidFieldErrors(errors, 'spec.matchingPrecedence', precedence, messages)
}

/** The field that each subject kind requires. Key order determines the order of errors. */
const SUBJECT_FIELD_BY_KIND = { ServiceAccount: 'serviceAccount', User: 'user', Group: 'group' } as const

function validateSubject(errors: ErrorList, field: string, subject: Subject): void {
  const { kind = '', serviceAccount } = subject
  const subjectField = getOwnProperty(SUBJECT_FIELD_BY_KIND, kind)
  if (subjectField === undefined) {
    errors.push(fieldNotSupported(`${field}.kind`, kind, ['Group', 'ServiceAccount', 'User']))
    return
  }
  const identity = subject[subjectField]
  if (identity === undefined)
    errors.push(fieldRequired(`${field}.${subjectField}`, `${subjectField} is required when subject kind is '${kind}'`))
  else if (!identity.name) errors.push(fieldRequired(`${field}.${subjectField}.name`))
  if (subjectField === 'serviceAccount' && serviceAccount !== undefined)
    validateServiceAccountSubject(errors, `${field}.${subjectField}`, serviceAccount)
  for (const [otherKind, name] of Object.entries(SUBJECT_FIELD_BY_KIND))
    if (otherKind !== kind && subject[name] !== undefined)
      errors.push(fieldForbidden(`${field}.${name}`, `${name} is forbidden when subject kind is not '${otherKind}'`))
}

function validateServiceAccountSubject(
  errors: ErrorList,
  field: string,
  { name, namespace }: NonNullable<Subject['serviceAccount']>,
): void {
  if (name && name !== '*') addInvalidFieldErrors(errors, `${field}.name`, name, validateDns1123Subdomain(name))
  if (namespace) addInvalidFieldErrors(errors, `${field}.namespace`, namespace, validateDns1123Label(namespace))
  else errors.push(fieldRequired(`${field}.namespace`, 'must specify namespace for service account'))
}

const VERBS = ['create', 'delete', 'deletecollection', 'get', 'list', 'patch', 'proxy', 'update', 'watch']

/**
 * Requires a non-empty list in which `*`, if present, is the only entry.
 *
 * @returns Whether the list has entries and no wildcard.
 */
function validateWildcardList(
  errors: ErrorList,
  field: string,
  rawList: NullableList<string>,
  emptyMessage: string,
  itemNoun: string,
): boolean {
  const list = rawList ?? []
  if (list.length === 0) errors.push(fieldRequired(field, emptyMessage))
  else if (list.length > 1 && list.includes('*'))
    errors.push(fieldInvalid(field, toGoStringSlice(list), `if '*' is present, must not specify other ${itemNoun}`))
  return list.length > 0 && !list.includes('*')
}
function validateVerbs(errors: ErrorList, field: string, rawList: NullableList<string>): void {
  const verbs = rawList ?? []
  const isExplicit = validateWildcardList(errors, field, verbs, 'verbs must contain at least one value', 'verbs')
  if (isExplicit && verbs.some((verb) => !VERBS.includes(verb)))
    errors.push(fieldNotSupported(field, toGoStringSlice(verbs), VERBS))
}

function validateResourceRule(errors: ErrorList, field: string, rule: ResourceRule): void {
  const { verbs, apiGroups, resources, clusterScope } = rule
  const namespaces = rule['namespaces'] ?? []
  validateVerbs(errors, `${field}.verbs`, verbs)
  validateWildcardList(
    errors,
    `${field}.apiGroups`,
    apiGroups,
    'resource rules must supply at least one api group',
    'api groups',
  )
  validateWildcardList(
    errors,
    `${field}.resources`,
    resources,
    'resource rules must supply at least one resource',
    'resources',
  )
  if (namespaces.length === 0 && clusterScope) return
  const emptyMessage = 'resource rules that are not cluster scoped must supply at least one namespace'
  if (!validateWildcardList(errors, `${field}.namespaces`, namespaces, emptyMessage, 'namespaces')) return
  for (const [i, name] of namespaces.entries())
    for (const message of validateDns1123Label(name))
      errors.push(
        fieldInvalid(
          `${field}.namespaces[${i}]`,
          name,
          `each member of this list must be '*' or a DNS-1123 label; ${message}`,
        ),
      )
}

function validateNonResourceRule(
  errors: ErrorList,
  field: string,
  { verbs, nonResourceURLs: rawList }: RuleLists,
): void {
  validateVerbs(errors, `${field}.verbs`, verbs)
  const nonResourceURLs = rawList ?? []
  const [childPath, emptyMessage] = [`${field}.nonResourceURLs`, 'nonResourceURLs must contain at least one value']
  if (!validateWildcardList(errors, childPath, nonResourceURLs, emptyMessage, 'non-resource URLs')) return
  for (const [i, path] of nonResourceURLs.entries()) {
    const message = findNonResourceUrlError(path)
    if (message !== undefined) errors.push(fieldInvalid(`${childPath}[${i}]`, path, message))
  }
}

/** Ports upstream's `ValidateNonResourceURLPath`. */
function findNonResourceUrlError(path: string): string | undefined {
  if (path === '') return 'must not be empty'
  if (!path.startsWith('/')) return 'must start with slash'
  if (path.includes(' ')) return 'must not contain white-space'
  if (path.includes('//')) return 'must not contain double slash'
  const star = path.indexOf('*')
  return star >= 0 && (star < path.length - 1 || !path.endsWith('/*'))
    ? 'wildcard can only do suffix matching'
    : undefined
}
