const server = require('node:net').createServer().listen(process.env.PORT, '127.0.0.1', () => {
  setTimeout(() => server.close(), 1)
  setTimeout(() => {}, 1).unref()
  setImmediate(() => {})
  console.log(process.getActiveResourcesInfo(), process._getActiveHandles().includes(server))
})
