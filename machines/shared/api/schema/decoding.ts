/**
 * Models the round trip of a request body through the API server's Go types. Unknown fields are dropped, wrong types
 * are errors, null and undefined count as absent, zero values follow `omitempty`, and quantities and timestamps are
 * canonicalized. The result shares unchanged subtrees with the body.
 */

import { setOwnProperty } from '#base/collections/own-property'
import { encodeBase64, findBase64ErrorOffset } from '#base/encoding/base64'
import { formatGoSyntax } from '#base/encoding/go-format'
import { isLargeInteger } from '#base/encoding/int64'
import { formatRfc3339, formatRfc3339Micro, parseTime } from '#base/time/time'
import { canonicalizeQuantity } from '../meta/quantity.ts'
import { type CompiledSchema, getCompiledSchema, getFieldOfStoredValue } from './compiled-schema.ts'
import { isFlaggedSchemaNormalized } from './normalized-cache.ts'
import type { Schema } from './schema.ts'
import { formatUnmarshalError, getJsonKind } from './unmarshal-error.ts'

export interface ObjectDecodeResult {
  readonly value: unknown
  /** The paths of fields that are not in the schema, such as `spec.replica` or `spec.containers[0].imagePullpolicy`. */
  readonly unknown: readonly string[]
  /** The encoding/json error message for the first invalid value. */
  readonly error?: string
}

/** The decoder's current position and the errors found so far. */
interface DecoderState {
  readonly unknown: string[]
  readonly custom: boolean
  /** The schema of the root's `metadata`, which embedded resources share. */
  readonly objectMeta: Schema | undefined
  /** The path to the current value, such as `['spec', 'containers', 0]`. */
  readonly segments: (string | number)[]
  /** The name of the enclosing Go struct. */
  struct: string
  error: string | undefined
}

/**
 * Decodes a request body against a schema.
 *
 * @param custom Whether it is a custom resource, which has no Go type and so keeps its nulls and zero values.
 * @param previous The stored object. Subtrees shared with it are already decoded and are skipped.
 */
export function decodeObject(schema: Schema, body: unknown, custom = false, previous?: unknown): ObjectDecodeResult {
  const state: DecoderState = {
    unknown: [],
    custom,
    objectMeta: schema.properties?.['metadata'],
    segments: [],
    struct: '',
    error: undefined,
  }
  const value = decodeValue(state, getCompiledSchema(schema), body, custom ? undefined : previous)
  const { unknown, error } = state
  return error === undefined ? { value, unknown } : { value, unknown, error }
}

function decodeValue(state: DecoderState, compiled: CompiledSchema, value: unknown, previous?: unknown): unknown {
  if (isLargeInteger(value)) return decodeLargeInteger(state, compiled, value)
  if (value === null || (typeof value === 'string' && compiled.kind === 'text')) return value
  if (state.custom && compiled.definition !== undefined) return decodeAsGoType(state, compiled, value)
  switch (compiled.kind) {
    case 'struct':
      return decodeStruct(state, compiled, value, previous)
    case 'list':
      return decodeList(state, compiled, compiled.element, value)
    case 'map':
      return decodeMap(state, compiled, compiled.element, value)
    case 'quantity':
      return decodeQuantity(state, compiled, value)
    case 'intOrString':
      return decodeIntOrString(state, compiled, value)
    default:
      return decodeScalar(state, compiled, value)
  }
}

/** The metadata of a custom resource is decoded as a Go type, like that of any other object. */
function decodeAsGoType(state: DecoderState, compiled: CompiledSchema, value: unknown): unknown {
  const inner: DecoderState = { ...state, custom: false }
  const result = decodeValue(inner, compiled, value)
  state.error ??= inner.error
  return result
}

/** Type errors in custom resources are left to schema validation, which reports more detail. */
const recordTypeError = (state: DecoderState, compiled: CompiledSchema, value: unknown): unknown => {
  if (!state.custom)
    state.error ??= formatUnmarshalError(compiled.schema, value, {
      path: formatCurrentPath(state),
      struct: state.struct,
    })
  return value
}
const formatCurrentPath = ({ segments }: DecoderState): string =>
  segments
    .map((segment) => (typeof segment === 'number' ? `[${segment}]` : segment))
    .reduce(
      (path, segment) => (path === '' || segment.startsWith('[') ? `${path}${segment}` : `${path}.${segment}`),
      '',
    )

