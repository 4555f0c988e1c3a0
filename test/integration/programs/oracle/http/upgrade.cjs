const http = require('node:http')

const server = http.createServer().on('upgrade', (request, socket) => {
  socket.write(`HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: ${request.headers.upgrade}\r\n\r\nfirst`)
  socket.pipe(socket)
})
server.listen(0, () => {
  const headers = { Connection: 'Upgrade', Upgrade: 'echo' }
  http.get({ host: '127.0.0.1', port: server.address().port, headers }).on('upgrade', async (response, socket, head) => {
    console.log(response.statusCode, response.headers.upgrade, head + (await socket.end(' second').toArray()).join(''))
    server.close()
  })
})
