/**
 * Checks that a CRD schema is structural, as pruning and defaulting require (`ValidateStructural` in
 * apiextensions-apiserver pkg/apiserver/schema).
 */

import { deepEqual } from '#base/collections/equality'
import { getOwnProperty } from '#base/collections/own-property'
import { findRegexpError } from '#base/encoding/go-regexp'
import { omitFields } from '../../schema/omit-fields.ts'
import { type ErrorList, fieldForbidden, fieldInvalid, fieldRequired } from '../field-errors.ts'
import { iterateChildSchemas, iterateCombinatorSchemas, type JsonSchemaProps } from './json-schema-props.ts'

export function validateStructuralSchema(errors: ErrorList, field: string, schema: JsonSchemaProps): void {
  const structuralErrors: ErrorList = []
  validateStructuralInvariants(structuralErrors, field, schema, 'at the root')
  validateCompleteness(structuralErrors, [field, schema], [field, schema])
  const validate = ({ field: childPath, message }: ErrorList[number]): string => `${childPath}: ${message}`
  errors.push(...structuralErrors.sort((a, b) => (validate(a) < validate(b) ? -1 : validate(a) > validate(b) ? 1 : 0)))
}

type Level = 'at the root' | 'for specified array items' | 'for specified object fields'

function validateStructuralInvariants(errors: ErrorList, field: string, schema: JsonSchemaProps, level: Level): void {
  const { type = '', items, properties = {}, additionalProperties } = schema
  const [isRoot, isEmbedded] = [level === 'at the root', schema['x-kubernetes-embedded-resource'] === true]
  const preservesUnknownFields = schema['x-kubernetes-preserve-unknown-fields'] === true
  if (type === 'array' && items === undefined) errors.push(fieldRequired(`${field}.items`, 'must be specified'))
  for (const [childPath, subschema] of iterateChildSchemas(field, schema))
    validateStructuralInvariants(
      errors,
      childPath,
      subschema,
      subschema === items ? 'for specified array items' : 'for specified object fields',
    )
  if (isRoot && additionalProperties !== undefined)
    errors.push(fieldForbidden(`${field}.additionalProperties`, 'must not be used at the root'))
  validateIntOrString(errors, field, schema)
  validatePattern(errors, field, schema)
  for (const [childPath, subschema] of iterateCombinatorSchemas(field, withoutIntOrStringPattern(schema)))
    validateNested(errors, childPath, subschema)
  if (isEmbedded && type !== 'object')
    addTypeError(errors, field, type, 'must be object if x-kubernetes-embedded-resource is true')
  else if (type === '' && schema['x-kubernetes-int-or-string'] !== true && !preservesUnknownFields)
    errors.push(fieldRequired(`${field}.type`, `must not be empty ${level}`))
  if (isRoot && type !== '' && type !== 'object') addTypeError(errors, field, type, 'must be object at the root')
  if (isRoot || isEmbedded) validateMeta(errors, `${field}.properties`, properties, isRoot)
  if (isEmbedded && !preservesUnknownFields && Object.keys(properties).length === 0) {
    const detail =
      'must not be empty if x-kubernetes-embedded-resource is true without x-kubernetes-preserve-unknown-fields'
    errors.push(fieldRequired(`${field}.properties`, detail))
  }
}

function addTypeError(errors: ErrorList, field: string, type: string, detail: string): void {
  errors.push(type === '' ? fieldRequired(`${field}.type`, detail) : fieldInvalid(`${field}.type`, type, detail))
}

function validatePattern(errors: ErrorList, field: string, { pattern = '' }: JsonSchemaProps): void {
  const reason = findRegexpError(pattern)
  if (reason !== undefined)
    errors.push(fieldInvalid(`${field}.pattern`, pattern, `must be a valid regular expression, but isn't: ${reason}`))
}

function validateIntOrString(errors: ErrorList, field: string, schema: JsonSchemaProps): void {
  if (schema['x-kubernetes-int-or-string'] !== true) return
  for (const name of ['x-kubernetes-preserve-unknown-fields', 'x-kubernetes-embedded-resource'] as const)
    if (schema[name] === true)
      errors.push(fieldInvalid(`${field}.${name}`, true, 'must be false if x-kubernetes-int-or-string is true'))
}

/** The int-or-string pattern. It is allowed in `anyOf` and `allOf[0].anyOf`, where `type` is otherwise forbidden. */
const INT_OR_STRING_ANY_OF = [{ type: 'integer' }, { type: 'string' }]
const isIntOrStringPattern = (anyOf: readonly JsonSchemaProps[] = []): boolean =>
  deepEqual(
    anyOf.map((each) => omitFields({ ...each }, 'externalDocs', 'example')),
    INT_OR_STRING_ANY_OF,
  )

