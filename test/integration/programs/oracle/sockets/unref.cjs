const net = require('node:net')

const server = net.createServer((socket) => socket.unref().write('hello'))
server.listen(0, () => {
  const client = net.connect(server.address().port, '127.0.0.1')
  client.on('data', () => {
    client.unref()
    server.unref()
  })
})
process.on('exit', (code) => console.log('exit', code, server.listening))
