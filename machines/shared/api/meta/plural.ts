/** `meta.UnsafeGuessKindToResource`, except that a vowel keeps its `y`, as in `gateways`. */
export const guessPlural = (kind: string): string =>
  `${kind
    .toLowerCase()
    .replace(/(s|x|ch|sh)$/, '$1e')
    .replace(/([^aeiou])y$/, '$1ie')}s`
