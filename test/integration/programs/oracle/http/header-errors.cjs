const http = require('node:http')

function attempt(call) {
  try {
    call()
  } catch (error) {
    console.log(error.name, error.code, error.message)
  }
}
const server = http.createServer((_, response) => {
  attempt(() => response.setHeader('a b', '1'))
  attempt(() => response.setHeader('a', 'line\nbreak'))
  attempt(() => response.setHeader('a', undefined))
  attempt(() => response.writeHead(42))
  response.end()
  attempt(() => response.setHeader('a', '1'))
  response.on('error', (error) => console.log(error.code)).write('more')
})
attempt(() => http.get('https://example.com'))
attempt(() => http.get({ path: '/a b' }))
server.listen(0, () => http.get({ host: '127.0.0.1', port: server.address().port }, (response) => response.resume().on('end', () => server.close())))
