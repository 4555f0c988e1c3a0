/** `node:stream`: the package `readable-stream`, which lacks the conversions to and from web streams. */
import { defineLazily } from './lazy.ts'

/** The package itself is the class `Readable`, whereas Node's module is the base class, which libraries extend. */
export const stream = require('readable-stream').Stream

const loadConversions = () => require('./network/web-streams.ts')

defineLazily(stream.Readable, {
  toWeb: () => (source: unknown) => loadConversions().convertReadableToWeb(source),
  fromWeb: () => loadConversions().convertReadableFromWeb,
})
defineLazily(stream.Writable, {
  toWeb: () => loadConversions().convertWritableToWeb,
  fromWeb: () => loadConversions().convertWritableFromWeb,
})
