const net = require('node:net')

const server = net.createServer((socket) => socket.once('data', () => socket.resetAndDestroy()))
server.listen(0, () => {
  const client = net.connect(server.address().port, '127.0.0.1')
  client.write('hello')
  client.on('error', (error) => console.log(error.message, error.code))
  client.on('close', (hadError) => server.close(() => console.log('closed', hadError)))
})
