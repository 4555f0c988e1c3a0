const http = require('node:http')
const net = require('node:net')

const server = http.createServer((_, response) => response.end())
server.listen(0, async () => {
  for (const text of ['nonsense\r\n\r\n', 'GET / HTTP/1.1\r\n\r\n', `GET / HTTP/1.1\r\nA: ${'a'.repeat(17000)}\r\n\r\n`]) {
    const client = net.connect(server.address().port, '127.0.0.1')
    client.write(text)
    console.log((await client.toArray()).join('').split('\r\n')[0])
  }
  server.close()
})
