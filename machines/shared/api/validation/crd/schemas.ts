/** Validation of the keywords in a CRD schema (`ValidateCustomResourceDefinitionOpenAPISchema`). */
import { getOwnProperty } from '#base/collections/own-property'
import {
  addInvalidFieldErrors,
  type ErrorList,
  fieldForbidden,
  fieldInvalid,
  fieldNotSupported,
  fieldRequired,
} from '../field-errors.ts'
import {
  type CrdValidationRule,
  iterateChildSchemas,
  iterateCombinatorSchemas,
  type JsonSchemaProps,
} from './json-schema-props.ts'
import { validateCrdListType } from './list-types.ts'

const TYPES = ['array', 'boolean', 'integer', 'number', 'object', 'string']
const UNSUPPORTED_KEYWORDS = [
  'id',
  'additionalItems',
  'patternProperties',
  'definitions',
  'dependencies',
  '$ref',
  '$schema',
]
const META_FIELDS = new Set(['apiVersion', 'kind', 'metadata'])

/** Returns whether upstream's `NewStructural` would accept the schema. */
export const canConvertToStructuralSchema = (schema: JsonSchemaProps): boolean =>
  !UNSUPPORTED_KEYWORDS.some((name) => name in schema) &&
  !Array.isArray(schema.items) &&
  schema['x-kubernetes-preserve-unknown-fields'] !== false &&
  [...iterateChildSchemas('', schema), ...iterateCombinatorSchemas('', schema)].every(([, subschema]) =>
    canConvertToStructuralSchema(subschema),
  )

/**
 * @param isRoot Whether the schema describes the whole custom resource.
 * @param noDefaultReason If not empty, `default` is forbidden and the error includes this text.
 */
export function validateCrdOpenApiSchema(
  errors: ErrorList,
  field: string,
  schema: JsonSchemaProps,
  isRoot = true,
  noDefaultReason = '',
): void {
  validateKeywords(errors, field, schema, noDefaultReason)
  const { properties = {}, additionalProperties } = schema
  if (schema.uniqueItems === true) errors.push(fieldForbidden(`${field}.uniqueItems`, UNIQUE_ITEMS_MESSAGE))
  if (Object.keys(properties).length > 0 && additionalProperties !== undefined && additionalProperties !== true)
    errors.push(
      fieldForbidden(`${field}.additionalProperties`, 'additionalProperties and properties are mutual exclusive'),
    )
  for (const [childPath, subschema] of Array.isArray(schema.items)
    ? []
    : [...iterateChildSchemas(field, schema), ...iterateCombinatorSchemas(field, schema)]) {
    const name = Object.keys(properties).find(
      (key) => isRoot && META_FIELDS.has(key) && childPath === `${field}.properties[${key}]`,
    )
    validateCrdOpenApiSchema(
      errors,
      childPath,
      subschema,
      false,
      name === undefined ? noDefaultReason : `in top-level ${name}`,
    )
  }
  if (schema['x-kubernetes-preserve-unknown-fields'] === false)
    errors.push(fieldInvalid(`${field}.x-kubernetes-preserve-unknown-fields`, false, 'must be true or undefined'))
  validateMapType(errors, field, schema)
  validateCrdListType(errors, field, schema)
  for (const [i, rule] of (schema['x-kubernetes-validations'] ?? []).entries())
    validateRule(errors, `${field}.x-kubernetes-validations[${i}]`, rule, schema)
}
const UNIQUE_ITEMS_MESSAGE = 'uniqueItems cannot be set to true since the runtime complexity becomes quadratic'

/** Ports upstream's `specStandardValidatorV3`. */
function validateKeywords(errors: ErrorList, field: string, schema: JsonSchemaProps, noDefaultReason: string): void {
  const { type = '', items } = schema
  if (type !== '' && !TYPES.includes(type)) errors.push(fieldNotSupported(`${field}.type`, type, TYPES))
  if (schema.default !== undefined && noDefaultReason !== '')
    errors.push(fieldForbidden(`${field}.default`, `must not be set ${noDefaultReason}`))
  for (const name of UNSUPPORTED_KEYWORDS)
    if (name in schema) errors.push(fieldForbidden(`${field}.${name}`, `${name} is not supported`))
  if (type === 'null')
    errors.push(fieldForbidden(`${field}.type`, 'type cannot be set to null, use nullable as an alternative'))
  if (Array.isArray(items))
    errors.push(fieldForbidden(`${field}.items`, 'items must be a schema object and not an array'))
}

function validateMapType(errors: ErrorList, field: string, schema: JsonSchemaProps): void {
  const mapType = schema['x-kubernetes-map-type']
  if (mapType === undefined) return
  const [childPath, { type }] = [`${field}.type`, schema]
  const detail = 'must be object if x-kubernetes-map-type is specified'
  if (type !== 'object') errors.push(type ? fieldInvalid(childPath, type, detail) : fieldRequired(childPath, detail))
  if (mapType !== 'atomic' && mapType !== 'granular')
    errors.push(fieldNotSupported(`${field}.x-kubernetes-map-type`, mapType, ['atomic', 'granular']))
}

const REASONS = ['FieldValueDuplicate', 'FieldValueForbidden', 'FieldValueInvalid', 'FieldValueRequired']
const hasLineBreaks = (text: string): boolean => /[\n\r]/.test(text)

function validateRule(
  errors: ErrorList,
  field: string,
  validationRule: CrdValidationRule,
  schema: JsonSchemaProps,
): void {
  const { rule = '', message = '', messageExpression = '', reason, fieldPath = '' } = validationRule
  if (rule.trim() === '') errors.push(fieldRequired(`${field}.rule`, 'rule is not specified'))
  else if (message !== '' && message.trim() === '')
    errors.push(fieldInvalid(`${field}.message`, message, 'message must be non-empty if specified'))
  else if (hasLineBreaks(message.trim()))
    errors.push(fieldInvalid(`${field}.message`, message, 'message must not contain line breaks'))
  else if (hasLineBreaks(rule.trim()) && message === '')
    errors.push(fieldRequired(`${field}.message`, 'message must be specified if rule contains line breaks'))
  if (messageExpression !== '' && messageExpression.trim() === '')
    errors.push(fieldRequired(`${field}.messageExpression`, 'messageExpression must be non-empty if specified'))
  if (reason !== undefined && !REASONS.includes(reason))
    errors.push(fieldNotSupported(`${field}.reason`, reason, REASONS))
  addInvalidFieldErrors(errors, `${field}.fieldPath`, fieldPath, [
    ...(fieldPath !== '' && fieldPath.trim() === '' ? ['fieldPath must be non-empty if specified'] : []),
    ...(hasLineBreaks(fieldPath) ? ['fieldPath must not contain line breaks'] : []),
    ...(isFieldPath(fieldPath, schema) ? [] : ['fieldPath must be a valid path']),
  ])
}

/** Whether a path such as `.a['b.c']` leads to a field or a map key of the schema. */
function isFieldPath(path: string, schema: JsonSchemaProps | boolean | undefined): boolean {
  if (path === '' || typeof schema !== 'object') return path === '' && schema !== undefined
  const [step, name, quoted] = /^(?:\.([^.[\]]+)|\['((?:\\.|[^'\\])*)'\])/.exec(path) ?? []
  if (step === undefined) return false
  const key = name ?? quoted?.replace(/\\(.)/g, '$1') ?? ''
  return isFieldPath(path.slice(step.length), getOwnProperty(schema.properties, key) ?? schema.additionalProperties)
}
