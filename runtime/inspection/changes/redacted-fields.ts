/** Finds the changes that a trace could not show, because it has the old and the new value as `<redacted>`. */
import { deepEqual } from '#base/collections/equality'
import type { ApiObject } from '#protocol/objects'
import type { SecretRedactor } from '../redaction/redact.ts'
import { isWithin, listWrittenFields } from './edits.ts'

/** Returns the paths of the fields outside `status` whose change the redaction may hide, such as `data.password`. */
export function listRedactedFields(before: ApiObject, after: ApiObject, redactor: SecretRedactor): string[] {
  const omitStatus = (object: ApiObject) => ({ ...object, status: undefined })
  const fields = listWrittenFields(omitStatus(before), omitStatus(after))
  const removedItems = fields
    .filter((field) => field.after === undefined && field.path.endsWith(']'))
    .map(({ path }) => redactor.redactText(path))
  return fields
    .filter((field) => {
      if (field.after === undefined) return false
      // An item may replace another whose name is redacted too.
      if (field.before === undefined) return removedItems.includes(redactor.redactText(field.path))
      if (after.kind === 'Secret' && (isWithin(field, 'data') || isWithin(field, 'metadata.annotations'))) return true
      return deepEqual(redactor.redactData(field.before), redactor.redactData(field.after))
    })
    .map(({ path }) => path)
}
