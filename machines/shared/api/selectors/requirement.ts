import { getOwnProperty } from '#base/collections/own-property'

/** Matches labels against selector requirements (`Requirement` in k8s.io/apimachinery/pkg/labels). */
export type Labels = Readonly<Record<string, string>>
export type SelectorParseResult<T> =
  { readonly value: T; readonly error?: undefined } | { readonly error: string; readonly value?: undefined }

export type SelectorOperator = 'In' | 'NotIn' | 'Exists' | 'DoesNotExist' | 'Gt' | 'Lt'
export interface LabelRequirement {
  readonly key: string
  readonly operator: SelectorOperator
  readonly values: readonly string[]
}

export function matchesLabelRequirement(
  { key, operator, values }: LabelRequirement,
  labels: Labels | undefined,
): boolean {
  const label = getOwnProperty(labels, key)
  switch (operator) {
    case 'In':
      return label !== undefined && values.includes(label)
    case 'NotIn':
      return label === undefined || !values.includes(label)
    case 'Exists':
      return label !== undefined
    case 'DoesNotExist':
      return label === undefined
    case 'Gt':
    case 'Lt':
      return label !== undefined && values.length === 1 && compareIntegers(operator, label, values[0] as string)
    default:
      return false
  }
}

function compareIntegers(operator: 'Gt' | 'Lt', label: string, value: string): boolean {
  const [left, right] = [parseInt64(label), parseInt64(value)]
  if (left === undefined || right === undefined) return false
  return operator === 'Gt' ? left > right : left < right
}

/** Parses an integer as `strconv.ParseInt(text, 10, 64)` does. Returns undefined for invalid or out-of-range input. */
export function parseInt64(text: string): bigint | undefined {
  if (!/^[+-]?\d+$/.test(text)) return undefined
  const number = BigInt(text.replace('+', ''))
  return number === BigInt.asIntN(64, number) ? number : undefined
}

/** Whether the labels satisfy every requirement. */
export const matchesLabelRequirements = (
  requirements: readonly LabelRequirement[],
  labels: Labels | undefined,
): boolean => requirements.every((requirement) => matchesLabelRequirement(requirement, labels))
