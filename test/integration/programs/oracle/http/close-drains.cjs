const http = require('node:http')

// A connection that is busy at `close()` stays open, and even serves another request.
const get = (port) => new Promise((resolve) => http.get({ host: '127.0.0.1', port }, (response) => response.resume().on('end', () => setImmediate(resolve, response))))
const server = http.createServer((_, response) => {
  if (server.listening) server.close(() => console.log('closed'))
  setTimeout(() => response.end(), 10)
})
server.listen(0, async () => {
  const { port } = server.address()
  console.log((await get(port)).headers.connection)
  console.log((await get(port)).statusCode, server.listening)
  server.closeIdleConnections()
})