/** Marks a field to omit from the result. */
const ABSENT = Symbol('absent')

function decodeStruct(state: DecoderState, compiled: CompiledSchema, value: unknown, previous: unknown): unknown {
  if (getJsonKind(value) !== 'object') return recordTypeError(state, compiled, value)
  const object = value as Record<string, unknown>
  if (!state.custom && isFlaggedSchemaNormalized(compiled.properties, object)) return object
  const outer = state.struct
  state.struct = compiled.definition ?? outer
  const result = decodeFields(state, compiled, object, previous)
  state.struct = outer
  return result
}

function decodeFields(
  state: DecoderState,
  compiled: CompiledSchema,
  object: Readonly<Record<string, unknown>>,
  previous: unknown,
): Readonly<Record<string, unknown>> {
  let result: Record<string, unknown> | undefined
  for (const key in object) {
    const input = object[key]
    const next =
      input === undefined ? ABSENT : decodeField(state, compiled, key, input, getFieldOfStoredValue(previous, key))
    if (result === undefined && next !== input) result = copyFieldsBefore(key, object)
    if (result !== undefined && next !== ABSENT) setOwnProperty(result, key, next)
  }
  return result ?? object
}

function copyFieldsBefore(endKey: string, object: Readonly<Record<string, unknown>>): Record<string, unknown> {
  const copy: Record<string, unknown> = {}
  for (const key in object) {
    if (key === endKey) break
    setOwnProperty(copy, key, object[key])
  }
  return copy
}

function decodeField(
  state: DecoderState,
  compiled: CompiledSchema,
  key: string,
  input: unknown,
  previous: unknown,
): unknown {
  if (input === previous) return input
  if (state.custom && compiled.schema['x-kubernetes-embedded-resource'] === true && RESOURCE_FIELDS.includes(key))
    return decodeEmbeddedResourceField(state, key, input)
  const property = compiled.field(key)
  if (property?.kind === 'text' && typeof input === 'string' && input !== '' && !isLargeInteger(input)) return input
  state.segments.push(key)
  const next =
    property === undefined
      ? decodeUnknownField(state, compiled, input)
      : property.kind === 'schemaUnion'
        ? decodeSchemaUnion(state, compiled, property, input)
        : decodeKnownField(state, property, input, previous)
  state.segments.pop()
  return next
}

const RESOURCE_FIELDS = ['apiVersion', 'kind', 'metadata']

/** These fields of an embedded resource are decoded like those of the root, whatever its schema declares (`Coerce`). */
function decodeEmbeddedResourceField(state: DecoderState, key: string, input: unknown): unknown {
  state.segments.push(key)
  const inner: DecoderState = { ...state, custom: false, error: undefined }
  const value = key === 'metadata' ? decodeValue(inner, getCompiledSchema(state.objectMeta ?? {}), input) : input
  const reason = key === 'metadata' || typeof input === 'string' ? inner.error : 'must be a string'
  if (reason !== undefined)
    state.error ??= `${formatCurrentPath(state)}: Invalid value: ${formatGoSyntax(input)}: ${reason}`
  state.segments.pop()
  return value ?? ABSENT
}

/**
 * Decodes `items` or `additionalProperties` of a CRD schema: the UnmarshalJSON methods of JSONSchemaPropsOrArray and
 * JSONSchemaPropsOrBool. They drop unknown fields without reporting them.
 */
function decodeSchemaUnion(
  state: DecoderState,
  schemaProps: CompiledSchema,
  union: CompiledSchema,
  input: unknown,
): unknown {
  const reported = state.unknown.length
  let value: unknown = ABSENT
  if (getJsonKind(input) === 'object') value = decodeValue(state, schemaProps, input)
  else if (union.definition?.endsWith('OrArray')) {
    if (Array.isArray(input) && input.length > 0) value = decodeList(state, union, schemaProps, input)
  } else if (typeof input === 'boolean') value = input
  else if (input !== null) state.error ??= 'boolean or JSON schema expected'
  state.unknown.length = reported
  return value
}

