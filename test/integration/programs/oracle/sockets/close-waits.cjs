const net = require('node:net')

const server = net.createServer((socket) => {
  const { port } = server.address()
  server.close(() => console.log('server closed'))
  server.getConnections((_, count) => console.log(count, server.listening, server.address()))
  net.connect(port, '127.0.0.1').on('error', (error) => {
    console.log(error.code)
    socket.end()
  })
})
server.listen(0, () => net.connect(server.address().port, '127.0.0.1').resume())
