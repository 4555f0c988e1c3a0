/** Counts the distinct keys that it is sent, over HTTP, HTTP/2 and plain TCP. */
import http2 from 'node:http2'
import net from 'node:net'

// An `import` of this module would also load the WebSocket client, which slows each of the many starts.
const http = process.getBuiltinModule('node:http')

const keys = new Set()
function serve(request, response) {
  if (request.url === '/exit') setTimeout(() => process.exit(0), 30_000)
  if (request.method === 'POST') keys.add(request.headers.key)
  response.end(String(keys.size))
}
http.createServer(serve).listen(80)
http2.createServer(serve).listen(7001)
net
  .createServer((socket) => {
    socket.on('data', (key) => socket.write(String(keys.add(String(key)).size)))
    socket.on('error', ({ code }) => console.log(code))
  })
  .listen(7000)
