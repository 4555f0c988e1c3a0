const http = require('node:http')

const server = http.createServer(async (request, response) => {
  const { host, ...headers } = request.headers
  console.log(request.method, request.url, headers, Buffer.concat(await request.toArray()).length)
  response.end()
})
server.listen(0, async () => {
  const send = (options, write) =>
    new Promise((resolve) => write(http.request(`http://u:p@127.0.0.1:${server.address().port}/a?b`, options, (response) => response.resume().on('end', resolve))))
  await send({ method: 'POST' }, (request) => request.end('ü'.repeat(60000)))
  await send({ method: 'PUT', headers: { 'X-Tag': ['a', 'b'] } }, (request) => request.write('one', () => request.end('two')))
  await send({ method: 'POST', headers: { Expect: '100-continue' } }, (request) => request.on('continue', () => request.end('x')))
  await send({ agent: false }, (request) => request.end())
  server.close()
})
