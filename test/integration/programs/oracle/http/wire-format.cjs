const http = require('node:http')
const net = require('node:net')

const server = http.createServer((request, response) => {
  response.sendDate = false
  if (request.url === '/whole') return setTimeout(() => response.end('whole'), 5)
  if (request.url === '/empty') return response.writeHead(204).end('ignored')
  response.writeHead(201, { 'Set-Cookie': ['a=1', 'b=2'] }).write('one')
  response.addTrailers({ Sum: '3' })
  response.end('two')
})
server.listen(0, () => {
  const client = net.connect(server.address().port, '127.0.0.1')
  for (const line of ['GET /whole', 'HEAD /whole', 'GET /empty', 'GET /chunks']) client.write(`${line} HTTP/1.1\r\nHost: a\r\n\r\n`)
  client.write('GET /chunks HTTP/1.0\r\n\r\n')
  client.toArray().then((chunks) => server.close(() => console.log(JSON.stringify(chunks.join('')))))
})
