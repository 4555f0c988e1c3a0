/** Validation of a CRD's `spec.names` and `status.acceptedNames` (`ValidateCustomResourceDefinitionNames`). */

import type { CrdNames } from '../../crd/crd.ts'
import { validateDns1035Label } from '../common/formats.ts'
import { type ErrorList, fieldInvalid } from '../field-errors.ts'

export function validateCrdNames(errors: ErrorList, field: string, names: Partial<CrdNames>): void {
  const { kind = '', listKind = '', shortNames = [], categories = [] } = names
  const check = (fieldName: string, name: string, allowMixedCase = false): void => {
    const messages = validateDns1035Label(allowMixedCase ? name.toLowerCase() : name)
    const prefix = allowMixedCase ? 'may have mixed case, but should otherwise match: ' : ''
    if (messages.length > 0) errors.push(fieldInvalid(`${field}.${fieldName}`, name, `${prefix}${messages.join(',')}`))
  }
  if (names.plural) check('plural', names.plural)
  if (names.singular) check('singular', names.singular)
  if (kind !== '') check('kind', kind, true)
  if (listKind !== '') check('listKind', listKind, true)
  for (const [i, name] of shortNames.entries()) check(`shortNames[${i}]`, name)
  if (kind !== '' && kind === listKind)
    errors.push(fieldInvalid(`${field}.listKind`, listKind, 'kind and listKind may not be the same'))
  for (const [i, name] of categories.entries()) check(`categories[${i}]`, name)
}
