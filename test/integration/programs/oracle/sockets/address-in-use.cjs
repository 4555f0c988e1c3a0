const net = require('node:net')

const first = net.createServer().listen(0, '127.0.0.1', () => {
  const { port } = first.address()
  const second = net.createServer().listen(port, '127.0.0.1')
  second.on('error', (error) => {
    console.log(error.message.replace(port, 'PORT'), error.syscall, second.listening)
    second.close((closeError) => console.log(closeError.code, closeError.message))
    first.close()
  })
})
console.log(first.address())
