/** A taint as `kubectl taint` writes it. */
import type { core } from '#protocol/objects'

export interface TaintChange {
  /** The effect of a removal may be `''`, which matches every effect. */
  readonly taint: core.Taint
  readonly isRemoval: boolean
}

/** Splits `key=value:Effect`, or a removal such as `key-`, without checking its parts. Undefined for other text. */
export function splitTaintChange(text: string): TaintChange | undefined {
  const [, key, value, effect = '', minus] = /^([^=:]+?)(?:=([^=:]*?))?(?::(\w+))?(-?)$/.exec(text) ?? []
  if (key === undefined || (effect === '' && !minus)) return undefined
  return { taint: { key, effect, ...(value && { value }) } as core.Taint, isRemoval: minus === '-' }
}
