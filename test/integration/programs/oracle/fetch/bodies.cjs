const http = require('node:http')

const server = http.createServer((request, response) => {
  response.setHeader('Content-Type', request.headers['content-type'] ?? 'text/plain')
  response.setHeader('X-Framing', request.headers['transfer-encoding'] ?? 'length')
  request.pipe(response)
})
server.listen(0, async () => {
  const post = (body) => fetch(`http://127.0.0.1:${server.address().port}`, { method: 'POST', body, duplex: 'half' })
  const response = await post('{"a":"ü"}')
  console.log(response.ok, response.statusText, response.headers.get('x-framing'), await response.clone().text(), await response.json(), response.bodyUsed)
  await response.text().catch((error) => console.log(error.name))
  const form = new FormData()
  form.append('file', new Blob(['content'], { type: 'text/csv' }), 'a.csv')
  const file = (await (await post(form)).formData()).get('file')
  console.log(file.name, file.type, await file.text())
  // Chunks that arrive together may be joined, so the second waits for the echo of the first.
  const upload = new (require('node:stream').PassThrough)()
  upload.write('a')
  const streamed = await post(ReadableStream.from(upload))
  for await (const text of streamed.body.pipeThrough(new TextDecoderStream())) {
    console.log(streamed.headers.get('x-framing'), text)
    if (text === 'a') upload.end('b')
  }
  server.close()
})
