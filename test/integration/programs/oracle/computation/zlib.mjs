import { Readable } from 'node:stream'
import { text } from 'node:stream/consumers'
import { promisify } from 'node:util'
import { createGunzip, createGzip, deflate, gunzipSync, inflateSync } from 'node:zlib'

console.log(String(inflateSync(await promisify(deflate)('deflated'))))
console.log(
  (
    await text(
      Readable.from(['a'.repeat(100_000), 'b'])
        .pipe(createGzip())
        .pipe(createGunzip()),
    )
  ).length,
)
try {
  gunzipSync(Buffer.from('not compressed'))
} catch (error) {
  console.log(error.code)
}
