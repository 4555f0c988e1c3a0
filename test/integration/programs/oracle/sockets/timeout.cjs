const net = require('node:net')

const server = net.createServer((socket) => socket.resume())
server.listen(0, () => {
  const client = net.connect({ port: server.address().port, host: '127.0.0.1' }, () => client.setTimeout(20))
  client.on('timeout', () => {
    console.log('timeout', client.destroyed, client.readyState)
    client.destroy(new Error('gave up'))
  })
  client.on('error', (error) => console.log(error.message))
  client.on('close', () => server.close())
})
