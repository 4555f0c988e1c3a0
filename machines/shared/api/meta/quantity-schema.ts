/** The schemas of the sizes and amounts of CPU that a user gives. They are text, as in `'256Mi'` and `'200m'`. */
import * as v from 'valibot'
import { expecting } from '#base/schema'
import { parseMilliValue, parseQuantity, parseQuantityValue } from './quantity.ts'

export const isAmount = (text: string): boolean => parseQuantity(text) !== undefined && !text.startsWith('-')

function quantityOf(description: string, describeNumber: (amount: number) => string): v.GenericSchema<string> {
  const describeType = (issue: v.BaseIssue<unknown>): string => {
    const { input } = issue
    return typeof input === 'number' && input >= 0 ? describeNumber(input) : expecting(description)(issue)
  }
  return v.pipe(v.string(describeType), v.check(isAmount, expecting(description)))
}

/** An amount of CPU. A number is refused, because `cpu: 200` would mean 200 cores. */
export const cpuSchema = quantityOf(
  'a quantity such as 200m or 2',
  (amount) => `a number has no unit; write '${amount}m' for millicores, or '${amount}' for cores`,
)

/** A quantity of bytes. */
export const sizeSchema: v.GenericSchema<string> = v.pipe(
  quantityOf('a quantity such as 4Mi or 2Gi', () => "a number has no unit; write text such as '256Mi' or '2Gi'"),
  v.check(
    (size) => !size.endsWith('m') && (parseQuantityValue(size) === 0 || parseMilliValue(size) >= 1_000),
    ({ input }) => `"${input}" is a size in fractions of a byte; did you mean "${Number.parseFloat(input)}Mi"?`,
  ),
)
