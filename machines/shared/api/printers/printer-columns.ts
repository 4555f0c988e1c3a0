/** How the table convertor of apiextensions-apiserver treats the JSONPaths in `additionalPrinterColumns`. */

import { memoize } from '#base/collections/memoize'
import { evaluateJsonPath, JsonPathLimitError } from '../jsonpath/evaluate.ts'
import { JsonPathError, parseJsonPath } from '../jsonpath/parse.ts'
import type { PrinterColumn } from '../schema/schema.ts'

const parseCached = memoize(parseJsonPath)

/** A malformed path passes validation, but its column and all later ones are left out of the table. */
export function getPrintableColumns(columns: readonly PrinterColumn[]): readonly PrinterColumn[] {
  const malformed = columns.findIndex(({ jsonPath }) => ignorePathError(() => parseCached(jsonPath)) === undefined)
  return malformed < 0 ? columns : columns.slice(0, malformed)
}

/** The first value that the path selects; undefined if there is none or the evaluation fails. */
export const getPrinterColumnValue = (jsonPath: string, object: unknown): unknown =>
  ignorePathError(() => evaluateJsonPath(parseCached(jsonPath), object)[0])

function ignorePathError<T>(operation: () => T): T | string | undefined {
  try {
    return operation()
  } catch (error) {
    // The real server would print a value, so an empty cell would mislead.
    if (error instanceof JsonPathLimitError) return `<${error.message}>`
    if (error instanceof JsonPathError) return undefined
    throw error
  }
}
