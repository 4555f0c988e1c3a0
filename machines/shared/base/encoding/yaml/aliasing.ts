/** Measures what aliases add to a text, so that a small text cannot take much time or memory. */

/** What aliases have added to the documents that were read so far. */
export interface AliasUsage {
  values: number
  characters: number
}

export const createAliasUsage = (): AliasUsage => ({ values: 0, characters: 0 })

/**
 * The rule of go-yaml v2 (`allowedAliasRatio` in decode.go) against "billion laughs" documents. The share of values
 * that may come from aliases is 99% up to 400,000 values, and falls to 10% at 4,000,000.
 */
export function isExcessiveAliasing(values: number, aliasedValues: number): boolean {
  const allowedShare = 0.99 - 0.89 * Math.min(1, Math.max(0, (values - 400_000) / 3_600_000))
  return values > 1_000 && aliasedValues / values > allowedShare
}
