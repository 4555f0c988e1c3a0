const http = require('node:http')

const controller = new AbortController()
const server = http.createServer((request) => request.url === '/abort' && controller.abort())
server.listen(0, async () => {
  const target = { host: '127.0.0.1', port: server.address().port }
  const report = (request) => new Promise((resolve) => request.on('error', (error) => console.log(error.name, error.code, error.message)).on('close', resolve))
  await report(http.get({ ...target, path: '/abort', signal: controller.signal }))
  await report(http.get(target).destroy())
  const slow = http.get({ ...target, timeout: 20 }).on('timeout', () => slow.destroy())
  await report(slow)
  await report(http.get({ ...target, port: 1 }))
  server.close()
})
