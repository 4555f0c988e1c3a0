import { Readable, Writable } from 'node:stream'
import { pipeline } from 'node:stream/promises'

async function* shout(source) {
  for await (const word of source) yield word.toUpperCase()
}
function write(chunk, _encoding, done) {
  console.log(String(chunk))
  done(chunk.includes('B') ? new Error('full') : null)
}
const source = Readable.from(['a', 'b', 'c'])
await pipeline(source, shout, new Writable({ write })).catch((error) => console.log(error.message))
