const net = require('node:net')

const socket = net.connect(1, '127.0.0.1')
socket.on('error', (error) => console.log(error.message, error.code, error.syscall, error.address, error.port))
socket.on('close', (hadError) => {
  console.log('close', hadError)
  try {
    net.connect(70000)
  } catch (error) {
    console.log(error.name, error.code)
  }
})
