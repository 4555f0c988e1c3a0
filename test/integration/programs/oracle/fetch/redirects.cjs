const http = require('node:http')
const zlib = require('node:zlib')

const server = http.createServer((request, response) => {
  if (request.url !== '/end') return response.writeHead(Number(request.url.slice(1)), { Location: '/end' }).end()
  response.writeHead(200, { 'Content-Encoding': 'gzip' }).end(zlib.gzipSync(`${request.method} ${request.headers['user-agent']}`))
})
server.listen(0, async () => {
  const post = (path, redirect) => fetch(`http://127.0.0.1:${server.address().port}${path}`, { method: 'POST', body: 'x', redirect })
  for (const response of [await post('/302'), await post('/307'), await post('/301', 'manual')]) {
    console.log(response.status, response.redirected, new URL(response.url).pathname, await response.text())
  }
  await post('/302', 'error').catch((error) => console.log(error.message, error.cause.message))
  server.close()
})
