// Real Node gives this work to other threads or to libuv. The process must stay alive until it is done.
import { once } from 'node:events'
import { promisify } from 'node:util'
import zlib from 'node:zlib'

const bytes = Buffer.from('AGFzbQEAAAABBQFgAAF/AwIBAAcFAQFmAAAKBgEEAEEHCw==', 'base64')
console.log((await WebAssembly.instantiate(bytes)).instance.exports.f())
console.log((await WebAssembly.instantiate(await WebAssembly.compile(bytes))).exports.f())
const response = new Response(bytes, { headers: { 'content-type': 'application/wasm' } })
console.log((await WebAssembly.instantiateStreaming(response)).instance.exports.f())
await WebAssembly.compile(bytes.subarray(1)).catch(({ name }) => console.log(name))

for (const [pack, unpack] of [
  ['gzip', 'gunzip'],
  ['brotliCompress', 'brotliDecompress'],
  ['zstdCompress', 'zstdDecompress'],
]) {
  if (!(pack in zlib)) continue
  console.log((await promisify(zlib[unpack])(await promisify(zlib[pack])('a'.repeat(100_000)))).length)
  await promisify(zlib[unpack])('not compressed').catch(({ code }) => console.log(code))
}
const abandoned = zlib.createGzip()
abandoned.write('a')
await once(abandoned.destroy(), 'close')
const compressed = new Blob(['a', 'b']).stream().pipeThrough(new CompressionStream('gzip'))
console.log(await new Response(compressed.pipeThrough(new DecompressionStream('gzip'))).text())

const { port1, port2 } = new MessageChannel()
port2.on('message', (count) => port2.postMessage(count + 1))
for (let count = 0; count < 10; count++) {
  port1.postMessage(count)
  console.log(await once(port1, 'message'))
}
// Only the listening port keeps the process alive now.
setTimeout(() => port1.close(), 5).unref()
await once(port2, 'close')
console.log('closed')