function withoutIntOrStringPattern(schema: JsonSchemaProps): JsonSchemaProps {
  const { anyOf, allOf, ...rest } = schema
  const [first, ...others] = allOf ?? []
  const { anyOf: firstAnyOf, ...firstRest } = first ?? {}
  return {
    ...rest,
    ...(anyOf === undefined || isIntOrStringPattern(anyOf) ? {} : { anyOf }),
    ...(allOf === undefined ? {} : { allOf: isIntOrStringPattern(firstAnyOf) ? [firstRest, ...others] : allOf }),
  }
}

/**
 * Checks the schemas of `kind`, `apiVersion` and `metadata`. Root metadata may constrain only `name` and
 * `generateName`.
 */
function validateMeta(
  errors: ErrorList,
  field: string,
  properties: NonNullable<JsonSchemaProps['properties']>,
  isRoot: boolean,
): void {
  for (const name of ['kind', 'apiVersion'] as const) {
    const type = getOwnProperty(properties, name)?.type ?? ''
    if (getOwnProperty(properties, name) !== undefined && type !== 'string')
      errors.push(fieldInvalid(`${field}[${name}].type`, type, 'must be string'))
  }
  const { metadata } = properties
  if (metadata === undefined) return
  const { type = '', properties: metadataProperties = {}, ...otherKeywords } = metadata
  if (type !== 'object') errors.push(fieldInvalid(`${field}[metadata].type`, type, 'must be object'))
  const hasOnlyNames = Object.keys(metadataProperties).every((name) => name === 'name' || name === 'generateName')
  if (!isRoot || (hasOnlyNames && Object.keys(otherKeywords).length === 0)) return
  const detail = 'must not specify anything other than name and generateName, but metadata is implicitly specified'
  errors.push(fieldForbidden(`${field}[metadata]`, detail))
}

/**
 * Keywords that are forbidden inside `allOf`, `anyOf`, `oneOf` and `not`, with the zero value that the error message
 * names.
 */
const FORBIDDEN_NESTED_KEYWORDS = {
  type: 'empty',
  additionalProperties: 'undefined',
  default: 'undefined',
  title: 'empty',
  description: 'empty',
  nullable: 'false',
  'x-kubernetes-preserve-unknown-fields': 'false',
  'x-kubernetes-embedded-resource': 'false',
  'x-kubernetes-int-or-string': 'false',
  'x-kubernetes-list-map-keys': 'empty',
  'x-kubernetes-list-type': 'undefined',
  'x-kubernetes-map-type': 'undefined',
  'x-kubernetes-validations': 'empty',
} as const

function validateNested(errors: ErrorList, field: string, schema: JsonSchemaProps): void {
  validatePattern(errors, field, schema)
  for (const [name, zeroValue] of Object.entries(FORBIDDEN_NESTED_KEYWORDS))
    if (schema[name as keyof JsonSchemaProps])
      errors.push(fieldForbidden(`${field}.${name}`, `must be ${zeroValue} to be structural`))
  if (schema.properties?.['metadata'] !== undefined)
    errors.push(fieldForbidden(`${field}.properties[metadata]`, 'must not be specified in a nested context'))
  const { additionalProperties: _, ...rest } = schema
  for (const [childPath, subschema] of [...iterateChildSchemas(field, rest), ...iterateCombinatorSchemas(field, rest)])
    validateNested(errors, childPath, subschema)
}

type SchemaAtPath = readonly [field: string, schema: JsonSchemaProps | undefined]

/**
 * A field used inside `allOf`, `anyOf`, `oneOf` or `not` must also be declared outside them
 * (`validateStructuralCompleteness`).
 */
function validateCompleteness(
  errors: ErrorList,
  [field, schema]: SchemaAtPath,
  [nestedPath, nestedSchema]: readonly [string, JsonSchemaProps],
): void {
  if (schema === undefined) {
    errors.push(fieldRequired(field, `because it is defined in ${nestedPath}`))
    return
  }
  for (const nested of iterateCombinatorSchemas(nestedPath, nestedSchema)) {
    validateCompleteness(errors, [field, schema], nested)
    validateChildCompleteness(errors, [field, schema], nested)
  }
}
function validateChildCompleteness(
  errors: ErrorList,
  [field, schema]: SchemaAtPath,
  [nestedPath, { items, properties = {} }]: readonly [string, JsonSchemaProps],
) {
  const check = (part: string, structural: JsonSchemaProps | undefined, nestedSchema: JsonSchemaProps): void => {
    const [target, nested]: [SchemaAtPath, readonly [string, JsonSchemaProps]] = [
      [`${field}.${part}`, structural],
      [`${nestedPath}.${part}`, nestedSchema],
    ]
    validateCompleteness(errors, target, nested)
    if (structural !== undefined) validateChildCompleteness(errors, target, nested)
  }
  if (items !== undefined) check('items', schema?.items, items)
  for (const name in properties)
    check(`properties[${name}]`, getOwnProperty(schema?.properties, name), properties[name] as JsonSchemaProps)
}