function decodeKnownField(state: DecoderState, property: CompiledSchema, input: unknown, previous: unknown): unknown {
  const next = nullIfEmptyList(property, decodeValue(state, property, input, previous))
  if (state.custom) return next
  if (next === null && property.default !== null) return ABSENT
  if (!property.omitZero || !isGoZeroValue(next)) return next
  return Array.isArray(next) && state.struct === TYPE_WITH_EMPTY_LISTS ? next : ABSENT
}

/** Defaulting replaces only missing `policies`. An empty list reaches validation, which rejects it. */
const TYPE_WITH_EMPTY_LISTS = 'io.k8s.api.autoscaling.v2.HPAScalingRules'

/** An empty list without `omitempty` becomes null, because storage does not preserve empty lists. */
const nullIfEmptyList = (property: CompiledSchema, value: unknown): unknown =>
  property.default === null && Array.isArray(value) && value.length === 0 ? null : value

function decodeUnknownField(state: DecoderState, compiled: CompiledSchema, input: unknown): unknown {
  if (compiled.schema['x-kubernetes-preserve-unknown-fields'] === true) return input
  if (compiled.schema.additionalProperties !== undefined) {
    const outer = state.struct
    state.struct = ''
    const next = decodeValue(state, compiled.element, input)
    state.struct = outer
    return next
  }
  state.unknown.push(formatCurrentPath(state))
  return ABSENT
}

export const isGoZeroValue = (value: unknown): boolean => {
  if (value === null || value === '' || value === 0 || value === false) return true
  if (Array.isArray(value)) return value.length === 0
  return typeof value === 'object' && Object.keys(value).length === 0
}

function decodeList(state: DecoderState, compiled: CompiledSchema, items: CompiledSchema, value: unknown): unknown {
  if (!Array.isArray(value)) return recordTypeError(state, compiled, value)
  let result: unknown[] | undefined
  for (let i = 0; i < value.length; i++) {
    const item = value[i]
    state.segments.push(i)
    const next = item === null && !state.custom ? getZeroValue(items) : decodeValue(state, items, item)
    state.segments.pop()
    if (result === undefined && next !== item) result = value.slice(0, i)
    result?.push(next)
  }
  return result ?? value
}

/** Go decodes a null list item as the zero value of its type. */
const getZeroValue = (items: CompiledSchema): unknown => {
  if (items.default !== undefined) return items.default
  if (items.format === 'quantity') return '0'
  if (items.type === undefined) return null
  return { object: {}, array: null, string: '', integer: 0, number: 0, boolean: false }[items.type] ?? null
}

function decodeMap(state: DecoderState, compiled: CompiledSchema, values: CompiledSchema, value: unknown): unknown {
  if (getJsonKind(value) !== 'object') return recordTypeError(state, compiled, value)
  const object = value as Record<string, unknown>
  let result: Record<string, unknown> | undefined
  for (const key in object) {
    const input = object[key]
    const next = decodeMapEntry(state, values, key, input)
    if (result === undefined && next !== input) result = copyFieldsBefore(key, object)
    if (result !== undefined && next !== ABSENT) setOwnProperty(result, key, next)
  }
  return result ?? object
}

/** The reported path includes the map key only for struct values; otherwise Go names just the map. */
function decodeMapEntry(state: DecoderState, values: CompiledSchema, key: string, item: unknown): unknown {
  if (item === undefined) return ABSENT
  if (item === null && !state.custom) return getZeroValue(values)
  if (values.properties === undefined) return decodeValue(state, values, item)
  state.segments.push(key)
  const next = decodeValue(state, values, item)
  state.segments.pop()
  return next
}

