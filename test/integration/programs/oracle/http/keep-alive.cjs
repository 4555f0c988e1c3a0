const http = require('node:http')

let connections = 0
const server = http.createServer((_, response) => response.end('ok')).on('connection', () => connections++)
server.listen(0, async () => {
  for (const agent of [undefined, undefined, new http.Agent(), undefined]) {
    const request = http.get({ host: '127.0.0.1', port: server.address().port, agent })
    request.on('response', ({ headers }) => console.log(request.reusedSocket, headers.connection, headers['keep-alive']))
    request.on('response', (response) => response.resume())
    await new Promise((resolve) => request.on('close', () => setImmediate(resolve)))
  }
  server.close(() => console.log(connections))
})
