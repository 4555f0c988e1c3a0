const net = require('node:net')

const server = net.createServer((socket) => socket.end())
server.listen(0, () => {
  const client = net.connect(server.address().port, '127.0.0.1').resume()
  client.on('close', () => {
    client.write('too late', (error) => console.log(error.code, error.message))
    server.close()
  })
})
