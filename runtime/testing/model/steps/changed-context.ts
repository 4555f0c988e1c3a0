/**
 * Describes how each step of a model-based test changes the context of the model's machine, as in `replicas = 3`.
 * Reports show that beside the step, because the context says what the test's conditions expect of the system. Values
 * that may be credentials are redacted.
 */
import { isRecord } from '#base/collections/records'
import { isCredentialName } from '#base/credentials'
import { REDACTED, type SecretRedactor } from '#runtime/inspection/redaction/redact'
import { fingerprintValue } from '../../graph/identity.ts'
import type { PlannedPath } from '../paths/path.ts'

/** Top-level fields of a model's context, as redacted JSON data. */
export type ChangedContext = Readonly<Record<string, unknown>>

/** Returns the fields that the step at `index` has changed or removed. The first step has all fields. */
export function getChangedContext(path: PlannedPath, index: number, redactor: SecretRedactor): ChangedContext {
  const before = { ...path[index - 1]?.state.context }
  const after = { ...path[index]?.state.context }
  const hasChanged = (key: string): boolean => fingerprintValue(before[key]) !== fingerprintValue(after[key])
  const keys = Object.keys({ ...before, ...after }).filter((key) => index === 0 || hasChanged(key))
  return redactor.redactRecord(
    Object.fromEntries(keys.map((key) => [key, toJson(after[key], getFieldName(after, key), [])])),
  )
}

const MAX_VALUE_LENGTH = 200

/** Formats fields as `replicas = 3, image = "web:2"`. A long value is cut off. */
export function formatChangedContext(context: ChangedContext): string {
  const fields = Object.entries(context).map(([key, value]) => {
    const json = JSON.stringify(value)
    return `${key} = ${json.length > MAX_VALUE_LENGTH ? `${json.slice(0, MAX_VALUE_LENGTH)}…` : json}`
  })
  return fields.join(', ')
}

/** Formats any value as JSON. It is not cut off, because a part of a Secret's value would escape redaction. */
export const formatData = (value: unknown): string =>
  value === undefined ? 'undefined' : JSON.stringify(toJson(value, '', []))

/** As in a container's `env`, a `value` goes by the `name` beside it. */
const getFieldName = (record: object, key: string): string =>
  key === 'value' && 'name' in record && typeof record.name === 'string' ? record.name : key

/** Unlike `formatValue`, this accepts cycles, and does not enter class instances, which can reach a whole cluster. */
function toJson(value: unknown, fieldName: string, ancestors: readonly object[]): unknown {
  // If the bug is that a credential never reached its Secret, the redactor does not know it, so its name must decide.
  if (typeof value === 'string' && isCredentialName(fieldName)) return REDACTED
  if (value === undefined || typeof value === 'function') return `<${typeof value}>`
  if (value === null || typeof value === 'boolean' || Number.isFinite(value)) return value
  if (typeof value === 'bigint') return `${value}n`
  if (typeof value !== 'object' || value instanceof RegExp) return String(value)
  if (ancestors.includes(value)) return '<circular>'

  const parents = [...ancestors, value]
  // Everything below the name of a credential is hidden.
  const getName = (key: unknown): string => (typeof key === 'string' && isCredentialName(key) ? key : fieldName)
  if (Array.isArray(value)) return value.map((item) => toJson(item, fieldName, parents))
  if (value instanceof Set) return { Set: toJson([...value], fieldName, parents) }
  if (value instanceof Map) {
    return {
      Map: [...value].map(([key, item]) => [toJson(key, fieldName, parents), toJson(item, getName(key), parents)]),
    }
  }
  const className = Object.getPrototypeOf(value)?.constructor?.name ?? 'Object'
  if (className === 'Date') return JSON.parse(JSON.stringify(value))
  if (className !== 'Object') return `<${className}>`
  const isSecret = isRecord(value) && value['kind'] === 'Secret' && ('data' in value || 'stringData' in value)
  if (isSecret) return '<Secret>'
  return Object.fromEntries(
    Object.entries(value).map(([key, item]) => [key, toJson(item, getName(getFieldName(value, key)), parents)]),
  )
}
