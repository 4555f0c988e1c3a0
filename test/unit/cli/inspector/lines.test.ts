import { expect, test } from 'vitest'
import { decodeLine, readLines } from '#cli/inspector/web/lines'

function toStream(text: string, chunkSize: number): ReadableStream<Uint8Array> {
  const bytes = new TextEncoder().encode(text)
  return new ReadableStream({
    start(controller) {
      for (let start = 0; start < bytes.length; start += chunkSize)
        controller.enqueue(bytes.subarray(start, start + chunkSize))
      controller.close()
    },
  })
}

test.each([
  { name: 'characters of several bytes', text: '{"a":"…"}\n→ 🚀\nlast' },
  { name: 'empty lines', text: '\n\nmiddle\n' },
  { name: 'no text', text: '' },
])('the lines of a stream with $name do not depend on where its chunks end', async ({ text }) => {
  for (let chunkSize = 1; chunkSize <= 32; chunkSize++) {
    const lines = await readLines(toStream(text, chunkSize))
    expect(lines.map(decodeLine)).toEqual(text.split('\n'))
  }
})
