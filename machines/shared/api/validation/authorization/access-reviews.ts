/** Validation of SubjectAccessReviews and their variants (pkg/apis/authorization/validation). */

import type { meta, ObjectMeta } from '#protocol/objects'
import { validateSelectorRequirement } from '../common/labels.ts'
import {
  type ErrorList,
  elideGoStruct,
  type FieldError,
  fieldInvalid,
  fieldRequired,
  GoLiteral,
} from '../field-errors.ts'

interface SelectorAttributes {
  readonly rawSelector?: string
  readonly requirements?: readonly meta.LabelSelectorRequirement[]
}
interface Attributes {
  readonly fieldSelector?: SelectorAttributes
  readonly labelSelector?: SelectorAttributes
  readonly namespace?: string
  readonly path?: string
  readonly verb?: string
}
export interface AccessReviewAttributes {
  readonly resourceAttributes?: Attributes
  readonly nonResourceAttributes?: Attributes
}

/** The server clears or sets these before validation. */
const IGNORED_METADATA = [
  'namespace',
  'managedFields',
  'uid',
  'selfLink',
  'creationTimestamp',
  'deletionTimestamp',
  'deletionGracePeriodSeconds',
]

const toGoNonResourceAttributes = ({ path = '', verb = '' }: Attributes): GoLiteral =>
  new GoLiteral(`authorization.NonResourceAttributes{Path:${JSON.stringify(path)}, Verb:${JSON.stringify(verb)}}`)

/**
 * @param hasSubject Whether the review identifies a user or group.
 * @param namespace The namespace of a LocalSubjectAccessReview.
 */
export function validateAccessReview(
  errors: ErrorList,
  metadata: ObjectMeta,
  spec: AccessReviewAttributes,
  hasSubject: boolean,
  namespace: string | undefined,
): void {
  const { resourceAttributes: resource, nonResourceAttributes: nonResource } = spec
  const nonResourcePath = 'spec.nonResourceAttributes'
  if (resource !== undefined && nonResource !== undefined)
    errors.push(
      fieldInvalid(
        nonResourcePath,
        toGoNonResourceAttributes(nonResource),
        'cannot be specified in combination with resourceAttributes',
      ),
    )
  if (resource === undefined && nonResource === undefined) {
    const detail = 'exactly one of nonResourceAttributes or resourceAttributes must be specified'
    errors.push(fieldInvalid('spec.resourceAttributes', undefined, detail))
  }
  if (!hasSubject) errors.push(fieldInvalid('spec.user', '', 'at least one of user or group must be specified'))
  for (const name of ['fieldSelector', 'labelSelector'] as const) validateSelector(errors, name, resource?.[name])
  if (Object.keys(metadata).some((name) => !IGNORED_METADATA.includes(name))) {
    const detail = namespace === undefined ? 'must be empty' : 'must be empty except for namespace'
    errors.push(fieldInvalid('metadata', elideGoStruct('v1.ObjectMeta'), detail))
  }
  if (namespace === undefined) return
  const { namespace: requestedNamespace = '' } = resource ?? { namespace }
  if (requestedNamespace !== namespace)
    errors.push(fieldInvalid('spec.resourceAttributes.namespace', requestedNamespace, 'must match metadata.namespace'))
  if (nonResource !== undefined)
    errors.push(
      fieldInvalid(nonResourcePath, toGoNonResourceAttributes(nonResource), 'disallowed on this kind of request'),
    )
}

function validateSelector(errors: ErrorList, name: string, selector: SelectorAttributes | undefined): void {
  if (selector === undefined) return
  const field = `spec.resourceAttributes.${name}`
  const { rawSelector, requirements = [] } = selector
  if (rawSelector && requirements.length > 0)
    errors.push(fieldInvalid(`${field}.rawSelector`, rawSelector, 'may not specified at the same time as requirements'))
  if (!rawSelector && requirements.length === 0)
    errors.push(
      fieldRequired(`${field}.requirements`, `when ${field} is specified, requirements or rawSelector is required`),
    )
  for (const [i, requirement] of requirements.entries()) {
    const childPath = `${field}.requirements[${i}]`
    if (name === 'fieldSelector' && !requirement.key)
      errors.push(fieldRequired(`${childPath}.key`, 'must be specified'))
    const causes: ErrorList = []
    validateSelectorRequirement(causes, childPath, requirement)
    // Unknown operators are allowed, and field selectors have no rules for their keys and values.
    const applies = (cause: FieldError): boolean =>
      name === 'fieldSelector' ? cause.field === `${childPath}.values` : cause.field !== `${childPath}.operator`
    errors.push(...causes.filter(applies))
  }
}
