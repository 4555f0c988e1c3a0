const http = require('node:http')

const agent = new http.Agent({ keepAlive: true, maxSockets: 1 })
const server = http.createServer((request, response) => setTimeout(() => response.end(request.url), 5))
server.on('connection', () => console.log('connection'))
server.listen(0, () => {
  for (const path of ['/1', '/2', '/3']) {
    http.get({ host: '127.0.0.1', port: server.address().port, path, agent }, async (response) => {
      console.log(String(await response.toArray()))
      if (path === '/3') server.close()
    })
  }
  console.log(Object.values(agent.sockets).flat().length, Object.values(agent.requests).flat().length)
})