function decodeLargeInteger(state: DecoderState, compiled: CompiledSchema, value: string): unknown {
  if (state.custom && compiled.definition !== undefined) return decodeAsGoType(state, compiled, value)
  if (state.custom || compiled.format === 'int64') return value
  if (compiled.kind === 'quantity') return decodeQuantity(state, compiled, value)
  if (compiled.type === 'number') return Number(value)
  const isRawJson =
    compiled.schema['x-kubernetes-preserve-unknown-fields'] === true ||
    (compiled.type === undefined && compiled.kind !== 'intOrString')
  return isRawJson ? value : recordTypeError(state, compiled, value)
}

function decodeQuantity(state: DecoderState, compiled: CompiledSchema, value: unknown): unknown {
  if (typeof value !== 'string' && typeof value !== 'number') return recordTypeError(state, compiled, value)
  const text = canonicalizeQuantity(typeof value === 'string' ? value.trim() : value)
  return text ?? recordTypeError(state, compiled, value)
}

function decodeIntOrString(state: DecoderState, compiled: CompiledSchema, value: unknown): unknown {
  if (typeof value === 'string') return value
  return typeof value === 'number' && Number.isInteger(value) && isInSignedRange(value, 2 ** 31)
    ? value
    : recordTypeError(state, compiled, value)
}

function decodeScalar(state: DecoderState, compiled: CompiledSchema, value: unknown): unknown {
  switch (compiled.type) {
    case 'string':
      if (compiled.format === 'byte' && !state.custom && isByteList(value)) return encodeBase64(Uint8Array.from(value))
      if (typeof value !== 'string') return recordTypeError(state, compiled, value)
      return decodeString(state, compiled, value)
    case 'integer':
      return isValidInteger(compiled, value) ? value : recordTypeError(state, compiled, value)
    case 'number':
      return typeof value === 'number' ? value : recordTypeError(state, compiled, value)
    case 'boolean':
      return typeof value === 'boolean' ? value : recordTypeError(state, compiled, value)
    case 'object': {
      const isRawJson = compiled.schema['x-kubernetes-preserve-unknown-fields'] === true
      return isRawJson || getJsonKind(value) === 'object' ? value : recordTypeError(state, compiled, value)
    }
    default:
      return value
  }
}

/** Go decodes `[]byte` from a list of numbers as well as from base64. */
const isByteList = (value: unknown): value is number[] =>
  Array.isArray(value) && value.every((item) => item === null || (Number.isInteger(item) && item >= 0 && item < 256))

const isValidInteger = (compiled: CompiledSchema, value: unknown): boolean =>
  typeof value === 'number' &&
  Number.isInteger(value) &&
  isInSignedRange(value, compiled.format === 'int32' ? 2 ** 31 : 2 ** 63)
const isInSignedRange = (value: number, size: number): boolean => value >= -size && value < size

/** `0001-01-01T00:00:00Z`, which is the same as null in a field that is not a pointer. */
const GO_ZERO_TIME_MS = -62_135_596_800_000

/** Bytes must be base64. Timestamps are normalized to UTC, with fractional seconds only for MicroTime. */
function decodeString(state: DecoderState, compiled: CompiledSchema, value: string): unknown {
  if (compiled.format === 'byte')
    return findBase64ErrorOffset(value) === undefined ? value : recordTypeError(state, compiled, value)
  if (state.custom || (compiled.format !== 'date-time' && compiled.format !== 'micro-time')) return value
  const at = parseTime(value)
  const lacksMicroseconds = compiled.format === 'micro-time' && !/[.,]\d{6}\D/.test(value)
  if (Number.isNaN(at) || lacksMicroseconds) return recordTypeError(state, compiled, value)
  // The validation of Events tells a zero time that was sent from a missing one.
  const isEventTime = compiled.format === 'micro-time' || state.struct === 'io.k8s.api.events.v1.Event'
  if (at === GO_ZERO_TIME_MS && compiled.default === null && !isEventTime) return null
  if (compiled.format === 'date-time') return value.length === 20 && value[19] === 'Z' ? value : formatRfc3339(at)
  return value.length === 27 && value[26] === 'Z' ? value : formatRfc3339Micro(at)
}
