/** Finds the line of a manifest file that defines an object which kustomize has built. */

/** Reads the kind and name without parsing, because the file is parsed only by kustomize. */
const readKindAndName = (text: string) => ({
  kind: /^kind: *["']?(\w+)/m.exec(text)?.[1],
  name: /^metadata:(?: *\{.*?\b|\s*?\n( +)(?:\S[^]*?\n\1)??)name: *["']?([^\s"',}]+)/m.exec(text)?.[2] ?? '',
})

/**
 * Indexes a file, which may have thousands of objects. An overlay may add a name prefix or suffix, so the returned
 * function picks the first object of the same kind whose name is the longest substring of the rendered name.
 */
export function indexDefinitions(text: string): (output: string) => number {
  let start = 1
  const definitions = text.split(/^---/m).map((document) => {
    const lines = document.split('\n')
    const line = start + lines.findIndex((each) => /^\w/.test(each))
    start += lines.length - 1
    return { ...readKindAndName(document), line }
  })
  const definitionsById = Map.groupBy(definitions, ({ kind, name }) => `${kind}/${name}`)
  const nameLengths = [...new Set(definitions.map(({ name }) => name.length))].sort((a, b) => b - a)
  return (output) => {
    const { kind, name } = readKindAndName(output)
    for (const length of nameLengths) {
      let line = Infinity
      for (let at = 0; at + length <= name.length; at++)
        line = Math.min(line, definitionsById.get(`${kind}/${name.slice(at, at + length)}`)?.[0]?.line ?? Infinity)
      if (line < Infinity) return line
    }
    return 1
  }
}
