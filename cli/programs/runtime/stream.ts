/** `node:stream`: the package `readable-stream`, which lacks the conversions to and from web streams. */
import { defineLazily } from './lazy.ts'

export const stream = require('readable-stream')

const loadConversions = () => require('./network/web-streams.ts')

defineLazily(stream.Readable, {
  toWeb: () => (source: unknown) => loadConversions().convertReadableToWeb(source),
  fromWeb: () => loadConversions().convertReadableFromWeb,
})
defineLazily(stream.Writable, {
  toWeb: () => loadConversions().convertWritableToWeb,
  fromWeb: () => loadConversions().convertWritableFromWeb,
})
