/** Finds the line of a Helm template from which an object was rendered. */

/** A line that more documents of one file have, such as `metadata:`, does not tell them apart. */
const MAX_CANDIDATES_PER_LINE = 50

/**
 * Indexes a template file, which may have thousands of documents. The returned function gives the `kind:` line of the
 * document that shares the most lines with a rendered object.
 */
export function indexTemplate(text: string): (output: string) => number {
  let nextStart = 1
  const documents = text.split(/^---/m).map((document) => {
    const lines = document.split(/\r?\n/)
    const start = nextStart
    nextStart += lines.length - 1
    return { start, lines }
  })
  const occurrences = documents.flatMap((document) =>
    Array.from(new Set(document.lines), (line) => ({ line, document })),
  )
  const occurrencesByLine = Map.groupBy(occurrences, ({ line }) => line)
  return (output) => {
    const rendered = new Set(output.split(/\r?\n/))
    const candidates = new Set<(typeof documents)[number]>()
    for (const line of rendered)
      for (const { document } of occurrencesByLine.get(line)?.slice(0, MAX_CANDIDATES_PER_LINE) ?? [])
        candidates.add(document)
    let best = { line: 1, shared: 0 }
    for (const { start, lines } of [...candidates].sort((a, b) => a.start - b.start)) {
      const index = lines.findIndex((line) => line.startsWith('kind:') && (rendered.has(line) || line.includes('{{')))
      const shared = lines.filter((line) => rendered.has(line)).length
      if (index >= 0 && shared > best.shared) best = { line: start + index, shared }
    }
    return best.line
  }
}
