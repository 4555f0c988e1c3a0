const http = require('node:http')
const net = require('node:net')

const server = http.createServer({ headersTimeout: 20, requestTimeout: 40, connectionsCheckingInterval: 10 })
server.listen(0, async () => {
  const { port } = server.address()
  const client = net.connect(port, '127.0.0.1')
  client.write('GET / HTTP/1.1\r\n')
  console.log(JSON.stringify((await client.toArray()).join('')))
  server.setTimeout(10).headersTimeout = server.requestTimeout = 0
  http.get({ host: '127.0.0.1', port }).on('error', (error) => server.close(() => console.log(error.code)))
})
