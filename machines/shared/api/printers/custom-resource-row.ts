/**
 * Table rows for custom resources, built from the JSONPaths of the CRD's printer columns (apiextensions-apiserver
 * tableconvertor).
 */

import { marshalGoJson } from '#base/encoding/go-format'
import { isLargeInteger } from '#base/encoding/int64'
import { parseTime } from '#base/time/time'
import type { ApiObject } from '#protocol/objects'
import type { PrinterColumn, ResourceInfo } from '../schema/schema.ts'
import { formatAge } from './age.ts'
import { getPrintableColumns, getPrinterColumnValue } from './printer-columns.ts'
import type { TableCell } from './table.ts'

export function printCustomResource(
  { printerColumns }: ResourceInfo,
  object: ApiObject,
  now: number,
): readonly TableCell[] {
  const { name, creationTimestamp } = object.metadata
  if (printerColumns === undefined) return [name, formatAge(creationTimestamp, now)]
  return [name, ...getPrintableColumns(printerColumns).map((column) => computeCell(column, object, now))]
}

/** Converts the first value that the column's JSONPath selects to the column's type (`cellForJSONValue`). */
function computeCell({ type, jsonPath }: PrinterColumn, object: ApiObject, now: number): TableCell {
  const value = getPrinterColumnValue(jsonPath, object)
  if (value === undefined) return null
  if (isLargeInteger(value) && type !== 'boolean' && type !== 'date') return type === 'string' ? value.trim() : value
  switch (type) {
    case 'integer':
      return typeof value === 'number' ? Math.trunc(value) : null
    case 'number':
      return typeof value === 'number' ? value : null
    case 'boolean':
      return typeof value === 'boolean' ? value : null
    case 'date':
      if (typeof value !== 'string') return null
      return Number.isNaN(parseTime(value)) ? '<invalid>' : formatAge(value, now)
    default:
      return printValue(value)
  }
}

/** JSONPath.PrintResults: JSON for maps and arrays, Go's `%v` for scalars. */
function printValue(value: unknown): string {
  if (value === null) return '<no value>'
  if (typeof value === 'object') return marshalGoJson(value)
  if (typeof value !== 'number' || Number.isInteger(value)) return String(value)
  const hasExponent = Math.abs(value) < 1e-4 || Math.abs(value) >= 1e6
  return hasExponent ? value.toExponential().replace(/(?<=e[+-])\d$/, '0$&') : String(value)
}
