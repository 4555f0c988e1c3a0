/** Checks `metadata.managedFields` that a client wrote: DecodeManagedFields in apimachinery's managedfields package. */

import { isRecord } from '#base/collections/records'
import type { ManagedFieldsEntry } from './entry.ts'

/** If any entry is not decodable, the server ignores the whole list and keeps the stored one. */
export const isManagedFieldsEntryDecodable = ({
  operation,
  apiVersion,
  fieldsType,
  fieldsV1 = {},
}: Partial<ManagedFieldsEntry>): boolean =>
  (operation === 'Apply' || operation === 'Update') &&
  Boolean(apiVersion) &&
  fieldsType === 'FieldsV1' &&
  isFieldSet(fieldsV1)

const isFieldSet = (value: unknown): boolean =>
  isRecord(value) && Object.entries(value).every(([element, child]) => isPathElement(element) && isFieldSet(child))

function isPathElement(element: string): boolean {
  if (/^(\.$|f:|i:\d+$)/.test(element)) return true
  try {
    const value: unknown = JSON.parse(element.slice(2))
    return element.startsWith('v:') || (element.startsWith('k:') && isRecord(value))
  } catch {
    return false
  }
}
