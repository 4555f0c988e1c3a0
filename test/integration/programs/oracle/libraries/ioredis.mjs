import { createServer } from 'node:net'
import Redis from 'ioredis'

// The server knows just enough of the protocol, and drops the connection at the first GET.
let hasDropped = false
const server = createServer((socket) => {
  socket.on('data', (bytes) => {
    for (const [, command] of String(bytes).matchAll(/\*\d+\r\n\$\d+\r\n(\w+)/g)) {
      if (command === 'get' && !hasDropped) {
        hasDropped = true
        return socket.destroy()
      }
      socket.write({ get: '$5\r\nvalue\r\n' }[command] ?? '+OK\r\n')
    }
  })
})
server.listen(0, async () => {
  const redis = new Redis({ host: '127.0.0.1', port: server.address().port, retryStrategy: () => 10 })
  redis.on('reconnecting', () => console.log('reconnecting'))
  console.log(await redis.set('key', 'value'), await redis.get('key'))
  console.log(await redis.pipeline().set('a', 1).get('a').exec())
  redis.disconnect()
  server.close()
})
