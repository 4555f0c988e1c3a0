/**
 * Compares an object with a list of the fields that need no report. Any other field is unmodelled, so a field that an
 * API gains later is never ignored silently.
 *
 * For example, `listFieldGaps({ port: true }, { port: 80, mtu: 9000 }, 'spec')` reports `spec.mtu`.
 */
import type { SimulationGapOccurrence } from '#api/assumptions/assumption'

export type FieldGap = Omit<SimulationGapOccurrence, 'object'>

/**
 * What to report of a field. The rule of a list applies to each of its items.
 *
 * - `true`: nothing, because the field is simulated or cannot change a verdict.
 * - `false`: the field is unmodelled.
 * - `'tls'` or `'ingress-size'`: that assumption, which a strict test allows.
 * - An object has the rules of the nested fields. A field that it lacks is unmodelled.
 * - A function chooses the rule by the field's value.
 */
export type FieldRule = boolean | 'tls' | 'ingress-size' | FieldRules | ((value: never) => FieldRule)
export interface FieldRules {
  readonly [name: string]: FieldRule
}

/** Returns rules that accept each of the fields, whose names are separated by spaces. */
export const accept = (names: string): FieldRules => Object.fromEntries(names.split(' ').map((name) => [name, true]))

/** Returns a rule that accepts only the values that match. */
export const acceptValues =
  (pattern: RegExp) =>
  (value: unknown): boolean =>
    pattern.test(String(value))

/** @param field The path of `value` in its object. */
export function listFieldGaps(rule: FieldRule, value: unknown, field: string): FieldGap[] {
  if (rule === true || value === undefined || value === null) return []
  if (Array.isArray(value)) return value.flatMap((item, i) => listFieldGaps(rule, item, `${field}[${i}]`))
  if (typeof rule === 'function') return listFieldGaps(rule(value as never), value, field)
  if (typeof rule === 'string') return [{ feature: rule, field }]
  if (rule === false || typeof value !== 'object') {
    // The index of an item, such as a filter, does not say what the item is.
    const { type } = value as { readonly type?: unknown }
    return [{ feature: 'ingress-feature', field, ...(typeof type === 'string' && { detail: type }) }]
  }
  return Object.entries(value).flatMap(([name, nested]) =>
    listFieldGaps(Object.hasOwn(rule, name) && (rule[name] as FieldRule), nested, `${field}.${name}`),
  )
}

/**
 * A simulated request in flight always outlasts the removal of its endpoint. So does a real one, unless the load
 * balancer drains for less than the default grace period of a pod.
 */
export const isLongDrain = (seconds: unknown): boolean => Number(seconds) >= 30
