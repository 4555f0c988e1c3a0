// A stand-in for a server that, like memcached, answers each line in order.
import { createServer } from 'node:net'
import { onLines } from './lines.mjs'

createServer((socket) => {
  socket.on('error', () => socket.destroy())
  onLines(socket, (user) => socket.write(`profile of ${user}\n`))
}).listen(7000)
