/** Limits on the estimated cost of a CRD's rules (apiextensions-apiserver pkg/apis/apiextensions/validation). */
import { type ErrorList, fieldForbidden } from '../field-errors.ts'

const EXPRESSION_LIMIT = 10_000_000
const SCHEMA_LIMIT = 100_000_000
const REPORTED_CONTRIBUTORS = 4

/** Collects the estimated CEL costs of one schema, and reports an error for each limit that they exceed. */
export class CelRuleCostChecker {
  readonly #errors: ErrorList
  readonly #expressions: { readonly field: string; readonly cost: number }[] = []

  constructor(errors: ErrorList) {
    this.#errors = errors
  }

  checkExpression(ruleField: string, name: 'rule' | 'messageExpression', cost: number): void {
    const field = `${ruleField}.${name}`
    this.#expressions.push({ field, cost })
    if (cost > EXPRESSION_LIMIT)
      this.#errors.push(fieldForbidden(field, costErrorMessage(`estimated ${name} cost`, cost / EXPRESSION_LIMIT)))
  }

  checkTotal(schemaField: string): void {
    const total = this.#expressions.reduce((sum, { cost }) => sum + cost, 0)
    if (total <= SCHEMA_LIMIT) return
    const contributors = this.#expressions.filter(({ cost }) => cost >= SCHEMA_LIMIT / 100)
    for (const { field } of contributors.sort((a, b) => b.cost - a.cost).slice(0, REPORTED_CONTRIBUTORS))
      this.#errors.push(
        fieldForbidden(
          field,
          'contributed to estimated rule cost total exceeding cost limit for entire OpenAPIv3 schema',
        ),
      )
    const subject = 'x-kubernetes-validations estimated rule cost total for entire OpenAPIv3 schema'
    this.#errors.push(fieldForbidden(schemaField, costErrorMessage(subject, total / SCHEMA_LIMIT)))
  }
}

function costErrorMessage(subject: string, factor: number): string {
  const amount = factor > 100 ? 'more than 100' : factor.toFixed(factor < 1.5 ? 6 : 1)
  return `${subject} exceeds budget by factor of ${amount}x (try simplifying the rule, or adding maxItems, maxProperties, and maxLength where arrays, maps, and strings are declared)`
}
