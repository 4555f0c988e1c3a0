/** Shows text whose lines break at spaces and slashes, and not at the hyphen of a name such as `node-2`. */
export function Words({ text }: { text: string }) {
  // The names are the captured parts, which have the odd indexes.
  const parts = text.split(/(?<![^\s/])([^\s/-]*-[^\s/]*\/?)/)
  return <>{parts.map((word, i) => (i % 2 === 1 ? <span class="word">{word}</span> : word))}</>
}
