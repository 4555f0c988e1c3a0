import { once } from 'node:events'
import http2 from 'node:http2'
import { text } from 'node:stream/consumers'

// A pre-shared key needs no certificate.
const psk = Buffer.alloc(32)
const tls = { ciphers: 'PSK+HIGH', checkServerIdentity: () => undefined }

for (const [scheme, server] of [
  ['http', http2.createServer()],
  ['https', http2.createSecureServer({ ...tls, pskCallback: () => psk })],
]) {
  server.on('request', (request, response) => {
    response.addTrailers({ 'x-name': String(request.socket.servername) })
    request.pipe(response)
  })
  await once(server.listen(process.env.PORT, '127.0.0.1'), 'listening')
  const options = { ...tls, servername: 'shop.test', pskCallback: () => ({ psk, identity: 'a' }) }
  const session = http2.connect(`${scheme}://127.0.0.1:${process.env.PORT}`, options)
  const stream = session.request({ ':method': 'POST' }).end('x'.repeat(300_000))
  const [[trailers], body] = await Promise.all([once(stream, 'trailers'), text(stream)])
  console.log(session.alpnProtocol, session.encrypted, trailers['x-name'], body.length)
  session.close()
  await once(server.close(), 'close')
}
