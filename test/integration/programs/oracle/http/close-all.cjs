const http = require('node:http')

const log = []
const server = http.createServer((request, response) => {
  request.on('error', (error) => log.push(`request ${error.code} ${error.message}`))
  response.on('close', () => log.push(`response closed ${response.writableFinished}`))
  server.closeIdleConnections()
  log.push(`destroyed ${request.socket.destroyed}`)
  server.close().closeAllConnections()
})
server.listen(0, () => {
  http.get({ host: '127.0.0.1', port: server.address().port }).on('error', (error) => log.push(`client ${error.code} ${error.message}`))
})
process.on('exit', () => console.log(log.sort()))
