const http = require('node:http')

let cutOff
const server = http.createServer((_, response) => {
  response.write('part')
  cutOff = () => response.destroy()
})
server.listen(0, () => {
  http.get({ host: '127.0.0.1', port: server.address().port }, (response) => {
    response.on('data', () => cutOff())
    for (const event of ['aborted', 'error', 'end', 'close']) response.on(event, (error) => console.log(event, error?.code, response.complete))
    server.close()
  })
})
