// Once the headers have arrived, only `requestTimeout` applies.
const options = { headersTimeout: 300, requestTimeout: 30_000, connectionsCheckingInterval: 20 }
const server = require('node:http').createServer(options, async (request, response) => response.end(String(await request.toArray())))
server.listen(0, async () => {
  const client = require('node:net').connect(server.address().port, '127.0.0.1')
  client.write('POST / HTTP/1.0\r\nContent-Length: 1\r\n\r\n')
  setTimeout(() => client.write('a'), 400)
  console.log(String(await client.toArray()).split('\r\n')[0])
  server.close()
})
