/** Reads the lines of a report's payload. A large one has hundreds of megabytes, of which the page needs few. */

const NEWLINE = 0x0a
const decoder = new TextDecoder()

/** A line of UTF-8, in as many pieces as the stream has delivered it. */
type EncodedLine = readonly Uint8Array[]

/** Splits a stream into lines without copying or decoding them. */
export async function readLines(stream: ReadableStream<Uint8Array>): Promise<EncodedLine[]> {
  const lines: EncodedLine[] = []
  let pieces: Uint8Array[] = []
  const reader = stream.getReader()
  for (;;) {
    const { done, value: bytes } = await reader.read()
    if (done) return [...lines, pieces]
    let start = 0
    for (let end = bytes.indexOf(NEWLINE); end >= 0; end = bytes.indexOf(NEWLINE, start)) {
      lines.push([...pieces, bytes.subarray(start, end)])
      pieces = []
      start = end + 1
    }
    pieces.push(bytes.subarray(start))
  }
}

export function decodeLine(line: EncodedLine | undefined): string | undefined {
  if (line === undefined) return undefined
  // A character may be divided between two pieces.
  const texts = line.map((piece, i) => decoder.decode(piece, { stream: i < line.length - 1 }))
  return texts.join('')
}
