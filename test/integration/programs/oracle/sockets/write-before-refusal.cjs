const net = require('node:net')

const socket = net.connect(process.env.PORT, '127.0.0.1')
socket.on('error', (error) => console.log('error', error.code))
socket.write('first', (error) => console.log('first', error.code))
socket.write('second', (error) => console.log('second', error.code))
