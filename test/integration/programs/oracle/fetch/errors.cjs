const http = require('node:http')

const server = http.createServer((request, response) => {
  if (request.url === '/hang-up') request.socket.destroy()
  if (request.url === '/part') response.write('part')
})
const report = (error) => console.log(error.name, error.message, error.cause?.code)
server.listen(0, async () => {
  const origin = `http://127.0.0.1:${server.address().port}`
  await fetch('http://127.0.0.1:2').catch(report)
  await fetch('no URL').catch(report)
  await fetch(`${origin}/hang-up`).catch(report)
  await fetch(origin, { signal: AbortSignal.timeout(20) }).catch(report)
  const controller = new AbortController()
  const aborted = (await fetch(`${origin}/part`, { signal: controller.signal })).text()
  controller.abort()
  await aborted.catch(report)
  const cutOff = (await fetch(`${origin}/part`)).text()
  server.close().closeAllConnections()
  await cutOff.catch(report)
})
