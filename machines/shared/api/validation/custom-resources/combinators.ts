/** Validates a value against the `allOf`, `anyOf`, `oneOf` and `not` keywords of a schema (`schemaPropsValidator`). */
import type { Schema } from '../../schema/schema.ts'
import { type ErrorList, type FieldError, fieldInvalid } from '../field-errors.ts'
import type { SchemaValidationTarget } from './target.ts'

/** Validates one value against one schema. */
type SchemaValidator = (errors: ErrorList, schema: Schema, target: SchemaValidationTarget) => void

export function validateSchemaCombinators(
  errors: ErrorList,
  { anyOf = [], oneOf = [], allOf = [], not }: Schema,
  target: SchemaValidationTarget,
  validate: SchemaValidator,
): void {
  const collectErrors = (schema: Schema): readonly FieldError[] => {
    const branchErrors: ErrorList = []
    validate(branchErrors, schema, { ...target, oldValue: undefined })
    return branchErrors
  }
  // Upstream puts the path in the message of a combinator error and gives the error no field.
  const addError = (detail: string): unknown =>
    errors.push(fieldInvalid('<nil>', '', `${JSON.stringify(target.path)} ${detail}`))
  const anyOfResults = anyOf.map(collectErrors)
  if (anyOfResults.length > 0 && !anyOfResults.some(isValid)) {
    addError('must validate at least one schema (anyOf)')
    errors.push(...pickFewestErrors(anyOfResults))
  }
  const oneOfResults = oneOf.map(collectErrors)
  const validCount = oneOfResults.filter(isValid).length
  if (oneOfResults.length > 0 && validCount !== 1) {
    const summary = validCount === 0 ? 'Found none valid' : `Found ${validCount} valid alternatives`
    addError(`must validate one and only one schema (oneOf). ${summary}`)
    if (validCount === 0) errors.push(...pickFewestErrors(oneOfResults))
  }
  const allOfResults = allOf.map(collectErrors)
  for (const branchErrors of allOfResults) errors.push(...branchErrors)
  if (!allOfResults.every(isValid))
    addError(`must validate all the schemas (allOf)${allOfResults.some(isValid) ? '' : '. None validated'}`)
  if (not !== undefined && isValid(collectErrors(not))) addError('must not validate the schema (not)')
}

const isValid = (branchErrors: readonly FieldError[]): boolean => branchErrors.length === 0

/** Returns the errors of the closest match: the first alternative with the fewest errors. */
const pickFewestErrors = (results: readonly (readonly FieldError[])[]): readonly FieldError[] =>
  results.reduce((best, result) => (result.length < best.length ? result : best))
