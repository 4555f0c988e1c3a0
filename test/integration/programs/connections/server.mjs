import http from 'node:http'
import net from 'node:net'
import { gzipSync } from 'node:zlib'
import { WebSocketServer } from 'ws'

net
  .createServer((socket) => {
    socket.once('data', (name) => {
      if (String(name) === 'watched') socket.setKeepAlive(true, 20_000)
      socket.on('error', ({ code }) => console.log(`${name} ${code}`)).on('end', () => console.log(`${name} end`))
    })
    socket.pipe(socket)
  })
  .listen(7000)

const server = http.createServer(({ url }, response) => {
  if (url === '/poll') return
  if (url === '/gzip') return response.setHeader('content-encoding', 'gzip').end(gzipSync('unzipped'))
  response.writeHead(200, { 'content-type': 'text/event-stream' }).write('data: é\n\n')
  response.on('close', () => console.log(`${url} closed`))
  if (url === '/finite') setTimeout(() => response.end('data: last\n\n'), 10_000)
  if (url === '/endless') setInterval(() => response.write(':\n'), 25_000)
})
new WebSocketServer({ server }).on('connection', (socket, { url }) => {
  socket.send(Buffer.from([0xff, 0]))
  socket.on('message', (data) => socket.send(data)).on('close', (code) => console.log(`${url} ${code}`))
})
server.listen(80)
process.on('SIGTERM', () => process.exit())
