const net = require('node:net')

const server = net.createServer((socket) => socket.pipe(socket))
server.listen(0, '127.0.0.1', () => {
  const client = net.connect(server.address().port, '127.0.0.1')
  console.log(client.readyState, client.pending, server.address().family)
  client.setEncoding('utf8').write('grüß')
  client.on('connect', () => console.log('connect', client.readyState, client.remoteAddress))
  client.on('data', (text) => {
    console.log(text, client.bytesRead, client.bytesWritten)
    client.end()
  })
  client.on('end', () => console.log('end'))
  client.on('close', (hadError) => server.close(() => console.log('closed', hadError)))
})
