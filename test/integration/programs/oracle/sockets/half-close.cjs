const net = require('node:net')

const server = net.createServer({ allowHalfOpen: true }, (socket) => {
  socket.resume().on('end', () => {
    console.log('server', socket.readyState)
    setTimeout(() => socket.end('late answer'), 10)
  })
})
server.listen(0, () => {
  const client = net.connect(server.address().port, '127.0.0.1').end('question')
  client.on('data', (bytes) => console.log(String(bytes), client.readyState))
  client.on('close', () => server.close())
})
