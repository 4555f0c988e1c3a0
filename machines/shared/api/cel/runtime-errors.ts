/** Translates cel-js evaluation errors into the messages of cel-go (interpreter, common/types). */

import { capitalize } from '#base/encoding/capitalize'
import type { CelJsError } from './ast.ts'

const MESSAGES: Readonly<Record<string, string>> = {
  division_by_zero: 'division by zero',
  modulo_by_zero: 'modulus by zero',
  optional_value_missing: 'optional.none() dereference',
  int_conversion_error: formatConversionError('int'),
  uint_conversion_error: formatConversionError('uint'),
  double_conversion_error: formatConversionError('double'),
  bool_conversion_error: formatConversionError('bool'),
  invalid_timestamp: formatConversionError('google.protobuf.Timestamp'),
  invalid_duration: formatConversionError('google.protobuf.Duration'),
}
function formatConversionError(type: string): string {
  return `type conversion error from 'string' to '${type}'`
}

/** Returns cel-go's message for an evaluation error. Errors thrown by library functions keep their message. */
export function formatCelRuntimeError(error: unknown): string {
  const { code, summary = '', message } = error as CelJsError
  const [, key = ''] = /: (.*)$/s.exec(summary) ?? []
  switch (code) {
    case undefined:
      return message
    case 'no_such_key':
      return `no such key: ${key}`
    case 'index_out_of_bounds':
      return `index out of bounds: ${/index (-?\d+)/.exec(summary)?.[1]}`
    case 'numeric_overflow':
      return summary.startsWith('integer') ? 'integer overflow' : 'unsigned integer overflow'
    case 'invalid_comprehension_range':
      return `got 'types.${capitalize(/type '(\w+)/.exec(summary)?.[1] ?? '')}', expected iterable type`
    default:
      return MESSAGES[code] ?? 'no such overload'
  }
}
